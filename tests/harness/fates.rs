//! Checks that every acknowledged record has exactly one fate per reader of its topic, by recounting from the trace.

use std::collections::{BTreeMap, BTreeSet};

use judge::Fate;
use outcome::FateRecord;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use scenario::Scenario;
use trace::{Event, EventKind, Name, Phase};

use crate::support::run_traced;

/// Generates a scenario with a random commit mode, offset reset, cleanup policy and faults.
fn scenario() -> impl Strategy<Value = String> {
    let commit = prop::sample::select(vec!["auto", "after-processing", "before-processing"]);
    let reset = prop::sample::select(vec!["earliest", "latest"]);
    let topic = prop::sample::select(vec![
        "",
        r#"retention.ms = "8s", segment.ms = "2s""#,
        r#"cleanup.policy = "compact", segment.ms = "2s""#,
    ]);
    let fault = prop::sample::select(vec![
        r#"kind = "kill-client"
           node = "worker""#,
        r#"kind = "crash"
           node = "leader(jobs/0)""#,
        r#"kind = "power-loss"
           node = "leader(jobs/1)""#,
        r#"kind = "delete-topic"
           topic = "jobs"
           recreate = "3s""#,
        r#"kind = "pause"
           node = "group-coordinator(workers)""#,
    ]);
    let acks = prop::sample::select(vec!["all", "1", "0"]);
    (commit, reset, topic, prop::collection::vec((fault, 1..25u32), 1..3), acks, 0..1000u64).prop_map(
        |(commit, reset, topic, faults, acks, seed)| {
            let faults = faults.iter().map(|(fault, at)| {
                let lasts = match fault {
                    fault if fault.contains("delete-topic") => "",
                    fault if fault.contains("pause") => "for = \"15s\"",
                    _ => "down = \"15s\"",
                };
                format!("[[fault]]\nat = \"{at}s\"\noptional = true\n{fault}\n{lasts}\n")
            });
            format!(
                r#"
                schema = 1
                name = "drawn"
                intent = "Anything."
                seed = {seed}
                [cluster]
                brokers = 2
                zookeepers = 1
                config = {{ offsets.topic.num.partitions = 1, offsets.topic.replication.factor = 2, log.retention.check.interval.ms = "2s", log.cleaner.min.cleanable.ratio = 0.01 }}
                [[topic]]
                name = "jobs"
                partitions = 2
                replication = 2
                config = {{ {topic} }}
                [[producer]]
                name = "app"
                topic = "jobs"
                rate = "20/s"
                keys = 8
                value = "100B"
                config = {{ acks = "{acks}" }}
                [[consumer]]
                name = "worker"
                count = 2
                group = "workers"
                topics = ["jobs"]
                commit = "{commit}"
                config = {{ auto.offset.reset = "{reset}", session.timeout.ms = "6s" }}
                [[consumer]]
                name = "archive"
                topics = ["jobs"]
                config = {{ auto.offset.reset = "earliest" }}
                [phases]
                warmup = "6s"
                chaos = "30s"
                settle = "24s"
                {}
                [expect]
                always = ["default"]
            "#,
                faults.collect::<String>()
            )
        },
    )
}

/// Counts the acknowledged records in a trace: all of them, those that `reader` processed once, and those that it
/// processed more often.
fn count_processed(events: &[Event], reader: &str) -> (u64, u64, u64) {
    let mut acked: BTreeSet<(Name, u64)> = BTreeSet::new();
    let mut processed: BTreeMap<(Name, u64), u64> = BTreeMap::new();
    for event in events {
        match &event.kind {
            EventKind::RecordAcked { sequence, .. } => drop(acked.insert((event.node, *sequence))),
            EventKind::RecordProcessed { sequence, producer, .. } if event.node.as_str().starts_with(reader) => {
                *processed.entry((*producer, *sequence)).or_default() += 1;
            }
            EventKind::PhaseBegan { phase: Phase::Verify } => break,
            _ => {}
        }
    }
    let times = |wanted: fn(u64) -> bool| {
        acked.iter().filter(|record| wanted(processed.get(record).copied().unwrap_or(0))).count() as u64
    };
    (acked.len() as u64, times(|count| count == 1), times(|count| count > 1))
}

fn assert_fates_add_up(row: &FateRecord, events: &[Event], node: &str) -> Result<(), TestCaseError> {
    let (acked, once, again) = count_processed(events, node);
    let count = |fate| row.fates.get(&fate).copied().unwrap_or(0);
    prop_assert_eq!(row.acked, acked, "{:#?}", row);
    prop_assert_eq!(row.fates.values().sum::<u64>(), acked, "{:#?}", row);
    prop_assert_eq!((count(Fate::Processed), count(Fate::ProcessedAgain)), (once, again), "{:#?}", row);
    Ok(())
}

#[test]
#[ignore = "slow"]
fn the_fates_of_all_records_add_up_to_what_was_acknowledged() {
    let config = Config { cases: 24, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let outcome = runner.run(&scenario(), |text| {
        let plan = Scenario::parse("drawn.toml", &text, &Default::default())
            .and_then(|it| it.resolve(it.seed.unwrap_or(1), None));
        let plan = plan.unwrap_or_else(|error| panic!("{error}"));
        let outcome = run_traced(&plan);
        let rows = &outcome.record.fates;
        prop_assert_eq!(rows.len(), 2, "{:#?}", rows);
        for row in rows {
            let node = if row.reader == "workers" { "worker-" } else { "archive-" };
            assert_fates_add_up(row, &outcome.events, node)?;
        }
        Ok(())
    });
    outcome.unwrap_or_else(|failure| panic!("{failure}"));
}

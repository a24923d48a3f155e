//! Checks that every acknowledged record is readable at the end, removed as the scenario ordered, or counted as lost.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::fmt::Write as _;

use ::outcome::Verdict;
use judge::Fate;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use scenario::Scenario;
use sim::Outcome;
use trace::{Event, EventKind, Phase};

use super::{assert_verdict, outcome, plan};
use crate::support::run_traced;

/// Counts the records that were acknowledged before the final read and missing from it, independently of the oracles.
fn count_missing(events: &[Event]) -> u64 {
    let is_verify = |event: &Event| event.kind == EventKind::PhaseBegan { phase: Phase::Verify };
    let (before, after) = events.split_at(events.iter().position(is_verify).expect("a run has that phase"));
    let mut missing = BTreeSet::new();
    for event in before {
        if let EventKind::RecordAcked { sequence, .. } = event.kind {
            missing.insert((event.node, sequence));
        }
    }
    for event in after.iter().filter(|event| event.node.as_str() == "auditor") {
        if let EventKind::RecordPolled { producer, sequence, .. } = event.kind {
            missing.remove(&(producer, sequence));
        }
    }
    missing.len() as u64
}

/// Generates KRaft scenarios in which controllers and brokers crash and lose their disks. In half of them, a controller
/// misses the topic's creation and later belongs to the only majority.
fn lost_disks() -> impl Strategy<Value = String> {
    let nodes = [
        "'controller-1'",
        "'controller-2'",
        "'controller-3'",
        "'controllers'",
        "'broker-1'",
        "'broker-2'",
        "'brokers'",
    ];
    let fault = (6..20u32, prop::sample::select(nodes.to_vec()), prop::bool::weighted(0.7), 1..15u32);
    let faults = prop::collection::vec(fault, 1..4);
    (any::<bool>(), any::<bool>(), 1..=3u32, faults, 1..1000u32).prop_map(
        |(lags, auto_create, replicas, faults, seed)| {
            let mut text = format!(
                "schema = 1\nname = 'lost-disks'\nintent = 'Drawn.'\nseed = {seed}\n\
             [cluster]\nbrokers = 3\ncontrollers = 3\nconfig = {{ auto.create.topics.enable = {auto_create} }}\n\
             [[topic]]\nname = 'orders'\npartitions = 2\nreplication = {replicas}\n\
             [[producer]]\nname = 'shop'\ntopic = 'orders'\nrate = '5/s'\nvalue = '10B'\n\
             [phases]\nwarmup = '5s'\nchaos = '35s'\nsettle = '30s'\n\
             [[fault]]\nat = '2s'\nkind = 'create-topic'\ntopic = 'orders'\n"
            );
            let lagging = [
                (1, "'controller-3'", false, 11),
                (10, "['controller-1', 'brokers']", false, 20),
                (10, "'controller-2'", true, 2),
            ];
            for (at, node, loses_disk, down) in lagging.into_iter().filter(|_| lags).chain(faults) {
                let kind = if loses_disk { "replace-disk" } else { "crash" };
                writeln!(
                    text,
                    "[[fault]]\nat = '{at}s'\nkind = '{kind}'\nnode = {node}\ndown = '{down}s'\noptional = true"
                )
                .expect("writing to a String cannot fail");
            }
            text
        },
    )
}

#[test]
#[ignore = "slow"]
fn with_lost_disks_the_lost_records_are_those_acknowledged_and_not_read_at_the_end() {
    let config = Config { cases: 32, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let (with_loss, without_loss) = (Cell::new(0), Cell::new(0));
    let result = runner.run(&lost_disks(), |text| {
        let plan = Scenario::parse("drawn.toml", &text, &Default::default())
            .and_then(|it| it.resolve(it.seed.unwrap_or(1), None));
        let Outcome { record, events, .. } = run_traced(&plan.unwrap_or_else(|error| panic!("{error}")));
        let missing = count_missing(&events);
        prop_assert_eq!(record.records.lost, missing, "{}", record.reason);
        prop_assert!(missing == 0 || record.verdict != Verdict::Pass, "{}", record.reason);
        prop_assert!(record.violations.iter().all(|it| it.oracle != "panic"), "{:#?}", record.violations);
        let count = if missing > 0 { &with_loss } else { &without_loss };
        count.set(count.get() + 1);
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
    assert!(with_loss.get() >= 8 && without_loss.get() >= 4, "{with_loss:?} with a loss, {without_loss:?} without");
}

#[test]
#[ignore = "slow"]
fn records_of_a_topic_that_the_controllers_forgot_are_lost() {
    let outcome = run_traced(&plan("forgotten-topic", "", &[]));
    let lost = outcome.record.records.lost;
    assert!(lost >= 90 && lost == count_missing(&outcome.events), "{lost}");
    assert_eq!(outcome.record.verdict, Verdict::Fail);
    let signatures = outcome.signature();
    assert!(signatures.contains(&"lost-write/acked-all/after-metadata-loss".to_owned()), "{signatures:?}");
}

#[test]
#[ignore = "slow"]
fn records_of_a_topic_that_a_fault_deletes_are_counted_as_deleted() {
    let delete = "[[fault]]\nat = '20s'\nkind = 'delete-topic'\ntopic = 't'\nrecreate = '2s'\n";
    for set in [&[][..], &["cluster.controllers=3"]] {
        let outcome = run_traced(&plan("base", delete, set));
        let records = outcome.record.records;
        assert_eq!((records.lost, records.deleted), (0, count_missing(&outcome.events)), "{}", outcome.record.reason);
        assert!(records.deleted > 200);
    }
}

#[test]
#[ignore = "slow"]
fn retention_counts_as_loss_only_when_a_clock_jump_triggers_it_early() {
    let set = [
        "topic.t.config={ retention.ms = '30s', segment.ms = '5s' }",
        "cluster.config={ log.retention.check.interval.ms = '1s' }",
    ];
    let due = outcome("base", "", &set);
    assert_verdict(&due, Verdict::Pass, &["none lost"]);
    assert!(due.record.records.expired > 0);
    let jump = "[[fault]]\nat = '40s'\nkind = 'clock'\nnode = 'brokers'\njump = '1h'\nfor = '5s'\n";
    assert_verdict(&outcome("base", jump, &set), Verdict::Fail, &["lost-write", "retention deleted it"]);
}

#[test]
#[ignore = "slow"]
fn records_unreadable_at_the_end_are_lost_even_without_the_liveness_oracle() {
    // Nothing creates the forgotten topic again.
    let set = ["cluster.config={ auto.create.topics.enable = false }", "expect.always=['lost-write']"];
    let outcome = outcome("forgotten-topic", "", &set);
    assert_verdict(&outcome, Verdict::Fail, &["lost-write", "the final read failed"]);
    let records = outcome.record.records;
    assert!(records.lost > 0 && records.lost == records.unreadable, "{records:?}");
}

#[test]
#[ignore = "slow"]
fn aborted_records_are_counted_with_their_reason() {
    let requested = outcome("all-aborted", "", &["producer.p.aborts='30%'"]);
    let aborted = requested.record.records.aborted;
    assert_verdict(&requested, Verdict::Pass, &[&format!("none lost, {aborted} aborted")]);
    assert!(requested.tables().contains(&format!("t: {aborted} acknowledged records aborted: the service aborted")));

    let pause = "[[fault]]\nat = '5250ms'\nkind = 'pause'\nnode = 'p-0'\nfor = '25s'\n";
    let set =
        ["producer.p.aborts='0%'", "producer.p.transaction=20", "producer.p.config={ transaction.timeout.ms = '5s' }"];
    let timed_out = outcome("all-aborted", pause, &set);
    assert_verdict(&timed_out, Verdict::Pass, &["by transaction.timeout.ms"]);
    let reasons: Vec<&String> = timed_out.record.errors["t"].aborted.keys().collect();
    assert_eq!(reasons, ["open for longer than transaction.timeout.ms=5000"]);
}

#[test]
#[ignore = "slow"]
fn readers_after_the_64th_are_judged_record_by_record() {
    let mut readers = "[phases]\nwarmup = '5s'\nchaos = '15s'\nsettle = '20s'\n\
                       [[consumer]]\nname = 'early'\ncount = 64\ntopics = ['t']\nconfig = { auto.offset.reset = 'earliest' }\n"
        .to_owned();
    // This consumer gets its first offset seconds after all the others, when the first records are already in the log.
    readers +=
        "[[consumer]]\nname = 'late'\ngroup = 'late'\ntopics = ['t']\nconfig = { auto.offset.reset = 'latest' }\n";
    let outcome = outcome("base", &readers, &["topic.t.partitions=1", "producer.p.rate='2/s'"]);
    assert_verdict(&outcome, Verdict::Fail, &["never-read", "group late starts at auto.offset.reset=latest"]);
    assert_eq!(outcome.record.fates.len(), 65);
    for row in &outcome.record.fates {
        let processed = row.fates[&Fate::Processed] + row.fates.get(&Fate::ProcessedAgain).unwrap_or(&0);
        assert_eq!(processed == row.acked, row.reader != "late", "{row:?}");
    }
}

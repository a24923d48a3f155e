//! Checks each reaction to a failing record on each kind of broker, and tombstones, `commit_offset` and open transactions.

use judge::Fate;
use outcome::Verdict;
use sim::Outcome;

use crate::support::{resolve_text, run_traced};

const KAFKA: &str = r#"
    [cluster]
    brokers = 1
    controllers = 1
    config = { offsets.topic.num.partitions = 1, offsets.topic.replication.factor = 1, group.initial.rebalance.delay.ms = 0, transaction.state.log.num.partitions = 1, transaction.state.log.replication.factor = 1, transaction.state.log.min.isr = 1, log.cleaner.backoff.ms = "1s", log.cleaner.min.cleanable.ratio = 0.01 }
"#;
const SYSTEMS: [&str; 3] = ["kafka", "rabbitmq", "activemq"];

fn run(body: &str) -> Outcome {
    let phases = r#"phases = { warmup = "2s", chaos = "10s", settle = "20s" }"#;
    let text = format!("schema = 1\nname = \"failing\"\nintent = \"Records fail.\"\n{phases}\n{body}");
    run_traced(&resolve_text(&text, &[], 1))
}

/// Runs a consumer of `mail` with these keys, written for Kafka. `retry` and `dead` exist too.
fn run_consumer(system: &str, keys: &str) -> Outcome {
    let declared = ["mail", "retry", "dead"].map(|name| format!("[[topic]]\nname = \"{name}\"\n")).concat();
    let services = format!(
        r#"{declared}
        [[producer]]
        name = "shop"
        topic = "mail"
        rate = "2/s"
        [[consumer]]
        name = "mailer"
        topics = ["mail"]
        "#
    );
    if system == "kafka" {
        let config = r#"config = { auto.offset.reset = "earliest", session.timeout.ms = "6s" }"#;
        return run(&format!("{KAFKA}{services}group = \"mailers\"\ncommit = \"after-processing\"\n{config}\n{keys}"));
    }
    let services = format!("{services}{keys}").replace("topic", "queue");
    // A quorum queue would end a crash loop at its delivery limit.
    let queue = if system == "rabbitmq" { "[[queue]]\ntype = \"classic\"" } else { "[[queue]]" };
    let services = services.replace("[[queue]]", queue);
    run(&format!("[cluster]\nsystem = \"{system}\"\nbrokers = 1\n{services}"))
}

/// Asserts a pass in which each record of `mail` was processed once, except for `others`.
#[track_caller]
fn assert_passes_with(outcome: &Outcome, others: &[(Fate, u64)]) {
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}\n{}", outcome.record.reason, outcome.tables());
    let row = outcome.record.fates.iter().find(|row| row.topic == "mail").expect("mail has a reader");
    let fates = row.fates.iter().filter(|(fate, _)| **fate != Fate::Processed).map(|(fate, count)| (*fate, *count));
    assert_eq!(fates.collect::<Vec<_>>(), others, "{}", outcome.tables());
}

#[track_caller]
fn assert_fails_with(outcome: &Outcome, signature: &str, text: &str) {
    let record = &outcome.record;
    assert_eq!(record.signature().as_deref(), Some(signature), "{}\n{}", record.reason, outcome.tables());
    assert!(record.reason.contains(text), "{}", record.reason);
}

#[test]
#[ignore = "slow"]
fn a_skipped_record_fails_the_run_unless_it_is_allowed() {
    for system in SYSTEMS {
        let keys = "fails = [5]\non_failure = \"skip\"\n";
        assert_fails_with(&run_consumer(system, keys), "skipped/failed", " 5 and skipped it");
        let allowed = run_consumer(system, &format!("{keys}[expect]\nallow = [\"skipped\"]"));
        assert_passes_with(&allowed, &[(Fate::SkippedAfterFailure, 1)]);
    }
}

#[test]
#[ignore = "slow"]
fn the_spring_preset_makes_ten_attempts_and_skips() {
    for system in SYSTEMS {
        let outcome = run_consumer(system, "fails = [5]\non_failure = \"spring\"");
        assert_fails_with(&outcome, "skipped/failed", " 5 and skipped it");
        let failures = outcome.events.iter().filter(|event| {
            use trace::EventKind::{MessageProcessed, ProcessingFailed};
            matches!(event.kind, ProcessingFailed { .. } | MessageProcessed { succeeded: false, .. })
        });
        assert_eq!(failures.count(), 10, "{system}");
    }
}

#[test]
#[ignore = "slow"]
fn retries_in_place_outlast_a_failure_and_delay_later_records() {
    for system in SYSTEMS {
        let outcome = run_consumer(system, "fails = [5]\nfails_for = \"3s\"\non_failure = \"retry\"");
        assert_passes_with(&outcome, &[]);
        let is_success = |event: &&trace::Event| {
            use trace::EventKind::{MessageProcessed, RecordProcessed};
            matches!(event.kind, RecordProcessed { .. } | MessageProcessed { succeeded: true, .. })
        };
        let times: Vec<u64> = outcome.events.iter().filter(is_success).map(|event| event.at).collect();
        assert!(times[5] - times[4] > 2_900_000_000, "{system}: {times:?}");
    }
}

#[test]
#[ignore = "slow"]
fn endless_retries_of_a_poison_record_are_reported_with_the_record() {
    for system in SYSTEMS {
        let outcome = run_consumer(system, "fails = [5]\non_failure = \"retry\"");
        let record = if system == "kafka" { "stuck on shop-0's record 5" } else { "stuck on shop-0's message 5" };
        assert_fails_with(&outcome, "liveness/poison-record", record);
    }
}

#[test]
#[ignore = "slow"]
fn a_crash_loop_is_reported_and_one_that_ends_passes() {
    for system in SYSTEMS {
        let keys = |time: &str| format!("fails = [5]\nfails_for = \"{time}\"\non_failure = \"crash\"");
        assert_fails_with(&run_consumer(system, &keys("ever")), "liveness/crash-loop", "crashes on shop-0's");
        assert_passes_with(&run_consumer(system, &keys("2s")), &[]);
    }
}

#[test]
#[ignore = "slow"]
fn a_record_that_succeeds_from_a_retry_topic_counts_as_processed() {
    for system in SYSTEMS {
        let keys = r#"fails = [5, 6]
            fails_for = "3s"
            retry_topics = [{ topic = "retry", delay = "4s" }]
            dead_letter = "dead""#;
        let outcome = run_consumer(system, keys);
        assert_passes_with(&outcome, &[]);
        let originals = outcome.record.fates.iter().map(|row| row.acked).sum::<u64>();
        assert_eq!(outcome.record.records.acked, originals + 2, "{}", outcome.tables());
    }
}

#[test]
#[ignore = "slow"]
fn a_record_that_fails_in_every_stage_is_dead_lettered() {
    for system in SYSTEMS {
        let keys = r#"fails = [5]
            retries = 1
            retry_topics = [{ topic = "retry", delay = "1s" }]
            dead_letter = "dead""#;
        assert_passes_with(&run_consumer(system, keys), &[(Fate::DeadLettered, 1)]);
    }
}

/// Runs a producer of `mail` with these keys, and the services that follow them.
fn run_on_kafka(topic_config: &str, rest: &str) -> Outcome {
    let topics = format!("[[topic]]\nname = \"mail\"\nconfig = {{ {topic_config} }}\n[[topic]]\nname = \"out\"\n");
    let producer = "[[producer]]\nname = \"shop\"\ntopic = \"mail\"\nrate = \"4/s\"";
    run(&format!("{KAFKA}{topics}[[topic]]\nname = \"dead\"\n{producer}\n{rest}"))
}

const MEMBER: &str = r#"name = "mailer"
    topics = ["mail"]
    group = "mailers"
    commit = "after-processing""#;

#[test]
#[ignore = "slow"]
fn a_backoff_above_the_poll_interval_makes_the_member_leave() {
    let generations = |backoff: &str| {
        let rest = format!(
            r#"[[consumer]]
            {MEMBER}
            config = {{ auto.offset.reset = "earliest", max.poll.interval.ms = "3s" }}
            fails = [5]
            fails_for = "4s"
            on_failure = "retry"
            backoff = "{backoff}""#
        );
        let outcome = run_on_kafka("", &rest);
        assert_passes_with(&outcome, &[]);
        outcome.record.groups["mailers"].generations
    };
    assert_eq!((generations("1s"), generations("5s")), (1, 2));
}

#[test]
#[ignore = "slow"]
fn a_processor_dead_letters_a_record_with_and_without_transactions() {
    for exactly_once in [false, true] {
        let rest = format!(
            r#"[[processor]]
            name = "mailer"
            from = ["mail"]
            to = "out"
            group = "mailers"
            exactly_once = {exactly_once}
            consumer = {{ auto.offset.reset = "earliest" }}
            fails = [5]
            retries = 2
            dead_letter = "dead""#
        );
        assert_passes_with(&run_on_kafka("", &rest), &[(Fate::DeadLettered, 1)]);
    }
}

#[test]
#[ignore = "slow"]
fn committing_the_last_record_leaves_a_lag_of_one_and_long_transactions_block_readers() {
    let rest = format!(
        r#"transaction = 12
        [[consumer]]
        {MEMBER}
        commit_offset = "last-record"
        config = {{ auto.offset.reset = "earliest", isolation.level = "read_committed" }}
        [expect]
        never = ["lag(mailers) == 0 and acked(mail) > 0 and hw(mail/0) > 1"]
        eventually = [{{ that = "lag(mailers) == 1", within = "20s" }}]"#
    );
    let outcome = run_on_kafka("", &rest);
    assert_passes_with(&outcome, &[]);
    assert!((2.5..3.5).contains(&outcome.record.read_blocked_seconds["mail"]), "{}", outcome.tables());
}

#[test]
fn keys_that_compaction_removes_with_their_tombstones_are_not_lost() {
    let config = r#"cleanup.policy = "compact", segment.ms = "1s", delete.retention.ms = "1s""#;
    let outcome = run_on_kafka(config, "tombstones = \"50%\"");
    let records = outcome.record.records;
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    assert!(records.compacted > 0 && records.lost == 0, "{records:?}");
}

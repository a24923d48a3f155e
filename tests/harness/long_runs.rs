//! Checks that forgetting finished records, ending settle early and skipping idle time change no result.

use std::ops::ControlFlow;

use outcome::Verdict;
use plan::Plan;
use sim::retries::{Retry, attempt};
use sim::{Outcome, RunRequest};

use crate::support::{resolve_text, run};

/// 200,000 records, which is enough for the checks to forget the first ones.
const STREAM: &str = r#"
    schema = 1
    name = "stream"
    intent = "Many records are read."
    cluster = { brokers = 3, controllers = 1, config = { offsets.topic.num.partitions = 1, log.retention.check.interval.ms = "2s" } }
    topic = [{ name = "t", partitions = 2, replication = 3 }]
    producer = [{ name = "p", topic = "t", rate = "4000/s", value = "20B", config = { linger.ms = 50 } }]
    consumer = [{ name = "c", group = "g", topics = ["t"], process = "0ms", config = { auto.offset.reset = "earliest" } }]
    phases = { warmup = "5s", chaos = "40s", settle = "20s" }
"#;

const IDLE_HOURS: &str = r#"
    schema = 1
    name = "idle"
    intent = "A record comes every ten minutes."
    cluster = { brokers = 3, controllers = 1, config = { offsets.topic.num.partitions = 1 } }
    topic = [{ name = "t", partitions = 1, replication = 3, config = { retention.ms = "25m", segment.ms = "1m" } }]
    producer = [{ name = "p", topic = "t", rate = "6/h" }]
    consumer = [{ name = "c", group = "g", topics = ["t"], config = { auto.offset.reset = "earliest" } }]
    phases = { chaos = "2h" }
    fault = [{ at = "1h", kind = "crash", node = "leader(t/0)", down = "20s" }]
"#;

/// Runs a plan with a judge that keeps every history.
fn run_without_forgetting(plan: &Plan) -> Outcome {
    match attempt(plan, &RunRequest::default(), &[Retry::FindingInBatch]) {
        Ok(ControlFlow::Break(outcome)) => outcome,
        _ => panic!("the attempt gives no result"),
    }
}

fn assert_same_results(one: &Outcome, other: &Outcome) {
    assert_eq!(one.record.reason, other.record.reason);
    assert_eq!((&one.record.records, &one.record.fates), (&other.record.records, &other.record.fates));
    let (tables, other_tables) = (one.tables(), other.tables());
    tables.lines().zip(other_tables.lines()).for_each(|(line, other)| assert_eq!(line, other));
    assert_eq!(tables.len(), other_tables.len());
}

#[test]
#[ignore = "slow"]
fn forgotten_records_are_counted_as_if_they_had_their_histories() {
    let retention = [r#"topic.t.config.retention.ms="10s""#, r#"topic.t.config.segment.ms="2s""#];
    for set in [&[][..], &retention] {
        let plan = resolve_text(STREAM, set, 1);
        let outcome = run(&plan);
        assert_eq!((outcome.record.verdict, &outcome.retries), (Verdict::Pass, &vec![]), "{set:?}");
        assert_same_results(&outcome, &run_without_forgetting(&plan));
    }
}

#[test]
#[ignore = "slow"]
fn the_loss_of_forgotten_records_is_reported_with_their_histories() {
    let wipe = r#"fault = [{ at = "39s", kind = "replace-disk", node = "leader(t/0)", down = "1s" }]"#;
    let plan = resolve_text(&format!("{STREAM}{wipe}"), &["topic.t.replication=1"], 1);
    let outcome = run(&plan);
    assert_eq!((outcome.record.verdict, &outcome.retries), (Verdict::Fail, &vec![Retry::FindingInBatch]));
    assert!(outcome.record.records.lost > 50_000, "{:?}", outcome.record.records);
}

/// About 40,000 messages, of which the checks forget most. The failover redelivers some.
fn message_stream(system: &str, set: &[&str]) -> Plan {
    let (brokers, leader) = if system == "rabbitmq" { (3, "leader(q)") } else { (2, "primary") };
    let text = format!(
        r#"
        schema = 1
        name = "stream"
        intent = "Many messages are consumed."
        cluster = {{ system = "{system}", brokers = {brokers} }}
        queue = [{{ name = "q" }}]
        producer = [{{ name = "p", count = 20, queue = "q", rate = "25/s", value = "20B" }}]
        consumer = [{{ name = "c", count = 12, queues = ["q"], process = "1ms", prefetch = 200 }}]
        phases = {{ warmup = "5s", chaos = "60s", settle = "30s" }}
        fault = [{{ id = "f", at = "40s", kind = "crash", node = "{leader}", down = "3s" }}]"#
    );
    resolve_text(&text, set, 1)
}

#[test]
#[ignore = "slow"]
fn forgotten_messages_are_counted_as_if_they_had_their_histories() {
    for system in ["rabbitmq", "activemq"] {
        let plan = message_stream(system, &[]);
        let outcome = run(&plan);
        assert_eq!((outcome.record.verdict, &outcome.retries), (Verdict::Pass, &vec![]), "{system}");
        assert!(outcome.record.records.acked > 33_000, "{:?}", outcome.record.records);
        assert_same_results(&outcome, &run_without_forgetting(&plan));
    }
}

#[test]
#[ignore = "slow"]
fn a_harm_after_messages_were_forgotten_is_reported_with_all_histories() {
    let plan = message_stream(
        "activemq",
        &["consumer.c.ack=auto", "fault.f.kind=kill-client", "fault.f.node=c-0", "consumer.c.process=5ms"],
    );
    let outcome = run(&plan);
    assert_eq!((outcome.record.verdict, &outcome.retries), (Verdict::Fail, &vec![Retry::FindingInBatch]));
    assert_same_results(&outcome, &run_without_forgetting(&plan));
}

#[test]
#[ignore = "slow"]
fn skipped_time_has_the_same_retention_and_the_same_failover_in_a_third_of_the_events() {
    let [skipped, whole] = [&[][..], &["phases.skips_idle=false"]].map(|set| run(&resolve_text(IDLE_HOURS, set, 1)));
    assert_eq!((skipped.record.verdict, &skipped.retries), (Verdict::Pass, &vec![]));
    assert_eq!(skipped.record.records, whole.record.records);
    assert_eq!(skipped.digest().render(false), whole.digest().render(false));
    assert!(skipped.record.records.expired > 5, "{:?}", skipped.record.records);
    assert!(3 * skipped.record.events < whole.record.events, "{} of {}", skipped.record.events, whole.record.events);
}

#[test]
fn settle_ends_early_on_every_broker_unless_its_length_is_written() {
    let kafka = r#"
        cluster = { brokers = 1, controllers = 1 }
        topic = [{ name = "t", partitions = 1, replication = 1 }]
        producer = [{ name = "p", topic = "t", rate = "2/s" }]
        consumer = [{ name = "c", topics = ["t"] }]"#;
    let queues = |system| {
        format!(
            r#"
            cluster = {{ system = "{system}", brokers = 1 }}
            queue = [{{ name = "q" }}]
            producer = [{{ name = "p", queue = "q", rate = "2/s" }}]
            consumer = [{{ name = "c", queues = ["q"] }}]"#
        )
    };
    for system in [kafka.to_owned(), queues("rabbitmq"), queues("activemq")] {
        let text = format!("schema = 1\nname = 's'\nintent = 'i'\nphases = {{ warmup = '5s', chaos = '1s' }}{system}");
        let [early, written] =
            [&[][..], &[r#"phases.settle="30s""#]].map(|set| run(&resolve_text(&text, set, 1)).record);
        assert_eq!((early.verdict, written.verdict), (Verdict::Pass, Verdict::Pass), "{system}");
        assert!(early.simulated_seconds < 20.0 && written.simulated_seconds >= 36.0, "{}", early.simulated_seconds);
    }
}

#[test]
fn a_run_that_ended_early_and_did_not_pass_is_judged_at_its_full_length() {
    let text = r#"
        schema = 1
        name = "s"
        intent = "i"
        cluster = { system = "activemq", brokers = 1 }
        queue = [{ name = "q" }]
        producer = [{ name = "p", queue = "q", rate = "2/s", persistent = false }]
        consumer = [{ name = "c", queues = ["q"] }]
        phases = { warmup = "5s", chaos = "6s" }
        fault = [{ at = "0s", kind = "kill-client", node = "c-0", down = "5s" }, { at = "3s", kind = "crash", node = "primary", down = "1s" }]"#;
    let Outcome { record, retries, .. } = run(&resolve_text(text, &[], 1));
    assert_eq!((record.verdict, retries.contains(&Retry::FullLength)), (Verdict::Fail, true));
    assert!(record.simulated_seconds >= 71.0, "{}", record.simulated_seconds);
}

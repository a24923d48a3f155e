//! Tests the conditions of expectations and faults in complete runs.

use outcome::Verdict;
use sim::Outcome;
use trace::EventKind;

use crate::support::{parse_plan, run_traced};

const BASE: &str = r#"schema = 1
name = "asked"
intent = "Two brokers are away for a while."
seed = 5
[cluster]
brokers = 3
zookeepers = 3
config = { replica.lag.time.max.ms = "4s", zookeeper.session.timeout.ms = "6s" }
[[topic]]
name = "orders"
partitions = 1
replication = 3
assignment = [[1, 2, 3]]
config = { min.insync.replicas = 2 }
[[producer]]
name = "shop"
topic = "orders"
rate = "20/s"
value = "100B"
config = { request.timeout.ms = "2s", delivery.timeout.ms = "4s" }
[phases]
warmup = "6s"
chaos = "30s"
settle = "30s"
"#;

fn run(rest: &str) -> Outcome {
    run_traced(&parse_plan(&format!("{BASE}{rest}")))
}

const OUTAGE: &str = r#"
[[fault]]
at = "1s"
kind = "crash"
node = ["broker-2", "broker-3"]
down = "20s"
"#;

#[test]
#[ignore = "slow"]
fn conditions_can_count_failed_and_refused_sends_by_error() {
    let expectations = r#"[expect]
never = ["failed(orders, BUFFER_EXHAUSTED) > 0"]
eventually = [{ that = "send-failed and failed(shop) > 9 and failed(orders, DELIVERY_TIMEOUT) == 0 or refused(orders, NOT_ENOUGH_REPLICAS) > 0", within = "1s" }]
"#;
    let outcome = run(&format!("{OUTAGE}{expectations}"));
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
}

#[test]
#[ignore = "slow"]
fn never_send_failed_fails_the_run_when_a_send_fails() {
    let outcome = run(&format!("{OUTAGE}[expect]\nnever = [\"send-failed\"]\n"));
    assert_eq!(outcome.record.verdict, Verdict::Fail);
    assert!(outcome.record.reason.contains("send-failed"), "{}", outcome.record.reason);
}

#[test]
#[ignore = "slow"]
fn a_rolling_restart_that_waits_for_in_sync_stops_the_next_broker_only_with_a_full_isr() {
    let outcome = run(r#"
[[fault]]
at = "1s"
kind = "rolling-restart"
nodes = "brokers"
down = "2s"
gap = "0s"
wait_for = "in-sync()"
"#);
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    let chaos = outcome.events.iter().filter(|event| event.at > 6_000_000_000);
    let mut story = String::new();
    for event in chaos {
        match &event.kind {
            EventKind::NodeStopped { .. } if event.node.as_str().starts_with("broker") => story.push('-'),
            EventKind::IsrChanged { isr, .. } if isr.len() == 3 => story.push('3'),
            _ => {}
        }
    }
    assert_eq!(story, "-3-3-3", "a broker stops only after the one before is back in the ISR");
}

#[test]
#[ignore = "slow"]
fn a_rolling_restart_whose_condition_never_holds_fails_the_run() {
    let outcome = run(r#"
[[fault]]
at = "1s"
kind = "rolling-restart"
nodes = "brokers"
wait_for = "isr(orders/0) > 3"
"#);
    assert_eq!(outcome.record.verdict, Verdict::Fail);
    let reason = "broker-1 was not restarted, because `isr(orders/0) > 3` did not become true";
    assert!(outcome.record.reason.contains(reason), "{}", outcome.record.reason);
}

/// A backlog that a new leader takes over, with messages that are rejected and messages that are delivered again.
const QUEUES: &str = r#"schema = 1
name = "queues"
intent = "Every function has a value."
seed = 5
cluster = { system = "rabbitmq", brokers = 3, config = { disk_free_limit.absolute = "10kB" } }
queue = [{ name = "q", arguments = { x-dead-letter-exchange = "", x-dead-letter-routing-key = "dead" } }, { name = "dead" }]
producer = [{ name = "p", queue = "q", rate = "5/s", brokers = [1, 2] }]
consumer = [{ name = "c", queues = ["q"], prefetch = 2, process = "400ms", fails = [8], on_failure = "reject", brokers = [1, 2] }]
phases = { warmup = "2s", chaos = "8s", settle = "4s" }
network = { card = "10Mbit/s" }
disk = { size = "1MB", bandwidth = "1Mbit/s" }
fault = [
    { at = "1s", kind = "pause", node = "broker-1", for = "3s" },
    { id = "outage", at = "2s", kind = "crash", node = "brokers", down = "2s" },
]
"#;

#[test]
fn every_function_on_queues_becomes_true_in_a_run_that_has_its_state() {
    let conditions = [
        "depth(q) > 5",
        "ready(q) > 5",
        "unacked(q) == 2",
        "dead-letters(q) == 1",
        "consumers(q) == 1",
        "blocked(q) > 2s",
        "leaderless(q) > 1s",
        "in-sync(q)",
        "acked(p) > 30",
        "failed(p) > 0",
        "delivered(c) > 10",
        "redelivered(c) > 0",
        "events(enqueue) >= 3",
        "done(outage)",
        "network-used(brokers) > 0%",
        "disk-used(brokers) > 0%",
        "disk-busy(brokers) > 0%",
        "reached(retried)",
    ];
    for function in plan::System::RabbitMq.catalogue().functions {
        assert!(conditions.iter().any(|it| it.starts_with(&format!("{}(", function.name))), "{}", function.name);
    }
    let notes = conditions.map(|it| format!("[[note]]\nwhen = '{it}'\ntext.en = '{it}'\n")).concat();
    let plan = parse_plan(&format!("{QUEUES}{notes}"));
    let story = crate::support::run(&plan).digest().render(true);
    let missing: Vec<&str> = conditions.into_iter().filter(|it| !story.contains(&format!("note: {it}"))).collect();
    assert!(missing.is_empty(), "{missing:?}\n{story}");
}

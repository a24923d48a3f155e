//! Tests runs in which settle heals only a live core: the core must recover, other faults stay, and an exemption needs
//! a proof.

use outcome::Verdict;
use sim::Outcome;
use trace::EventKind;

use crate::support::{parse_plan, run_traced};

/// Runs a scenario with this live core and fault. Broker 1 is the leader and, with this seed, the controller.
fn run(core: &str, fault: &str) -> Outcome {
    let text = format!(
        r#"schema = 1
name = "core"
intent = "A core recovers by itself."
seed = 1
[cluster]
brokers = 3
zookeepers = 3
config = {{ replica.lag.time.max.ms = "4s", zookeeper.session.timeout.ms = "6s" }}
[[topic]]
name = "orders"
partitions = 1
replication = 3
assignment = [[1, 2, 3]]
config = {{ min.insync.replicas = 2 }}
[[producer]]
name = "shop"
topic = "orders"
rate = "20/s"
value = "100B"
config = {{ acks = "all", request.timeout.ms = "3s", delivery.timeout.ms = "10s" }}
[[consumer]]
name = "mail"
topics = ["orders"]
config = {{ auto.offset.reset = "earliest" }}
[phases]
warmup = "6s"
chaos = "20s"
settle = {{ for = "40s", core = {core} }}
[[fault]]
id = "it"
at = "15s"
{fault}
[expect]
always = ["default"]
eventually = [{{ that = "lag(mail) == 0", within = "40s" }}]
"#
    );
    let plan = parse_plan(&text);
    run_traced(&plan)
}

fn healed(outcome: &Outcome) -> bool {
    outcome.events.iter().any(|event| matches!(event.kind, EventKind::FaultEnded { .. }))
}

const CORE: &str = r#"["broker-2", "broker-3", "zk-1", "zk-2"]"#;

#[test]
#[ignore = "slow"]
fn the_core_elects_a_new_leader_when_the_old_one_stays_isolated() {
    let outcome = run(CORE, "kind = \"isolate\"\nnode = \"broker-1\"");
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    assert!(outcome.record.excused.is_empty(), "{:?}", outcome.record.excused);
    assert!(!healed(&outcome), "the fault is permanent");
}

#[test]
#[ignore = "slow"]
fn a_broker_outside_the_core_may_lose_unsynced_data_in_a_power_loss() {
    let outcome = run(CORE, "kind = \"power-loss\"\nnode = \"broker-1\"");
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    assert!(!healed(&outcome), "the broker stays off");
}

#[test]
#[ignore = "slow"]
fn a_leader_outside_the_core_that_keeps_its_session_is_reported_as_an_exemption() {
    let outcome = run(CORE, "kind = \"partition\"\nfrom = \"broker-1\"\nto = \"other(brokers)\"\ndirection = \"both\"");
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    let [excuse] = &outcome.record.excused[..] else { panic!("expected one exemption: {:?}", outcome.record.excused) };
    assert!(excuse.contains("broker-1, is outside the live core and its session lives"), "{excuse}");
    assert!(outcome.tables().contains(excuse));
}

#[test]
#[ignore = "slow"]
fn a_fault_inside_the_core_is_healed() {
    let core = r#"["broker-1", "broker-2", "zk-1", "zk-2"]"#;
    let outcome = run(core, "kind = \"isolate\"\nnode = \"broker-1\"\nexcept = \"broker-3\"");
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    assert!(outcome.record.excused.is_empty(), "{:?}", outcome.record.excused);
}

//! Tests of KRaft and transactions whose expected result follows from Kafka's source. The scenarios are in
//! tests/cases/kraft.

use outcome::Verdict;
use plan::Plan;
use scenario::{Options, Scenario};
use sim::Outcome;
use trace::{Event, EventKind, QuorumRole, TransactionState};

use crate::support::{assert_contains, overrides, read_file, resolve_text, run, run_traced};

const SECOND: u64 = 1_000_000_000;
const ELIGIBLE_LEADERS: &str = "scenarios/eligible-leaders.toml";

fn resolve(path: &str, variant: Option<&str>, set: &[&str]) -> Result<Plan, String> {
    let options = Options { variant: variant.map(str::to_owned), ..overrides(set) };
    let plan = Scenario::parse(path, &read_file(path), &options).and_then(|scenario| scenario.resolve(1, None));
    plan.map_err(|error| error.to_string())
}

fn run_file(path: &str, set: &[&str]) -> Outcome {
    run_traced(&resolve_text(&read_file(path), set, 1))
}

fn case(name: &str, set: &[&str]) -> Outcome {
    run_file(&format!("tests/cases/kraft/{name}.toml"), set)
}

#[track_caller]
fn assert_passes_without_loss(outcome: &Outcome) {
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}\n{}", outcome.record.reason, outcome.digest().render(true));
    assert_eq!(outcome.record.records.lost, 0);
}

/// The events from the beginning of the first fault to its end.
fn during_fault(outcome: &Outcome) -> Vec<&Event> {
    let events = outcome.events.iter().skip_while(|event| !matches!(event.kind, EventKind::FaultBegan { .. }));
    events.take_while(|event| !matches!(event.kind, EventKind::FaultEnded { .. })).collect()
}

/// Resolves the KRaft variant of eligible-leaders.toml with this Kafka version and feature level.
fn eligible_leaders(version: Option<&str>, level: Option<i64>) -> Result<Plan, String> {
    let version = version.map(|version| format!("cluster.config.inter.broker.protocol.version=\"{version}\""));
    let level = level.map(|level| format!("cluster.config.eligible.leader.replicas.version={level}"));
    let set: Vec<&str> = version.iter().chain(&level).map(String::as_str).collect();
    resolve(ELIGIBLE_LEADERS, Some("kraft"), &set)
}

#[test]
#[ignore = "slow"]
fn eligible_leader_replicas_prevent_the_loss_only_where_kafka_has_them() {
    for (version, level, loses) in [
        (Some("3.9"), None, true),
        (Some("4.0"), None, true),
        (Some("4.0"), Some(1), false),
        (Some("4.1"), Some(0), true),
        (None, None, false),
    ] {
        let record = run(&eligible_leaders(version, level).unwrap()).record;
        assert_eq!(record.records.lost > 0, loses, "{version:?}, {level:?}: {}", record.reason);
    }
}

#[test]
fn eligible_leader_replicas_are_refused_before_4_0_with_zookeeper_and_at_an_unknown_level() {
    let with_zookeeper = resolve(ELIGIBLE_LEADERS, None, &["cluster.config.eligible.leader.replicas.version=1"]);
    for refused in [with_zookeeper, eligible_leaders(Some("3.9"), Some(1))] {
        let error = refused.unwrap_err();
        assert!(error.contains("need a cluster with controllers, of Kafka 4.0 or later"), "{error}");
    }
    assert!(eligible_leaders(None, Some(2)).unwrap_err().contains("must be at most 1"));
}

#[test]
fn a_stored_plan_for_4_0_has_eligible_leader_replicas_unless_it_states_the_level() {
    let level = |text: &str| {
        scenario::parse_plan("plan.toml", text).unwrap().machines().config.integer("eligible.leader.replicas.version")
    };
    let written = eligible_leaders(Some("4.0"), None).unwrap().to_toml();
    assert_eq!(level(&written), 0);
    assert_eq!(level(&written.replace("eligible.leader.replicas.version = 0, ", "")), 1);
}

#[test]
#[ignore = "slow"]
fn a_clean_shutdown_stays_clean_while_the_broker_waits_for_controllers() {
    let snapshots = "cluster.config.metadata.log.max.record.bytes.between.snapshots=500";
    for set in [&[][..], &[snapshots]] {
        assert_passes_without_loss(&case("late-controllers", set));
    }
}

#[test]
#[ignore = "slow"]
fn lost_metadata_is_a_named_exit_in_the_verdict_and_the_story() {
    let outcome = run_file("scenarios/hazards/metadata-lost.toml", &["expect.violation=[]"]);
    let (reason, story) = (&outcome.record.reason, outcome.digest().render(true));
    assert_eq!(outcome.record.verdict, Verdict::Fail);
    for text in [reason, &story] {
        assert_contains(text, &["exited with metadata-lost", "below the current high watermark"]);
    }
    assert_eq!(outcome.signature(), ["quorum/metadata-lost"]);
    assert!(scenario::explain("quorum/metadata-lost").unwrap().contains("hazards/metadata-lost"));
}

#[test]
#[ignore = "slow"]
fn a_follower_that_is_sent_to_a_snapshot_does_not_commit_its_divergent_tail() {
    let outcome = case("divergent-tail", &[]);
    assert_passes_without_loss(&outcome);
    assert!(outcome.events.iter().any(|event| matches!(event.kind, EventKind::MetadataSnapshotLoaded { .. })));
}

#[test]
#[ignore = "slow"]
fn one_of_two_combined_nodes_cannot_elect_partition_leaders() {
    let outcome = case("two-combined-nodes", &[]);
    assert_passes_without_loss(&outcome);
    let decides = |event: &&Event| matches!(event.kind, EventKind::LeadershipDecided { .. });
    assert_eq!(during_fault(&outcome).into_iter().find(decides), None);
    assert!(outcome.record.blocked_seconds["orders"] >= 49.0, "{:?}", outcome.record.blocked_seconds);
}

#[test]
#[ignore = "slow"]
fn a_leader_without_fetches_from_a_majority_sends_end_quorum_epoch_to_both_voters() {
    let fault = r#"fault=[{ at = "2s", kind = "isolate", node = "quorum-leader", for = "3200ms" }]"#;
    let outcome = case("divergent-tail", &[fault]);
    let is_resigned =
        |event: &&Event| matches!(event.kind, EventKind::QuorumRoleChanged { role: QuorumRole::Resigned, .. });
    let leader = outcome.events.iter().find(is_resigned).expect("check-quorum fails").node;
    let receivers = outcome.events.iter().filter_map(|event| match event.kind {
        EventKind::FrameDelivered(frame) if frame.api.as_str() == "EndQuorumEpoch" && frame.peer == leader => {
            Some(event.node)
        }
        _ => None,
    });
    assert_eq!(receivers.collect::<std::collections::BTreeSet<_>>().len(), 2);
}

#[test]
#[ignore = "slow"]
fn a_held_marker_does_not_delay_those_of_other_leaders() {
    let outcome = case("markers", &[]);
    assert_passes_without_loss(&outcome);
    let held =
        outcome.events.iter().find(|event| matches!(event.kind, EventKind::FrameHeld(_))).expect("a frame is held").at;
    let delay = |broker: &str| {
        let is_marker =
            |event: &&Event| matches!(event.kind, EventKind::TransactionMarked { .. }) && event.node.as_str() == broker;
        outcome
            .events
            .iter()
            .filter(|event| event.at + SECOND / 10 >= held)
            .find(is_marker)
            .expect("a marker")
            .at
            .abs_diff(held)
    };
    assert!(delay("broker-1") > 20 * SECOND);
    for broker in ["broker-2", "broker-3", "broker-4"] {
        assert!(delay(broker) < SECOND / 10, "{broker}: {} ns", delay(broker));
    }
}

#[test]
#[ignore = "slow"]
fn a_transaction_that_waits_for_the_markers_of_the_last_one_is_not_aborted() {
    let outcome = case("markers", &[]);
    assert!(
        outcome.record.errors["orders"].refused.contains_key("CONCURRENT_TRANSACTIONS"),
        "{:?}",
        outcome.record.errors
    );
    assert_eq!(outcome.record.records.acked, outcome.record.records.sent);
}

#[test]
#[ignore = "slow"]
fn an_expired_transactional_id_is_fatal_to_java_4_in_both_transaction_versions() {
    for (version, client, ends) in [("4.1", "java", true), ("3.9", "java-4", true), ("4.3", "java-3", false)] {
        let version = format!("cluster.config.inter.broker.protocol.version=\"{version}\"");
        let outcome = case("id-expires", &[&version, &format!("producer.shop.client={client}")]);
        let restarts = |event: &Event| {
            event.node.as_str() == "shop-0" && matches!(event.kind, EventKind::NodeStarted { incarnation: 1 })
        };
        assert_eq!(outcome.events.iter().any(restarts), ends, "{version}");
        assert!(outcome.record.records.failed > 0, "{version}: the id never expired");
    }
}

#[test]
#[ignore = "slow"]
fn timed_out_transactions_are_aborted_at_the_same_time() {
    let outcome = case("timeouts", &[]);
    let aborts = |event: &&Event| {
        matches!(event.kind, EventKind::TransactionStored { state: TransactionState::PrepareAbort, .. })
    };
    let times: Vec<u64> = during_fault(&outcome).into_iter().filter(aborts).map(|event| event.at).collect();
    assert_eq!(times.len(), 8, "{}", outcome.digest().render(true));
    // Sequential aborts would each take a round trip to the followers of the transaction state log.
    assert!(times[7] - times[0] < SECOND / 5, "{times:?}");
}

#[test]
#[ignore = "slow"]
fn a_batch_above_max_message_bytes_is_delivered_in_parts() {
    let outcome = case("batch-too-large", &[]);
    assert_passes_without_loss(&outcome);
    assert_eq!(outcome.record.records.acked, outcome.record.records.sent);
    assert!(outcome.record.errors["orders"].refused.contains_key("MESSAGE_TOO_LARGE"));
}

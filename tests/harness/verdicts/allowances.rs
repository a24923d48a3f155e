//! Checks that an allowance covers only what its cause did, and only in the versions that have that cause.

use outcome::Verdict;
use plan::{Plan, ScenarioError, System};
use scenario::{Options, Scenario};

use super::assert_verdict;
use crate::support::{overrides, read_file, run, run_traced};

fn resolve(path: &str, variant: Option<&str>, set: &[&str]) -> Result<Plan, ScenarioError> {
    let options = Options { variant: variant.map(str::to_owned), ..overrides(set) };
    Scenario::parse(path, &read_file(path), &options)?.resolve(1, None)
}

fn case(name: &str, set: &[&str]) -> Plan {
    resolve(&format!("tests/cases/allowances/{name}.toml"), None, set).unwrap_or_else(|error| panic!("{error}"))
}

/// A variant of the sabotage test's scenario for Kafka, without its allowances.
fn row(variant: &str, set: &[&str]) -> Plan {
    let plan = resolve("tests/harness/sabotage/allowances/kafka.toml", Some(variant), set);
    let mut plan = plan.unwrap_or_else(|error| panic!("{error}"));
    plan.expect.allow.clear();
    plan
}

fn version(version: &str) -> String {
    format!("cluster.config.inter.broker.protocol.version='{version}'")
}

/// Asserts that the run fails with a signature that begins so, and returns all its signatures.
#[track_caller]
fn assert_fails_with(plan: &Plan, beginning: &str) -> Vec<String> {
    let record = run(plan).record;
    let signatures: Vec<String> = record.violations.into_iter().map(|it| it.signature).collect();
    assert!(signatures.iter().any(|it| it.starts_with(beginning)), "{signatures:?}: {}", record.reason);
    assert_eq!(record.verdict, Verdict::Fail);
    signatures
}

#[test]
#[ignore = "slow"]
fn a_loss_on_another_broker_fails_with_a_former_a_present_or_no_stray_log() {
    for left_out in ["", "wipe", "away"] {
        let mut plan = case("loss-after-a-stray-log", &[]);
        plan.faults.retain(|fault| fault.id != left_out);
        assert_fails_with(&plan, "lost-write/acked-one");
    }
}

#[test]
#[ignore = "slow"]
fn a_stray_log_is_not_blamed_after_its_disk_was_replaced() {
    let signatures = assert_fails_with(&case("loss-after-a-stray-log", &["expect.allow=[]"]), "lost-write/acked-one");
    assert!(!signatures.iter().any(|it| it.ends_with("stray-log")), "{signatures:?}");
}

#[test]
#[ignore = "slow"]
fn a_stray_log_does_not_hide_a_flaw_that_loses_committed_records() {
    let set = ["producer.shop.config.acks=all", "cluster.flaws=['ack-after-term-change']"];
    assert_fails_with(&case("loss-after-a-stray-log", &set), "committed-durability");
}

#[test]
#[ignore = "slow"]
fn a_late_update_metadata_request_does_not_hide_a_stuck_consumer() {
    assert_fails_with(&case("stuck-consumer-after-late-metadata", &[]), "liveness/poison-record");
}

#[test]
#[ignore = "slow"]
fn a_clock_that_went_back_delays_an_assignment_only_from_kafka_4_3() {
    for earlier in ["4.0", "4.1", "4.2"] {
        assert_verdict(&run(&case("clock-on-kafka-4-1", &[&version(earlier)])), Verdict::Pass, &[]);
    }
    assert_fails_with(&case("clock-on-kafka-4-1", &[&version("4.3")]), "liveness/lag/clock-went-back");
}

#[test]
#[ignore = "slow"]
fn a_clock_that_went_back_delays_the_assignment_of_a_share_group() {
    let violations = run(&row("clock-went-back", &[])).record.violations;
    assert!(violations.iter().any(|it| it.summary.contains("group jobs waits for the wall-clock")), "{violations:?}");
}

#[test]
#[ignore = "slow"]
fn a_late_marker_ends_the_next_transaction_only_before_kafka_4_2_or_with_transactions_version_1() {
    let repeated = "transaction-atomicity/marker/undecided/repeated";
    assert_fails_with(&row("late-marker", &[&version("4.1")]), repeated);
    assert_verdict(&run(&row("late-marker", &[&version("4.2")])), Verdict::Pass, &[]);
    assert_fails_with(&row("late-marker", &[&version("4.3"), "producer.shop.client=java-3"]), repeated);
}

#[test]
#[ignore = "slow"]
fn an_expired_id_is_fatal_to_java_4_which_never_takes_its_commit_for_aborted() {
    let outcome = run_traced(&case("java-4-expired-id", &[]));
    let mut events = outcome.events.iter().filter(|event| event.node.as_str() == "shop-0");
    assert!(events.any(|event| matches!(event.kind, trace::EventKind::NodeStarted { incarnation: 1 })));
    let violations = run(&row("expired-id", &["producer.shop.client=java-4", &version("3.9")])).record.violations;
    assert!(violations.is_empty(), "{violations:?}");
}

#[test]
fn a_fetch_of_a_deleted_topic_is_a_cause_only_with_zookeeper_before_kafka_3_1() {
    let rule = System::Kafka.allowance_rules().iter().find(|rule| rule.slug == "fetch-of-deleted-topic").unwrap();
    let applies = |name, release| rule.releases.include(&case(name, &[&version(release)]));
    assert!(applies("loss-after-a-stray-log", "2.7"));
    assert!(!applies("loss-after-a-stray-log", "3.6") && !applies("clock-on-kafka-4-1", "4.1"));
}

#[test]
fn an_unknown_name_or_suffix_is_an_error_with_a_suggestion() {
    for (scenario, entry, help) in [
        ("mail", "stray-logs", "did you mean `stray-log`?"),
        ("mail", "lost-write/acked-onee", "did you mean `lost-write/acked-one`?"),
        ("mail", "lost-write/anything", "continues with one of: acked-all, acked-none, acked-one"),
        ("mail", "lost-write/", "no violation has the signature"),
        ("mail", "liveness/poison-record/stray-log", "no violation has the signature"),
        ("rabbitmq/mail", "lost-write/unconfirmd", "did you mean `lost-write/unconfirmed`?"),
        ("activemq/mail", "lost-write/transient/x", "did you mean `lost-write/transient`?"),
    ] {
        let result = resolve(&format!("scenarios/{scenario}.toml"), None, &[&format!("expect.allow=['{entry}']")]);
        let error = result.expect_err(entry).to_string();
        assert!(error.contains(help), "{error}");
    }
}

#[test]
fn every_signature_of_kafka_is_accepted() {
    case("java-4-expired-id", &[&format!("expect.allow={:?}", System::Kafka.signatures())]);
}

#[test]
fn a_stored_plan_with_an_unknown_suffix_opens_with_a_warning() {
    let mut plan = case("java-4-expired-id", &[]);
    plan.expect.allow.push("liveness/stray-log".into());
    let stored =
        Scenario::parse("plan.toml", &plan.to_toml(), &Options::default()).and_then(|it| it.resolve(1, None)).unwrap();
    assert!(format!("{:?}", scenario::warnings(&stored)).contains("did you mean `stray-log`?"));
}

//! Tests the failure messages for services that hang, panic or never connect.

use std::future::pending;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;
use std::time::Duration;

use odradek::Cluster;

const CLUSTER: &str = r#"
schema = 1
name   = "services"
intent = "Each order is billed."

[cluster]
brokers     = 1
controllers = 1
config      = { offsets.topic.replication.factor = 1 }

[[topic]]
name = "orders"

[[producer]]
name  = "shop"
topic = "orders"
rate  = "10/s"
value = "20B"

[[consumer]]
name   = "billing"
group  = "billing"
topics = ["orders"]

[phases]
warmup = "2s"
chaos  = "2s"
settle = "5s"
"#;

/// Runs a test that must fail, and returns its panic message.
fn failure_message(cluster: &Cluster) -> String {
    let panic =
        catch_unwind(AssertUnwindSafe(|| cluster.clone().seeds(0..1).test())).expect_err("the test should have failed");
    panic.downcast::<String>().map_or_else(|_| "a panic without text".into(), |text| *text)
}

#[test]
fn a_properties_file_changes_the_cluster_settings() {
    let acked = |cluster: Cluster| cluster.run(1).record.records.acked;
    assert!(acked(Cluster::from_toml(CLUSTER)) > 0);
    assert_eq!(acked(Cluster::from_toml(CLUSTER).properties("tests/server.properties")), 0, "each record is too large");
}

#[test]
fn a_service_that_never_connects_fails_the_test() {
    let message = failure_message(&Cluster::from_toml(CLUSTER).service("billing", pending));
    assert!(message.contains("billing never connected to the cluster"), "{message}");
}

#[test]
fn a_service_that_panics_fails_the_test_with_its_message() {
    let message = failure_message(
        &Cluster::from_toml(CLUSTER).service("billing", || async { panic!("no such table: invoices") }),
    );
    assert!(message.contains("no such table: invoices"), "{message}");
}

#[test]
fn the_message_of_a_failing_test_has_no_control_characters_or_ci_commands() {
    let message = failure_message(
        &Cluster::from_toml(CLUSTER).service("billing", || async { panic!("a\n::error::b \u{1b}[31m") }),
    );
    assert!(
        message.contains("\\u001b[31m") && !message.contains('\u{1b}') && !message.contains("\n::error"),
        "{message}"
    );
}

#[test]
#[should_panic(expected = "is empty, so nothing would be tested")]
fn a_test_without_seeds_fails() {
    Cluster::from_toml(CLUSTER).seeds(3..3).test();
}

#[test]
fn a_service_that_loops_without_awaiting_ends_the_test_with_its_seed() {
    const CHILD_MARKER: &str = "ODRADEK_TEST_LOOPS";
    if std::env::var_os(CHILD_MARKER).is_some() {
        let endless = || async {
            loop {
                std::thread::yield_now();
            }
        };
        Cluster::from_toml(CLUSTER).service("billing", endless).patience(Duration::from_secs(1)).test();
    }
    let name = "a_service_that_loops_without_awaiting_ends_the_test_with_its_seed";
    let test = std::env::current_exe().expect("cannot find the test binary");
    let output =
        Command::new(test).args([name, "--exact"]).env(CHILD_MARKER, "1").output().expect("cannot run the test binary");
    let message = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(101), "{message}");
    assert!(message.contains("seed 0 hangs"), "{message}");
}

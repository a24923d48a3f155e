//! Checks that a run says so if something that its scenario asked for did not take place.

use std::fs;

use serde_json::Value;
use sim::RunRequest;

use super::plan;
use crate::support::{Folder, assert_contains, assert_status, file};

/// Asserts that the run has one warning for each of the `phrases`.
#[track_caller]
fn assert_warnings(name: &str, more: &str, set: &[&str], phrases: &[&str]) {
    let warnings = sim::run(&plan(name, more, set), RunRequest::default()).unwrap().warnings;
    assert_eq!(warnings.len(), phrases.len(), "{warnings:?}");
    assert!(warnings.iter().zip(phrases).all(|(warning, phrase)| warning.message.contains(phrase)), "{warnings:?}");
}

/// Asserts that the run is incomplete, with `phrase` in its reason.
#[track_caller]
fn assert_incomplete(name: &str, more: &str, set: &[&str], phrase: &str) {
    super::assert_verdict(&super::outcome(name, more, set), outcome::Verdict::Fail, &["INCOMPLETE", phrase]);
}

/// A folder with the case as `s.toml`.
fn with_case(name: &str) -> Folder {
    let folder = Folder::new(name);
    fs::copy(file(&format!("tests/cases/verdicts/{name}.toml")), folder.0.join("s.toml")).unwrap();
    folder
}

#[test]
#[ignore = "slow"]
fn a_rate_that_is_not_reached_gets_a_warning_unless_a_fault_explains_it() {
    let (case, crash) = ("rate-not-reached", "fault = [{ at = '0s', kind = 'crash', node = 'brokers' }]");
    assert_warnings(case, "", &["expect.never=[]"], &["shop did not reach its rate of 1000/s"]);
    assert_warnings(case, crash, &["expect.never=[]"], &["was behind before the first fault"]);
    assert_warnings(case, crash, &["producer.shop.rate=10/s"], &[]);
}

#[test]
#[ignore = "slow"]
fn a_kafka_producer_that_waits_for_its_commits_gets_the_warning_about_its_rate() {
    let set = ["producer.shop.transaction=1", "producer.shop.rate=500/s", "phases.chaos=1s", "phases.settle=6s"];
    assert_warnings("failing-record-never-sent", "", &set, &["did not reach its rate of 500/s"]);
}

#[test]
#[ignore = "slow"]
fn a_failing_record_that_is_never_sent_makes_the_run_incomplete() {
    let case = "failing-record-never-sent";
    assert_incomplete(case, "", &[], "mailer never failed on record 500 of its `fails`: no node sent more than");
    assert_warnings(case, "", &["consumer.mailer.fails=[5]", "consumer.mailer.on_failure=skip"], &[]);
    let set = ["producer.shop.rate=1/s", "consumer.mailer.fails=[5, 500]"];
    assert_incomplete("rate-not-reached", "", &set, "never failed on message 500 of");
}

#[test]
#[ignore = "slow"]
fn a_limit_that_held_only_at_a_lower_rate_makes_the_run_incomplete() {
    assert_incomplete("rate-not-reached", "", &[], "did not reach its rate");
}

#[test]
fn a_fault_that_is_not_applied_as_written_makes_the_run_incomplete() {
    let fault = "fault = [{ at = '0s', kind = 'clock', node = 'brokers', drift = '80%' }]";
    assert_incomplete("rate-not-reached", fault, &["producer.shop.rate=1/s"], "is applied as 50%");
}

#[test]
fn drawn_faults_that_hit_nothing_get_a_warning() {
    let fault =
        "fault = [{ id = 'chaos-1', when = 'depth(mail) > 99', kind = 'crash', node = 'brokers', optional = true }]";
    assert_warnings("rate-not-reached", fault, &["producer.shop.rate=1/s"], &["drew 1, which hit nothing"]);
}

#[test]
#[ignore = "slow"]
fn chaos_without_a_fault_is_reported_by_run_sweep_and_merge() {
    let folder = with_case("chaos-without-faults");
    assert!(assert_status(&folder, "run s.toml --out r", 0).contains("warning: no fault of [chaos] fired"));
    let verdict: Value = serde_json::from_slice(&fs::read(folder.0.join("r/verdict.json")).unwrap()).unwrap();
    assert_eq!(verdict["warnings"][0]["signature"], "no-fault/chaos");
    let swept = assert_status(&folder, "sweep s.toml --variant written --seeds 1..3 --out o", 1);
    assert!(swept.contains("warning: 2 of 2 runs of chaos-without-faults, such as seed 1: no fault"), "{swept}");
    assert!(assert_status(&folder, "merge o --json", 1).contains(r#""warned_runs":{"no-fault/chaos":2}"#));
}

#[test]
#[ignore = "slow"]
fn a_merge_counts_only_the_version_of_a_file_that_was_swept_last() {
    let folder = with_case("merge-after-fix");
    assert_status(&folder, "sweep s.toml --variant written --seeds 6 --out o", 1);
    assert_status(
        &folder,
        "sweep s.toml --variant written --seeds 1 --out o --set producer.p.persistent=true --allow-incomplete",
        0,
    );
    assert!(!assert_status(&folder, "merge o", 1).contains("versions of"), "--set makes another sweep");
    let path = folder.0.join("s.toml");
    let before = fs::read_to_string(&path).unwrap();
    fs::write(&path, before.replace("persistent = false", "persistent = true")).unwrap();
    assert_status(&folder, "sweep s.toml --variant written --seeds 6 --out o", 0);
    assert_contains(&assert_status(&folder, "merge o", 0), &["6 of 6 runs"]);
    assert_status(&folder, "sweep s.toml --variant written --seeds 6 --out fixed", 0);

    fs::write(&path, before).unwrap();
    assert_contains(
        &assert_status(&folder, "sweep s.toml --variant written --seeds 6 --out o", 1),
        &["reused: 6 runs"],
    );
    assert_status(&folder, "merge o", 1);
    assert_contains(&assert_status(&folder, "merge o fixed", 1), &["2 versions of s.toml"]);
}

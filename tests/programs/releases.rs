//! The scenarios, accepted findings, snapshots and tables that earlier releases wrote for a service.

use std::fs;

use super::findings::{ACKNOWLEDGES_FIRST, CORRECT, EARLY, IGNORES_ERRORS, edit};
use super::script::{Run, Script};
use crate::support::file;

/// Copies these files of a release's project into a new one.
fn project(name: &str, release: &str, files: &[&str]) -> Script {
    let script = Script::new(&format!("{name}-of-{release}"), "", "");
    for relative in files {
        let copy = script.path("service").join(relative);
        fs::create_dir_all(copy.parent().unwrap()).unwrap();
        fs::copy(file(&format!("tests/cases/files/{release}/project/{relative}")), copy).unwrap();
    }
    script
}

/// Tries one kind of failure at the service's request.
fn sweep(script: &Script, failure: &str) -> Run {
    script.run_with(&["sweep", "scenarios/s.toml", "--crash-points", "--step", "POST", "--failure", failure])
}

#[test]
#[ignore = "slow"]
fn a_scenario_that_an_earlier_release_learned_fails_only_the_broken_service() {
    for release in ["72d6c16", "1e5bd1d0", "1054a160"] {
        let script = project("learned", release, &["scenarios/s.toml"]);
        edit(&script, ACKNOWLEDGES_FIRST);
        sweep(&script, "kill-before").assert_ends(1, &["LOST", EARLY]);
        edit(&script, CORRECT);
        sweep(&script, "kill-before").assert_ends(0, &["POST /invoices to api fine"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_finding_that_1e5bd1d0_accepted_is_incomplete_until_it_is_accepted_again_and_another_one_fails() {
    let script = project("findings", "1e5bd1d0", &["scenarios/s.toml", "scenarios/s.findings"]);
    edit(&script, ACKNOWLEDGES_FIRST);
    sweep(&script, "kill-before").assert_ends(1, &["INCOMPLETE: the earlier acceptance of app/acknowledging-first"]);
    script.run_with(&["accept", "--all", "--reason", "ticket 8"]).assert_ends(0, &["s.findings"]);
    sweep(&script, "kill-before").assert_ends(0, &["known: app/acknowledging-first", "ticket 8"]);
    edit(&script, IGNORES_ERRORS);
    sweep(&script, "error").assert_ends(1, &["name: app/ignored-send-errors", "1 new finding"]);
}

#[test]
#[ignore = "slow"]
fn the_snapshots_that_1e5bd1d0_accepted_for_a_run_and_its_table_are_read_and_must_be_accepted_again() {
    let files = ["scenarios/s.toml", "scenarios/s.findings", "snapshots/s.snap", "snapshots/s@crash-points.snap"];
    let script = project("snapshots", "1e5bd1d0", &files);
    edit(&script, ACKNOWLEDGES_FIRST);
    // That release did not check the recovery of a flow with another violation, so it has not accepted `flow/stalled`.
    let phrases = ["2 tests: 1 changed, 1 failed", "output of flow", "the earlier acceptance of", "flow/stalled"];
    script.run_with(&["test", "scenarios"]).assert_ends(1, &phrases);
}

#[test]
#[ignore = "slow"]
fn the_findings_that_1054a160_accepted_stay_known_and_its_snapshot_gains_a_warning() {
    let files = ["scenarios/s.toml", "scenarios/s.findings", "snapshots/s.snap", "snapshots/s@crash-points.snap"];
    let script = project("snapshots", "1054a160", &files);
    edit(&script, ACKNOWLEDGES_FIRST);
    // In that release too, an accepted finding hid `flow/stalled`.
    let known = format!("known: {EARLY}");
    let phrases = ["2 tests: 1 changed, 1 failed", "+warning: `reference` has no", &known, "flow/stalled"];
    script.run_with(&["test", "scenarios"]).assert_ends(1, &phrases);
}

#[test]
fn a_table_of_an_earlier_release_is_merged_with_its_findings_and_their_lines() {
    for (release, counts) in [
        ("1e5bd1d0", "14 of 35 crash points fail (11 LOST, 3 STUCK)"),
        ("1054a160", "7 of 12 crash points fail (6 LOST, 1 STUCK)"),
    ] {
        let script = Script::new(&format!("table-of-{release}"), "", "");
        let run = script.run_with(&["merge", file(&format!("tests/cases/files/{release}/table")).to_str().unwrap()]);
        run.assert_ends(1, &[EARLY, "app.py:11", counts]);
    }
}

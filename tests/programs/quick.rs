//! Quick tables of crash points, and the libraries whose changes they report.

use std::fs;
use std::os::unix::fs::symlink;

use super::crash_points::{ACCEPTS_FIRST, POSTS_FIRST, SCENARIO, service, sweep};
use super::script::Script;
use crate::support::assert_contains;

#[test]
#[ignore = "slow"]
fn a_quick_table_finds_a_loss_and_its_pass_says_how_many_cells_it_left_out() {
    let broken = Script::new("quick-lost", &service(ACCEPTS_FIRST), SCENARIO);
    sweep(&broken, &["--quick"]).assert_ends(1, &["LOST"]);

    let correct = Script::new("quick-fine", &service(POSTS_FIRST), SCENARIO);
    let verdict = "PASS: the flows hold at 12 crash points; this quick table leaves out at least 4 more";
    sweep(&correct, &["--quick"])
        .assert_ends(0, &[verdict, "For all of them, run: odradek sweep s.toml --crash-points"]);
    sweep(&correct, &[]).assert_ends(0, &["reused: 12 crash points", "PASS: the flows hold at 16 crash points"]);
}

#[test]
#[ignore = "slow"]
fn a_snapshot_matches_whichever_cells_have_run() {
    let with_key =
        |value: &str| format!("schema = 1\nname = 's'\nintent = 'A test.'\n{SCENARIO}expect.crash_points = {value}");
    let script = Script::new("quick-snapshot", &service(POSTS_FIRST), SCENARIO);
    let snapshot = || fs::read_to_string(script.path("service/snapshots/s.toml@crash-points.snap")).unwrap();
    let test = |options: &[&str]| script.run_with(&[&["test", "s.toml", "--filter", "crash-points"], options].concat());

    fs::write(script.path("service/s.toml"), with_key("'quick'")).unwrap();
    test(&["--accept"]).assert_ends(0, &["1 accepted", "this quick table leaves out"]);
    assert_contains(&snapshot(), &["s: steps, format 2\n\napp\n  POST /orders/* to api\n  fact accepted\n"]);

    fs::write(script.path("service/s.toml"), with_key("true")).unwrap();
    test(&[]).assert_ends(1, &["1 incomplete", "lists no crash points"]);
    test(&["--accept"]).assert_ends(0, &["1 accepted"]);
    test(&["--quick", "--accept"]).assert_ends(0, &["1 passed"]);
    assert_contains(&snapshot(), &["twice"]);
}

#[test]
fn another_value_of_the_key_is_refused_with_the_valid_ones() {
    let script = Script::new("quick-key", "", &format!("{SCENARIO}expect.crash_points = 'fast'"));
    script.run_with(&["plan", "s.toml"]).assert_ends(2, &["expected true, false or \"quick\""]);
}

/// A service whose function `work` is in a library outside its project, which the link `current` leads to.
fn with_library(name: &str) -> Script {
    let script = Script::new(name, "", SCENARIO);
    for (version, work) in [("1", POSTS_FIRST), ("2", ACCEPTS_FIRST)] {
        script.0.write(format!("library/{version}/work.sh"), format!("work() {{ {work}; }}"));
    }
    symlink("1", script.path("library/current")).unwrap();
    let library = script.path("library/current/work.sh");
    fs::write(script.path("service/app.sh"), format!(". {}; {}", library.display(), service("work"))).unwrap();
    script
}

#[test]
#[ignore = "slow"]
fn a_stored_cell_is_not_reused_after_the_link_to_a_library_has_moved() {
    let script = with_library("quick-link");
    sweep(&script, &["--failure", "kill-before"]).assert_ends(0, &["PASS"]);
    fs::remove_file(script.path("library/current")).unwrap();
    symlink("2", script.path("library/current")).unwrap();
    sweep(&script, &["--failure", "kill-before"]).assert_ends(1, &["LOST"]);
}

#[test]
#[ignore = "slow"]
fn a_quick_table_names_a_library_that_has_changed_since_the_whole_one() {
    let script = with_library("quick-library");
    let quick = || sweep(&script, &["--quick", "--failure", "kill-before"]);
    sweep(&script, &[]).assert_ends(0, &["PASS"]);
    assert!(!quick().text.contains("libraries have changed"));
    script.0.write("library/1/work.sh", format!("work() {{ {POSTS_FIRST}; }} # version 1.1"));
    quick().assert_ends(
        0,
        &["libraries have changed since the last whole table:", "so run: odradek sweep s.toml --crash-points"],
    );
}

#[test]
#[ignore = "slow"]
fn only_a_finished_whole_table_is_a_successful_run_in_sarif() {
    let script = Script::new("quick-sarif", &service(ACCEPTS_FIRST), SCENARIO);
    for (options, is_successful) in [(&["--fail-fast"][..], false), (&["--quick"], false), (&[], true)] {
        sweep(&script, options).assert_ends(1, &["LOST"]);
        let report = script.run_with(&["report", "runs/crash-points", "--sarif", "runs/a.sarif", "--annotations"]);
        report.assert_ends(0, &["::error file="]);
        let sarif: serde_json::Value =
            serde_json::from_slice(&fs::read(script.path("service/runs/a.sarif")).unwrap()).unwrap();
        let run = &sarif["runs"][0];
        assert_eq!(run["invocations"][0]["executionSuccessful"], is_successful, "{options:?}");
        let fingerprints = &run["results"][0]["partialFingerprints"];
        assert!(fingerprints["findingId/v1"].as_str().is_some_and(|name| name.starts_with("app")), "{fingerprints}");
    }
}

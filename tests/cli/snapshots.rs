//! Tests `odradek test`: its snapshots, statuses and reports.

use std::fs;

use serde_json::Value;

use super::outputs::{FAILS, TINY};
use crate::support::{Folder, assert_contains, assert_status, command, file, odradek, odradek_with_stdin, printed};

const VARIANTS: &str = "[[variant]]\nname = \"x\"\ndefault = true\n[[variant]]\nname = \"y\"\n";

fn project(name: &str, files: &[(&str, &str)]) -> Folder {
    let folder = Folder::new(name);
    fs::create_dir(folder.0.join(".git")).unwrap();
    files.iter().for_each(|(path, text)| folder.write(path, text));
    folder
}

fn read(folder: &Folder, path: &str) -> Option<String> {
    fs::read_to_string(folder.0.join(path)).ok()
}

fn with_two_partitions() -> String {
    TINY.replace("partitions = 1", "partitions = 2")
}

#[test]
#[ignore = "slow"]
fn a_snapshot_is_new_until_it_is_accepted_and_then_matches_from_any_folder_and_with_crlf() {
    let folder = project("snapshot-new", &[("scenarios/a/b.toml", TINY)]);
    assert!(assert_status(&folder, "test", 1).contains("1 test: 1 new"));
    let pending = read(&folder, "snapshots/a/b.snap.new").unwrap();
    assert!(!pending.contains("oracles"), "{pending}");
    assert_status(&folder, "test --accept", 0);
    assert_eq!(read(&folder, "snapshots/a/b.snap").as_ref(), Some(&pending));
    assert_eq!(read(&folder, "snapshots/a/b.snap.new"), None);
    let of_insta = insta::Snapshot::from_file(&folder.0.join("snapshots/a/b.snap")).unwrap();
    assert_eq!(of_insta.metadata().source(), Some("odradek test"));
    folder.write("snapshots/a/b.snap", pending.replace('\n', "\r\n"));
    for arguments in [&["test"][..], &["test", "b.toml"], &["test", "../..", "."]] {
        let output = odradek(&folder.0.join("scenarios/a"), arguments);
        assert!(printed(&output).contains("1 test: 1 passed"), "{arguments:?}: {}", printed(&output));
    }
}

#[test]
#[ignore = "slow"]
fn a_change_is_reported_with_its_diff_and_run_and_undoing_it_removes_the_pending_file() {
    let folder = project("snapshot-change", &[("scenarios/a.toml", TINY)]);
    assert_status(&folder, "test --accept --junit junit.xml", 0);
    folder.write("scenarios/a.toml", with_two_partitions());
    let mut test = command(&folder.0, &["test", "--json", "--junit", "junit.xml"]);
    let output = test.env("GITHUB_STEP_SUMMARY", "summary.md").output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{}", printed(&output));
    let text = String::from_utf8(output.stdout).unwrap();
    let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!((&lines[0]["status"], &lines[1]["changed"]), (&"changed".into(), &1.into()));
    let added = lines[0]["diff"][1].as_str().unwrap();
    assert!(added.starts_with('+') && added.contains("2 partitions"), "{text}");
    for report in ["junit.xml", "summary.md"] {
        assert!(read(&folder, report).unwrap().contains(added), "{report}");
    }
    assert_status(&folder, &format!("show {} --at 1s", lines[0]["directory"].as_str().unwrap()), 0);
    assert!(read(&folder, "snapshots/a.snap.new").is_some());
    folder.write("scenarios/a.toml", TINY);
    assert_status(&folder, "test", 0);
    assert_eq!(read(&folder, "snapshots/a.snap.new"), None);
}

#[test]
#[ignore = "slow"]
fn a_failing_run_is_never_accepted_and_leaves_no_pending_file() {
    let folder = project("snapshot-fails", &[("scenarios/a.toml", TINY)]);
    assert_status(&folder, "test", 1);
    folder.write("scenarios/a.toml", format!("{TINY}{FAILS}"));
    let output = assert_status(&folder, "test --accept", 1);
    assert_contains(&output, &["1 test: 1 failed", " view runs/test/"]);
    assert_eq!(fs::read_dir(folder.0.join("snapshots")).unwrap().count(), 0);
}

#[test]
#[ignore = "slow"]
fn a_review_accepts_only_after_yes_and_not_at_the_end_of_input() {
    let files = ["scenarios/a.toml", "scenarios/b.toml", "scenarios/c.toml"].map(|path| (path, TINY));
    let folder = project("snapshot-review", &files);
    let output = odradek_with_stdin(&folder.0, &["test", "--review"], b"n\nwhat\nY\r\n");
    assert_eq!(output.status.code(), Some(1), "{}", printed(&output));
    let stored = ["a", "b", "c"].map(|name| read(&folder, &format!("snapshots/{name}.snap")).is_some());
    assert_eq!(stored, [false, true, false]);
}

#[test]
fn invalid_scenarios_and_foreign_files_are_reported_and_the_other_tests_still_run() {
    let foreign = "---\nsource: src/lib.rs\n---\nmine\n";
    let files = [
        ("scenarios/broken.toml", "schema = 1\nname = \n"),
        ("scenarios/good.toml", TINY),
        ("scenarios/taken.toml", TINY),
        ("snapshots/taken.snap", foreign),
        ("snapshots/good.snap.new", "notes"),
    ];
    let folder = project("snapshot-invalid", &files);
    let output = assert_status(&folder, "test --accept", 2);
    assert_contains(&output, &["broken.toml:2:", "3 tests: 1 accepted, 2 invalid"]);
    files.iter().for_each(|(path, text)| assert_eq!(read(&folder, path).as_deref(), Some(*text)));
}

#[test]
#[ignore = "slow"]
fn a_filter_for_a_variant_reports_a_broken_scenario_which_may_have_that_variant() {
    let with_variants = format!("{TINY}{VARIANTS}");
    let folder = project("snapshot-filter", &[("scenarios/good.toml", &*with_variants), ("scenarios/bad.toml", "=")]);
    assert!(assert_status(&folder, "test --accept --filter x", 2).contains("bad.toml:1:"));
    assert_status(&folder, "test --filter good/x", 0);
}

#[test]
fn no_selected_test_is_bad_input() {
    let folder = project("snapshot-none", &[]);
    for arguments in ["test", "test .", "test mail", "test -"] {
        assert!(assert_status(&folder, arguments, 2).contains("no scenario found"), "{arguments}");
    }
    folder.write("scenarios/a.toml", TINY);
    assert!(assert_status(&folder, "test --filter other", 2).contains("no test has `other`"));
}

#[test]
#[ignore = "slow"]
fn unused_snapshots_are_listed_only_if_their_scenario_would_have_run() {
    let with_variants = format!("{TINY}{VARIANTS}");
    let files = [("scenarios/a.toml", &*with_variants), ("scenarios/b.toml", TINY), ("snapshots/other.snap", "text")];
    let folder = project("snapshot-orphans", &files);
    assert_status(&folder, "test --accept", 0);
    folder.write("snapshots/verdict-only.txt", "a/y # random\n");
    fs::remove_file(folder.0.join("scenarios/b.toml")).unwrap();
    let listed = |arguments| {
        let output = assert_status(&folder, arguments, 0);
        ["a@x.snap", "a@y.snap", "b.snap", "other.snap"].map(|name| output.contains(&format!("snapshots/{name}")))
    };
    assert_eq!(listed("test --accept"), [false, true, true, false]);
    assert_eq!(listed("test a"), [false, true, false, false]);
    assert_eq!(listed("test --filter a/x"), [false; 4]);
    assert!(read(&folder, "snapshots/b.snap").is_some());
}

#[test]
fn a_snapshot_that_an_earlier_release_accepted_is_read_and_has_changed_only_if_it_lacks_guarantees() {
    for (release, status, result) in [
        ("fc0996d", 1, "1 test: 1 changed"),
        ("72d6c16", 1, "1 test: 1 changed"),
        ("1e5bd1d0", 0, "1 test: 1 passed"),
        ("1054a160", 0, "1 test: 1 passed"),
    ] {
        let stored = fs::read_to_string(file(&format!("tests/cases/files/{release}/snapshots/tiny.snap"))).unwrap();
        let folder = project("snapshot-stored", &[("scenarios/tiny.toml", TINY), ("snapshots/tiny.snap", &stored)]);
        let text = assert_status(&folder, "test", status);
        assert!(text.contains(result) && !text.contains("WEAKER"), "{release}: {text}");
    }
}

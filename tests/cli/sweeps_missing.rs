//! Checks that a sweep without runs and a merge that lacks a shard fail, and that every report names what is missing.

use std::fs;

use serde_json::Value;

use super::outputs::{RELEASES, with_tiny_and_fault};
use crate::support::{Folder, assert_status, command, file, printed};

/// Checks that the text, the JSON, the JUnit file and the job summary of a command all name what is missing.
fn assert_missing(folder: &Folder, arguments: &str, status: i32, missing: &str) {
    let text = assert_status(folder, arguments, status);
    assert!(text.lines().any(|line| line.starts_with("missing: ") && line.contains(missing)), "{text}");
    assert!(!text.contains("PASS"), "{text}");
    let arguments: Vec<&str> = arguments.split(' ').chain(["--json", "--junit", "it.xml"]).collect();
    let output = command(&folder.0, &arguments).env("GITHUB_STEP_SUMMARY", "it.md").output().unwrap();
    assert_eq!(output.status.code(), Some(status), "{}", printed(&output));
    let summary: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(summary["missing"].to_string().contains(missing), "{summary}");
    let xml = folder.read("it.xml");
    assert!(xml.lines().any(|line| line.contains("<failure") && line.contains(missing)), "{xml}");
    let markdown = folder.read("it.md");
    assert!(markdown.starts_with("## odradek sweep: INCOMPLETE") && markdown.contains(missing), "{markdown}");
    fs::remove_file(folder.0.join("it.md")).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_sweep_without_runs_fails_and_so_does_its_merge() {
    let folder = with_tiny_and_fault("no-runs");
    assert_missing(
        &folder,
        "sweep tiny.toml --variant written --seeds 10 --budget 1ns --out a",
        1,
        "all 10 runs: the budget ended",
    );
    assert_missing(&folder, "merge a", 1, "all runs of a/results.jsonl");
    assert_missing(&folder, "sweep tiny.toml --variant written --seeds 2 --shard 2/3 --out b", 1, "shard 2/3 is empty");
}

#[test]
#[ignore = "slow"]
fn a_sweep_whose_budget_runs_out_after_some_runs_passes_and_so_does_its_merge() {
    let folder = with_tiny_and_fault("some-runs");
    assert_status(&folder, "sweep tiny.toml --variant written --seeds 1-1 --out a", 0);
    let resumed = assert_status(&folder, "sweep tiny.toml --variant written --seeds 1..=10 --budget 1ns --out a", 0);
    assert!(resumed.starts_with("1 of 10 runs") && resumed.ends_with("PASS so far\n"), "{resumed}");
    // The stored result is found without a look at each seed.
    assert!(
        assert_status(&folder, "sweep tiny.toml --variant written --seeds 100000000 --budget 1s --out a", 0)
            .contains("reused: 1 run")
    );
    for shard in 0..2 {
        assert_status(
            &folder,
            &format!(
                "sweep tiny.toml --variant written --seeds 100000 --shard {shard}/2 --budget 1s --jobs 1 --out s{shard}"
            ),
            0,
        );
    }
    let merged = assert_status(&folder, "merge s0 s1", 0);
    assert!(merged.contains(" of 100000 runs") && merged.ends_with("PASS so far\n"), "{merged}");
}

#[test]
#[ignore = "slow"]
fn a_merge_with_a_killed_shard_fails_until_the_shard_is_resumed() {
    let folder = with_tiny_and_fault("killed-shard");
    let sweep = |shard| {
        format!("sweep tiny.toml --variant written --seeds 1..5 --shard {shard}/2 --budget 1h --jobs 1 --out s{shard}")
    };
    (0..2).for_each(|shard| drop(assert_status(&folder, &sweep(shard), 0)));
    // Lines are only appended, so a kill after the first run leaves the first line.
    let results = folder.0.join("s1/results.jsonl");
    let first = fs::read_to_string(&results).unwrap().split_inclusive('\n').next().unwrap().to_owned();
    fs::write(&results, &first).unwrap();
    assert_missing(&folder, "merge s0 s1", 1, "1 of the runs of shard 1/2 of the sweep of tiny");
    folder.write("old.jsonl", first.replace("\"is_stopping\":false,", ""));
    assert_missing(&folder, "merge s0 old.jsonl", 1, "1 of the runs of shard 1/2");
    assert_status(&folder, &sweep(1), 0);
    assert!(assert_status(&folder, "merge s0 s1", 0).ends_with("\nPASS\n"));
}

#[test]
#[ignore = "slow"]
fn a_merge_that_lacks_a_shard_fails_and_names_it() {
    let folder = with_tiny_and_fault("lacks-a-shard");
    assert_status(&folder, "sweep tiny.toml --variant written --seeds 0..2 --shard 0/2 --out s0", 0);
    assert_missing(&folder, "merge s0", 1, "shard 1/2 of the sweep of tiny with seeds 0..2");
    assert_missing(&folder, "merge s0 s0", 1, "shard 1/2");
    assert_missing(&folder, "merge s0 s1", 2, "s1: no such file or folder");
    assert_status(&folder, "sweep tiny.toml --variant written --seeds 0..2 --shard 1/2 --out s1", 0);
    assert!(assert_status(&folder, "merge s0 s1", 0).ends_with("\nPASS\n"));
}

#[test]
#[ignore = "slow"]
fn shards_of_earlier_releases_merge_and_a_missing_one_is_noticed() {
    for release in RELEASES {
        let folder = Folder::new(&format!("stored-shards-{release}"));
        for name in ["shard-0.jsonl", "shard-1.jsonl"] {
            fs::copy(file(&format!("tests/cases/files/{release}/{name}")), folder.0.join(name)).unwrap();
        }
        // The stored scenario has no fault.
        let merged = assert_status(&folder, "merge shard-0.jsonl shard-1.jsonl", 1);
        assert!(
            merged.starts_with("4 of 4 runs: 4 passed") && merged.contains("missing: a run with a fault"),
            "{merged}"
        );
        assert_eq!(merged.matches("missing: ").count(), 1, "{merged}");
        // The first two releases did not store the number of a shard.
        let missing = match release {
            "53c3105" | "a98499a" => ["a shard with 2 of the 4 runs"; 2],
            _ => ["shard 0/2", "shard 1/2"],
        };
        assert_missing(&folder, "merge shard-0.jsonl", 1, missing[1]);
        assert_missing(&folder, "merge shard-1.jsonl", 1, missing[0]);
    }
}

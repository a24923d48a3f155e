//! Runs the bench on a set with one small scenario, whose only kind of fault is power loss.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "the bench is a process that writes files")]

use std::fs;
use std::process::{Command, Output};

use serde_json::{Value, json};
use tempfile::TempDir;

const SMALL: &str = include_str!("small.toml");

struct Project(TempDir);

impl Project {
    /// A folder with the scenario in each of these sets.
    fn new(sets: &[&str]) -> Project {
        let folder = TempDir::new().unwrap();
        for set in sets {
            let set = folder.path().join("scenarios").join(set);
            fs::create_dir_all(&set).unwrap();
            fs::write(set.join("small.toml"), SMALL).unwrap();
        }
        Project(folder)
    }

    fn assert_exit(&self, arguments: &str, status: i32) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_flaw-bench"));
        let output = command.args(arguments.split(' ')).current_dir(&self.0).output().unwrap();
        assert_eq!(output.status.code(), Some(status), "{arguments}: {}", String::from_utf8_lossy(&output.stderr));
        output
    }

    fn json(&self, arguments: &str) -> Value {
        serde_json::from_slice(&self.assert_exit(&format!("{arguments} --json"), 0).stdout).unwrap()
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.0.path().join(path)).unwrap()
    }
}

#[test]
#[ignore = "slow"]
fn the_bench_finds_a_flaw_names_its_oracle_and_resumes() {
    let project = Project::new(&["chaos"]);
    let bench = |more: &str| project.json(&format!("no-dir-fsync --seeds 6 --ranges 2 --attempts 30 {more}"));
    let score = bench("--jobs 2");
    let range = score["ranges"].as_array().unwrap().iter().find(|range| !range["found"].is_null());
    let catch = &range.unwrap_or_else(|| panic!("{score}"))["found"]["catch"];
    assert_eq!((&catch["oracle"], &catch["by_known_oracle"]), (&json!("recovery"), &json!(true)));
    assert_eq!(score["shrunk"]["kinds"], json!(["power-loss"]), "{score}");
    let kept = project.read("runs/flaw-bench/runs.jsonl");
    assert_eq!(bench("--jobs 1 --markdown bench.md"), score, "finished runs are reused, whatever the number of jobs");
    assert_eq!(project.read("runs/flaw-bench/runs.jsonl"), kept);
    let page = project.read("bench.md");
    assert!(page.contains("| 28 no-dir-fsync | - | - |") && page.contains("--seeds 6 --ranges 2"), "{page}");
}

#[test]
#[ignore = "slow"]
fn searches_at_equal_cpu_time_find_a_flaw_share_flawless_runs_and_resume() {
    let project = Project::new(&["chaos", "search"]);
    let read = |name: &str| project.read(&format!("runs/flaw-bench/{name}"));
    let row = project.json("no-dir-fsync --cpu 5m");
    assert!((0..3).all(|search| row["searches"][search]["found"]["catch"]["oracle"] == "recovery"), "{row}");
    assert!(read("no-dir-fsync/guided.toml").contains("no-dir-fsync"));
    assert!(read("table.md").contains("| found within 300 s | 1 of 1 | 1 of 1 | 1 of 1 |"));
    let runs = read("no-dir-fsync/runs.jsonl");
    project.json("no-dir-fsync --cpu 6m");
    assert_eq!(read("no-dir-fsync/runs.jsonl"), runs, "finished runs are reused");
    // Each search ends after its first plan, which has no group.
    assert!(project.json("sync-never-arrives --cpu 1ms")["searches"][0]["found"].is_null());
    let flawless = read("flawless.jsonl");
    project.json("load-stale-cache --cpu 1ms");
    assert_eq!((read("flawless.jsonl"), read("load-stale-cache/runs.jsonl")), (flawless, String::new()));
}

#[test]
fn the_bench_rejects_unknown_flaws_and_invalid_arguments() {
    let project = Project::new(&["chaos"]);
    fs::write(project.0.path().join("a.toml"), SMALL).unwrap();
    for (arguments, phrase) in [
        ("no-such", "unknown flaw `no-such`"),
        ("torn-hw-read", "not implemented yet"),
        ("canary --scenarios nowhere", "nowhere"),
        ("canary --ranges 0", "--ranges 0"),
        ("canary --cpu 0s", "more than 0s"),
        ("canary --cpu 1s --seeds 5", "--seeds"),
        ("canary --cpu 1s", "scenarios/search"),
        ("no-producer-audit", "with --cpu"),
        ("canary --markdown a.toml", "exists and is not"),
        ("canary --cpu 1s --markdown a.toml", "exists and is not"),
    ] {
        let errors = String::from_utf8(project.assert_exit(arguments, 2).stderr).unwrap();
        assert!(errors.contains(phrase), "{arguments}: {errors}");
    }
    assert_eq!(project.read("a.toml"), SMALL);
}

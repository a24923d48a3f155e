//! Tests the coverage in a sweep's summary, `sweep --guided` and its corpus.

use std::fs;

use serde_json::Value;

use crate::support::{Folder, file, json_lines, odradek};

const SMALL: &str = include_str!("../cases/files/small.toml");

/// The printed result of a command with `--json`.
struct Printed {
    status: Option<i32>,
    runs: Vec<Value>,
    summary: Value,
    stderr: String,
}

impl Printed {
    /// The command and the fingerprint of each run, in order.
    fn search(&self) -> Vec<(&Value, &Value)> {
        self.runs.iter().map(|run| (&run["again"], &run["fingerprint"])).collect()
    }
}

fn with_small(name: &str) -> Folder {
    Folder::with_file(name, "small.toml", SMALL)
}

fn run(folder: &Folder, command: &str) -> Printed {
    let output = odradek(&folder.0, &command.split(' ').chain(["--json"]).collect::<Vec<_>>());
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    let mut runs = json_lines(&output);
    Printed { status: output.status.code(), summary: runs.pop().unwrap_or_default(), runs, stderr }
}

fn names(folder: &Folder, path: &str) -> Vec<String> {
    let entries = fs::read_dir(folder.0.join(path)).unwrap();
    let mut names: Vec<String> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

/// Deletes all entries of the corpus except one passing plan with a continuation, and returns its lineage.
fn keep_one_continued_entry(folder: &Folder) -> String {
    let mut kept = None;
    for name in names(folder, "corpus") {
        let path = folder.0.join("corpus").join(name);
        let entry: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        let lineage = entry["lineage"].as_str().unwrap();
        if kept.is_none() && lineage.contains(',') && entry["observation"]["has_passed"] == true {
            kept = Some(lineage.to_owned());
        } else {
            fs::remove_file(path).unwrap();
        }
    }
    kept.expect("a continued plan was kept")
}

#[test]
#[ignore = "slow"]
fn coverage_is_equal_for_a_whole_a_resumed_and_a_merged_sweep_and_unknown_for_old_results() {
    let folder = with_small("coverage");
    let coverage = |command: &str| run(&folder, command).summary["coverage"].clone();
    let whole = coverage("sweep small.toml --seeds 4 --out whole");
    assert!(whole["states"].as_u64() > Some(0) && whole["runs"] == 4 && whole["last_runs"] == 1, "{whole}");
    coverage("sweep small.toml --seeds 4 --shard 1/2 --out odd");
    coverage("sweep small.toml --seeds 4 --shard 0/2 --out even");
    assert_eq!(coverage("merge odd even"), whole);
    assert_eq!(coverage("sweep small.toml --seeds 4 --out odd"), whole);
    assert_eq!(coverage("sweep small.toml --seeds 2..4 --out whole")["unknown_runs"], 2);

    let without_states = |line: &str| line.replacen("\"states\"", "\"unknown\"", 1) + "\n";
    let results = folder.read("whole/results.jsonl");
    folder.write("old.jsonl", results.lines().map(without_states).collect::<String>());
    let old = odradek(&folder.0, &["merge", "old.jsonl"]);
    assert!(old.status.success() && String::from_utf8_lossy(&old.stdout).contains("coverage is unknown"));
}

#[test]
#[ignore = "slow"]
fn a_guided_sweep_has_the_same_runs_for_any_number_of_workers() {
    let folder = with_small("guided-jobs");
    let sweep = |jobs| run(&folder, &format!("sweep small.toml --guided --seeds 40 --jobs {jobs} --out {jobs}"));
    let (one, three) = (sweep(1), sweep(3));
    assert_eq!((one.status, one.runs.len()), (Some(0), 40), "{}", one.stderr);
    assert!(one.summary["continued"].as_u64() > Some(0), "{}", one.summary);
    assert_eq!(one.search(), three.search());
    assert_eq!(names(&folder, "1/corpus"), names(&folder, "3/corpus"));
    let merged = run(&folder, "merge 1 --corpus merged");
    assert_eq!(merged.summary["coverage"], one.summary["coverage"]);
    assert_eq!(names(&folder, "merged"), names(&folder, "1/corpus"));
}

#[test]
#[ignore = "slow"]
fn a_failing_continuation_has_a_folder_and_a_command_and_runs_again_until_it_passes() {
    let folder = with_small("guided-failure");
    // Crashes reach many states, so the search soon keeps a continued plan.
    let scenario = SMALL.replace("slow-link = 1", "crash = 3");
    folder.write("small.toml", &scenario);
    run(&folder, "sweep small.toml --guided --seeds 2 --corpus corpus");
    let earlier = run(&folder, "sweep small.toml --guided --seeds 12 --corpus corpus --out earlier");
    let lineage = keep_one_continued_entry(&folder);
    let again = &format!("run small.toml --seed {}", lineage.replacen(',', " --continue ", 1));
    let original = earlier.runs.iter().find(|it| it["again"] == format!("odradek {again}")).expect("the plan ran");
    assert_eq!(run(&folder, again).summary["fingerprint"], original["fingerprint"]);

    folder.write("small.toml", format!("{scenario}never = [\"acked(orders) > 1\"]\n"));
    let failed = run(&folder, "sweep small.toml --guided --seeds 5..6 --corpus corpus --junit junit.xml --out out");
    assert!(failed.status == Some(1) && failed.stderr.contains("a changed scenario"), "{}", failed.stderr);
    assert_eq!(failed.summary["signatures"][0]["again"], *again);
    for report in ["junit.xml", "runs/ledger.jsonl"] {
        assert!(folder.read(report).contains(again), "{report}");
    }
    let [directory] = &names(&folder, "out/small")[..] else { panic!("one run failed") };
    let replayed = odradek(&folder.0, &["replay", &format!("out/small/{directory}")]);
    assert!(directory.contains('-') && String::from_utf8_lossy(&replayed.stdout).contains("same fingerprint"));
    let repeated = run(&folder, "sweep small.toml --guided --seeds 6..7 --corpus corpus");
    assert!(repeated.stderr.contains("failed last time") && repeated.search() == failed.search());
}

#[test]
#[ignore = "slow"]
fn files_of_a_corpus_that_are_no_entries_are_reported_and_kept() {
    let folder = with_small("guided-corrupt");
    let sweep = || run(&folder, "sweep small.toml --guided --seeds 1 --corpus corpus --allow-incomplete");
    sweep();
    let entry = folder.0.join("corpus").join(&names(&folder, "corpus")[0]);
    fs::rename(&entry, folder.0.join("corpus/renamed.json")).unwrap();
    fs::write(&entry, "mine").unwrap();
    let printed = sweep();
    assert_eq!((printed.status, printed.stderr.matches("is skipped").count()), (Some(0), 2), "{}", printed.stderr);
    assert!(printed.stderr.contains("is not replaced") && fs::read_to_string(&entry).unwrap() == "mine");
}

#[test]
#[ignore = "slow"]
fn the_entries_of_an_earlier_release_run_again_and_are_updated() {
    for release in ["050e878", "fc0996d"] {
        let folder = with_small(&format!("guided-stored-{release}"));
        let stored = file(&format!("tests/cases/files/{release}/corpus"));
        fs::create_dir(folder.0.join("corpus")).unwrap();
        for entry in fs::read_dir(stored).unwrap().map(Result::unwrap) {
            fs::copy(entry.path(), folder.0.join("corpus").join(entry.file_name())).unwrap();
        }
        let first = run(&folder, "sweep small.toml --guided --seeds 100..102 --corpus corpus");
        assert_eq!(first.status, Some(0), "{}", first.stderr);
        for again in ["odradek run small.toml --seed 0", "odradek run small.toml --seed 1 --continue 11@0ms"] {
            assert!(first.runs.iter().any(|it| it["again"] == again), "{release}: {:?}", first.search());
        }
        let second = run(&folder, "sweep small.toml --guided --seeds 102..103 --corpus corpus");
        assert!(first.stderr.contains("another build") && !second.stderr.contains("another build"), "{release}");
    }
}

#[test]
fn a_guided_sweep_without_a_limit_or_with_a_file_as_its_corpus_is_refused() {
    let folder = with_small("guided-input");
    for options in ["--guided", "--seeds 1 --corpus corpus", "--guided --seeds 1 --corpus small.toml", "--budget 1s"] {
        assert_eq!(run(&folder, &format!("sweep small.toml {options}")).status, Some(2), "{options}");
    }
}

//! Tests the commands `sweep`, `merge` and `shrink`.

use std::fs;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use serde_json::Value;

use crate::support::{Folder, assert_contains, assert_exit, json_lines, odradek, parse_plan, printed};

/// A scenario with two brokers and short phases, which runs in a fraction of a second.
const SMALL: &str = r#"schema = 1
name = "small"
intent = "A small cluster under random faults."
[cluster]
brokers = 2
zookeepers = 1
[[topic]]
name = "orders"
partitions = 1
replication = 2
[[producer]]
name = "shop"
topic = "orders"
rate = "10/s"
value = "10B"
config = { acks = "all", request.timeout.ms = "2s" }
[phases]
warmup = "3s"
chaos = "8s"
settle = "20s"
[chaos]
kinds = "1..2"
gap = "exp(1s)"
weights = { pause = 1, slow-link = 1 }
[expect]
always = ["default"]
"#;

/// Returns a plan in which a leader crash with acks=1 loses records, among 25 irrelevant faults.
fn planted() -> String {
    let mut text =
        SMALL.replace("acks = \"all\"", "acks = \"1\"").replace("name = \"small\"", "name = \"planted\"\nseed = 3");
    text.truncate(text.find("[chaos]").expect("the scenario has a [chaos] table"));
    text = text
        .replace("chaos = \"8s\"", "chaos = \"30s\"")
        .replace("replication = 2", "replication = 2\nassignment = [[1, 2]]");
    text = text.replace("brokers = 2", "brokers = 2\nconfig = { unclean.leader.election.enable = true }");
    for number in 0..25 {
        let (kind, more) = match number % 3 {
            0 => ("slow-link", "from = \"shop-0\"\nto = \"broker-2\"\nlatency = { p50 = \"5ms\", p99 = \"9ms\" }"),
            1 => ("clock", "node = \"zk-1\"\ndrift = \"50ppm\""),
            _ => ("slow-disk", "node = \"broker-2\"\nsync = { p50 = \"5ms\", p99 = \"9ms\" }"),
        };
        text += &format!(
            "[[fault]]\nat = \"{}ms\"\nkind = \"{kind}\"\n{more}\nfor = \"900ms\"\noptional = true\n",
            100 + 1_000 * number
        );
    }
    text += "[[fault]]\nid = \"cut\"\nat = \"4s\"\nkind = \"partition\"\nfrom = \"broker-1\"\nto = \"broker-2\"\nfor = \"14s\"\n";
    text += "[[fault]]\nid = \"dead\"\nat = \"6s\"\nkind = \"crash\"\nnode = \"broker-1\"\ndown = \"20s\"\n";
    text + "[expect]\nalways = [\"lost-write\"]\n"
}

fn with_small(name: &str) -> Folder {
    Folder::with_file(name, "small.toml", SMALL)
}

/// Returns the last line of `--json` output, without the field that depends on wall time.
fn summary(output: &Output) -> Value {
    let mut summary = json_lines(output).pop().unwrap_or_else(|| panic!("{}", printed(output)));
    summary["core_seconds"] = Value::Null;
    summary
}

/// The number of runs that a sweep with `--json` has reused.
fn reused(output: &Output) -> usize {
    json_lines(output).pop().and_then(|summary| summary["reused"].as_u64()).expect("the summary has the count") as usize
}

/// Counts the lines of `results.jsonl`, without those that add an explanation to an earlier line.
fn count_results(folder: &Path) -> usize {
    let text = fs::read_to_string(folder.join("results.jsonl")).unwrap_or_default();
    let lines = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    lines.filter(|line| line["explanation"]["faults"].is_null()).count()
}

#[test]
#[ignore = "slow"]
fn a_sweep_runs_every_seed_and_resumes_where_it_ended() {
    let folder = with_small("sweep");
    let half = assert_exit(&folder.0, &["sweep", "small.toml", "--seeds", "0..4", "--json", "--out", "out"], 0);
    assert_eq!(json_lines(&half).len(), 5, "one line per run, and the summary");
    let kept = folder.read("out/results.jsonl");
    // A kill may truncate the last line.
    folder.write("out/results.jsonl", &kept[..kept.len() - 20]);
    let whole = assert_exit(&folder.0, &["sweep", "small.toml", "--seeds", "0..8", "--json", "--out", "out"], 0);
    assert_eq!((json_lines(&whole).len(), reused(&whole)), (9, 3), "three seeds were finished: five are run");
    assert_eq!((summary(&whole)["runs"].as_u64(), summary(&whole)["passed"].as_u64()), (Some(8), Some(8)));
    assert_eq!(count_results(&folder.0.join("out")), 8);
    let nothing = odradek(&folder.0, &["sweep", "small.toml", "--seeds", "0..8", "--json", "--out", "out"]);
    assert_eq!((json_lines(&nothing).len(), reused(&nothing)), (9, 8), "no seed runs again, and each is printed");
    let (mut whole, mut nothing) = (summary(&whole), summary(&nothing));
    assert_eq!([whole["reused"].take(), nothing["reused"].take()], [3, 8]);
    assert_eq!(nothing, whole);
}

#[test]
#[ignore = "slow"]
fn another_executable_of_the_same_commit_reuses_no_result_but_its_shard_can_be_merged() {
    let folder = with_small("executables");
    // Another process copies the files. In this one, a test that forks meanwhile would keep them open for writing.
    let copy = "cp \"$0\" copy && cp copy changed && echo >>changed";
    let mut shell = Command::new("sh");
    shell.args(["-c", copy, env!("CARGO_BIN_EXE_odradek-under-test")]).current_dir(&folder.0);
    assert!(shell.status().unwrap().success());
    let reused = |program: &str, shard: &str, out: &str| {
        let mut sweep = Command::new(folder.0.join(program));
        sweep.args(["sweep", "small.toml", "--seeds", "1..3", "--json", "--shard", shard, "--out", out]);
        summary(&sweep.current_dir(&folder.0).output().unwrap())["reused"].as_u64().unwrap_or(0)
    };
    odradek(&folder.0, &["sweep", "small.toml", "--seeds", "1..3", "--shard", "0/2", "--out", "first"]);
    assert_eq!(reused("copy", "0/2", "first"), 1, "the path and the time of the file do not count");

    assert_eq!(reused("changed", "1/2", "second"), 0);
    let merged = assert_exit(&folder.0, &["merge", "first", "second"], 0);
    assert_contains(&printed(&merged), &["2 versions of small.toml or of Odradek"]);

    assert_eq!(reused("changed", "0/2", "first"), 0);
    assert_eq!(count_results(&folder.0.join("first")), 2);
}

#[test]
#[ignore = "slow"]
fn a_killed_sweep_keeps_its_results_and_the_same_command_resumes_it() {
    let folder = with_small("killed");
    let arguments = ["sweep", "small.toml", "--seeds", "0..40", "--jobs", "1", "--json", "--out", "out"];
    let mut sweep = Command::new(env!("CARGO_BIN_EXE_odradek-under-test"))
        .args(arguments)
        .current_dir(&folder.0)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("the program starts");
    while count_results(&folder.0.join("out")) < 3 {
        assert!(sweep.try_wait().unwrap().is_none(), "the sweep must still be running when it is killed");
        std::thread::yield_now();
    }
    sweep.kill().unwrap();
    sweep.wait().unwrap();
    let text = folder.read("out/results.jsonl");
    let finished = text.matches('\n').count();
    assert!((3..40).contains(&finished), "{finished}");
    let rest = assert_exit(&folder.0, &arguments, 0);
    assert_eq!((json_lines(&rest).len(), reused(&rest)), (41, finished), "only the unfinished seeds run");
    assert_eq!(summary(&rest)["runs"].as_u64(), Some(40));
    assert!(folder.read("out/results.jsonl").starts_with(&text[..text.rfind('\n').unwrap()]));
}

/// Creates a folder with a form of `small.toml` in which every run fails.
fn with_failing(name: &str) -> Folder {
    Folder::with_file(name, "small.toml", SMALL.replace("[expect]", "[expect]\nnever = [\"acked(orders) > 3\"]"))
}

#[test]
#[ignore = "slow"]
fn the_ledger_marks_new_failures_and_counts_no_run_twice() {
    let folder = with_failing("ledger");
    let sweep =
        |seeds: &str, out: &str| printed(&odradek(&folder.0, &["sweep", "small.toml", "--seeds", seeds, "--out", out]));
    let count = || {
        let text = folder.read("runs/ledger.jsonl");
        let entry: Value = serde_json::from_str(text.trim()).unwrap_or_else(|error| panic!("{error}: {text}"));
        entry["count"].as_u64().unwrap()
    };
    for _ in 0..2 {
        let first = sweep("0..2", "one");
        assert!(
            first.lines().any(|line| line.ends_with("; new")),
            "a repeated sweep must also report the failure as new: {first}"
        );
        assert_eq!(count(), 2);
    }
    let second = sweep("2..3", "two");
    assert_contains(&second, &["known since", "small seed 0", "2 runs before"]);
    assert_eq!(count(), 3);
    let merged = printed(&odradek(&folder.0, &["merge", "one", "two"]));
    assert!(
        merged.lines().any(|line| line.ends_with("; new")),
        "the ledger has only these runs, so the failure is new: {merged}"
    );
    assert_eq!(count(), 3);
    let other = odradek(&folder.0, &["merge", "one", "--ledger", "other.jsonl"]);
    assert!(printed(&other).lines().any(|line| line.ends_with("; new")) && folder.0.join("other.jsonl").is_file());
    folder.write("bad.jsonl", "{}\n");
    let bad = assert_exit(&folder.0, &["sweep", "small.toml", "--seeds", "0..1", "--ledger", "bad.jsonl"], 2);
    assert_contains(&printed(&bad), &["bad.jsonl:1:"]);
}

#[test]
#[ignore = "slow"]
fn a_job_on_github_gets_a_summary_in_markdown() {
    let folder = with_failing("markdown");
    let job = |arguments: &[&str]| {
        let output = Command::new(env!("CARGO_BIN_EXE_odradek-under-test"))
            .args(arguments)
            .current_dir(&folder.0)
            .env("GITHUB_STEP_SUMMARY", folder.0.join("summary.md"))
            .output();
        assert_eq!(output.expect("the program starts").status.code(), Some(1));
    };
    job(&["sweep", "small.toml", "--seeds", "0..2"]);
    job(&["merge", "runs/sweep"]);
    let summary = folder.read("summary.md");
    assert_eq!(summary.matches("## odradek sweep: FAIL").count(), 2, "each command appends a summary: {summary}");
    assert_contains(&summary, &["2x never/acked(orders) > 3, first seed 0; new", " run small.toml --seed "]);
}

#[test]
#[ignore = "slow"]
fn a_closed_stdout_changes_neither_the_runs_nor_the_exit_status() {
    let folder = with_failing("unread");
    let other = folder.read("small.toml").replace("\"small\"", "\"other\"");
    folder.write("other.toml", other);
    let sweep = ["sweep", "small.toml", "--seeds", "0..3", "--jobs", "1", "--json"];
    for arguments in [&["run", "small.toml", "other.toml"][..], &sweep, &["merge", "runs/sweep"]] {
        let mut program = Command::new(env!("CARGO_BIN_EXE_odradek-under-test"))
            .args(arguments)
            .current_dir(&folder.0)
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("the program starts");
        drop(program.stdout.take());
        assert_eq!(program.wait().unwrap().code(), Some(1), "{arguments:?}");
    }
    assert!(folder.0.join("runs/other/1/verdict.json").is_file());
    assert_eq!(count_results(&folder.0.join("runs/sweep")), 3);
}

#[test]
#[ignore = "slow"]
fn merging_different_sweeps_adds_up_their_runs() {
    let folder = Folder::with_file(
        "different",
        "small.toml",
        SMALL.replace("[expect]", "[expect]\nsometimes = [\"unclean-election\"]"),
    );
    odradek(&folder.0, &["sweep", "small.toml", "--seeds", "0..2", "--out", "whole"]);
    odradek(&folder.0, &["sweep", "small.toml", "--seeds", "2..6", "--shard", "0/2", "--out", "half"]);
    let merged = odradek(&folder.0, &["merge", "whole", "half", "--json"]);
    assert_eq!((summary(&merged)["runs"].as_u64(), summary(&merged)["total"].as_u64()), (Some(4), Some(6)));
    assert_eq!(summary(&merged)["missing"], serde_json::json!(["shard 1/2 of the sweep of small with seeds 2..6"]));
    assert_eq!(merged.status.code(), Some(1), "{}", printed(&merged));
}

#[test]
#[ignore = "slow"]
fn two_merged_shards_equal_the_unsharded_sweep() {
    let folder = with_small("shards");
    for shard in ["0/2", "1/2"] {
        let out = format!("part-{}", &shard[..1]);
        assert_exit(&folder.0, &["sweep", "small.toml", "--seeds", "0..6", "--shard", shard, "--out", &out], 0);
        assert_eq!(count_results(&folder.0.join(&out)), 3);
    }
    let merged = odradek(&folder.0, &["merge", "part-0", "part-1", "--json", "--junit", "merged.xml"]);
    let whole = odradek(&folder.0, &["sweep", "small.toml", "--seeds", "0..6", "--json"]);
    assert_eq!(summary(&merged), summary(&whole), "{}{}", printed(&merged), printed(&whole));
    let xml = folder.read("merged.xml");
    assert!(xml.contains("6 of 6 seeds pass"), "{xml}");
    let half = odradek(&folder.0, &["merge", "part-0", "--json"]);
    assert_eq!((summary(&half)["runs"].as_u64(), summary(&half)["total"].as_u64()), (Some(3), Some(6)));
}

#[test]
#[ignore = "slow"]
fn a_run_that_times_out_is_reported_as_hung_with_its_seed() {
    let folder = with_small("hung");
    let output =
        assert_exit(&folder.0, &["sweep", "small.toml", "--seeds", "7..8", "--timeout", "1ms", "--junit", "it.xml"], 3);
    assert_contains(&printed(&output), &["broken/hung", "first seed 7", "run small.toml --seed 7", "did not end"]);
    assert!(folder.read("it.xml").contains("<error"), "JUnit must report a hung run as an error");
    assert!(folder.0.join("runs/sweep/small/7/plan.toml").is_file());
}

#[test]
#[ignore = "slow"]
fn a_run_that_times_out_is_shrunk_like_any_failure() {
    let folder = with_small("hung-and-shrunk");
    let limits = ["--attempts", "2", "--jobs", "1", "--timeout", "1ms"];
    let shrunk = assert_exit(&folder.0, &[&["shrink", "small.toml", "--out", "less"][..], &limits].concat(), 0);
    assert_contains(&printed(&shrunk), &["broken/hung", " replay less\n"]);
    // The run finishes with a longer timeout.
    let replay = assert_exit(&folder.0, &["replay", "less"], 1);
    assert_contains(&printed(&replay), &["no fingerprint was recorded"]);
}

#[test]
#[ignore = "slow"]
fn failures_are_grouped_by_signature_and_kept_with_a_trace() {
    let folder = Folder::new("triage");
    let failing = SMALL.replace("[expect]", "[expect]\nnever = [\"acked(orders) > 3\"]");
    folder.write("small.toml", failing);
    let output = assert_exit(&folder.0, &["sweep", "small.toml", "--seeds", "0..5", "--json", "--junit", "it.xml"], 1);
    let summary = summary(&output);
    let signatures = summary["signatures"].as_array().unwrap();
    assert_eq!(signatures.len(), 1, "{summary}");
    assert_eq!((signatures[0]["count"].as_u64(), signatures[0]["first_seed"].as_u64()), (Some(5), Some(0)));
    assert!(
        folder.0.join("runs/sweep/small/0/trace.jsonl.zst").is_file()
            || folder.0.join("runs/sweep/small/1/trace.jsonl.zst").is_file()
    );
    assert!((0..5).all(|seed| folder.0.join(format!("runs/sweep/small/{seed}/plan.toml")).is_file()));
    let xml = folder.read("it.xml");
    assert_contains(&xml, &["<failure", "again: odradek run small.toml --seed "]);
    let names = |xml: &str| {
        let cases = xml.split("<testcase name=\"").skip(1).map(|case| case.split('"').next().unwrap().to_owned());
        cases.collect::<Vec<String>>()
    };
    odradek(&folder.0, &["sweep", "small.toml", "--seeds", "0..3", "--junit", "fewer.xml"]);
    let fewer = folder.read("fewer.xml");
    assert_eq!(names(&xml), names(&fewer), "cases have the same names, however many seeds there are");
}

#[test]
#[ignore = "slow"]
fn a_mark_that_no_seed_reaches_fails_a_whole_sweep_but_not_a_shard() {
    let folder = Folder::with_file(
        "marks",
        "small.toml",
        SMALL.replace("[expect]", "[expect]\nsometimes = [\"unclean-election\"]"),
    );
    let whole = assert_exit(&folder.0, &["sweep", "small.toml", "--seeds", "0..2", "--out", "whole"], 1);
    assert_contains(&printed(&whole), &["never reached: small: unclean-election"]);
    assert_exit(&folder.0, &["sweep", "small.toml", "--seeds", "0..2", "--shard", "0/2", "--out", "part"], 0);
}

#[test]
#[ignore = "slow"]
fn a_mark_that_is_unreached_at_the_end_of_the_budget_makes_a_sweep_incomplete() {
    let folder = Folder::with_file(
        "marks-budget",
        "small.toml",
        SMALL.replace("[expect]", "[expect]\nsometimes = [\"unclean-election\"]"),
    );
    odradek(&folder.0, &["sweep", "small.toml", "--seeds", "0..1"]);
    let arguments = ["sweep", "small.toml", "--seeds", "0..10", "--budget", "1ns", "--allow-incomplete"];
    for (arguments, status) in [(&arguments[..6], 1), (&arguments[..], 0)] {
        let sweep = odradek(&folder.0, arguments);
        let text = printed(&sweep);
        assert_eq!(sweep.status.code(), Some(status), "{text}");
        assert!(text.contains("1 of 10 runs") && text.contains("INCOMPLETE") && !text.contains("PASS"), "{text}");
    }
}

#[test]
fn bad_usage_of_a_sweep_has_status_2() {
    let folder = with_small("sweep-usage");
    for arguments in [
        ["sweep", "small.toml", "--seeds", "5..5"],
        ["sweep", "small.toml", "--shard", "2/2"],
        ["merge", "nowhere", "--junit", "x"],
        ["shrink", "nowhere.toml", "--jobs", "1"],
    ] {
        assert_eq!(odradek(&folder.0, &arguments).status.code(), Some(2), "{arguments:?}");
    }
    let unwritable = odradek(&folder.0, &["sweep", "small.toml", "--seeds", "0..2", "--junit", "small.toml/it.xml"]);
    assert!(
        unwritable.status.code() == Some(2) && printed(&unwritable).contains("small.toml/it.xml"),
        "{}",
        printed(&unwritable)
    );
    assert!(!folder.0.join("runs").exists(), "the path must be rejected before any run");
}

#[test]
#[ignore = "slow"]
fn shrinking_a_planted_failure_keeps_only_the_necessary_faults() {
    let folder = Folder::with_file("shrink", "planted.toml", planted());
    let shrink = |out: &str| odradek(&folder.0, &["shrink", "planted.toml", "--out", out, "--schedules", "1"]);
    let output = shrink("small");
    assert_eq!(output.status.code(), Some(0), "{}", printed(&output));
    let plan = folder.read("small/plan.toml");
    let plan = parse_plan(&plan);
    let ids: Vec<&str> = plan.faults.iter().map(|fault| fault.id.as_str()).collect();
    assert!(ids.len() <= 2 && ids.iter().all(|id| ["cut", "dead"].contains(id)), "{ids:?}");
    assert_contains(&printed(&output), &["before: 27 faults"]);
    let replay = assert_exit(&folder.0, &["replay", "small"], 0);
    assert_contains(&printed(&replay), &["same verdict", "same fingerprint"]);
}

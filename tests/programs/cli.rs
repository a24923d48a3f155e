//! The commands on a scenario with a program: its output, its changed files, and programs that cannot start.

use std::fs;

use super::script::{PRODUCER, Script};
use crate::support::odradek;

const WORKS: &str = "./client produce a; echo first; ./client ping db 5432; sleep 3; echo second";
const HOSTILE: &str = r"printf '<b>\033]0;x\007 ##[error]\n'; exit 3";
const PAUSE: &str = "[[fault]]\nat = \"0s\"\nkind = \"pause\"\nnode = \"broker-1\"\nfor = \"100ms\"\n";

/// Runs a command in the folder above the scenario's, checks its exit status, and returns all that it printed.
#[track_caller]
fn assert_status(script: &Script, arguments: &str, status: i32) -> String {
    let output = odradek(&script.path(""), &arguments.split(' ').collect::<Vec<_>>());
    let text = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
    assert_eq!(output.status.code(), Some(status), "{arguments}: {text}");
    text
}

#[track_caller]
fn assert_in_order(text: &str, phrases: &[&str]) {
    let mut rest = text;
    for phrase in phrases {
        rest = rest.split_once(phrase).unwrap_or_else(|| panic!("no `{phrase}` at its place in: {text}")).1;
    }
}

#[test]
#[ignore = "slow"]
fn the_output_is_kept_without_a_trace_and_stands_between_the_lines_of_the_story() {
    let script = Script::new("cli-output", WORKS, &format!("{PRODUCER}{PAUSE}"));
    let screen = assert_status(&script, "run service/s.toml --trace none", 0);
    assert_in_order(
        &screen,
        &["app-0 was refused a connection to db:5432", "warning: app", "[[stub]]", "PASS", "--verbose"],
    );
    assert_in_order(&assert_status(&script, "run service/s.toml --trace none --verbose", 0), &["PASS", "--output"]);
    assert!(!screen.contains("first") && !script.0.read("runs/s/1/digest.txt").contains("first"), "{screen}");
    assert_in_order(&assert_status(&script, "show runs/s/1 --output", 0), &["no trace", "s app-0 | first", "| second"]);
    assert_status(&script, "run service/s.toml", 0);
    assert_in_order(
        &assert_status(&script, "show runs/s/1 --output", 0),
        &["| first", "3.000s == #1 pause", "| second"],
    );
    assert!(!assert_status(&script, "show runs/s/1 --output --from 3s", 0).contains("first"));
    assert_status(&script, "report runs/s/1", 0);
    assert_in_order(&script.0.read("runs/s/1/report.html"), &["| first", "#1 pause", "| second"]);
}

#[test]
#[ignore = "slow"]
fn a_users_file_with_the_name_of_the_output_is_kept() {
    let script = Script::new("cli-own-file", "./client produce a", PRODUCER);
    assert_status(&script, "run service/s.toml", 0);
    fs::write(script.path("runs/s/1/program-output.txt"), "mine").unwrap();
    assert!(assert_status(&script, "run service/s.toml", 0).contains("the output is not written"));
    assert_eq!(script.0.read("runs/s/1/program-output.txt"), "mine");
}

#[test]
#[ignore = "slow"]
fn a_run_replays_from_another_folder_and_names_a_changed_file() {
    let script = Script::new("cli-replay", WORKS, PRODUCER);
    script.run().assert_ends(0, &[]);
    let same = assert_status(&script, "replay service/runs/s/1", 0);
    assert!(same.contains("same fingerprint") && !same.contains("changed"), "{same}");
    fs::write(script.path("service/app.sh"), "./client produce a b").unwrap();
    let changed = assert_status(&script, "replay service/runs/s/1", 0);
    assert_in_order(&changed, &["the program has changed", "service/app.sh\n", "fingerprints differ"]);
}

#[test]
#[ignore = "slow"]
fn a_sweep_resumes_only_over_results_of_the_same_program() {
    let script = Script::new("cli-resume", WORKS, &format!("{PRODUCER}{PAUSE}"));
    let sweep = |status| assert_status(&script, "sweep service/s.toml --variant written --seeds 1..3 --jobs 1", status);
    assert_in_order(&sweep(0), &["2 passed", "warning: app was refused a connection to db:5432"]);
    sweep(0);
    assert_eq!(script.0.read("runs/sweep/results.jsonl").lines().count(), 2);
    fs::write(script.path("service/app.sh"), "./client ping localhost 9092").unwrap();
    assert_in_order(&sweep(1), &["has changed", "service/app.sh", "0 passed"]);
    assert!(assert_status(&script, "merge runs/sweep", 1).contains("runs: 0 passed"));
}

#[test]
#[ignore = "slow"]
fn a_crash_at_the_start_ends_a_sweep_with_its_escaped_output() {
    let script = Script::new("cli-crash", HOSTILE, PRODUCER);
    let summary = assert_status(&script, "sweep service/s.toml --variant written --seeds 50 --jobs 1 --junit j.xml", 1);
    assert_in_order(&summary, &["1 of 50 runs", "crash loop", "again:", "output before the failure:", "app-0 | <b>"]);
    assert_eq!(summary.matches("app-0 |").count(), 1, "the processes print the same: {summary}");
    assert_status(&script, "report runs/sweep/s/0", 0);
    let [junit, report] = ["j.xml", "runs/sweep/s/0/report.html"].map(|path| script.0.read(path));
    assert!([&junit, &report].iter().all(|text| text.contains("app-0 | &lt;b&gt;")), "{junit}");
    for text in [summary, junit, report, script.0.read("runs/sweep/s/0/program-output.txt")] {
        assert!(!text.contains(['\u{1b}', '\u{7}']) && !text.contains("##["), "{text}");
    }
    assert!(assert_status(&script, "shrink runs/sweep/s/0", 2).contains("nothing to shrink"));
}

#[test]
#[ignore = "slow"]
fn a_missing_program_is_bad_input_and_leaves_no_results() {
    let script = Script::new("cli-missing", "", &PRODUCER.replace("\"sh\"", "\"./missing\""));
    fs::write(script.path("service/plan.toml"), format!("seed = 1\n{}", script.0.read("service/s.toml"))).unwrap();
    let commands =
        ["sweep service/s.toml --variant written --seeds 50", "check service/s.toml", "replay service/plan.toml"];
    for command in
        commands.into_iter().chain(["shrink service/plan.toml --signature x", "likelihood service/plan.toml"])
    {
        assert_eq!(assert_status(&script, command, 2).matches("`./missing` was not found").count(), 1, "{command}");
    }
    assert_eq!(script.0.read("runs/sweep/results.jsonl"), "");
    for command in ["confirm service/s.toml", "serve --scenario service/s.toml"] {
        assert_in_order(&assert_status(&script, command, 2), &["`app` runs only in simulated time", "help:"]);
    }
}

#[test]
#[ignore = "slow"]
fn check_explains_a_program_that_prints_the_real_inode_of_a_pipe() {
    let script = Script::new("cli-check", "./client produce a; readlink /proc/self/fd/1", PRODUCER);
    let text = assert_status(&script, "check service/s.toml --seeds 1..2", 1);
    assert_in_order(&text, &["NOT DETERMINISTIC", "prints: ", "Likely causes"]);
}

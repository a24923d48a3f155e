//! Checks that were not made, sweeps that end early, and results that are reused.

use std::fs;
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::Value;

use super::script::{Run, Script};

/// Further keys of `[expect]` may follow.
const SCENARIO: &str = r#"
phases = { warmup = "1s", chaos = "6s", settle = "30s" }
service = [{ name = "app", count = 1, command = ["bash", "app.sh"], facts = { a = 'a (.+)', b = 'b (.+)' } }]
fault = [{ id = "kill", at = "2s", kind = "kill-client", node = "app", down = "1s" }]
[expect]
flows = [{ from = "fact(a)", to = "fact(b)", by = "value" }]
"#;
const WORK: &str = "while :; do read -r n < n; echo $((++n)) > n; echo b $n; echo a $n; sleep 4; done 2>/dev/null";
const POINTS: &str = "sweep s.toml --crash-points --jobs 1";

fn odradek(script: &Script, line: &str) -> Run {
    script.finish(prepare(script, line).output().unwrap())
}

fn prepare(script: &Script, line: &str) -> Command {
    script.command_with(&line.split(' ').collect::<Vec<_>>())
}

fn read(script: &Script, name: &str) -> String {
    fs::read_to_string(script.path("service").join(name)).unwrap_or_default()
}

#[test]
#[ignore = "slow"]
fn a_fault_that_never_fires_is_incomplete_in_every_command_and_has_status_0_only_if_that_is_allowed() {
    let scenario = SCENARIO.replace("at = \"2s\"", "step = { service = 'app', before = 'fact c' }");
    let script = Script::new("incomplete-fault", WORK, &scenario);
    for line in [
        "run s.toml",
        "sweep s.toml --variant written --seeds 1 --out a --junit j",
        "merge a --junit j",
        "test s.toml --accept --junit j",
    ] {
        for (option, status, element) in [("", 1, "<failure"), (" --allow-incomplete", 0, "<skipped")] {
            odradek(&script, &format!("{line}{option} --json"))
                .assert_ends(status, &[r#""incomplete":true"#, "not-checked"]);
            let run = odradek(&script, &format!("{line}{option}"));
            run.assert_ends(status, &["INCOMPLETE"]);
            assert!(!run.text.contains("PASS") && !run.text.contains("FAIL"), "{}", run.text);
            let has_case =
                read(&script, "j").lines().any(|it| it.contains(element) && it.contains(r#"type="incomplete""#));
            assert_eq!(has_case, line.contains("--junit"), "{line}");
        }
    }
    let snapshot = read(&script, "snapshots/s.toml.snap");
    assert!(snapshot.contains("\nnot checked: fault kill\n") && snapshot.ends_with("\nINCOMPLETE\n"), "{snapshot}");
}

#[test]
#[ignore = "slow"]
fn crash_points_are_incomplete_with_a_condition_on_the_faults_that_they_replace() {
    let script = Script::new(
        "incomplete-condition",
        WORK,
        &format!("{SCENARIO}eventually = [{{ that = 'done(kill)', within = '5s' }}]"),
    );
    odradek(&script, &format!("{POINTS} --shard 0/9"))
        .assert_ends(1, &["INCOMPLETE: eventually done(kill) == 1: not checked"]);
    odradek(&script, &format!("{POINTS} --shard 0/9 --allow-incomplete")).assert_ends(0, &["INCOMPLETE"]);
}

#[test]
#[ignore = "slow"]
fn a_scenario_that_the_budget_never_starts_makes_the_sweep_incomplete() {
    let script = Script::new("incomplete-budget", WORK, SCENARIO);
    fs::write(script.path("service/t.toml"), read(&script, "s.toml").replace("\"s\"", "\"t\"")).unwrap();
    odradek(&script, "sweep s.toml --variant written --seeds 1").assert_ends(0, &[]);
    let run = odradek(&script, "sweep s.toml t.toml --variant written --seeds 1 --budget 1ns");
    run.assert_ends(1, &["1 passed", "reused: 1 run", "missing: all runs of t: the budget ended", "INCOMPLETE"]);
    odradek(&script, "sweep s.toml t.toml --crash-points --budget 1ns --junit j")
        .assert_ends(1, &["INCOMPLETE: 0 of 2"]);
    assert!(read(&script, "j").contains(r#"<testsuite name="t, seed 1""#));
}

#[test]
#[ignore = "slow"]
fn a_table_in_which_one_cell_of_the_first_round_has_no_result_is_incomplete() {
    let script = Script::new("incomplete-cell", WORK, SCENARIO);
    odradek(&script, &format!("{POINTS} --out a")).assert_ends(0, &["PASS: the flows hold at 8"]);
    let mut table: Value = serde_json::from_str(&read(&script, "a/crash-points.jsonl")).unwrap();
    table["rows"][1]["cells"]["pause"]["outcome"] = "not-reached".into();
    table.as_object_mut().unwrap().remove("type");
    let text = table.to_string().replacen('{', r#"{"type":"crash-points","#, 1);
    fs::write(script.path("service/a/crash-points.jsonl"), text).unwrap();
    odradek(&script, "merge a").assert_ends(1, &["INCOMPLETE: only 7 of 8 crash points have a result"]);
}

#[test]
#[ignore = "slow"]
fn an_interrupted_table_prints_its_cells_and_resumes_until_a_file_of_the_recovery_changes() {
    let script = Script::new("incomplete-signal", &format!("[ -e n ] && . ./recover.sh; {WORK}"), SCENARIO);
    fs::write(script.path("service/recover.sh"), "true").unwrap();
    // The later seeds keep the sweep running until the signal.
    let sweep = prepare(&script, &format!("{POINTS} --seeds 1..999")).stdout(Stdio::piped()).spawn().unwrap();
    let is_waiting = |_: &u32| !read(&script, "runs/crash-points/cells.jsonl").contains('\n');
    (0..6_000).take_while(is_waiting).for_each(|_| std::thread::sleep(Duration::from_millis(10)));
    assert!(Command::new("sh").args(["-c", &format!("kill {}", sweep.id())]).status().unwrap().success());
    let output = sweep.wait_with_output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(
        text.lines().any(|row| row.starts_with("  fact b") && row.contains("fine"))
            && text.contains("the sweep was interrupted"),
        "{text}"
    );
    assert!(text.lines().last().unwrap().starts_with("INCOMPLETE") && output.status.signal() == Some(15), "{text}");

    odradek(&script, POINTS).assert_ends(0, &["reused: ", "PASS: the flows hold at 8"]);
    fs::write(script.path("service/recover.sh"), "echo a lost").unwrap();
    odradek(&script, &format!("{POINTS} --fail-fast"))
        .assert_ends(1, &["results are not used: recover.sh", "LOST app: SIGTERM at `fact b`", "with value `lost`"]);
}

#[test]
#[ignore = "slow"]
fn crash_points_find_an_output_that_a_timer_repeats_long_after_the_restart() {
    let scenario = SCENARIO.replace("by = \"value\"", "by = \"value\", times = \"exactly-once\"");
    let script =
        Script::new("points-timer", &format!("[ -e n ] && sleep 40 && echo b 1 & sleep 0.1; {WORK}"), &scenario);
    odradek(&script, &format!("{POINTS} --fail-fast")).assert_ends(1, &["TWICE app: SIGKILL after"]);
}

#[test]
#[ignore = "slow"]
fn a_second_instance_that_fails_without_a_fault_is_a_failure_unless_the_scenario_says_count_1() {
    let work = format!("[ $HOSTNAME = app-0 ] || echo a lost; {WORK}");
    let sweep = |name, scenario: &str| odradek(&Script::new(name, &work, scenario), &format!("{POINTS} --shard 3/9"));
    sweep("points-single", SCENARIO).assert_ends(0, &["PASS"]);
    sweep("points-second", &SCENARIO.replace("count = 1, ", ""))
        .assert_ends(1, &["two instances of app do not pass", "`count = 1`"]);
}

#[test]
#[ignore = "slow"]
fn a_snapshot_changes_when_a_flow_begins_to_repeat_its_outputs() {
    let script = Script::new("snapshot-repeats", WORK, SCENARIO);
    odradek(&script, "test s.toml --accept").assert_ends(0, &[]);
    fs::write(script.path("service/app.sh"), WORK.replace("echo b $n;", "echo b $n; echo b $n;")).unwrap();
    odradek(&script, "test s.toml").assert_ends(1, &["CHANGED", "without output none, repeated most"]);
}

#[test]
#[ignore = "slow"]
fn results_are_not_reused_after_an_installed_library_has_changed() {
    let script = Script::new("reuse-library", &format!("[ -e n ] && . node_modules/library.sh; {WORK}"), SCENARIO);
    fs::create_dir(script.path("service/node_modules")).unwrap();
    let install = |code| fs::write(script.path("service/node_modules/library.sh"), code).unwrap();
    for line in ["sweep s.toml --seeds 1..2", &format!("{POINTS} --shard 0/9")] {
        install("true");
        odradek(&script, line).assert_ends(0, &[]);
        odradek(&script, line).assert_ends(0, &["reused: 1 "]);
        install("echo a lost");
        odradek(&script, line).assert_ends(1, &["results are not used: ", "library.sh", "FAIL"]);
    }
}

//! Commands that continue their programs from checkpoints, and the rules that keep those from deciding a verdict.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::Duration;

use serde_json::Value;

use super::script::{Run, Script};

const SCENARIO: &str = r#"
phases = { warmup = "1s", chaos = "6s", settle = "10s" }
stub = [{ name = "api", port = 80, routes = [{ path = "/orders/{id}", fact = "stored" }] }]
producer = [{ name = "app", command = ["bash", "app.sh"], facts = { accepted = 'accepted (\S+)' } }]
expect.flows = [{ from = "fact(accepted)", to = "fact(stored)", by = "value" }]
"#;

/// A service whose start is worth a checkpoint. It runs `work` after each order.
fn service(work: &str) -> String {
    let request = r#"printf 'POST /orders/%s HTTP/1.1\r\nContent-Length: 0\r\n\r\n' $id"#;
    format!(
        "for ((i = 0; i < 30000; i++)); do :; done
         post() {{ until (exec 3<>/dev/tcp/api/80 && {request} >&3 && read -r _ <&3) 2>/dev/null; do sleep 8; done; }}
         while :; do id=o-$EPOCHSECONDS-$SRANDOM; post; echo accepted $id; {work}; sleep 5; done"
    )
}

fn sweep_command(script: &Script, arguments: &str) -> Command {
    let arguments: Vec<&str> = ["sweep", "s.toml", "--jobs", "1"].into_iter().chain(arguments.split(' ')).collect();
    script.command_with(&arguments)
}

fn sweep(script: &Script, arguments: &str) -> Run {
    script.finish(sweep_command(script, arguments).output().unwrap())
}

fn lines(script: &Script, file: &str) -> Vec<Value> {
    fs::read_to_string(script.path(file)).unwrap().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// The last stored value at `pointer` for each key.
fn by_key(script: &Script, file: &str, pointer: &str) -> BTreeMap<String, Value> {
    lines(script, file)
        .iter()
        .filter_map(|line| Some((line["key"].to_string(), line.pointer(pointer)?.clone())))
        .collect()
}

/// Waits until the command's folder has a file with this extension.
fn wait_for_file(script: &Script, extension: &str) -> std::path::PathBuf {
    let find = || {
        let roots = fs::read_dir(script.path("tmp")).unwrap().flatten();
        let mut files = roots.flat_map(|root| fs::read_dir(root.path()).into_iter().flatten().flatten());
        files.find(|file| file.path().extension().is_some_and(|it| it == extension)).map(|file| file.path())
    };
    wait_for(find)
}

fn wait_for<T>(find: impl Fn() -> Option<T>) -> T {
    (0..60_000).find_map(|_| find().or_else(|| (sleep(Duration::from_millis(2)), None).1)).expect("it happens in time")
}

#[test]
#[ignore = "slow"]
fn the_trials_of_a_table_have_the_same_fingerprints_with_and_without_checkpoints() {
    let script = Script::new("checkpoints-table", &service(":"), SCENARIO);
    let cells = "--crash-points --failure kill-before,sigterm,response-lost";
    let run = sweep(&script, &format!("{cells} --out ../with"));
    run.assert_ends(0, &["PASS"]);
    assert!(!run.text.contains("checkpoint"), "{}", run.text);
    sweep(&script, &format!("{cells} --out ../without --no-checkpoints")).assert_ends(0, &["PASS"]);
    let [with, without] =
        ["with", "without"].map(|it| by_key(&script, &format!("{it}/cells.jsonl"), "/recoveries/0/fingerprint"));
    assert_eq!((with.len(), &with), (5, &without));
}

#[test]
#[ignore = "slow"]
fn seeds_share_their_warm_ups_and_still_differ_and_repeat_without_checkpoints() {
    let scenario = SCENARIO.replace("warmup =", "warmups = 2, warmup =");
    let script = Script::new("checkpoints-seeds", &service(":"), &scenario);
    sweep(&script, "--seeds 1..6 --out ../with --allow-incomplete").assert_ends(0, &["5 passed"]);
    sweep(&script, "--seeds 1..6 --out ../without --no-checkpoints --allow-incomplete").assert_ends(0, &["5 passed"]);
    let [with, without] =
        ["with", "without"].map(|it| by_key(&script, &format!("{it}/results.jsonl"), "/record/fingerprint"));
    assert_eq!(with, without);
    assert_eq!(with.values().map(Value::to_string).collect::<std::collections::BTreeSet<_>>().len(), 5);

    let first_fact = |seed| {
        script.finish(script.command().args(["--seed", seed, "--out", "runs/s/1"]).output().unwrap()).facts().remove(0)
    };
    assert_eq!(first_fact("1"), first_fact("3"));
    assert_ne!(first_fact("1"), first_fact("2"));
}

#[test]
#[ignore = "slow"]
fn a_program_that_writes_to_a_shared_folder_switches_the_checkpoints_off() {
    let scenario = SCENARIO.replace("facts =", "shared_folders = ['../shared'], facts =");
    let script = Script::new("checkpoints-shared", &service("echo $id > ../shared/last"), &scenario);
    fs::create_dir(script.path("shared")).unwrap();
    let run = sweep(&script, "--crash-points --failure kill-before");
    run.assert_ends(
        0,
        &["checkpoints are off, so every run starts its programs itself", "is in a shared folder", "PASS"],
    );
}

/// Gives the service other work when a sweep has stored four results.
fn change_during(script: &Script, arguments: &str, results: &str, work: &str) -> Run {
    let mut command = sweep_command(script, &format!("{arguments} --out ../out"));
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    wait_for(|| fs::read_to_string(script.path("out").join(results)).ok().filter(|text| text.lines().count() >= 4));
    fs::write(script.path("new.sh"), service(work)).unwrap();
    fs::rename(script.path("new.sh"), script.path("service/app.sh")).unwrap();
    script.finish(child.wait_with_output().unwrap())
}

#[test]
#[ignore = "slow"]
fn a_change_of_the_program_withdraws_the_cells_that_rest_on_tapes_and_begins_the_table_again() {
    let script = Script::new("checkpoints-cells", &service(":"), SCENARIO);
    let run = change_during(&script, "--crash-points", "cells.jsonl", "echo accepted lost");
    run.assert_ends(1, &["the runs that used them are repeated from the start", "fails without any fault"]);
    let files = by_key(&script, "out/cells.jsonl", "/files");
    assert!(files.values().any(|files| files.as_object().unwrap().is_empty()), "{files:?}");
}

#[test]
#[ignore = "slow"]
fn a_change_of_the_program_withdraws_the_results_that_rest_on_tapes_and_repeats_their_runs() {
    let scenario = SCENARIO.replace("warmup =", "warmups = 1, warmup =");
    let script = Script::new("checkpoints-changed", &service(":"), &scenario);
    let run = change_during(&script, "--seeds 1..60", "results.jsonl", "echo accepted lost");
    run.assert_ends(1, &["the runs that used them are repeated from the start", "the program has changed", "FAIL"]);
    assert!(lines(&script, "out/results.jsonl").iter().any(|line| line["is_withdrawn"] == true));
    let verdicts = by_key(&script, "out/results.jsonl", "/record/verdict");
    assert!(verdicts.len() == 59 && verdicts.values().all(|verdict| verdict == "fail"), "{verdicts:?}");
}

#[test]
fn only_their_owner_can_read_checkpoints_and_they_are_gone_after_sigkill() {
    let script =
        Script::new("checkpoints-killed", &service(":"), &SCENARIO.replace("warmup =", "warmups = 1, warmup ="));
    let mut child =
        sweep_command(&script, "--seeds 100000").stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let file = wait_for_file(&script, "checkpoint");
    let folder = file.parent().unwrap();
    let modes = [folder, &file].map(|path| path.metadata().unwrap().permissions().mode() & 0o777);
    child.kill().unwrap();
    child.wait().unwrap();
    assert_eq!(modes, [0o700, 0o600]);
    wait_for(|| (!folder.exists()).then_some(()));
}

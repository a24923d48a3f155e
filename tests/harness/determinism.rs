//! Checks that a plan has the same fingerprint in every process, folder, environment and trace mode.

use std::fs;
use std::process::Command;

use ::plan::Condition;
use harness::progress::Progress;
use scenario::Options;
use sim::RunRequest;
use trace::Mode;

use crate::support::{Folder, assert_contains, file, odradek, plan, run};

fn fingerprint(output: &std::process::Output) -> String {
    let text = String::from_utf8_lossy(&output.stdout);
    let record: serde_json::Value = serde_json::from_str(text.trim())
        .unwrap_or_else(|error| panic!("{error}: {text}\n{}", String::from_utf8_lossy(&output.stderr)));
    record["fingerprint"].as_str().expect("a record has a fingerprint").to_owned()
}

#[test]
#[ignore = "slow"]
fn a_seed_has_one_fingerprint_in_every_process_folder_environment_and_trace_mode() {
    ["scenarios/mail.toml", "scenarios/rabbitmq/mail.toml"].into_iter().for_each(assert_one_fingerprint);
}

fn assert_one_fingerprint(path: &str) {
    let scenario = file(path).display().to_string();
    let here = Folder::new("fingerprint-here");
    let there = Folder::new("fingerprint-there");
    let first = fingerprint(&odradek(&here.0, &["run", &scenario, "--seed", "7", "--json"]));
    let untraced = fingerprint(&odradek(&here.0, &["run", &scenario, "--seed", "7", "--json", "--trace", "none"]));
    let elsewhere = Command::new(env!("CARGO_BIN_EXE_odradek-under-test"))
        .args(["run", &scenario, "--seed", "7", "--json", "--trace", "ring"])
        .current_dir(&there.0)
        .env("LANG", "ko_KR.UTF-8")
        .env("TZ", "Asia/Seoul")
        .env("ODRADEK_UNRELATED", "x".repeat(4096))
        .output()
        .expect("the program starts");
    assert_eq!(first, untraced, "tracing must not change the run");
    assert_eq!(first, fingerprint(&elsewhere), "folder and environment must not change the run");
    let other = fingerprint(&odradek(&here.0, &["run", &scenario, "--seed", "8", "--json", "--trace", "none"]));
    assert_ne!(first, other, "different seeds must give different fingerprints");
}

#[test]
#[ignore = "slow"]
fn polling_progress_does_not_change_the_fingerprint() {
    let plan = plan("mail", 7, None, &Options::default());
    let progress = Progress::default();
    let request = RunRequest { progress: progress.clone(), ..RunRequest::default() };
    let watched = std::thread::scope(|scope| {
        let run = scope.spawn(|| sim::run(&plan, request));
        let mut reached = progress.reached();
        while !run.is_finished() {
            let now = progress.reached();
            assert!(now >= reached, "time does not go back: {now:?} after {reached:?}");
            reached = now;
        }
        run.join().expect("the run does not panic").unwrap_or_else(|error| panic!("{error}"))
    });
    assert_eq!(watched.record.fingerprint, run(&plan).record.fingerprint);
    let off = progress.reached().as_secs_f64() - watched.record.simulated_seconds;
    assert!(off.abs() < 1e-6, "progress differs from the run's length by {off} s");
}

#[test]
fn an_unexpected_violation_has_the_same_time_with_and_without_a_trace() {
    let mut plan = plan("split-brain", 1, None, &Options::default());
    // Remove the notes, so that nothing in the plan hints at the failure.
    plan.notes.clear();
    plan.expect
        .never
        .push(Condition::parse(plan::System::Kafka, "leader-epoch(orders/0) > 0", None).expect("a condition"));
    let found = [Mode::None, Mode::Ring].map(|trace| {
        let outcome = sim::run(&plan, RunRequest { trace, ..RunRequest::default() }).expect("the plan runs");
        (outcome.record.fingerprint.clone(), outcome.digest().render(true))
    });
    assert!(found[0].1.contains("VIOLATION never"), "{}", found[0].1);
    assert_eq!(found[0], found[1]);
}

#[test]
#[ignore = "slow"]
fn check_finds_the_same_fingerprint_in_two_processes() {
    let scenario = file("scenarios/mail.toml").display().to_string();
    let folder = Folder::new("check");
    let output = odradek(&folder.0, &["check", &scenario, "--seeds", "3..5"]);
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{text}");
    assert!(text.contains("2 of 2 seeds have one fingerprint"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_nondeterministic_component_is_located_at_its_first_divergent_event() {
    let scenario = file("scenarios/acks-compared.toml").display().to_string();
    let folder = Folder::new("planted");
    folder.write(
        "it.toml",
        fs::read_to_string(&scenario)
            .unwrap()
            .split("[[variant]]")
            .next()
            .unwrap()
            .replace("at     = \"20009ms\"", "at = \"19s\""),
    );
    let output = Command::new(env!("CARGO_BIN_EXE_odradek-under-test"))
        .args(["check", "it.toml", "--seeds", "3..4"])
        .current_dir(&folder.0)
        .env("ODRADEK_TEST_PLANT_NONDETERMINISM_AT", "19")
        .output()
        .expect("the program starts");
    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(1), "{text}");
    assert_contains(&text, &["seed 3: NOT DETERMINISTIC", "0 of 1 seeds"]);
    // The warm-up lasts ten seconds, so the planted fault is due at 29 seconds plus the process ID in microseconds.
    let common = text.lines().find(|line| line.contains("events are equal")).unwrap_or_else(|| panic!("{text}"));
    assert!(common.contains("up to 29.") || common.contains("up to 28.9"), "{common}");
    let located =
        text.lines().find(|line| line.contains("fault cut: isolate broker-1")).unwrap_or_else(|| panic!("{text}"));
    assert!(located.contains(" 29."), "{located}");
}

#[test]
#[ignore = "slow"]
fn judging_by_batch_and_by_record_give_the_same_tables() {
    for name in ["chaos/clients", "chaos/transactions", "flaws/recovered-journal-not-written"] {
        let plan = plan(name, 3, None, &Options::default());
        let [by_batch, by_record] = [trace::Mode::None, trace::Mode::Ring]
            .map(|trace| sim::run(&plan, sim::RunRequest { trace, ..Default::default() }).unwrap());
        assert_eq!(by_batch.tables(), by_record.tables(), "{name}");
        assert_eq!(by_batch.record.fingerprint, by_record.record.fingerprint, "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn madsims_executor_gives_the_same_fingerprint() {
    // A user-supplied check makes the run use madsim's executor.
    let check = harness::services::user::Check { name: "nothing".into(), judge: std::sync::Arc::new(|_| Vec::new()) };
    let guests = harness::services::user::UserServices {
        checks: vec![check],
        ..harness::services::user::UserServices::default()
    };
    for name in ["chaos/failovers", "chaos/groups", "rabbitmq/disk-alarm"] {
        let plan = plan(name, 2, None, &Options::default());
        let on_madsim =
            sim::run(&plan, RunRequest { user_services: guests.clone(), ..Default::default() }).expect("the plan runs");
        assert_eq!(on_madsim.record.fingerprint, run(&plan).record.fingerprint, "{name}");
    }
}

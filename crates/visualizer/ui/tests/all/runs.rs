//! Tests of runs started from the app, with a shell script instead of `odradek`.
#![cfg(unix)]

use crate::support::{self, example, model, run};
use egui::Key;
use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::run::Job;
use visualizer_ui::theme::Theme;

fn example_with_fake_program() -> Harness<'static, App> {
    let mut harness = example(true, Theme::Dark);
    harness.state_mut().run_with(program());
    harness
}

fn program() -> std::path::PathBuf {
    std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/odradek")
}

fn wait_for_label(harness: &mut Harness<App>, label: &str) {
    for _ in 0..5_000 {
        harness.step();
        if harness.query_all_by_label_contains(label).next().is_some() {
            return;
        }
    }
    panic!("timed out waiting for the label `{label}`");
}

fn job(arguments: &[&str]) -> Box<Job> {
    let arguments = arguments.iter().map(|argument| (*argument).to_owned()).collect();
    Box::new(Job { title: "small-mail".into(), arguments, ..Job::default() })
}

#[test]
fn a_run_with_another_fault_opens_beside_the_first() {
    let mut harness = example_with_fake_program();
    let out = std::env::temp_dir().join(format!("odradek-fork-{}", std::process::id()));
    let fork_job = job(&["run", "-", "--json", "--out", out.to_str().unwrap()]);
    run(&mut harness, Command::Run(Box::new(Job { out: Some(out.clone()), ..*fork_job })));
    wait_for_label(&mut harness, "small-mail, seed 1");
    assert_eq!(model(&harness).header().scenario, "acks-one-loses", "the first trace stays");
    std::fs::remove_dir_all(&out).unwrap();
}

#[test]
fn an_error_of_the_program_is_shown_in_the_run_dialog() {
    let mut harness = example_with_fake_program();
    run(&mut harness, Command::Run(job(&["dance"])));
    wait_for_label(&mut harness, "no such command: dance");
    wait_for_label(&mut harness, "scenario mail.toml: A mail server gets every order.");
    harness.get_by_label_contains("scenario mail.toml").click();
    harness.run_steps(3);
    harness.get_by_label("odradek run mail.toml --seed 1 --json");
}

#[test]
fn the_likelihood_is_shown_and_saved_next_to_the_trace() {
    let mut harness = example_with_fake_program();
    run(&mut harness, Command::AskLikelihood);
    wait_for_label(&mut harness, "This needs a run that was opened from its folder");
    let settings = Settings { tour_seen: true, ..Settings::default() };
    let mut harness = support::harness(App::new(settings, Start::default()));
    harness.state_mut().run_with(program());
    let folder = std::env::temp_dir().join(format!("odradek-likelihood-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    let manifest_dir = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    let trace = folder.join("trace.jsonl.zst");
    std::fs::copy(manifest_dir.join("assets/acks-one-loses.jsonl.zst"), &trace).unwrap();
    std::fs::write(folder.join("plan.toml"), "").unwrap();
    harness.state_mut().open(&trace);
    wait_for_label(&mut harness, "lane events, severity");
    harness.state_mut().run(Command::AskLikelihood);
    wait_for_label(&mut harness, "lost-write became likely: 0 % at 20.000s, 100 % at 22.000s");
    harness.state_mut().open(&trace);
    harness.run_steps(3);
    wait_for_label(&mut harness, "lost-write became likely");
    std::fs::remove_dir_all(&folder).unwrap();
}

#[test]
fn a_fork_before_the_chaos_phase_is_rejected() {
    let mut harness = example_with_fake_program();
    run(&mut harness, Command::GoTo("1s".parse().unwrap()));
    harness.key_press(Key::K);
    harness.run_steps(3);
    harness.get_by_label("Run it beside this one").click();
    harness.run_steps(3);
    wait_for_label(&mut harness, "No fault can begin before the chaos does");
}

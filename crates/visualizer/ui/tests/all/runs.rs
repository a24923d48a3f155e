//! Tests of runs started from the app, with a shell script instead of `odradek`.
#![cfg(unix)]

use std::path::PathBuf;
use std::time::{Duration, Instant};

use crate::support::{self, example, focus, model};
use egui::Key;
use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::model::load;
use visualizer_ui::run::{Job, QuickFault};
use visualizer_ui::theme::Theme;

fn example_with_fake_program() -> Harness<'static, App> {
    let mut harness = example(true, Theme::Dark);
    harness.state_mut().run_with(program());
    harness
}

pub fn program() -> PathBuf {
    std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/odradek")
}

/// A temporary folder for runs, removed when dropped.
pub struct RunsFolder(pub PathBuf);

impl RunsFolder {
    pub fn new(name: &str) -> RunsFolder {
        RunsFolder(std::env::temp_dir().join(format!("odradek-{name}-{}", std::process::id())))
    }
}

impl Drop for RunsFolder {
    fn drop(&mut self) {
        // The folder does not exist if nothing ran.
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// Runs frames until the condition holds.
pub fn wait_until(harness: &mut Harness<App>, subject: &str, condition: impl Fn(&Harness<App>) -> bool) {
    let started_at = Instant::now();
    harness.step();
    while !condition(harness) {
        assert!(started_at.elapsed() < Duration::from_secs(60), "timed out waiting for {subject}");
        std::thread::sleep(Duration::from_millis(50));
        harness.step();
    }
}

/// Applies a command and runs two frames. Running until the UI is idle would spin while the program works.
fn run(harness: &mut Harness<App>, command: Command) {
    harness.state_mut().run(command);
    harness.run_steps(2);
}

pub fn wait_for_label(harness: &mut Harness<App>, label: &str) {
    wait_until(harness, label, |harness| harness.query_all_by_label_contains(label).next().is_some());
}

/// Types into the field that has the focus.
pub fn type_text(harness: &mut Harness<App>, text: &str) {
    harness.event(egui::Event::Text(text.into()));
    harness.run_steps(2);
}

/// Opens the small mail run in Watch at `time`.
fn mail_at(time: &str, runs: &RunsFolder) -> Harness<'static, App> {
    let mail = load(&program().with_file_name("mail/trace.jsonl.zst")).wait().unwrap();
    let mut app = App::new(Settings::default(), Start { at: time.parse().ok(), focus: None });
    app.run_with(program());
    app.keep_runs_in(runs.0.clone());
    app.show(mail.model, None);
    support::harness(app)
}

fn job(arguments: &[&str]) -> Box<Job> {
    let arguments = arguments.iter().map(|argument| (*argument).to_owned()).collect();
    Box::new(Job { title: "small-mail".into(), arguments, ..Job::default() })
}

#[test]
#[ignore = "slow"]
fn a_quick_fault_plays_both_runs_from_just_before_it_even_if_the_fork_fails() {
    let runs = RunsFolder::new("quick-fault");
    let mut harness = mail_at("30s", &runs);
    harness.state_mut().run(Command::Inject(QuickFault::Crash(trace::Name::new("broker-3"))));
    wait_for_label(&mut harness, "Close the second trace");
    let seconds = model(&harness).at(focus(&harness)) as f64 / 1e9;
    assert!(harness.state().view().unwrap().playing && (27.0..30.0).contains(&seconds), "{seconds}");
    assert_eq!(harness.query_all_by_label("Map").count(), 2);
    let plan = std::fs::read_to_string(runs.0.join("small-mail/fork-1/1/plan.toml")).unwrap();
    assert!(plan.contains("kind = \"crash\"\nnode = \"broker-3\""), "{plan}");
}

#[test]
#[ignore = "slow"]
fn the_editor_adds_a_fault_at_the_shown_moment_and_runs_it_beside_the_original() {
    let runs = RunsFolder::new("editor-fork");
    let mut harness = mail_at("30.02s", &runs);
    for label in ["Edit", "Add a fault", "pause", "Run beside the original"] {
        harness.get_by_label(label).click();
        harness.run_steps(3);
    }
    wait_for_label(&mut harness, "Close the second trace");
    let plan = std::fs::read_to_string(runs.0.join("small-mail/fork-1/1/plan.toml")).unwrap();
    assert!(plan.contains("at = \"20s\"") && plan.contains("kind = \"pause\""), "{plan}");
}

#[test]
#[ignore = "slow"]
fn a_fault_on_the_right_map_forks_the_right_run() {
    let runs = RunsFolder::new("right-map");
    let mut harness = mail_at("4s", &runs);
    let other = load(&program().with_file_name("failover/trace.jsonl.zst")).wait().unwrap();
    harness.state_mut().show_beside(other.model, None);
    harness.run_steps(3);
    harness.get_by_label("broker-2: standby, up").click_secondary();
    harness.run_steps(3);
    harness.get_by_label("Crash broker-2").click();
    wait_until(&mut harness, "the fork", |_| runs.0.join("failover/fork-1/1/verdict.json").is_file());
    assert_eq!(model(&harness).header().scenario, "failover");
}

#[test]
#[ignore = "slow"]
fn an_error_of_the_program_is_shown_in_the_run_dialog() {
    let mut harness = example_with_fake_program();
    run(&mut harness, Command::Run(job(&["dance"])));
    wait_for_label(&mut harness, "no such command: dance");
    wait_for_label(&mut harness, "scenario acks-compared: ");
    harness.get_by_label_contains("scenario acks-compared: ").click();
    harness.run_steps(3);
    harness.get_by_label("odradek run acks-compared --seed 1 --json");
}

#[test]
#[ignore = "slow"]
fn the_run_dialog_lists_the_variants_of_the_best_match_and_enter_runs_it() {
    let runs = RunsFolder::new("run-dialog");
    let mut harness = mail_at("1s", &runs);
    run(&mut harness, Command::AskRun);
    type_text(&mut harness, "exact");
    wait_for_label(&mut harness, "at-least-once");
    harness.key_press(Key::Enter);
    wait_until(&mut harness, "playback", |harness| harness.state().view().unwrap().playing);
    assert!(runs.0.join("exactly-once@app/1").is_dir());
}

#[test]
#[ignore = "slow"]
fn the_likelihood_is_shown_and_saved_next_to_the_trace() {
    let mut harness = example_with_fake_program();
    run(&mut harness, Command::AskLikelihood);
    wait_for_label(&mut harness, "This needs a run that was opened from its folder");
    let mut app = App::new(support::investigating(), Start::default());
    app.run_with(program());
    let mut harness = support::harness(app);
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

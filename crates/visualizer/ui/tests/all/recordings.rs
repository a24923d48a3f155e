//! Tests of the app as a browser has it: with traces in memory, and without files or runs.

use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, experiment_plans};

use crate::runs::{wait_for_label, wait_until};
use crate::support::{harness, has_label, run, stored_trace};

const FAILURE: &[u8] = include_bytes!("../../assets/acks-one-loses.jsonl.zst");
const BASICS: &[u8] = include_bytes!("../data/basics/trace.jsonl.zst");

fn open(trace: &[u8]) -> Harness<'static, App> {
    let mut app = App::for_recordings(Settings::default(), true);
    app.add_recording("run", trace, None);
    app.add_recording("experiment-1", BASICS, None);
    app.run(Command::Open("run".into()));
    let mut harness = harness(app);
    wait_until(&mut harness, "the trace", |harness| {
        harness.state().model().is_some() || harness.state().message().is_some()
    });
    harness.run_steps(2);
    harness
}

#[test]
#[ignore = "slow"]
fn a_recording_opens_at_its_failure_and_has_no_control_that_needs_the_desktop() {
    let mut harness = open(FAILURE);
    let view = harness.state().view().unwrap();
    assert_eq!((view.preset, view.focus.violation), (Preset::Triage, Some(0)));
    for command in [Command::Layout(Preset::Topics), Command::Help, Command::Edit, Command::Gallery] {
        run(&mut harness, command);
    }
    assert!(!harness.state().view().unwrap().overlays.dialogs.any());
    for label in ["Scenarios", "Editor", "Compare", "+ partition", "Ctrl+R"] {
        assert!(!has_label(&harness, label), "{label}");
    }
}

#[test]
#[ignore = "slow"]
fn a_damaged_recording_says_what_to_do() {
    for (trace, problem) in [(&FAILURE[..FAILURE.len() / 4], "damaged or cut off"), (b"{}", "not a")] {
        let harness = open(trace);
        let message = harness.state().message().unwrap();
        assert!(message.contains(problem) && message.contains("Get the file again"), "{message}");
    }
}

#[test]
#[ignore = "slow"]
fn a_lesson_plays_the_recording_of_its_experiment() {
    let mut harness = open(BASICS);
    harness.get_by_label_contains("Try it: ").click();
    wait_for_label(&mut harness, "The consumer is frozen");
}

#[test]
#[ignore = "slow"]
fn each_lesson_has_a_valid_plan_for_its_experiment() {
    let model = stored_trace("basics");
    let plans = experiment_plans(&model).unwrap();
    assert_eq!(plans.len(), 5);
    for (name, text) in plans {
        assert_ne!(Some(&scenario::parse_plan(&name, &text).unwrap()), model.plan());
    }
}

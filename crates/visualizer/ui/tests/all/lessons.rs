//! Tests of the lessons. `ODRADEK` names the program for their experiments; `.ci/slow-tests --app` builds it.

use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::{App, Settings, Start};

use crate::runs::{RunsFolder, wait_for_label, wait_until};
use crate::support::{harness, has_label, real_program, stored_trace};

/// Hurries to the next pause.
fn wait_for_pause(harness: &mut Harness<App>) {
    harness.state_mut().run(Command::Speed(20.0));
    wait_until(harness, "the pause", |harness| harness.state().view().is_some_and(|view| !view.playing));
    harness.run_steps(2);
}

fn click(harness: &mut Harness<App>, label: &str) {
    harness.get_by_label_contains(label).click();
    harness.run_steps(2);
}

#[test]
#[ignore = "slow"]
fn a_lesson_pauses_at_its_note_and_frames_its_subject() {
    let mut app = App::new(Settings::default(), Start::default());
    app.show(stored_trace("basics"), None);
    app.run(Command::Lesson(Some(2)));
    let mut harness = harness(app);
    wait_for_pause(&mut harness);
    assert_eq!(harness.state().view().unwrap().clock as u64 / 1_000_000, 29_500);
    assert!(has_label(&harness, "Lesson 3 / 5") && has_label(&harness, "is its offset"));
    assert!(!has_label(&harness, "Timeline") && !has_label(&harness, "generation"));
    harness.remove_cursor();
    harness.run_ok();
    harness.snapshot("lesson-dark");
}

#[test]
#[ignore = "slow"]
fn a_phone_shows_the_text_of_a_lesson_below_all_rows() {
    let mut app = App::new(Settings::default(), Start::default());
    app.show(stored_trace("basics"), None);
    app.run(Command::Lesson(Some(4)));
    let mut harness = harness(app);
    harness.set_size(egui::vec2(390.0, 760.0));
    wait_for_pause(&mut harness);
    harness.snapshot("lesson-phone");
}

#[test]
#[ignore = "slow"]
fn clicks_alone_lead_from_the_gallery_through_each_lesson_and_its_experiment_to_mail() {
    let (runs, mut app) = (RunsFolder::new("lessons"), App::new(Settings::default(), Start::default()));
    app.run_with(real_program());
    app.keep_runs_in(runs.0.clone());
    let mut harness = harness(app);
    wait_for_label(&mut harness, "Begin the lessons");
    click(&mut harness, "Begin the lessons");
    for number in 1..=5 {
        wait_for_label(&mut harness, &format!("Lesson {number} / 5"));
        wait_for_pause(&mut harness);
        assert_eq!(harness.state().lesson_matches_its_text(), Some(true), "lesson {number}");
        click(&mut harness, "Try it: ");
        wait_until(&mut harness, "the experiment", |harness| harness.state().view().is_some_and(|view| view.playing));
        wait_for_pause(&mut harness);
        assert_eq!(harness.state().lesson_matches_its_text(), Some(true), "experiment {number}");
        click(&mut harness, if number < 5 { "Next" } else { "Watch a whole cluster" });
    }
    wait_until(&mut harness, "mail", |harness| {
        harness.state().model().is_some_and(|it| it.header().scenario == "mail")
    });
}

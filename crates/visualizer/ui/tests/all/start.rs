//! Tests of the gallery, with a shell script instead of `odradek`.
#![cfg(unix)]

use egui::Key;
use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::theme::Theme;

use crate::runs::{RunsFolder, program, type_text, wait_for_label, wait_until};
use crate::support::{self, focus, model};

fn gallery(settings: Settings, runs: &RunsFolder) -> Harness<'static, App> {
    let mut app = App::new(settings, Start::default());
    app.run_with(program());
    app.keep_runs_in(runs.0.clone());
    let mut harness = support::harness(app);
    harness.set_size(egui::vec2(1280.0, 800.0));
    wait_for_label(&mut harness, "Variants of exactly-once");
    harness
}

fn wait_for_playback(harness: &mut Harness<App>) {
    wait_until(harness, "playback", |harness| harness.state().view().is_some_and(|view| view.playing));
}

#[test]
#[ignore = "slow"]
fn the_gallery_in_both_themes() {
    let mail = program().with_file_name("mail/trace.jsonl.zst");
    let mut results = egui_kittest::SnapshotResults::new();
    for (theme, recent, name) in [(Theme::Dark, vec![], "start-dark"), (Theme::Light, vec![mail], "start-light")] {
        let mut harness = gallery(Settings { theme, recent, ..Settings::default() }, &RunsFolder::new(name));
        harness.run_steps(3);
        assert!(!harness.ctx.global_style().visuals.text_cursor.blink, "the search field has the cursor");
        harness.snapshot(name);
        results.extend_harness(&mut harness);
    }
}

#[test]
#[ignore = "slow"]
fn internal_plans_are_found_only_with_the_checkbox() {
    let mut harness = gallery(Settings::default(), &RunsFolder::new("internal"));
    type_text(&mut harness, "a-batch-behind");
    wait_for_label(&mut harness, "No scenario matches.");
    harness.get_by_label_contains("Show Odradek's own").click();
    wait_for_label(&mut harness, "One scenario matches. Enter runs it.");
}

#[test]
#[ignore = "slow"]
fn one_click_on_mail_plays_it_from_the_start_in_watch() {
    let runs = RunsFolder::new("click");
    let mut harness = gallery(Settings { preset: Preset::Log, ..Settings::default() }, &runs);
    harness.get_by_label_contains("Run mail: ").click();
    wait_for_playback(&mut harness);
    assert_eq!(harness.state().view().unwrap().preset, Preset::Watch);
    assert!(model(&harness).at(focus(&harness)) < 10_000_000_000, "playback begins in the warm-up");
    assert!(runs.0.join("mail@app/1/trace.jsonl.zst").is_file());

    harness.state_mut().run(Command::Gallery);
    wait_for_label(&mut harness, "Open small-mail, seed 1: pass");
    assert!(harness.state().model().is_none());
    harness.key_press(Key::Escape);
    harness.run_steps(3);
    assert_eq!(model(&harness).header().scenario, "small-mail", "Esc goes back to the open run");
}

#[test]
fn the_search_field_of_an_inactive_window_does_not_interrupt_the_input_method() {
    let mut harness = gallery(Settings::default(), &RunsFolder::new("inactive"));
    for _ in 0..2 {
        harness.input_mut().focused = false;
        harness.step();
    }
    assert!(harness.output().platform_output.ime.is_some_and(|ime| !ime.should_interrupt_composition));
}

#[test]
#[ignore = "slow"]
fn enter_runs_the_exact_name_and_not_an_earlier_match() {
    let runs = RunsFolder::new("enter");
    let mut harness = gallery(Settings::default(), &runs);
    type_text(&mut harness, "mail");
    harness.key_press(Key::Enter);
    wait_for_playback(&mut harness);
    assert!(runs.0.join("mail@app/1").is_dir());
}

#[test]
#[ignore = "slow"]
fn a_card_runs_its_first_variant_and_the_open_run_lists_the_others() {
    let runs = RunsFolder::new("variants");
    let mut harness = gallery(Settings::default(), &runs);
    harness.get_by_label_contains("Run exactly-once: ").click();
    wait_for_playback(&mut harness);
    assert!(runs.0.join("exactly-once@app/exactly-once/1").is_dir());
    wait_for_label(&mut harness, "Variants");
    harness.get_by_label("Variants").click();
    harness.run_steps(3);
    harness.get_by_label("at-least-once").click();
    let variant = |harness: &Harness<App>| model(harness).record().and_then(|record| record.variant.clone());
    wait_until(&mut harness, "the other variant", |harness| variant(harness).as_deref() == Some("at-least-once"));
}

#[test]
#[ignore = "slow"]
fn a_variant_chosen_on_a_card_runs() {
    let runs = RunsFolder::new("choice");
    let mut harness = gallery(Settings::default(), &runs);
    harness.get_by_label("Variants of exactly-once").click();
    harness.run_steps(3);
    harness.get_by_label("at-least-once").click();
    wait_for_playback(&mut harness);
    assert!(runs.0.join("exactly-once@app/at-least-once/1").is_dir());
}

#[test]
fn without_the_program_the_gallery_says_how_to_install_it_and_offers_the_example() {
    let mut app = App::new(Settings::default(), Start::default());
    app.run_with(program().with_file_name("missing"));
    let mut harness = support::harness(app);
    wait_for_label(&mut harness, "The program odradek was not found");
    harness.get_by_label_contains("cargo install");
    harness.set_size(egui::vec2(60.0, 40.0));
    harness.run_steps(2);
    harness.set_size(egui::vec2(1280.0, 800.0));
    harness.run_steps(2);
    harness.get_by_label("Open the bundled example").click();
    harness.run_steps(2);
    assert_eq!(model(&harness).header().scenario, "acks-one-loses");
}

//! Snapshot tests of every panel in both themes. The CPU rasteriser gives the same bytes on every machine.

use crate::support::{example, harness, run};
use egui_kittest::kittest::Queryable as _;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::theme::Theme;

/// Just after the new leader was elected, while the old one still believes it leads.
const INSTANT: &str = "23s";

/// Small, to keep the repository small.
const SIZE: egui::Vec2 = egui::vec2(1180.0, 720.0);
const SMALL_SIZE: egui::Vec2 = egui::vec2(900.0, 560.0);

fn assert_layout_snapshot(theme: Theme, preset: Preset, name: &str) {
    let mut harness = example(true, theme);
    harness.set_size(SIZE);
    run(&mut harness, Command::Layout(preset));
    run(&mut harness, Command::GoTo(INSTANT.parse().unwrap()));
    harness.remove_cursor();
    harness.run_ok();
    harness.get_by_label("Replica logs");
    harness.snapshot(name);
}

#[test]
#[ignore = "slow"]
fn events_layout_dark() {
    assert_layout_snapshot(Theme::Dark, Preset::Events, "events-dark");
}

#[test]
#[ignore = "slow"]
fn investigate_dark() {
    assert_layout_snapshot(Theme::Dark, Preset::Triage, "triage-dark");
}

#[test]
#[ignore = "slow"]
fn investigate_light() {
    assert_layout_snapshot(Theme::Light, Preset::Triage, "triage-light");
}

#[test]
#[ignore = "slow"]
fn log_layout_dark() {
    assert_layout_snapshot(Theme::Dark, Preset::Log, "log-dark");
}

#[test]
#[ignore = "slow"]
fn log_layout_light() {
    assert_layout_snapshot(Theme::Light, Preset::Log, "log-light");
}

/// Uses a small window, to check that the overlay is not clipped.
fn assert_overlay_snapshot(theme: Theme, command: Command, name: &str) {
    let mut harness = example(true, theme);
    harness.set_size(SMALL_SIZE);
    run(&mut harness, command);
    harness.run_ok();
    harness.remove_cursor();
    harness.snapshot(name);
}

#[test]
#[ignore = "slow"]
fn the_command_palette_dark() {
    assert_overlay_snapshot(Theme::Dark, Command::Palette, "palette-dark");
}

#[test]
#[ignore = "slow"]
fn the_command_palette_light() {
    assert_overlay_snapshot(Theme::Light, Command::Palette, "palette-light");
}

#[test]
#[ignore = "slow"]
fn record_life_light() {
    let mut harness = example(true, Theme::Light);
    harness.set_size(SIZE);
    run(&mut harness, Command::Offset(trace::Partition::new("orders", 0), 283, None));
    harness.remove_cursor();
    harness.run_ok();
    harness.snapshot("record-light");
}

#[test]
#[ignore = "slow"]
fn two_traces_side_by_side_dark() {
    let mut harness = example(true, Theme::Dark);
    harness.set_size(SIZE);
    let events = harness.state().model().unwrap().events();
    let (header, half) = (harness.state().model().unwrap().header().clone(), events[..events.len() / 2].to_vec());
    harness.state_mut().show_beside(visualizer_ui::model::Model::new(header, half, None), None);
    run(&mut harness, Command::GoTo(INSTANT.parse().unwrap()));
    harness.remove_cursor();
    harness.run_ok();
    harness.snapshot("beside-dark");
}

#[test]
#[ignore = "slow"]
fn editor_dark() {
    let mut harness = example(true, Theme::Dark);
    for command in [Command::Layout(Preset::Watch), Command::GoTo(INSTANT.parse().unwrap()), Command::Edit] {
        run(&mut harness, command);
    }
    for form in ["producer order-service", "topic orders"] {
        harness.get_by_label(form).click();
        harness.run_ok();
    }
    harness.remove_cursor();
    harness.run_ok();
    harness.snapshot("editor-dark");
}

fn assert_tour_snapshot(theme: Theme, name: &str) {
    let mut harness = example(false, theme);
    harness.set_size(SMALL_SIZE);
    harness.run_ok();
    harness.get_by_label("Next").click();
    harness.run_ok();
    harness.remove_cursor();
    harness.run_ok();
    harness.snapshot(name);
}

#[test]
#[ignore = "slow"]
fn the_tour_dark() {
    assert_tour_snapshot(Theme::Dark, "tour-dark");
}

#[test]
#[ignore = "slow"]
fn the_tour_light() {
    assert_tour_snapshot(Theme::Light, "tour-light");
}

fn assert_failure_snapshot(theme: Theme, name: &str) {
    let mut app = App::new(Settings { theme, ..Settings::default() }, Start::default());
    app.fail("runs/mail/1/trace.jsonl.zst: line 1: not an Odradek trace (no header)".into());
    let mut harness = harness(app);
    harness.set_size(egui::vec2(640.0, 400.0));
    harness.run_ok();
    harness.snapshot(name);
}

#[test]
fn a_failure_to_open_dark() {
    assert_failure_snapshot(Theme::Dark, "failure-dark");
}

#[test]
fn a_failure_to_open_light() {
    assert_failure_snapshot(Theme::Light, "failure-light");
}

#[test]
#[ignore = "slow"]
fn help_and_legend_dark() {
    let mut harness = example(true, Theme::Dark);
    harness.set_size(SIZE);
    run(&mut harness, Command::Help);
    harness.snapshot("help-dark");
}

#[test]
#[ignore = "slow"]
fn help_and_legend_light() {
    let mut harness = example(true, Theme::Light);
    harness.set_size(SIZE);
    run(&mut harness, Command::Help);
    harness.snapshot("help-light");
}

#[test]
#[ignore = "slow"]
fn a_frame_drawn_twice_gives_the_same_bytes() {
    let draw = || example(true, Theme::Dark).render().unwrap();
    assert_eq!(draw(), draw());
}

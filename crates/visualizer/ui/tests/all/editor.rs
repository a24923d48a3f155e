//! Tests that build, run, compare and save scenarios with the mouse. `ODRADEK` names the program.

use std::path::Path;

use egui::{Key, Modifiers, vec2};
use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::{App, Settings, Start};

use crate::queues::screen;
use crate::runs::{type_text, wait_for_label, wait_until};
use crate::support::{harness, has_label, model, odradek, real_program};

fn start(folder: &Path) -> Harness<'static, App> {
    let mut app = App::new(Settings { tour_seen: true, ..Settings::default() }, Start::default());
    app.run_with(real_program());
    app.keep_runs_in(folder.join("runs"));
    harness(app)
}

fn click(harness: &mut Harness<App>, labels: &[&str]) {
    for label in labels {
        let node = harness.query_all_by_label(label).last();
        node.unwrap_or_else(|| panic!("`{label}` is not in:\n{}", screen(harness))).scroll_to_me();
        harness.run_steps(4);
        harness.get_all_by_label(label).last().unwrap().click();
        harness.run_steps(4);
    }
}

/// Replaces the text of a field.
fn fill(harness: &mut Harness<App>, label: &str, text: &str) {
    click(harness, &[label]);
    harness.key_press_modifiers(Modifiers::COMMAND, Key::A);
    type_text(harness, text);
}

fn drag(harness: &mut Harness<App>, label: &str, distance: f32) {
    let from = harness.get_all_by_label_contains(label).last().unwrap().rect().center();
    harness.hover_at(from);
    harness.drag_at(from);
    harness.run_steps(2);
    harness.hover_at(from + vec2(distance, 0.0));
    harness.run_steps(2);
    harness.drop_at(from + vec2(distance, 0.0));
    harness.run_steps(2);
}

#[test]
#[ignore = "slow"]
fn forms_build_a_cluster_that_loses_records_and_its_fix_is_saved_as_a_test_that_passes() {
    let folder = tempfile::tempdir().unwrap();
    let mut harness = start(folder.path());
    wait_for_label(&mut harness, "New\u{2026}");
    click(&mut harness, &["New\u{2026}", "A scenario on Kafka", "producer shop"]);
    fill(&mut harness, "acks of producer shop", "1");
    click(&mut harness, &["Add a fault", "isolate"]);
    let fault = screen(&harness).lines().find_map(|line| Some(line.strip_prefix("Move ")?.to_owned())).unwrap();
    drag(&mut harness, &format!("Move {fault}"), 30.0);
    assert!(!has_label(&harness, ", 5s after the warm-up"), "the fault has moved");
    let title = screen(&harness).lines().find(|line| line.ends_with(" after the warm-up")).unwrap().to_owned();
    click(&mut harness, &[&title, &format!("Add to {fault}"), "add except"]);
    click(&mut harness, &[&format!("Choose except of {fault}"), "choose clients"]);
    click(&mut harness, &["Run it"]);
    wait_until(&mut harness, "the run", |harness| harness.state().model().is_some_and(|it| it.outcome().is_some()));
    assert!(model(&harness).lost_at(u64::MAX) > Some(0));

    harness.state_mut().run(Command::Play);
    harness.run_steps(2);
    click(&mut harness, &["Show me why"]);
    click(&mut harness, &["Try the fix"]);
    wait_for_label(&mut harness, "Close the second trace");
    click(&mut harness, &["Save as test\u{2026}"]);
    let file = folder.path().join("orders.toml");
    fill(&mut harness, "File of the test", &file.display().to_string());
    click(&mut harness, &["Save, and store its snapshot"]);
    wait_for_label(&mut harness, "is saved, with the snapshot");
    let text = std::fs::read_to_string(&file).unwrap();
    assert!(text.contains("kind = \"isolate\"") && text.contains("acks = \"all\""), "{text}");
    let tested =
        std::process::Command::new(real_program()).arg("test").arg(&file).current_dir(&folder).output().unwrap();
    assert!(tested.status.success(), "{}", String::from_utf8_lossy(&tested.stdout));
}

#[test]
#[ignore = "slow"]
fn a_fault_that_is_dragged_on_the_timeline_runs_again_at_a_round_time_and_with_a_new_length() {
    let folder = tempfile::tempdir().unwrap();
    let mut harness = start(folder.path());
    harness.state_mut().show_example();
    harness.run_steps(4);
    let times = |harness: &Harness<App>| {
        let fault = &model(harness).outline().faults[0];
        [fault.at, fault.ended.unwrap().1 - fault.at].map(|nanos| nanos / 1_000_000)
    };
    let mut drag_and_keep = |label: &str, distance: f32| {
        let before = times(&harness);
        drag(&mut harness, label, distance);
        wait_for_label(&mut harness, "Keep only the second");
        click(&mut harness, &["Keep only the second"]);
        (before, times(&harness))
    };
    let ([start, length], [later, same]) = drag_and_keep("fault bar ", 40.0);
    assert!(later > start && later % 500 == 0 && same == length, "{start} ms to {later} ms, for {same} ms");
    let (_, [same, shorter]) = drag_and_keep("end of the fault ", -40.0);
    assert!(same == later && shorter < length && shorter % 500 == 0, "at {same} ms, for {shorter} ms");
}

#[test]
#[ignore = "slow"]
fn a_point_of_a_sweep_opens_its_run() {
    let folder = tempfile::tempdir().unwrap();
    odradek(folder.path(), &["sweep", "basics", "--seeds", "3", "--out", "sweep"]);
    let mut harness = start(folder.path());
    harness.state_mut().open(&folder.path().join("sweep"));
    wait_for_label(&mut harness, "point of ");
    harness.get_by_label_contains("point of basics, seed 2: ").click();
    wait_until(&mut harness, "the run", |harness| harness.state().model().is_some());
    assert_eq!(model(&harness).header().seed, 2);
}

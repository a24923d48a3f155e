//! Tests of selecting a record or a time range, and of notes, copied commands and comparisons.

use crate::support::{example, focus, has_label, mail, run};
use egui::{Key, Modifiers};
use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use visualizer_ui::app::App;
use visualizer_ui::app::command::Command;
use visualizer_ui::theme::Theme;

fn type_text(harness: &mut Harness<App>, text: &str) {
    harness.event(egui::Event::Text(text.into()));
    harness.run_steps(4);
}

#[test]
#[ignore = "slow"]
fn a_record_is_found_by_its_value_and_its_life_ends_with_the_truncation() {
    let mut harness = example(true, Theme::Dark);
    harness.key_press_modifiers(Modifiers::COMMAND, Key::F);
    harness.run_steps(3);
    type_text(&mut harness, "order 283");
    harness.key_press(Key::Enter);
    harness.run_ok();
    for step in ["order-service-0 sent it", "broker-1 appended it at offset 283", "broker-2 began to lead without it"] {
        assert!(has_label(&harness, step), "{step}");
    }
    assert!(has_label(&harness, "for mail-service-0: lost"));
    assert!(has_label(&harness, "broker-1 truncated it at 40."), "the timeline has the steps as well");
}

#[test]
#[ignore = "slow"]
fn a_cell_of_a_log_leads_to_the_life_of_its_record() {
    let mut harness = example(true, Theme::Dark);
    harness.get_by_label("broker-3 offset 280").click_accesskit();
    harness.run_ok();
    assert!(
        has_label(&harness, "record 280 of order-service-0")
            && has_label(&harness, "for mail-service-0: processed once")
    );
}

#[test]
#[ignore = "slow"]
fn a_record_life_includes_the_offset_commit_of_its_group() {
    let mut harness = mail();
    run(&mut harness, Command::FindRecord("email/0 3".into()));
    harness.run_steps(3);
    harness.key_press(Key::Enter);
    harness.run_ok();
    assert!(has_label(&harness, "for group mail: processed once"));
    assert!(has_label(&harness, "stored the commit of group mail"));
}

#[test]
#[ignore = "slow"]
fn keys_select_time_and_escape_clears_it() {
    let mut harness = example(true, Theme::Dark);
    run(&mut harness, Command::GoTo("20s".parse().unwrap()));
    type_text(&mut harness, "[");
    run(&mut harness, Command::GoTo("30s".parse().unwrap()));
    type_text(&mut harness, "]");
    assert!(has_label(&harness, "(10.0") && has_label(&harness, "send to ack: p50 / p99 / max"));
    let (from, to) = harness.state().view().unwrap().range.unwrap();
    harness.key_press(Key::Z);
    harness.run_ok();
    let timeline = harness.state().view().unwrap().timeline;
    assert!(timeline.from <= from as f64 && timeline.to >= to as f64 && timeline.to - timeline.from < 11e9);
    harness.key_press(Key::Escape);
    harness.run_ok();
    assert_eq!(harness.state().view().unwrap().range, None);
}

#[test]
#[ignore = "slow"]
fn a_drag_with_shift_selects_time_and_the_focus_stays() {
    let mut harness = example(true, Theme::Dark);
    let before = focus(&harness);
    let lane = harness.get_by_label("Timeline").rect();
    let at = |x: f32| egui::pos2(lane.left() + x, lane.bottom() + 40.0);
    harness.event(egui::Event::ModifiersChanged(Modifiers::SHIFT));
    harness.drag_at(at(300.0));
    harness.run_steps(2);
    harness.hover_at(at(420.0));
    harness.run_steps(2);
    harness.drop_at(at(420.0));
    harness.run_steps(2);
    let range = harness.state().view().unwrap().range;
    assert!(range.is_some_and(|(from, to)| to > from), "{range:?}");
    assert_eq!(focus(&harness), before);
}

#[test]
#[ignore = "slow"]
fn the_copied_command_names_the_focused_event_and_partition() {
    let mut harness = example(true, Theme::Dark);
    run(&mut harness, Command::GoTo("event:1234".parse().unwrap()));
    harness.key_press(Key::Y);
    harness.run_ok();
    harness.get_by_label("Copied: odradek view --at event:1234 --focus orders/0");
}

#[test]
#[ignore = "slow"]
fn a_note_is_shown_as_it_was_typed_and_the_palette_finds_it() {
    let mut harness = example(true, Theme::Dark);
    let index = focus(&harness);
    harness.key_press(Key::M);
    harness.run_steps(3);
    type_text(&mut harness, "the **split**");
    harness.key_press(Key::Enter);
    harness.run_ok();
    assert!(has_label(&harness, "your note: the **split**"));
    run(&mut harness, Command::First);
    run(&mut harness, Command::Palette);
    type_text(&mut harness, "split");
    harness.key_press(Key::Enter);
    harness.run_steps(3);
    assert_eq!(focus(&harness), index);
}

#[test]
#[ignore = "slow"]
fn two_traces_are_shown_side_by_side_with_their_first_difference() {
    let mut harness = example(true, Theme::Dark);
    harness.state_mut().show_beside(visualizer_ui::model::Model::example(), None);
    harness.run_ok();
    assert!(has_label(&harness, "Both traces are equal.") && has_label(&harness, "Nothing differs at"));
    assert_eq!(harness.query_all_by_label_contains("507 of 1,283 acknowledged records were lost").count(), 2);
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/mail/trace.jsonl.zst");
    let other = visualizer_ui::model::load(&path).wait().unwrap().model;
    harness.state_mut().show_beside(other, None);
    harness.run_ok();
    assert!(has_label(&harness, "First difference") && has_label(&harness, "values differ at"));
    run(&mut harness, Command::FirstDifference);
    assert_eq!(harness.state().view().unwrap().parts_at, Some(focus(&harness)));
    run(&mut harness, Command::CloseBeside);
    assert_eq!(harness.query_all_by_label("Result").count(), 1);
}

//! Tests of navigation, keys and dialogs. They find widgets by accessibility label, and need no window or GPU.

use crate::support::{example, focus, harness, model, run};
use egui::{Key, Modifiers};
use egui_kittest::kittest::Queryable as _;
use trace::EventKind;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::theme::Theme;

#[test]
fn the_app_opens_at_the_violation_and_guesses_no_fault() {
    let harness = example(true, Theme::Dark);
    let violation = &model(&harness).outline().violations[0];
    assert_eq!(Some(focus(&harness)), violation.commits, "the focus is on the committing event, not on the report");
    assert_eq!(harness.state().view().unwrap().focus.offset, Some(283), "the first record that is lost");
    harness.get_by_label("broker-1 offset 283, diverged, acknowledged but lost");
    assert!(harness.query_all_by_label_contains("507 of 1,283").next().is_some());
    assert!(harness.query_by_label_contains("The fault behind it").is_none(), "no further run has shown a fault");
}

#[test]
#[ignore = "slow"]
fn each_step_of_a_violation_leads_to_its_moment_and_back_returns() {
    let mut harness = example(true, Theme::Dark);
    for (step, kind) in [("why 1: broker-1 appends", "Appended"), ("why 4: broker-1 truncates", "Truncated")] {
        harness.get_by_label_contains(step).click_accesskit();
        harness.run_ok();
        assert_eq!(model(&harness).kind_name(focus(&harness)), kind);
    }
    harness.key_press_modifiers(Modifiers::ALT, Key::ArrowLeft);
    harness.run_ok();
    assert_eq!(model(&harness).kind_name(focus(&harness)), "Appended");
}

#[test]
#[ignore = "slow"]
fn the_event_that_committed_a_violation_leads_to_its_report() {
    let mut harness = example(true, Theme::Dark);
    harness.get_by_label_contains("report of violation 1: lost-write").click();
    harness.run_ok();
    assert!(matches!(model(&harness).events()[focus(&harness)].kind, EventKind::Violation { .. }));
    assert_eq!(harness.state().view().unwrap().focus.offset, Some(283));
}

#[test]
fn a_deep_link_with_a_partition_keeps_the_offset_that_the_violation_is_about() {
    let at = Some("violation:1".parse().unwrap());
    let focus = Some("orders/0".parse().unwrap());
    let mut app = App::new(Settings { tour_seen: true, ..Settings::default() }, Start { at, focus });
    app.show_example();
    assert_eq!(app.view().unwrap().focus.offset, Some(283));
}

#[test]
#[ignore = "slow"]
fn a_node_can_be_hidden_from_the_timeline_and_shown_again() {
    let mut harness = example(true, Theme::Dark);
    let has_lane =
        |harness: &egui_kittest::Harness<App>| harness.query_all_by_label_contains("lane broker-1").count() > 0;
    run(&mut harness, Command::Node("broker-1".into()));
    assert!(has_lane(&harness));
    harness.key_press(Key::H);
    harness.run_ok();
    assert!(!has_lane(&harness));
    harness.get_by_label("hidden: broker-1").click();
    harness.run_ok();
    assert!(harness.state().view().unwrap().hidden.is_empty());
    harness.key_press(Key::H);
    harness.run_ok();
    harness.key_press(Key::H);
    harness.run_ok();
    assert!(harness.query_by_label("hidden: broker-1").is_none());
}

#[test]
#[ignore = "slow"]
fn ui_zoom_stays_between_80_and_200_percent() {
    let mut harness = example(true, Theme::Dark);
    for (key, zoom) in [(Key::Plus, 200), (Key::Minus, 80), (Key::Num0, 100)] {
        for _ in 0..visualizer_ui::app::ZOOMS.len() {
            harness.key_press_modifiers(Modifiers::COMMAND, key);
            harness.step();
        }
        harness.run_ok();
        assert_eq!(harness.state().settings().zoom, zoom);
        assert_eq!(harness.ctx.zoom_factor(), f32::from(zoom) / 100.0);
        harness.get_by_label("Replica logs");
    }
}

#[test]
#[ignore = "slow"]
fn reduced_motion_disables_animations() {
    let mut harness = example(true, Theme::Dark);
    assert!(harness.ctx.global_style().animation_time > 0.0);
    run(&mut harness, Command::ReduceMotion);
    assert_eq!(harness.ctx.global_style().animation_time, 0.0);
    assert!(harness.state().settings().reduced_motion && harness.state().view().unwrap().reduced_motion);
}

#[test]
#[ignore = "slow"]
fn keys_step_forward_and_back_and_jump_to_the_next_leader_change_and_fault() {
    let mut harness = example(true, Theme::Dark);
    harness.key_press(Key::Home);
    harness.run_ok();
    assert_eq!(focus(&harness), 0);
    harness.key_press(Key::ArrowRight);
    harness.run_ok();
    assert_eq!(focus(&harness), 1);
    harness.key_press(Key::ArrowLeft);
    harness.run_ok();
    assert_eq!(focus(&harness), 0);
    harness.key_press(Key::X);
    harness.run_ok();
    assert!(matches!(model(&harness).events()[focus(&harness)].kind, EventKind::FaultBegan { .. }));
    let fault = focus(&harness);
    harness.key_press(Key::L);
    harness.run_ok();
    assert!(focus(&harness) > fault);
    harness.key_press(Key::V);
    harness.run_ok();
    let violations = &model(&harness).outline().violations;
    assert!(violations.iter().any(|item| [Some(item.index), item.commits].contains(&Some(focus(&harness)))));
    harness.event(egui::Event::Text(",".into()));
    harness.run_ok();
    assert!(focus(&harness) < model(&harness).len() - 1);
}

#[test]
#[ignore = "slow"]
fn playback_advances_until_paused() {
    let mut harness = example(true, Theme::Dark);
    run(&mut harness, Command::First);
    run(&mut harness, Command::Speed(4.0));
    harness.get_by_label("Play").click();
    harness.step();
    harness.step();
    harness.run_steps(4);
    let moved = focus(&harness);
    assert!(moved > 0, "playback did not advance");
    harness.get_by_label("Pause").click();
    harness.run_steps(3);
    let paused = focus(&harness);
    harness.run_steps(3);
    assert_eq!(focus(&harness), paused);
}

#[test]
#[ignore = "slow"]
fn a_filter_shows_only_events_that_match_and_arrows_step_over_them() {
    let mut harness = example(true, Theme::Dark);
    run(&mut harness, Command::Filter("kind:Truncated".into()));
    harness.get_by_label(&format!("1 of {}", visualizer_ui::layout::grouped(model(&harness).len() as u64)));
    run(&mut harness, Command::First);
    harness.key_press(Key::ArrowRight);
    harness.run_ok();
    assert!(matches!(model(&harness).events()[focus(&harness)].kind, EventKind::Truncated { .. }));
}

#[test]
#[ignore = "slow"]
fn shortcuts_are_ignored_while_a_text_field_has_focus() {
    let mut harness = example(true, Theme::Dark);
    let before = focus(&harness);
    harness.event(egui::Event::Text("/".into()));
    harness.run_steps(3);
    harness.key_press(Key::Home);
    harness.event(egui::Event::Text("x".into()));
    harness.run_steps(3);
    assert_eq!(focus(&harness), before);
    assert_eq!(harness.state().view().unwrap().filter.text, "x");
}

#[test]
#[ignore = "slow"]
fn layouts_switch_by_key_and_by_button() {
    let mut harness = example(true, Theme::Dark);
    harness.get_by_label("Outline");
    harness.key_press(Key::Num3);
    harness.run_ok();
    assert_eq!(harness.state().view().unwrap().preset, Preset::Log);
    assert!(harness.query_by_label("Map").is_none());
    harness.get_by_label("Investigate").click();
    harness.run_ok();
    harness.get_by_label("Map");
}

#[test]
#[ignore = "slow"]
fn the_palette_finds_a_command_by_name_and_runs_it() {
    let mut harness = example(true, Theme::Dark);
    harness.key_press_modifiers(Modifiers::COMMAND, Key::K);
    harness.run_steps(3);
    harness.event(egui::Event::Text("light".into()));
    harness.run_steps(3);
    harness.key_press(Key::Enter);
    harness.run_steps(3);
    assert_eq!(harness.state().view().unwrap().theme, Theme::Light);
    assert!(harness.state().view().unwrap().overlays.dialogs.palette.is_none());
}

#[test]
#[ignore = "slow"]
fn help_shows_every_key_and_escape_closes_it() {
    let mut harness = example(true, Theme::Dark);
    harness.get_by_label("Help").click();
    harness.run_ok();
    harness.get_by_label("Legend");
    harness.key_press(Key::Escape);
    harness.run_ok();
    assert!(harness.query_by_label("Legend").is_none());
}

#[test]
#[ignore = "slow"]
fn cells_lanes_and_nodes_carry_labels() {
    let mut harness = example(true, Theme::Dark);
    harness.get_by_label("broker-2 offset 282");
    assert!(harness.query_all_by_label_contains("offset 283 was acknowledged and is lost").next().is_some());
    harness.get_by_label_contains("orders/0 led by broker-1 in epoch 0");
    harness.get_by_label_contains("fault bar cut");
    harness.get_by_label("broker-3 offset 280").click_accesskit();
    harness.run_ok();
    assert_eq!(harness.state().view().unwrap().focus.offset, Some(280));
}

#[test]
#[ignore = "slow"]
fn an_invalid_file_is_reported_and_the_app_stays_usable() {
    let folder = std::env::temp_dir().join(format!("odradek-visualizer-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    let file = folder.join("trace.jsonl");
    std::fs::write(&file, "this is no trace\n").unwrap();
    let mut app = App::new(Settings::default(), Start::default());
    app.open(&folder);
    let mut harness = harness(app);
    for _ in 0..10_000 {
        harness.step();
        if harness.query_by_label_contains("This trace cannot be opened").is_some() {
            break;
        }
    }
    harness.get_by_label_contains("This trace cannot be opened");
    harness.get_by_label_contains("not an Odradek trace");
    harness.get_by_label("Open the bundled example").click();
    harness.run_ok();
    assert!(harness.state().model().is_some());
    std::fs::remove_dir_all(&folder).unwrap();
}

#[test]
#[ignore = "slow"]
fn every_violation_has_its_steps_and_shows_its_own_record() {
    let mut harness = example(true, Theme::Dark);
    let count = model(&harness).outline().violations.len();
    assert_eq!(count, 2);
    for number in 1..=count {
        run(&mut harness, Command::GoTo(format!("violation:{number}").parse().unwrap()));
        let focus = harness.state().view().unwrap().focus;
        assert_eq!(focus.violation, Some(number - 1));
        let found = harness.query_all_by_label_contains("why 1: broker-").next().is_some();
        assert!(found, "violation {number} has no steps");
    }
    assert_ne!(harness.state().view().unwrap().focus.offset, Some(283), "offset 283 belongs to the first violation");
}

#[test]
#[ignore = "slow"]
fn a_selected_node_shows_its_message_counts_by_receiver() {
    let mut harness = example(true, Theme::Dark);
    run(&mut harness, Command::Node("broker-2".into()));
    assert!(harness.query_all_by_label_contains("messages on the timeline").next().is_some());
}

#[test]
#[ignore = "slow"]
fn tooltips_are_hidden_while_a_dialog_is_open() {
    let mut harness = example(true, Theme::Dark);
    let node = harness.get_by_label_contains("partition orders/0: ").rect().center();
    let tips = |harness: &egui_kittest::Harness<App>| harness.query_all_by_label_contains("believe").count();
    run(&mut harness, Command::Palette);
    harness.hover_at(node);
    harness.run_steps(120);
    assert_eq!(tips(&harness), 0);
}

#[test]
fn the_file_dialog_lists_recent_traces_and_their_verdicts() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/mail");
    let settings = Settings { tour_seen: true, recent: vec![folder], ..Settings::default() };
    let mut harness = harness(App::new(settings, Start::default()));
    harness.get_by_label("Open\u{2026}").click();
    harness.run_ok();
    harness.get_by_label_contains("Recent: small-mail, seed 1: PASS: 198 acknowledged records").click();
    for _ in 0..10_000 {
        harness.step();
        if harness.state().model().is_some() {
            return;
        }
    }
    panic!("the trace did not open");
}

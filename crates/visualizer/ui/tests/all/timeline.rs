//! Tests of the pointer and of folding in both timelines.

use egui_kittest::kittest::Queryable;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;

use crate::support::{focus, mail, model, run};

#[test]
#[ignore = "slow"]
fn a_click_on_a_leader_in_the_overview_moves_the_cursor_to_the_pointer() {
    let mut harness = mail();
    run(&mut harness, Command::Layout(Preset::Watch));
    for label in ["fault bar", "email/0 without a leader", "mail-service: nothing read from"] {
        assert!(harness.query_all_by_label_contains(label).next().is_some(), "{label}");
    }
    harness.get_by_label_contains("email/0 led by broker-2 in epoch 0").click();
    harness.run_ok();
    let spans = &model(&harness).history().leaders[&trace::Partition::new("email", 0)];
    let (from, to) = (model(&harness).at(spans[0].from), model(&harness).at(spans[0].to.unwrap()));
    let at = model(&harness).at(focus(&harness));
    assert!(at.abs_diff((from + to) / 2) < (to - from) / 4, "{at} is not in the middle of {from}..{to}");
}

#[test]
#[ignore = "slow"]
fn a_node_that_never_stops_has_a_lane_only_after_unfolding() {
    let mut harness = mail();
    harness.set_size(egui::vec2(1400.0, 1200.0));
    harness.run_ok();
    harness.get_by_label("lane broker-2");
    assert!(harness.query_by_label("lane broker-1").is_none());
    harness.get_by_label_contains("quiet lanes").click();
    harness.run_ok();
    harness.get_by_label("lane broker-1");
}

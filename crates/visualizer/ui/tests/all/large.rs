//! Tests of the counts, lists, grid and charts on a cluster of 500 partitions. `ODRADEK` names the program.

use egui::vec2;
use egui_kittest::Harness;
use egui_kittest::kittest::{NodeT as _, Queryable as _};
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::view::ViewState;
use visualizer_ui::app::{App, apply};
use visualizer_ui::theme::Theme;

use crate::queues::assert_shown;
use crate::support::{go_to, has_label, model, new_trace, odradek, open_in, run, stored_trace};

const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/large.toml");

fn click_first(harness: &mut Harness<App>, part: &str) -> String {
    let node = harness.get_all_by_label_contains(part).next().unwrap();
    let label = node.accesskit_node().label().unwrap_or_default();
    node.click();
    harness.run_ok();
    label
}

/// The size of the ISR in each row of partitions that `odradek show` prints.
fn isr_sizes(shown: &str) -> Vec<usize> {
    let rows = shown.lines().filter(|line| !line.starts_with("__") && line.contains("  leader "));
    rows.filter_map(|line| Some(line.split_once(" ISR ")?.1.split_once(" of ")?.0.split(',').count())).collect()
}

#[test]
#[ignore = "slow"]
fn the_counts_are_those_of_show_and_two_clicks_lead_to_a_partition_that_refuses_writes() {
    let folder = tempfile::tempdir().unwrap();
    let mut harness = open_in(new_trace(folder.path(), &[SCENARIO]), Preset::Watch);
    go_to(&mut harness, "28s");
    let sizes = isr_sizes(&odradek(folder.path(), &["show", "run", "--at", "28s"]));
    let below = |size: usize| sizes.iter().filter(|it| **it < size).count();
    assert!(sizes.len() == 500 && below(2) > 0);
    let refusing = format!("count: {} below min ISR", below(2));
    assert_shown(&harness, &["count: 500 partitions", &refusing, &format!("count: {} under-replicated", below(3))]);

    click_first(&mut harness, &refusing);
    let row = click_first(&mut harness, "listed: ");
    let partition = harness.state().view().unwrap().focus.partition.unwrap();
    assert!(row.contains(&format!("{partition}")) && row.contains("1 of 3"), "{row}");

    // The panels of such a cluster follow the playback in steps.
    let mut view = ViewState::open(model(&harness), Theme::Dark);
    let (event, clock) = (view.focus.event, view.clock);
    view.playing = true;
    apply::tick(&mut view, model(&harness), 0.2);
    assert!(view.clock > clock && view.focus.event == event);
    apply::tick(&mut view, model(&harness), 0.2);
    assert_eq!(view.focus.event, model(&harness).index_at(view.clock as u64));
}

#[test]
#[ignore = "slow"]
fn health_has_the_grid_and_the_charts_and_a_click_on_a_chart_goes_to_its_moment() {
    let mut harness = open_in(stored_trace("mail"), Preset::Health);
    go_to(&mut harness, "16s");
    harness.snapshot("health-dark");
    click_first(&mut harness, "chart: ");
    assert!((harness.state().view().unwrap().clock - 16e9).abs() > 1e9);
}

#[test]
#[ignore = "slow"]
fn a_phone_shows_one_panel_at_a_time() {
    let mut harness = open_in(stored_trace("mail"), Preset::Watch);
    harness.set_size(vec2(390.0, 760.0));
    go_to(&mut harness, "16s");
    assert!(harness.get_by_label("More").rect().right() <= 390.0);
    harness.snapshot("phone-dark");
    run(&mut harness, Command::Layout(Preset::Health));
    assert!(!(has_label(&harness, "chart: ") && has_label(&harness, "count: ")));
}

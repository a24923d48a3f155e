//! Tests of the rows of records, of the searches that lead to them, and of the review of two runs.

use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::model::Model;
use visualizer_ui::theme::Theme;

use crate::runs::{type_text, wait_for_label};
use crate::support::{go_to, harness, has_label, run, stored_trace};

fn open(model: Model, preset: Preset, theme: Theme) -> Harness<'static, App> {
    let mut app = App::new(Settings { preset, theme, ..Settings::default() }, Start::default());
    app.show(model, None);
    harness(app)
}

fn assert_picture(harness: &mut Harness<App>, name: &str) {
    harness.remove_cursor();
    harness.run_ok();
    harness.snapshot(name);
}

#[test]
#[ignore = "slow"]
fn a_partition_shows_its_leader_owner_and_offset_and_a_click_shows_a_record() {
    let mut harness = open(stored_trace("basics"), Preset::Topics, Theme::Dark);
    go_to(&mut harness, "57s");
    assert!(
        has_label(&harness, "group mail: stable, 2 members")
            && has_label(&harness, "row orders/0: no leader, committed")
    );
    go_to(&mut harness, "29.5s");
    harness.get_by_label_contains("orders/0 8, user").click();
    harness.run_ok();
    assert!(
        has_label(&harness, "row orders/0: broker-1, committed 13, lag") && has_label(&harness, "\"customer\":\"user")
    );
    assert_picture(&mut harness, "topics-kafka");
}

#[test]
#[ignore = "slow"]
fn a_queue_shows_its_ready_and_unacknowledged_messages_on_both_brokers() {
    let mut results = egui_kittest::SnapshotResults::new();
    for (trace, queue, time, theme) in
        [("quorum", "mail", "13.5s", Theme::Light), ("failover", "stock", "9s", Theme::Dark)]
    {
        let mut harness = open(stored_trace(trace), Preset::Topics, theme);
        go_to(&mut harness, time);
        assert!(has_label(&harness, &format!("{queue}: ")) && has_label(&harness, " unacknowledged"), "{trace}");
        assert_picture(&mut harness, &format!("topics-{trace}"));
        results.extend_harness(&mut harness);
    }
}

#[test]
#[ignore = "slow"]
fn both_searches_open_a_layout_that_shows_their_result() {
    let mut harness = open(stored_trace("basics"), Preset::Watch, Theme::Dark);
    let preset = |harness: &Harness<App>| harness.state().view().unwrap().preset;
    run(&mut harness, Command::FindRecord("user4".into()));
    assert!(harness.query_all_by_label_contains("orders/1 offset").count() > 10);
    harness.key_press(egui::Key::Enter);
    wait_for_label(&mut harness, "\"customer\":\"user4\"");
    assert_eq!(preset(&harness), Preset::Topics);
    run(&mut harness, Command::Search);
    type_text(&mut harness, "crash");
    assert_eq!((preset(&harness), &*harness.state().view().unwrap().filter.text), (Preset::Events, "crash"));
}

#[test]
#[ignore = "slow"]
fn a_comparison_names_the_weaker_guarantee_and_puts_both_runs_on_one_axis() {
    let mut harness = open(stored_trace("basics"), Preset::Watch, Theme::Light);
    let model = stored_trace("basics");
    let plan = model.header().plan.replace("acks = \"all\"", "acks = \"1\"");
    let shorter = model.events()[..model.index_at(57_000_000_000)].to_vec();
    harness.state_mut().show_beside(Model::new(trace::Header { plan, ..model.header().clone() }, shorter, None), None);
    go_to(&mut harness, "56s");
    for label in ["WEAKER", "shop writes orders: acks", "orders/0 leader (run 1)", "orders/0 leader (run 2)"] {
        assert!(has_label(&harness, label), "{label}");
    }
    assert_picture(&mut harness, "review-light");
}

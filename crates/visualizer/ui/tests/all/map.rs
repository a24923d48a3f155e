//! Tests of the map in the layout Watch: pictures of a failover for each kind of broker, clicks and the context menu.

use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use trace::{Header, Partition};
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::layout::map::overlapping_labels;
use visualizer_ui::model::Model;
use visualizer_ui::theme::Theme;

use crate::queues::assert_shown;
use crate::support::{go_to, harness, model, run, stored_trace};

fn watch(model: Model, theme: Theme) -> Harness<'static, App> {
    let mut app = App::new(Settings { tour_seen: true, theme, ..Settings::default() }, Start::default());
    app.show(model, None);
    app.run(Command::Layout(Preset::Watch));
    let mut harness = harness(app);
    harness.set_size(egui::vec2(1280.0, 800.0));
    harness
}

/// Checks the texts and the picture at three instants: before, during and after a failover.
fn assert_failover(mut harness: Harness<App>, name: &str, instants: [(&str, &[&str]); 3]) {
    for (stage, (time, texts)) in ["before", "during", "after"].into_iter().zip(instants) {
        go_to(&mut harness, time);
        assert_shown(&harness, texts);
        let now = model(&harness).at(crate::support::focus(&harness));
        assert_eq!(overlapping_labels(model(&harness), now, (860.0, 440.0)), []);
        harness.remove_cursor();
        harness.run_ok();
        harness.snapshot(format!("watch-{name}-{stage}"));
    }
}

#[test]
#[ignore = "slow"]
fn a_failover_of_kafka_shows_both_leaders_and_the_waiting_service() {
    let instants: [(&str, &[&str]); 3] = [
        ("11.9s", &["email/0 on broker-2: leader", "email/0 on broker-3: in sync"]),
        ("16s", &["broker-2: crashed", "email/0 on broker-2: was leader", "mail-service-0: waits for email/0"]),
        ("23s", &["email/0 on broker-3: leader, from broker-2"]),
    ];
    let mut harness = watch(stored_trace("mail"), Theme::Dark);
    harness.state_mut().run(Command::Partition(Partition::new("email", 0)));
    assert_failover(harness, "kafka", instants);
}

#[test]
#[ignore = "slow"]
fn a_failover_of_rabbitmq_shows_both_leaders_and_the_cut_links() {
    let instants: [(&str, &[&str]); 3] = [
        ("5.9s", &["mail on broker-2: leader", "notify: direct"]),
        (
            "13.5s",
            &[
                "broker-2: cut off",
                "mail on broker-1: leader, from broker-2",
                "broker-2 to broker-3: cut",
                "count: 1 short of a member",
            ],
        ),
        ("22s", &["mail on broker-1: leader, from broker-2", "mail on broker-2: in sync"]),
    ];
    assert_failover(watch(stored_trace("quorum"), Theme::Light), "rabbitmq", instants);
}

#[test]
#[ignore = "slow"]
fn a_failover_of_activemq_shows_both_primaries_and_the_lock() {
    let instants: [(&str, &[&str]); 3] = [
        ("4.9s", &["broker-1: primary", "broker-2: standby", "store-1: lock: broker-1"]),
        ("7.5s", &["broker-1: crashed", "store-1: lock: free"]),
        ("12s", &["on broker-2: primary, from broker-1", "store-1: lock: broker-2"]),
    ];
    assert_failover(watch(stored_trace("failover"), Theme::Dark), "activemq", instants);
}

#[test]
#[ignore = "slow"]
fn a_click_selects_and_a_right_click_offers_faults() {
    let mut harness = watch(stored_trace("mail"), Theme::Dark);
    go_to(&mut harness, "11.9s");
    run(&mut harness, Command::Partition(Partition::new("email", 1)));
    harness.get_by_label_contains("email/0 on broker-1: in sync").click();
    harness.run_ok();
    assert_eq!(harness.state().view().unwrap().focus.partition, Some(Partition::new("email", 0)));
    harness.get_by_label_contains("zk-1: leader").click();
    harness.run_ok();
    assert_eq!(harness.state().view().unwrap().focus.node, Some("zk-1".into()));

    harness.get_by_label_contains("email/1 on broker-1: in sync").click_secondary();
    harness.run_ok();
    assert_shown(&harness, &["Crash broker-1", "Pause broker-1", "Cut off broker-1"]);
    harness.get_by_label_contains("order-service-0 to email/0 on broker-2").click_secondary();
    harness.run_ok();
    assert_shown(&harness, &["Cut the link between order-service-0 and broker-2"]);
}

#[test]
fn a_trace_without_a_plan_offers_no_faults() {
    let planned = stored_trace("failover");
    let header = Header { plan: String::new(), ..planned.header().clone() };
    let mut harness = watch(Model::new(header, planned.events().to_vec(), None), Theme::Dark);
    go_to(&mut harness, "4s");
    harness.get_by_label("broker-2: standby, up").click_secondary();
    harness.run_ok();
    assert!(harness.query_by_label("Crash broker-2").is_none());
}

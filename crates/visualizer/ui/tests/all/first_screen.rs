//! Tests of what the first screen shows without a click: leaders, lost records, the waits of services, and partition
//! owners.

use crate::support::{example, focus, has_label, mail, run};
use egui::Key;
use egui_kittest::Harness;
use egui_kittest::kittest::{NodeT as _, Queryable as _};
use trace::Partition;
use visualizer_ui::app::App;
use visualizer_ui::app::command::Command;
use visualizer_ui::layout::Thing;
use visualizer_ui::theme::Theme;

/// Opens the mail trace at the size of a laptop's screen.
fn first_screen() -> Harness<'static, App> {
    let mut harness = mail();
    harness.set_size(egui::vec2(1280.0, 800.0));
    harness.run_ok();
    harness
}

#[test]
fn shows_partition_leaders_and_leaderless_periods() {
    let harness = first_screen();
    for label in [
        "email/0 led by broker-2 in epoch 0",
        "email/0 without a leader for 5.0 s",
        "email/0 led by broker-3 in epoch 1",
    ] {
        assert!(has_label(&harness, label), "{label}");
    }
}

#[test]
#[ignore = "slow"]
fn shows_the_waits_and_results_of_services() {
    let harness = first_screen();
    assert!(has_label(&harness, "order-service: no acknowledgement from 2 partitions for up to 4.8 s"));
    assert!(has_label(&harness, "mail-service: nothing read from email/"));
    assert!(has_label(&harness, "result of mail-service: got 198, processed 198; nothing read from email/"));
    assert!(has_label(&harness, "PASS: 198 acknowledged records, none lost"));
}

#[test]
fn shows_partition_owners_and_ownerless_periods() {
    let harness = first_screen();
    assert!(has_label(&harness, "owned by mail-service-0 in group mail"));
    assert!(has_label(&harness, "owned by mail-service-1 in group mail"));
    assert!(has_label(&harness, "without an owner for 7.8 s"));
    assert!(has_label(&harness, "group mail: generation 1, 2 members"));
}

#[test]
fn shows_the_offset_of_the_lost_record() {
    let harness = example(true, Theme::Dark);
    assert!(has_label(&harness, "offset 283 was acknowledged and is lost"));
}

#[test]
#[ignore = "slow"]
fn the_selected_partition_changes_with_the_focus_only_in_follow_mode() {
    let mut harness = first_screen();
    let chosen = Partition::new("email", 1);
    run(&mut harness, Command::Partition(chosen));
    for key in [Key::ArrowRight, Key::ArrowRight, Key::L, Key::X, Key::End, Key::ArrowLeft] {
        harness.key_press(key);
        harness.run_ok();
        assert_eq!(harness.state().view().unwrap().focus.partition, Some(chosen));
    }
    harness.key_press(Key::E);
    harness.run_ok();
    run(&mut harness, Command::Filter("kind:BecameLeader partition:email/0".into()));
    run(&mut harness, Command::First);
    harness.key_press(Key::ArrowRight);
    harness.run_ok();
    assert_eq!(harness.state().view().unwrap().focus.partition, Some(Partition::new("email", 0)));
}

#[test]
#[ignore = "slow"]
fn a_partition_without_a_leader_or_live_owner_is_labelled_and_listed_first() {
    let mut harness = first_screen();
    run(&mut harness, Command::GoTo("14s".parse().unwrap()));
    assert!(has_label(&harness, "partition email/0: no leader for 2."));
    run(&mut harness, Command::GoTo("35s".parse().unwrap()));
    let row = |text: &'static str| {
        let is_row = move |label: String| label.starts_with("partition email/") && label.contains(text);
        harness.get_by(move |node| node.label().is_some_and(is_row))
    };
    let dead = row(": its owner mail-service-0 is down, lag ");
    let healthy = row(": broker-3 leads, in sync: 1, 2, 3");
    assert!(dead.rect().top() < healthy.rect().top());
}

#[test]
fn internal_topics_are_collapsed_and_the_filter_matches_names() {
    let mut harness = first_screen();
    harness.get_by_label("__consumer_offsets (1)");
    assert!(!has_label(&harness, "partition __consumer_offsets/0"));
    run(&mut harness, Command::Want("EMAIL/1".into()));
    assert!(has_label(&harness, "partition email/1") && !has_label(&harness, "partition email/0"));
    assert!(!has_label(&harness, "node broker-1"));
}

#[test]
#[ignore = "slow"]
fn the_inspector_keeps_the_selection_when_the_focus_moves() {
    let mut harness = first_screen();
    for (command, thing, title) in [
        (Command::Group("mail".into()), Thing::Group("mail".into()), "group mail"),
        (Command::Service("mail-service".into()), Thing::Service("mail-service".into()), "service mail-service"),
        (Command::Node("broker-2".into()), Thing::Node("broker-2".into()), "node broker-2"),
    ] {
        run(&mut harness, command);
        harness.key_press(Key::ArrowRight);
        harness.run_ok();
        assert_eq!(harness.state().view().unwrap().focus.thing, Some(thing));
        let headings = harness.query_all_by_label(title);
        assert!(headings.into_iter().any(|node| node.accesskit_node().role() == egui::accesskit::Role::Heading));
    }
}

#[test]
#[ignore = "slow"]
fn the_event_list_stays_at_the_focus_when_a_search_is_cleared() {
    let mut harness = first_screen();
    run(&mut harness, Command::GoTo("30s".parse().unwrap()));
    let shown = |harness: &Harness<App>| {
        let id = harness.state().model().unwrap().events()[focus(harness)].id;
        has_label(harness, &format!("event {id} "))
    };
    assert!(shown(&harness));
    harness.event(egui::Event::Text("/".into()));
    harness.run_steps(3);
    harness.event(egui::Event::Text("email".into()));
    harness.run_steps(3);
    harness.key_press(Key::Escape);
    harness.run_steps(60);
    assert!(harness.state().view().unwrap().filter.text.is_empty());
    assert!(shown(&harness), "the list moved away");
}

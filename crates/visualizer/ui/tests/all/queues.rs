//! Tests of the app on a trace of RabbitMQ, in which a classic queue loses messages that are not persistent.

use egui::Key;
use egui_kittest::Harness;
use egui_kittest::kittest::{NodeT as _, Queryable as _};
use trace::{Event, EventKind};
use visualizer_ui::app::command::Command;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::model::Model;

use crate::support::{harness, investigating, run, stored_trace};

pub fn open(model: Model, focus: Option<&str>) -> Harness<'static, App> {
    let start = Start { at: None, focus: focus.map(|focus| focus.parse().unwrap()) };
    let mut app = App::new(Settings { tour_seen: true, ..investigating() }, start);
    app.show(model, None);
    harness(app)
}

/// All text on the screen, one line for each widget.
pub fn screen(harness: &Harness<App>) -> String {
    let nodes = harness.root().children_recursive().map(|node| node.accesskit_node());
    nodes.filter_map(|node| node.label().or(node.value())).collect::<Vec<_>>().join("\n")
}

pub fn assert_shown(harness: &Harness<App>, texts: &[&str]) {
    let screen = screen(harness);
    texts.iter().for_each(|text| assert!(screen.contains(text), "`{text}` is not in:\n{screen}"));
}

#[test]
#[ignore = "slow"]
fn the_first_screen_shows_the_queue_and_no_word_of_kafka() {
    let mut harness = open(stored_trace("transient"), None);
    assert_shown(
        &harness,
        &[
            "row of queue mail: leader none for 0.0 s",
            "queue mail has no leader: broker-1 is down",
            "depth of mail: at most",
            "mail led by broker-1",
            "mail without a leader for 3.0 s",
            "shop: no confirm from mail for 3.",
            "result of queue mail: enqueued",
        ],
    );
    for command in [Command::Help, Command::Palette, Command::FindRecord("shop".into())] {
        run(&mut harness, command);
        let screen = screen(&harness).to_lowercase();
        for word in ["kafka", "zookeeper", "partition", "offset", "replica", "record", "controller", "topic"] {
            assert_eq!(screen.lines().find(|line| line.contains(word)), None);
        }
        run(&mut harness, Command::Clear);
    }
}

#[test]
fn a_violation_leads_to_the_life_of_its_message() {
    let mut harness = open(stored_trace("transient"), None);
    harness.get_by_label("the journey of message shop-0:8").click();
    harness.run_ok();
    let life = [
        "journey 1: shop-0 published it to mail",
        "journey 3: shop-0 got the confirm",
        "journey 4: broker-1 stops: crash",
    ];
    assert_shown(&harness, &life);
    assert_shown(&harness, &["in mail: lost: it is not persistent"]);
}

#[test]
#[ignore = "slow"]
fn a_link_or_a_search_selects_a_message_by_its_name() {
    let mut harness = open(stored_trace("transient"), Some("shop-0:2"));
    assert_shown(&harness, &["in mail: processed once", "mailer-0 acknowledged it"]);
    run(&mut harness, Command::FindRecord("shop-0:9".into()));
    harness.key_press(Key::Enter);
    harness.run_ok();
    assert_shown(&harness, &["message shop-0:9", "in mail: lost"]);
    assert_shown(
        &open(stored_trace("transient"), Some("shop-0:999")),
        &["The trace has no node, queue or message shop-0:999."],
    );
}

#[test]
#[ignore = "slow"]
fn traces_with_missing_reordered_and_extreme_events_are_shown() {
    let model = stored_trace("transient");
    let kinds: Vec<&Event> = model.events().iter().filter(|it| matches!(it.kind, trace::queue_events!())).collect();
    let mut reversed = model.events().to_vec();
    let slots = reversed.iter_mut().filter(|event| matches!(event.kind, trace::queue_events!()));
    slots.zip(kinds.iter().rev()).for_each(|(slot, other)| (slot.node, slot.kind) = (other.node, other.kind.clone()));
    let mut extreme = model.events().to_vec();
    extreme.last_mut().unwrap().at = u64::MAX;
    for event in &mut extreme {
        match &mut event.kind {
            EventKind::QueueLeaderStarted { term: number, .. }
            | EventKind::MessagePublished { sequence: number, .. }
            | EventKind::MessageRemoved { entry: number, .. }
            | EventKind::QueueDeclared { index: number, .. } => *number = u64::MAX,
            _ => {}
        }
    }
    let (first_half, second_half) = model.events().split_at(model.len() / 2);
    for events in [reversed, extreme, first_half.to_vec(), second_half.to_vec()] {
        let damaged = Model::new(model.header().clone(), events, None);
        let message = (0..damaged.len()).find_map(|index| damaged.message_at(index)).unwrap();
        let mut harness = open(damaged, None);
        for command in [Command::Queue("mail".into()), Command::Last, Command::Message(message)] {
            run(&mut harness, command);
        }
        assert_shown(&harness, &["Queues", "journey 1: "]);
    }
    assert_shown(
        &open(Model::new(model.header().clone(), Vec::new(), None), None),
        &["There is no queue at this time."],
    );
}

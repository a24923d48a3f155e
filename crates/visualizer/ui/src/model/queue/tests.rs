//! Tests of the indexes of queues, on a synthetic trace with one event per second.

use plan::System;
use trace::{BrokerList, DeadLetter, EventKind as K, Name, QueueType, RemovalReason, StopReason, Text, message_id};

use crate::model::tests::TraceBuilder;
use crate::model::{Awaited, Direction, Jump, Model, RecordSearch};

pub(crate) fn mail() -> Name {
    Name::new("mail")
}

pub(crate) fn id(number: u64) -> u64 {
    message_id(format!("shop-0:{number}").as_bytes())
}

fn published(sequence: u64) -> K {
    let (message, exchange) = (id(sequence), Name::new(""));
    K::MessagePublished { message, sequence, exchange, routing_key: mail(), attempt: 0, text: Text(None) }
}

/// The leader crashes at 7 s with message 0 enqueued. Its successor reports that change again at 11 s, delivers message 0
/// at 14 s and dead-letters message 1, which was published at 8 s.
pub(crate) fn failover() -> TraceBuilder {
    let (queue, members, mut builder) = (mail(), BrokerList::new([1, 2, 3]), TraceBuilder::new());
    let enqueued = |entry| K::MessageEnqueued { queue, entry, message: id(entry), change: entry + 1 };
    let (reason, dead_letter) = (RemovalReason::Expired, DeadLetter::AtMostOnce);
    let (message, delivery_tag) = (id(0), 1);
    for (node, kind) in [
        ("broker-1", K::QueueDeclared { queue, queue_type: QueueType::Quorum, durable: true, members, index: 1 }),
        ("broker-1", K::QueueLeaderStarted { queue, term: 1 }),
        ("mailer-0", K::SubscriptionStarted { queue, broker: Name::new("broker-2") }),
        ("shop-0", published(0)),
        ("shop-0", K::MessageConfirmed { message }),
        ("broker-1", enqueued(0)),
        ("broker-1", K::NodeStopped { reason: StopReason::Crash }),
        ("shop-0", published(1)),
        ("broker-3", K::AlarmChanged { resource: Name::new("disk"), active: true }),
        ("broker-2", K::QueueLeaderStarted { queue, term: 2 }),
        ("broker-2", enqueued(0)),
        ("broker-2", enqueued(1)),
        ("broker-2", K::MessageAssigned { queue, entry: 0, message, consumer: 1, change: 3 }),
        (
            "mailer-0",
            K::MessageReceived { queue, message, delivery_tag, redelivered: false, delivery_count: 0, deaths: 0 },
        ),
        ("shop-0", K::MessageConfirmed { message: id(1) }),
        ("broker-2", K::MessageRemoved { queue, entry: 1, message: id(1), reason, dead_letter, change: 4 }),
    ] {
        builder.emit(node, 0, kind);
    }
    builder
}

#[test]
fn a_change_that_a_new_leader_repeats_counts_once() {
    let model = failover().model();
    let depths = &model.queues().all[&mail()].depths;
    assert_eq!(depths.iter().map(|it| it.ready + it.unacked).max(), Some(2));
    let steps: Vec<String> = model.message_history(id(0)).steps.into_iter().map(|step| step.text).collect();
    assert_eq!(steps.iter().filter(|step| *step == "enqueued it in mail").count(), 1, "{steps:?}");
    assert_eq!(model.next(Jump::LeaderChange, 0, Direction::Forward), Some(9), "the first leader is no change");
}

#[test]
fn a_publisher_waits_until_its_confirm() {
    let model = failover().model();
    let waits = |service: &str| -> Vec<(Awaited, u64, u64)> {
        model
            .waits(Name::new(service))
            .iter()
            .map(|it| (it.awaited, it.from / 1_000_000_000, it.to / 1_000_000_000))
            .collect()
    };
    assert_eq!(waits("shop"), [(Awaited::Confirm, 8, 15)]);
}

#[test]
fn a_message_is_found_and_described_by_its_name() {
    let model = failover().model();
    let found = |query: &str| model.find_all(&query.parse().unwrap(), usize::MAX);
    assert_eq!(found("shop-0:1"), [7, 11, 14, 15]);
    assert_eq!(found("queue:mail dead-letter"), [15]);
    assert_eq!(model.describe(&model.events()[15]), "mail dead-letters message shop-0:1: expired");
    assert_eq!((model.find_message("shop-0:1"), model.find_message("shop-0:2")), (Some(id(1)), None));
    let mut search = RecordSearch::of("MAIL shop-0:1".into());
    while search.advance(&model) {}
    assert_eq!(search.found().iter().map(|record| model.message_of(*record)).collect::<Vec<_>>(), [Some(id(1))]);
}

#[test]
fn an_unfinished_trace_gives_a_message_no_fate() {
    let outcomes = failover().model().message_history(id(0)).outcomes;
    assert!(outcomes.len() == 1 && outcomes[0].text.starts_with("no fate"), "{outcomes:?}");
}

#[test]
fn a_trace_of_kafka_has_no_queues() {
    assert!(failover().model().has_queues() && !Model::example().has_queues());
}

#[test]
fn a_trace_without_a_plan_takes_its_system_from_the_events() {
    assert_eq!(failover().model().system(), System::RabbitMq);
    let mut builder = TraceBuilder::new();
    builder.emit("broker-1", 0, K::PrimaryChanged { is_primary: true });
    builder.emit("shop-0", 0, published(0));
    assert_eq!(builder.model().system(), System::ActiveMq);
}

//! Reduces a queue to the values that can change a result.

use std::collections::BTreeMap;

use deployment::rabbitmq::{Cluster, Queue, QueueType};

use super::{MESSAGE_BYTES, RATE, outage_seconds};
use crate::queues::WEEKEND_SECONDS;

/// A higher delivery limit is reached in the same way, but takes longer.
const MAX_DELIVERY_LIMIT: i64 = 50;

/// An argument whose limit an unread queue reaches after some time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Limit {
    pub argument: &'static str,
    /// The units of the argument that one second uses up.
    pub per_second: u64,
}

const LIMITS: [Limit; 4] = [
    Limit { argument: "x-expires", per_second: 1000 },
    Limit { argument: "x-max-length", per_second: RATE },
    Limit { argument: "x-max-length-bytes", per_second: RATE * MESSAGE_BYTES },
    Limit { argument: "x-message-ttl", per_second: 1000 },
];

/// Queues with equal shapes share a row.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Shape {
    pub kind: QueueType,
    pub copies: u32,
    pub durable: bool,
    pub auto_delete: bool,
    /// The limits that a weekend reaches. Those that no other failure reaches have one common value.
    pub limits: BTreeMap<Limit, u64>,
    pub overflow: Option<String>,
    pub delivery_limit: Option<i64>,
    pub consumer_timeout: Option<i64>,
    /// The type of the queue that gets the dead letters.
    pub dead_letter_queue: Option<QueueType>,
    pub dead_letters_at_least_once: bool,
    /// See [`Queue::holds_dead_letters`].
    pub holds_dead_letters: bool,
}

impl Shape {
    /// The queue that loses the same messages as one whose nodes lose their data. A scenario of RabbitMQ cannot erase
    /// a disk.
    pub fn transient(&self) -> Shape {
        let shape = self.clone();
        Shape {
            kind: QueueType::Classic,
            durable: false,
            delivery_limit: None,
            dead_letters_at_least_once: false,
            ..shape
        }
    }

    pub fn new(cluster: &Cluster, queue: &Queue) -> Shape {
        let is_quorum = queue.kind.value == QueueType::Quorum;
        let out_of_reach = outage_seconds(cluster) + 60;
        let reached = |limit: Limit| {
            let value = u64::try_from(queue.number(limit.argument)?).ok()?;
            (value < WEEKEND_SECONDS * limit.per_second).then(|| (limit, value.min(out_of_reach * limit.per_second)))
        };
        let overflow = queue.arguments.value("x-overflow").filter(|overflow| *overflow != "drop-head");
        let dead_letter_queue = queue.dead_letter_queue.map(|index| cluster.queues[index].kind.value);
        Shape {
            kind: queue.kind.value,
            copies: cluster.copies(queue),
            durable: queue.durable.value,
            auto_delete: queue.auto_delete.value,
            limits: LIMITS.into_iter().filter_map(reached).collect(),
            overflow: overflow.filter(|it| !is_quorum || *it == "reject-publish").map(str::to_owned),
            delivery_limit: (queue.number("x-delivery-limit"))
                .filter(|limit| is_quorum && (*limit >= 0 || !cluster.is_before_4()))
                .map(|limit| limit.min(MAX_DELIVERY_LIMIT)),
            consumer_timeout: queue.number("x-consumer-timeout").filter(|_| !cluster.is_before_4()),
            dead_letter_queue,
            dead_letters_at_least_once: is_quorum
                && dead_letter_queue.is_some()
                && overflow == Some("reject-publish")
                && queue.arguments.value("x-dead-letter-strategy") == Some("at-least-once"),
            holds_dead_letters: queue.holds_dead_letters,
        }
    }
}

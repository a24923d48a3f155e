//! RabbitMQ's words.

use crate::Terms;

pub(crate) const TERMS: Terms = Terms {
    topic: "queue",
    partition: "queue",
    record: "message",
    acked_record: "message",
    ack: "confirm",
    acked: "confirmed",
    acknowledged: "confirmed",
    poll: "delivery",
    polled: "received",
    leader: "leader",
    leader_change: "leader change",
    members: "members",
    queues: "Queues",
    publishers: "publishers",
    published: "published",
    unconfirmed: "sent without confirms",
    latency: "publish to confirm",
    searched: "name, body, exchange or routing key",
};

impl Terms {
    /// The words of RabbitMQ, or else of Kafka. [`Terms::of`] serves any system.
    pub fn new(has_queues: bool) -> Terms {
        if has_queues { TERMS } else { Terms::of(crate::System::Kafka) }
    }
}

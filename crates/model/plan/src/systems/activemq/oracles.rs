//! The oracles that judge a run of ActiveMQ, in ActiveMQ's words.

use crate::{Oracle, QueueOracleId as Id};

const fn oracle(number: &'static str, id: Id, meaning: &'static str) -> Oracle {
    Oracle { number, slug: id.slug(), meaning, implemented: true }
}

#[rustfmt::skip] // one row per line
pub(super) static ORACLES: &[Oracle] = &[
    oracle("Q0", Id::OnePrimary, "Only the broker that holds the store's lock writes to the store."),
    oracle("Q1", Id::OneHolder, "A queue gives a message to one consumer at a time, and never again after it has removed the message."),
    oracle("Q5", Id::Liveness, "After healing, a primary serves every queue, it accepts the producers' messages, and consumers get deliveries. Each recovery meets a deadline, also while a fault lasts."),
    oracle("", Id::LostWrite, "In each queue and subscription that it is sent to, an accepted message is acknowledged by a consumer, still there, in ActiveMQ.DLQ, or dropped by a rule that the scenario set."),
    oracle("", Id::Delivery, "A queue or subscription delivers only messages that were sent to it and that match the selector."),
    oracle("", Id::Duplicate, "A queue stores a message only as often as its producer sent it, and a persistent message of a jms producer only once."),
    oracle("", Id::Unseen, "Every accepted message is delivered and processed in the end, if a consumer of its queue selects it."),
    oracle("", Id::Redelivery, "No message is processed twice. No broker promises this, so it is checked only if `always` or `violation` names it."),
    oracle("", Id::Unprocessed, "A consumer has processed every message that it acknowledged, or that its jms client rejected as a duplicate."),
    oracle("", Id::Skipped, "No consumer acknowledges a message that it failed on, unless a retry or dead-letter queue has a copy."),
    oracle("", Id::OutOfOrder, "A consumer gets the first deliveries of one producer's messages in the order sent, unless they were sent again."),
    oracle("Q6", Id::Preconditions, "Each successful response has its preconditions, and a new primary's state equals a replay of what was durable. Nodes record further events for this, so it is checked only if `always` names it."),
];

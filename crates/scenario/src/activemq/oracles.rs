//! The oracles that judge a run of ActiveMQ, and the anomalies that its scenarios may allow, in ActiveMQ's words.

use crate::{Allowance, Oracle, QueueOracleId as Id};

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
    oracle("", Id::Unseen, "Every accepted message is delivered in the end, if a running consumer of its queue selects it."),
    oracle("", Id::Redelivery, "No message is processed twice. No broker promises this, so it is checked only if `always` or `violation` names it."),
    oracle("", Id::Unprocessed, "A consumer has processed every message that it acknowledged, or that its jms client rejected as a duplicate."),
    oracle("", Id::Skipped, "No consumer acknowledges a message that it failed on, unless a retry or dead-letter queue has a copy."),
    oracle("", Id::OutOfOrder, "A consumer gets the first deliveries of one producer's messages in the order sent, unless they were sent again."),
];

#[rustfmt::skip] // one row per line
pub(super) static ALLOWANCES: &[Allowance] = &[
    Allowance { slug: "lost-write/transient", meaning: "A change of primary loses the messages that are not persistent." },
    Allowance { slug: "lost-write/async-send", meaning: "The jms client sends a message that is not persistent without waiting for a response, and does not learn that no primary got it." },
    Allowance { slug: "lost-write/not-durable", meaning: "A subscription that is not durable loses its messages with its connection, and gets none until its consumer is back." },
    Allowance { slug: "lost-write/pending-limit", meaning: "The broker discards the oldest messages of a slow subscriber that is not durable. Persistent ones go to ActiveMQ.DLQ instead." },
    Allowance { slug: "lost-write/no-consumer-queue", meaning: "A consumer queue of a virtual topic that never held a persistent message is gone after a change of primary, and gets no copies until its consumer is back." },
    Allowance { slug: "lost-write/auto-ack", meaning: "With ack = \"auto\", the messages on their way to a consumer are lost with its connection." },
    Allowance { slug: "lost-write/expired-early", meaning: "A broker whose clock jumps ahead drops messages that are not persistent before their time to live has passed." },
    Allowance { slug: "liveness/lock-held", meaning: "A broker that lost power keeps the store's lock for the lease of 90 s, and no standby takes over meanwhile." },
    Allowance { slug: "liveness/flow-control", meaning: "A primary that stays at its memory, store or temp limit stops producers to the end." },
    Allowance { slug: "skipped", meaning: "A consumer may skip a message after its last failed attempt." },
    Allowance { slug: "unseen", meaning: "An accepted message may stay in its queue, because the consumers are too slow, or behind a page of messages that no selector matches." },
];

//! Defines the value types in the events of queue brokers.

use serde::{Deserialize, Serialize};

/// The reason why a publisher got no confirm.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum PublishFailure {
    /// The broker sent Basic.Nack. A queue may have the message all the same.
    Nacked,
    /// The broker returned the mandatory message, because no queue took it.
    Returned,
    /// The channel or connection ended first. The outcome is unknown.
    ConnectionLost,
    /// The client had too many waiting messages, and did not send this one.
    BufferFull,
}

/// A consumer's decision about a delivery.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Settlement {
    /// The message is done.
    Ack,
    /// The message is to be delivered again.
    Requeue,
    /// The message is to be dead-lettered or dropped.
    Reject,
}

/// The result of the final read of a queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum DrainOutcome {
    /// The queue was read to its end.
    Complete,
    /// The broker reported that the queue does not exist.
    Missing,
    /// No broker could serve the queue in time. The queue may hold more messages.
    Unavailable,
}

/// The way in which a queue is stored.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum QueueType {
    /// On one broker.
    Classic,
    /// In a Raft group.
    Quorum,
    /// On one broker, with mirrors on others (RabbitMQ 3).
    Mirrored,
    /// On the primary, with its persistent messages in a store that the standbys share (ActiveMQ).
    Shared,
}

/// The reason why a message left a queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum RemovalReason {
    /// A consumer acknowledged it, or got it without acknowledgements.
    Acked,
    /// A consumer rejected it without requeueing.
    Rejected,
    /// The time to live ended.
    Expired,
    /// The queue was over its length limit.
    MaxLength,
    /// The message was returned more often than the delivery limit allows.
    DeliveryLimit,
    /// A client purged the queue.
    Purged,
}

/// The way in which a removed message goes to a dead-letter exchange.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum DeadLetter {
    /// The message is not dead-lettered.
    No,
    /// The message is published once, without a confirm.
    AtMostOnce,
    /// The queue holds the message until its `DeadLetterReleased`.
    AtLeastOnce,
}

/// One of RabbitMQ's two failure detectors.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Detector {
    /// The accrual detector that starts Raft elections after a few seconds of silence.
    Raft,
    /// The connection between two nodes, which ends when it is reset or after `net_ticktime` of silence.
    NetTick,
}

/// Returns the id of a message in events: the 64-bit FNV-1a hash of its `message-id` property, or of its body if it has none.
///
/// The id is cut to 53 bits, so that every JSON parser represents it exactly.
pub fn message_id(bytes: &[u8]) -> u64 {
    let hash = strings::fnv::hash64(bytes.iter().copied());
    (hash ^ (hash >> 53)) & ((1 << 53) - 1)
}

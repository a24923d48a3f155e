//! The figures of a run as its services experience it, with one definition for every kind of broker.
//!
//! The counts of [`Records`](crate::Records) cannot be compared between systems: Kafka's describe the order and the copies in a log, and
//! those of queues describe deliveries. These measures use only the services' own events and the final read.

use serde::{Deserialize, Serialize};

/// The figures by which runs on different kinds of broker are compared.
///
/// A subscription is a queue with all its consumers, or a topic as one consumer group reads it. The counts that concern consumers are
/// summed over all subscriptions. Times are counted from the start of chaos.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Measures {
    /// Messages that their producer was told had been accepted, or that it sent without expecting a response.
    pub accepted: u64,
    /// Messages that were sent, and had not been accepted at the end.
    pub not_accepted: u64,
    /// Accepted messages that a subscription never processed, and that are not [`Measures::waiting`].
    pub lost: u64,
    /// Accepted messages that still waited for a subscription at the end, or had become dead letters.
    pub waiting: u64,
    /// Messages that a subscription processed more than once.
    pub sent_twice: u64,
    /// Messages that a subscription first processed after a later one of the same producer node and key.
    pub out_of_order: u64,
    /// The longest time from the first attempt to send a message until it was accepted or given up.
    pub longest_sender_wait_ms: u64,
    /// The longest time in which a subscription processed no new message, although one had been sent for it.
    pub longest_without_mail_ms: u64,
    /// The longest time from the first attempt to send a message until a subscription first processed it.
    pub slowest_mail_ms: u64,
    /// Processed messages that the final read still got from the broker.
    pub readable_again: u64,
}

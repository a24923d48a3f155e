//! The words in which results are reported.

use crate::System;

/// The words of one kind of broker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Terms {
    /// `topic` or `queue`.
    pub topic: &'static str,
    /// The unit that has one leader: `partition` or `queue`.
    pub partition: &'static str,
    /// `record` or `message`.
    pub record: &'static str,
    /// A record that must not be lost: `acknowledged record`, or `message`, since one may be sent without confirms.
    pub acked_record: &'static str,
    /// The broker's promise as a noun: `ack`, `confirm` or `accept`.
    pub ack: &'static str,
    /// The same as the header of a column: `acked`, `confirmed` or `accepted`.
    pub acked: &'static str,
    /// The same in a sentence: `acknowledged`, `confirmed` or `accepted`.
    pub acknowledged: &'static str,
    /// The arrival at a consumer: `poll` or `delivery`.
    pub poll: &'static str,
    /// The same as the header of a column: `polled` or `received`.
    pub polled: &'static str,
    /// The broker that serves a partition or a queue: `leader` or `primary`.
    pub leader: &'static str,
    /// `leader change` or `failover`.
    pub leader_change: &'static str,
    /// The brokers that can serve a partition or a queue: `replicas`, `members` or `brokers`.
    pub members: &'static str,
    /// The heading of the list of what brokers serve: `Partitions`, `Queues` or `Destinations`.
    pub queues: &'static str,
    /// `producers` or `publishers`.
    pub publishers: &'static str,
    /// `sent` or `published`.
    pub published: &'static str,
    /// The count of records for which a producer awaits no response, such as `sent without confirms`.
    pub unconfirmed: &'static str,
    /// The time until a record is acknowledged, such as `send to ack`.
    pub latency: &'static str,
    /// The parts of a record that a search looks at.
    pub searched: &'static str,
}

impl Terms {
    /// The words of a system.
    pub fn of(system: System) -> Terms {
        system.catalogue().terms
    }
}

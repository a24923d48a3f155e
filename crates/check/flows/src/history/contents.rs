//! Keeps the keys and values that flows compare, since events do not carry them.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use outcome::inputs::OddInput;
use plan::Plan;
use trace::{EventId, Name, Partition};

use crate::item::{Envelope, Headers};

/// The hash of `NODE:NUMBER`, which identifies a built-in producer's record.
#[inline]
pub fn record_hash(producer: Name, number: u64) -> u64 {
    trace::message_id(format!("{producer}:{number}").as_bytes())
}

/// One attempt of a client to publish a message on a queue broker.
#[derive(Clone, Debug)]
pub struct Publish {
    /// The client's node.
    pub node: Name,
    /// The exchange, as in `MessagePublished`.
    pub exchange: Name,
    /// The routing key, as in `MessagePublished`.
    pub routing_key: Name,
    /// The property `message-id`.
    pub message_id: Option<Bytes>,
    /// The property `correlation-id`.
    pub correlation_id: Option<Bytes>,
    /// The headers, or in AMQP 1.0 the application properties.
    pub headers: Headers,
    /// The message's body.
    pub body: Bytes,
}

/// A committed record that the final read found.
pub struct StoredRecord {
    /// The record's offset in its partition.
    pub offset: i64,
    /// The leader epoch of the record's batch.
    pub leader_epoch: i32,
    /// The node that sent the record, and its number for it.
    pub origin: (Name, u64),
    /// `None` for a null key.
    pub key: Option<Bytes>,
    /// `None` for a tombstone.
    pub value: Option<Bytes>,
    /// The headers that have a value.
    pub headers: Headers,
}

/// The committed records of one partition.
pub struct PartitionContents {
    /// The records in the order of their offsets.
    pub records: Vec<StoredRecord>,
    /// The reason why the partition may have more.
    pub gap: Option<String>,
}

/// The contents of the run's records and messages. Empty in a run without flows.
#[derive(Default)]
pub struct Contents {
    /// The [`record_hash`] of each record or request to which `repeat-input` has given the content of the one before it.
    pub copies: RefCell<BTreeSet<u64>>,
    /// The numbers of those by node, in ascending order.
    pub copy_numbers: RefCell<BTreeMap<Name, Vec<u64>>>,
    /// The inputs that `phases.odd_inputs` can change, in the order of time and without their steps.
    pub odd_inputs: RefCell<Vec<OddInput>>,
    /// The bytes that were sent for those that it has changed.
    pub odd_bodies: RefCell<BTreeSet<Bytes>>,
    /// The attempts to publish, by the message's id in events.
    pub publishes: RefCell<BTreeMap<u64, Vec<Publish>>>,
    /// The queues that programs have declared with a dead-letter exchange, through which a message may return.
    pub queues_with_dead_letters: RefCell<BTreeSet<Name>>,
    /// The records of the final read.
    pub partitions: RefCell<BTreeMap<Partition, PartitionContents>>,
    /// The headers and paths of the requests to stubs, by the event of their fact.
    pub requests: RefCell<BTreeMap<EventId, Envelope>>,
    /// The statuses of the requests that stubs refused, by the event of their fact.
    pub refused: RefCell<BTreeMap<EventId, u16>>,
    /// The events `CallSent` of the attempts that got a connection.
    pub connected_attempts: RefCell<BTreeSet<EventId>>,
    /// The rows that each query returns after its server's `init`.
    pub initial_rows: RefCell<BTreeMap<String, Vec<String>>>,
    /// The schemas of the built-in producers and those that programs have registered, also in a run without flows.
    pub schemas: RefCell<formats::Registry>,
}

impl Contents {
    /// Notes that a node's record or request repeats the one before it.
    pub fn add_copy(&self, node: Name, number: u64) {
        self.copies.borrow_mut().insert(record_hash(node, number));
        self.copy_numbers.borrow_mut().entry(node).or_default().push(number);
    }

    /// Whether the record or request with this [`record_hash`] repeats another.
    pub fn is_copy(&self, hash: u64) -> bool {
        self.copies.borrow().contains(&hash)
    }

    /// The number of the record or request whose content this one has.
    #[inline]
    pub fn original_of(&self, node: Name, number: u64) -> u64 {
        number - u64::from(!self.copies.borrow().is_empty() && self.is_copy(record_hash(node, number)))
    }

    /// The number of a record among the messages of its node's histories. Copies are not counted, so that they displace none.
    #[inline]
    pub fn history_number(&self, node: Name, number: u64) -> u64 {
        let copies =
            self.copy_numbers.borrow().get(&node).map_or(0, |copies| copies.partition_point(|it| *it <= number));
        number - copies as u64
    }

    /// Reports the final read of a partition, in place of any earlier report.
    pub fn set_partition(&self, partition: Partition, contents: PartitionContents) {
        self.partitions.borrow_mut().insert(partition, contents);
    }

    /// Reports a message that a client publishes. `message` is its id in the broker's events. `publish` is called only if the plan
    /// has flows.
    pub fn add_publish(&self, plan: &Plan, message: u64, publish: impl FnOnce() -> Publish) {
        if plan.keeps_contents() {
            self.publishes.borrow_mut().entry(message).or_default().push(publish());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_displaces_no_message_of_a_history() {
        let (contents, node) = (Contents::default(), Name::new("shop-0"));
        contents.add_copy(node, 2);
        contents.add_copy(node, 4);
        assert_eq!([0, 1, 2, 3, 4, 5].map(|number| contents.history_number(node, number)), [0, 1, 1, 2, 2, 3]);
        assert_eq!(contents.history_number(Name::new("shop-1"), 5), 5);
    }
}

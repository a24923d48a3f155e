//! Tracks one queue: its leader, its messages and its consumers.

use std::collections::BTreeMap;

use sorted::{Map, Set};
use trace::{BrokerList, DeadLetter, Event, EventId, EventKind, Name, QueueType, RemovalReason, broker_name};

use crate::fold::{Blocked, Progress};

/// The state of one queue.
#[derive(Clone, Debug, Default)]
pub struct QueueState {
    /// The way in which the queue is stored; `None` before its `QueueDeclared`.
    pub queue_type: Option<QueueType>,
    /// Whether the queue survives a restart.
    pub durable: bool,
    /// Whether the queue was deleted, and not declared again.
    pub deleted: bool,
    /// The brokers that hold the queue, the first leader first.
    pub members: BrokerList,
    /// The `index` of the queue's `QueueDeclared`, which is also the id of its Raft group.
    pub index: u64,
    /// The broker that last began to serve the queue, unless it has stopped. A deposed Raft leader does not count.
    pub leader: Option<Name>,
    /// The highest Raft term that had a leader; 0 in other queues.
    pub term: u64,
    /// All brokers that consider themselves the leader.
    pub serving: Set<Name>,
    /// The brokers whose mirrors lack messages of the master.
    pub unsynchronised: Set<Name>,
    /// The time in nanoseconds since which the queue has had no leader, or a paused one.
    pub leaderless_since: Option<u64>,
    /// The messages: under `None` those of a Raft group, otherwise one copy for each broker that has served the queue.
    pub copies: Map<Option<Name>, QueueCopy>,
    /// The subscriptions, by consumer id.
    pub consumers: Map<u64, QueueConsumer>,
    /// The number of messages that the queue has accepted.
    pub enqueued: u64,
    /// The number of messages that have left the queue, by reason.
    pub removed: Map<RemovalReason, u64>,
    /// The number of those that a consumer has acknowledged or rejected.
    pub settled: u64,
    /// The times at which consumers have done so.
    pub progress: Progress,
    /// The number of removed messages that went to the dead-letter exchange.
    pub dead_letters: u64,
    /// Messages for this queue that were confirmed to their publishers, or sent without confirms.
    pub confirmed: u64,
    /// Attempts to publish to this queue that ended without a confirm.
    pub failed: u64,
    /// Deliveries that clients received, repeats included.
    pub delivered: u64,
    /// Deliveries with the flag `redelivered`.
    pub redelivered: u64,
    /// The pending messages and outages of each publisher.
    pub blocked: Map<Name, Blocked>,
    /// The last event of a broker that changed the queue.
    pub event: EventId,
    last_change: u64,
    /// The key in `copies` of the copy that changed last.
    last_copy: Option<Name>,
}

/// The messages in one copy of a queue. Ready messages are only counted, so that the state stays small.
#[derive(Clone, Debug, Default)]
pub struct QueueCopy {
    /// The number of messages that wait for a consumer.
    pub ready: u64,
    /// The consumer that holds each unacknowledged entry.
    pub unacked: BTreeMap<u64, u64>,
    /// The number of at-least-once dead letters that their targets have not confirmed.
    pub held: u64,
}

/// A subscription, as its broker sees it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct QueueConsumer {
    /// The client's node.
    pub client: Name,
    /// The broker that has the client's channel.
    pub broker: Name,
    /// The prefetch count; 0 for no limit.
    pub prefetch: u32,
    /// Whether deliveries need no acknowledgement.
    pub auto_ack: bool,
}

/// The `queue` and `change` of an event that changes a queue's messages.
pub fn queue_change(kind: &EventKind) -> Option<(Name, u64)> {
    match *kind {
        EventKind::MessageEnqueued { queue, change, .. }
        | EventKind::MessageAssigned { queue, change, .. }
        | EventKind::MessageRequeued { queue, change, .. }
        | EventKind::MessageRemoved { queue, change, .. }
        | EventKind::DeadLetterReleased { queue, change, .. } => Some((queue, change)),
        _ => None,
    }
}

impl QueueState {
    /// The copy that clients reach: the leader's, or else the one that changed last.
    pub fn copy(&self) -> Option<&QueueCopy> {
        self.leader.and_then(|leader| self.copies.get(&Some(leader))).or_else(|| self.copies.get(&self.last_copy))
    }

    /// The copy to which an event of `node` with this `change` applies.
    pub fn copy_of(&self, node: Name, change: u64) -> Option<&QueueCopy> {
        self.copies.get(&(change == 0).then_some(node))
    }

    /// The number of messages that wait for a consumer.
    pub fn ready(&self) -> u64 {
        self.copy().map_or(0, |copy| copy.ready)
    }

    /// The number of messages that consumers hold.
    pub fn unacked(&self) -> u64 {
        self.copy().map_or(0, |copy| copy.unacked.len() as u64)
    }

    /// The number of at-least-once dead letters that the queue still holds.
    pub fn held(&self) -> u64 {
        self.copy().map_or(0, |copy| copy.held)
    }

    /// The number of messages that are ready or unacknowledged.
    pub fn depth(&self) -> u64 {
        self.ready() + self.unacked()
    }

    /// The members except the leader, in the order of `members`.
    pub fn followers(&self) -> Vec<Name> {
        self.members.iter().map(broker_name).filter(|member| Some(*member) != self.leader).collect()
    }

    /// The time in nanoseconds for which the most affected publisher has been blocked at `now`.
    pub fn blocked_for(&self, now: u64) -> u64 {
        self.blocked.values().map(|blocked| blocked.open_duration(now)).max().unwrap_or(0)
    }

    /// The time in nanoseconds for which the queue has had no running leader at `now`.
    pub fn leaderless_for(&self, now: u64) -> u64 {
        self.leaderless_since.map_or(0, |since| now.saturating_sub(since))
    }

    /// Whether an earlier leader has reported this change.
    pub(super) fn has_applied(&self, change: u64) -> bool {
        change != 0 && change <= self.last_change
    }

    pub(super) fn declare(&mut self, queue_type: QueueType, durable: bool, members: BrokerList, index: u64) {
        if self.deleted {
            (self.last_change, self.last_copy) = (0, None);
            self.copies.clear();
        }
        (self.queue_type, self.durable, self.members, self.index) = (Some(queue_type), durable, members, index);
        self.deleted = false;
    }

    /// Deletes the copy of one primary of ActiveMQ. A broker that has lost the lock cannot delete its successor's.
    pub(crate) fn delete_on(&mut self, node: Name) {
        self.stop_leader(node);
        self.copies.remove(&Some(node));
        if self.serving.is_empty() {
            self.delete();
        }
    }

    pub(crate) fn delete(&mut self) {
        (self.deleted, self.leader, self.term) = (true, None, 0);
        self.serving.clear();
        self.unsynchronised.clear();
        self.copies.clear();
        self.consumers.clear();
    }

    pub(crate) fn start_leader(&mut self, node: Name, term: u64) {
        self.serving.insert(node);
        self.unsynchronised.remove(&node);
        if term >= self.term {
            (self.leader, self.term) = (Some(node), term);
        }
    }

    pub(crate) fn stop_leader(&mut self, node: Name) {
        self.serving.remove(&node);
        if self.leader == Some(node) {
            // Without Raft, the other side of a split brain goes on serving.
            self.leader = self.serving.iter().next().copied().filter(|_| self.term == 0);
        }
    }

    pub(crate) fn recover(&mut self, node: Name, ready: u64) {
        self.last_copy = Some(node);
        self.copies.insert(Some(node), QueueCopy { ready, ..QueueCopy::default() });
    }

    /// Applies an event for which [`queue_change`] returns `change`.
    pub(super) fn apply_change(&mut self, event: &Event, change: u64) {
        (self.last_change, self.last_copy) = (change, (change == 0).then_some(event.node));
        let copy = self.copies.entry(self.last_copy).or_default();
        match event.kind {
            EventKind::MessageEnqueued { .. } => {
                self.enqueued += 1;
                copy.ready += 1;
            }
            EventKind::MessageAssigned { entry, consumer, .. } => {
                let was_ready = copy.unacked.insert(entry, consumer).is_none();
                copy.ready = copy.ready.saturating_sub(u64::from(was_ready));
            }
            EventKind::MessageRequeued { entry, .. } => copy.ready += u64::from(copy.unacked.remove(&entry).is_some()),
            EventKind::MessageRemoved { entry, reason, dead_letter, .. } => {
                let was_ready = copy.unacked.remove(&entry).is_none();
                copy.ready = copy.ready.saturating_sub(u64::from(was_ready));
                copy.held += u64::from(dead_letter == DeadLetter::AtLeastOnce);
                self.dead_letters += u64::from(dead_letter != DeadLetter::No);
                *self.removed.entry(reason).or_default() += 1;
                if matches!(reason, RemovalReason::Acked | RemovalReason::Rejected) {
                    self.settled += 1;
                    self.progress.advance(event.at);
                }
            }
            EventKind::DeadLetterReleased { .. } => copy.held = copy.held.saturating_sub(1),
            _ => unreachable!("not a change of a queue's messages"),
        }
    }
}

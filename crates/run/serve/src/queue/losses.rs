//! Finds the messages that a queue has accepted, has not reported as removed, and no longer has.
//!
//! Only the messages that are in a queue now are kept. A quorum queue accepts a message when Raft has committed it, so the
//! oracle `raft` finds its losses.

use std::collections::{BTreeMap, BTreeSet};

use state::{ClusterState, QueueState};
use trace::{Event, EventKind, Name, QueueType, broker_name};

use super::control::queues;
use crate::control::api::Unchecked;
use crate::control::losses::{Loss, LossCheck, Losses, ORACLE};

/// A queue's promise for a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Promise {
    /// The confirm is still due, so the publisher will send the message again.
    None,
    /// The message stays until its broker stops.
    Transient,
    /// The message stays once it is written, and the publisher does not wait for that.
    Unconfirmed,
    Stored,
}

struct Entry {
    promise: Promise,
    /// The brokers that serve a copy of the queue with this entry. Several do so on the sides of a partition.
    holders: Vec<Name>,
    /// Whether a consumer has the message, and has not acknowledged it.
    is_assigned: bool,
}

/// The messages of one queue without Raft.
#[derive(Default)]
struct Contents {
    /// By entry and message id. Brokers on the sides of a partition may use the same entry for different messages.
    entries: BTreeMap<(u64, u64), Entry>,
    serving: BTreeSet<Name>,
}

/// The check of a queue broker.
#[derive(Default)]
pub(crate) struct QueueLosses {
    queues: BTreeMap<Name, Contents>,
}

/// The reason why a queue lacks entries.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Change {
    Stopped,
    Recovered,
    Deleted,
}

impl LossCheck for QueueLosses {
    fn observe(&mut self, event: &Event, cluster: &ClusterState, losses: &mut Losses) {
        let node = event.node;
        match event.kind {
            EventKind::MessageEnqueued { change: 1.., .. } => losses.checks += 1,
            EventKind::MessageEnqueued { queue, entry, message, .. } => {
                // A broker that has not learned of a queue's deletion still enqueues messages.
                if let Some(contents) = self.queues.get_mut(&queue).filter(|it| it.serving.contains(&node)) {
                    let new = || Entry { promise: Promise::None, holders: vec![node], is_assigned: false };
                    contents.entries.entry((entry, message)).or_insert_with(new);
                }
            }
            EventKind::MessageAccepted { queue, entry, is_persistent, is_confirmed } => {
                losses.checks += 1;
                // A primary that was paused reports messages that its successor has recovered, and perhaps delivered.
                let is_deposed = cluster.queueing.store.lock_holder.is_some_and(|holder| holder != node);
                let promise = match (is_persistent, is_confirmed) {
                    (false, _) => Promise::Transient,
                    (true, _) if is_deposed => return,
                    (true, false) => Promise::Unconfirmed,
                    (true, true) => Promise::Stored,
                };
                let Some(contents) = self.queues.get_mut(&queue) else { return };
                let copies = contents.entries.range_mut((entry, 0)..=(entry, u64::MAX));
                copies.filter(|(_, it)| it.holders.contains(&node)).for_each(|(_, it)| it.promise = promise);
            }
            EventKind::MessageAssigned { queue, entry, message, .. } => {
                self.set_assigned(queue, (entry, message), true)
            }
            EventKind::MessageRequeued { queue, entry, message, .. } => {
                self.set_assigned(queue, (entry, message), false)
            }
            EventKind::MessageRemoved { queue, entry, message, .. } => {
                if let Some(contents) = self.queues.get_mut(&queue) {
                    contents.entries.remove(&(entry, message));
                }
            }
            EventKind::QueueLeaderStarted { queue, term: 0 } => {
                _ = self.queues.entry(queue).or_default().serving.insert(node)
            }
            EventKind::QueueRecovered { queue, ref entries } => {
                let contents = self.queues.entry(queue).or_default();
                contents.recover(node, entries);
                contents.report_losses(queue, Change::Recovered, event, cluster, losses);
            }
            EventKind::QueueLeaderStopped { queue } => {
                if let Some(contents) = self.queues.get_mut(&queue) {
                    contents.stop(node);
                    contents.report_losses(queue, Change::Stopped, event, cluster, losses);
                }
            }
            EventKind::NodeStopped { .. } => {
                for (queue, contents) in &mut self.queues {
                    contents.stop(node);
                    contents.report_losses(*queue, Change::Stopped, event, cluster, losses);
                }
            }
            // A new leader of the metadata may report the deletion of an earlier queue with this name again.
            EventKind::QueueDeleted { queue, index, .. }
                if cluster.queue(queue.as_str()).is_some_and(|it| index < it.index) => {}
            EventKind::QueueDeleted { queue, reason, .. } => {
                if let Some(mut contents) = self.queues.remove(&queue)
                    && reason.as_str() == "node-down"
                {
                    contents.report_losses(queue, Change::Deleted, event, cluster, losses);
                }
            }
            _ => {}
        }
    }

    fn unreadable(&self, cluster: &ClusterState) -> Vec<Unchecked> {
        let is_up = |broker: i32| cluster.nodes.get(&broker_name(broker)).is_some_and(|state| state.up);
        let count = |name: &Name, queue: &QueueState| {
            if queue.queue_type == Some(QueueType::Quorum) {
                return if queue.members.iter().any(is_up) { 0 } else { queue.depth() };
            }
            let entries = self.queues.get(name).into_iter().flat_map(|contents| contents.entries.values());
            entries.filter(|entry| entry.holders.is_empty() && entry.promise != Promise::None).count() as u64
        };
        let counts = queues(cluster).map(|(name, queue)| (name, count(name, queue)));
        let describe = |(name, messages): (&Name, u64)| Unchecked {
            signature: format!("{ORACLE}/unreadable"),
            summary: format!("{name}: no running broker has {}", strings::counted(messages, "accepted message")),
        };
        counts.filter(|(_, messages)| *messages > 0).map(describe).collect()
    }
}

impl QueueLosses {
    fn set_assigned(&mut self, queue: Name, key: (u64, u64), is_assigned: bool) {
        if let Some(entry) = self.queues.get_mut(&queue).and_then(|contents| contents.entries.get_mut(&key)) {
            entry.is_assigned = is_assigned;
        }
    }
}

impl Contents {
    fn stop(&mut self, broker: Name) {
        self.serving.remove(&broker);
        self.entries.values_mut().for_each(|entry| entry.holders.retain(|holder| *holder != broker));
    }

    fn recover(&mut self, broker: Name, entries: &[(u64, u64)]) {
        self.stop(broker);
        self.serving.insert(broker);
        for key in entries {
            // The promise of an unknown entry is unknown too: it is from an earlier start, or a consumer has had it.
            let unknown = Entry { promise: Promise::None, holders: Vec::new(), is_assigned: false };
            let entry = self.entries.entry(*key).or_insert(unknown);
            entry.holders.push(broker);
            entry.is_assigned = false;
        }
    }

    /// Removes the entries that cannot come back, and reports those with a promise.
    fn report_losses(
        &mut self,
        queue: Name,
        change: Change,
        event: &Event,
        cluster: &ClusterState,
        losses: &mut Losses,
    ) {
        let queue_type = cluster.queue(queue.as_str()).and_then(|state| state.queue_type);
        let is_served = !self.serving.is_empty();
        let is_gone = |entry: &Entry| {
            let was_only_in_memory = entry.promise == Promise::Transient && queue_type != Some(QueueType::Mirrored);
            change == Change::Deleted || entry.holders.is_empty() && (is_served || was_only_in_memory)
        };
        let mut counts = BTreeMap::<_, u64>::new();
        for (_, entry) in self.entries.extract_if(.., |_, entry| is_gone(entry)) {
            if entry.promise != Promise::None {
                let is_certain = !entry.is_assigned || entry.promise == Promise::Stored;
                *counts.entry((cause(entry.promise, queue_type, change), is_certain)).or_default() += 1;
            }
        }
        for (((kind, reason), is_certain), records) in counts {
            let reason = format!("{reason} ({} at {:.3}s)", event.node, event.at as f64 / 1e9);
            let signature = format!("{ORACLE}/{kind}");
            losses.add(event.at, Loss { signature, subject: queue.to_string(), records, reason, is_certain });
        }
    }
}

/// The end of the signature that a simulated run gives such a loss, and its reason.
fn cause(promise: Promise, queue_type: Option<QueueType>, change: Change) -> (&'static str, &'static str) {
    match (promise, queue_type, change) {
        (_, Some(QueueType::Mirrored), Change::Stopped) => {
            ("split-brain", "both sides of a partition served the queue, and one copy was discarded")
        }
        (Promise::Transient, ..) => {
            ("transient", "they or their queue were not durable, and their broker stopped serving")
        }
        (_, _, Change::Deleted) => ("queue-deleted", "the queue was deleted because its broker was down"),
        (Promise::Unconfirmed, ..) => ("unconfirmed", "the publisher uses no confirms, and they were not written yet"),
        (_, Some(QueueType::Mirrored), _) => ("mirror-promoted", "a mirror that lacked them took over"),
        (_, Some(QueueType::Shared), _) => {
            ("accepted/after-failover", "they were stored, and the next primary lacks them")
        }
        _ => ("confirmed/after-restart", "they were confirmed, and the queue came back without them"),
    }
}

#[cfg(test)]
mod tests {
    use plan::System;
    use trace::{BrokerList, DeadLetter, RemovalReason};

    use super::*;
    use crate::control::losses::tests::Events;

    fn mail() -> Name {
        Name::new("mail")
    }

    fn started(system: System, queue_type: QueueType) -> Events<QueueLosses> {
        let mut events = Events::new(system, QueueLosses::default());
        let members = BrokerList::default();
        events.emit(1, EventKind::QueueDeclared { queue: mail(), queue_type, durable: true, members, index: 0 });
        events.emit(1, EventKind::QueueLeaderStarted { queue: mail(), term: 0 });
        events
    }

    impl Events<QueueLosses> {
        fn enqueue(&mut self, broker: i32, entry: u64) -> &mut Self {
            self.emit(broker, EventKind::MessageEnqueued { queue: mail(), entry, message: 7, change: 0 })
        }

        fn accept(&mut self, broker: i32, entry: u64, is_persistent: bool) -> &mut Self {
            self.emit(broker, EventKind::MessageAccepted { queue: mail(), entry, is_persistent, is_confirmed: true })
        }

        fn remove(&mut self, broker: i32, entry: u64, reason: RemovalReason) -> &mut Self {
            let dead_letter = DeadLetter::No;
            self.emit(
                broker,
                EventKind::MessageRemoved { queue: mail(), entry, message: 7, reason, dead_letter, change: 0 },
            )
        }

        fn recover(&mut self, broker: i32, entries: &[u64]) -> &mut Self {
            self.emit(
                broker,
                EventKind::QueueRecovered { queue: mail(), entries: entries.iter().map(|it| (*it, 7)).collect() },
            )
        }
    }

    #[test]
    fn a_confirmed_message_is_unchecked_while_its_broker_is_down_and_lost_if_it_does_not_come_back() {
        let mut events = started(System::RabbitMq, QueueType::Classic);
        events.enqueue(1, 1).accept(1, 1, true).enqueue(1, 2).accept(1, 2, true).enqueue(1, 3);
        assert_eq!(events.crash(1).findings(), ["unchecked lost-write/unreadable"]);
        assert_eq!(events.recover(1, &[1, 2]).findings(), [""; 0]);
        assert_eq!(events.crash(1).recover(1, &[1]).findings(), ["1 lost-write/confirmed/after-restart"]);
    }

    #[test]
    fn a_transient_message_is_lost_with_its_broker_unless_a_consumer_may_have_processed_it() {
        let mut events = started(System::ActiveMq, QueueType::Shared);
        events.enqueue(1, 1).accept(1, 1, false).enqueue(1, 2).accept(1, 2, false);
        events.emit(1, EventKind::MessageAssigned { queue: mail(), entry: 1, message: 7, consumer: 1, change: 0 });
        assert_eq!(events.crash(1).findings(), ["unchecked lost-write/transient", "1 lost-write/transient"]);
    }

    #[test]
    fn consumption_expiry_purging_and_deletion_are_no_loss_and_leave_nothing_in_memory() {
        let mut events = started(System::RabbitMq, QueueType::Classic);
        for (entry, reason) in (1..).zip([RemovalReason::Acked, RemovalReason::Expired, RemovalReason::Purged]) {
            events.enqueue(1, entry).remove(1, entry, reason).accept(1, entry, true);
        }
        assert!(events.check.queues[&mail()].entries.is_empty());
        events.enqueue(1, 4).accept(1, 4, false);
        events.emit(1, EventKind::QueueDeleted { queue: mail(), reason: Name::new("client"), index: 0 });
        assert_eq!(events.crash(1).findings(), [""; 0]);
        assert!(events.check.queues.is_empty());
    }

    #[test]
    fn the_side_of_a_split_brain_that_is_discarded_loses_only_its_own_messages() {
        let mut events = started(System::RabbitMq, QueueType::Mirrored);
        events.enqueue(1, 1).accept(1, 1, true).recover(2, &[1]).enqueue(2, 9).accept(2, 9, true);
        assert_eq!(events.crash(2).findings(), ["1 lost-write/split-brain"]);
    }

    #[test]
    fn a_message_that_a_deposed_primary_reports_late_is_no_loss() {
        let mut events = started(System::ActiveMq, QueueType::Shared);
        events
            .emit(3, EventKind::StoreLockChanged { holder: broker_name(2), held: true, reason: Name::new("acquired") });
        events.recover(2, &[1]).remove(2, 1, RemovalReason::Acked).enqueue(1, 1).accept(1, 1, true);
        assert_eq!(events.crash(1).findings(), [""; 0]);
    }
}

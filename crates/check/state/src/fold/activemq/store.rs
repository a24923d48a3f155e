//! Tracks the primary and the store's lock, and hands the queues from one primary to the next.

use trace::{Event, EventId, EventKind, Name};

use crate::fold::ClusterState;

/// The brokers' roles and the lock of the store that they share. Empty in a run on another system.
#[derive(Clone, Debug, Default)]
pub struct SharedStore {
    /// The store's node; `None` before its first event.
    pub node: Option<Name>,
    /// The broker that holds the lock, by the store's account. The holder may be down or cut off.
    pub lock_holder: Option<Name>,
    /// The last change of the lock.
    pub lock_event: EventId,
    /// The brokers that act as the primary, the latest last. All but the last have lost the lock, and do not know yet.
    pub primaries: Vec<Name>,
    /// The last event that changed `primaries`; [`EventId::ROOT`] before the first primary.
    pub primary_event: EventId,
    /// The number of duplicates that brokers and clients have suppressed.
    pub suppressed_duplicates: u64,
}

impl SharedStore {
    /// Whether the events so far come from brokers that share a store.
    pub fn is_in_use(&self) -> bool {
        self.node.is_some() || self.primary_event != EventId::ROOT
    }
}

impl ClusterState {
    /// Applies an event that only ActiveMQ has, or the stop of a node.
    pub(crate) fn apply_activemq(&mut self, event: &Event) {
        let store = &mut self.queueing.store;
        match event.kind {
            EventKind::StoreLockChanged { holder, held, .. } => {
                let other_holder = store.lock_holder.filter(|it| *it != holder);
                store.lock_holder = if held { Some(holder) } else { other_holder };
                (store.node, store.lock_event) = (Some(event.node), event.id);
            }
            EventKind::DuplicateSuppressed { .. } => store.suppressed_duplicates += 1,
            EventKind::PrimaryChanged { is_primary: true } => {
                store.primaries.push(event.node);
                store.primary_event = event.id;
                self.hand_over_queues(event);
            }
            EventKind::PrimaryChanged { is_primary: false } | EventKind::NodeStopped { .. }
                if store.primaries.contains(&event.node) =>
            {
                store.primaries.retain(|node| *node != event.node);
                store.primary_event = event.id;
                self.release_queues(event);
            }
            _ => {}
        }
    }

    /// A new primary serves the plan's queues, since it creates a queue at its first use. Any other queue exists only if
    /// the primary goes on to recover it.
    fn hand_over_queues(&mut self, event: &Event) {
        let cluster = &mut self.queueing;
        for name in cluster.queues.keys().copied().collect::<Vec<_>>() {
            let is_planned = cluster.router.topology.queue(name.as_str()).is_some();
            cluster.update(name, event, &self.nodes, |queue| match is_planned && queue.durable && !queue.deleted {
                true => {
                    queue.recover(event.node, 0);
                    queue.start_leader(event.node, 0);
                }
                false => queue.delete(),
            });
        }
    }

    /// Queues that are not durable end with their primary.
    fn release_queues(&mut self, event: &Event) {
        let cluster = &mut self.queueing;
        for name in cluster.queues.keys().copied().collect::<Vec<_>>() {
            cluster.update(name, event, &self.nodes, |queue| match queue.durable {
                true => queue.stop_leader(event.node),
                false => queue.delete_on(event.node),
            });
        }
    }
}

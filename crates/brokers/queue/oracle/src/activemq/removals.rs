//! Finds the removals that are certainly in the store, so that no later primary may undo them.
//!
//! The journal keeps the order of its records, and a primary enqueues a persistent message only when that is stored. So a
//! removal is stored once the same primary has enqueued a persistent message that was sent after the removal.

use std::collections::{BTreeMap, VecDeque};

use sorted::Map;
use trace::{Event, EventId, EventKind, Name};

use super::dead_letter_queue;
use crate::ledger::Ledger;

/// A queue and one of its entries.
type EntryKey = (Name, u64);

struct Removal {
    event: EventId,
    message: u64,
}

#[derive(Default)]
pub struct StoredRemovals {
    /// The removals of each primary that may not be stored yet, in order.
    pending: Map<Name, VecDeque<(EntryKey, Removal)>>,
    stored: BTreeMap<EntryKey, Removal>,
}

impl StoredRemovals {
    /// Needs the events of both brokers and clients.
    pub fn observe(&mut self, event: &Event, ledger: &Ledger) {
        match event.kind {
            EventKind::PrimaryChanged { .. } => drop(self.pending.remove(&event.node)),
            EventKind::MessageRemoved { queue, entry, message, .. } => {
                let removal = Removal { event: event.id, message };
                self.pending.entry(event.node).or_default().push_back(((queue, entry), removal));
            }
            // A dead letter is enqueued before it is stored.
            EventKind::MessageEnqueued { queue, message, .. }
                if queue != dead_letter_queue() && !ledger.context.is_non_durable_subscription(queue) =>
            {
                let life = ledger
                    .messages
                    .get(&message)
                    .filter(|life| ledger.context.is_persistent(life) && !ledger.context.is_from_program(life));
                if let Some((life, pending)) = life.zip(self.pending.get_mut(&event.node)) {
                    let count = pending.partition_point(|(_, removal)| removal.event < life.steps[0].event);
                    self.stored.extend(pending.drain(..count));
                }
            }
            _ => {}
        }
    }

    /// The event that removed the entry, if that removal is stored.
    pub fn find(&self, queue: Name, entry: u64) -> Option<EventId> {
        self.stored.get(&(queue, entry)).map(|removal| removal.event)
    }

    /// Forgets the removals of the messages that have no history any more.
    pub fn forget(&mut self, ledger: &Ledger) {
        self.stored.retain(|_, removal| ledger.messages.contains_key(&removal.message));
    }
}

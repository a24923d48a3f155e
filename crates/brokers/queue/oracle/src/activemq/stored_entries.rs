//! The part of `preconditions` that checks the journal of a shared store.
//!
//! - `enqueue/not-flushed`: a primary enqueues a persistent message only after a flush that follows the send.
//! - `recovery/incomplete`: a new primary recovers each such message that no primary has removed.
//!
//! Legal: the recovery of a broker that was frozen, and has lost the lock since it read the journal.
//! Not checked: dead letters, which are enqueued before they are stored.

use std::collections::{BTreeMap, BTreeSet};

use judge::Findings;
use sorted::Map;
use trace::{Event, EventId, EventKind, Name};

use super::dead_letter_queue;
use crate::broker::Problem;
use crate::ledger::Ledger;

#[derive(Default)]
pub(crate) struct StoredEntries {
    /// The last `StoreFlushed` of each writer.
    flushes: Map<Name, EventId>,
    /// For each queue, the message and the `MessageEnqueued` of each entry.
    queued: Map<Name, BTreeMap<u64, (u64, EventId)>>,
    /// A frozen primary may report an entry after its successor has removed it.
    removed: BTreeSet<(Name, u64)>,
}

impl StoredEntries {
    pub fn observe(&mut self, event: &Event, ledger: &Ledger, findings: &mut Findings) -> Option<Problem> {
        let (node, context) = (event.node, &ledger.context);
        match event.kind {
            EventKind::StoreFlushed { writer } => _ = self.flushes.insert(writer, event.id),
            EventKind::MessageRemoved { queue, entry, .. } => _ = self.removed.insert((queue, entry)),
            EventKind::QueueDeleted { queue, .. } => _ = self.queued.remove(&queue),
            EventKind::MessageEnqueued { queue, entry, message, .. }
                if queue != dead_letter_queue() && !context.is_non_durable_subscription(queue) =>
            {
                let life = ledger.messages.get(&message);
                let life = life.filter(|life| context.is_persistent(life) && !context.is_from_program(life))?;
                self.queued.entry(queue).or_default().insert(entry, (message, event.id));
                findings.count_check();
                let sent = life.steps[0].event;
                if self.flushes.get(&node).is_none_or(|flush| *flush < sent) {
                    let summary = format!("{queue}: {node} enqueues {} before the store has flushed it", life.label());
                    return Some(("enqueue/not-flushed", summary, sent));
                }
            }
            EventKind::QueueRecovered { queue, ref entries }
                if ledger.state.queueing.store.lock_holder == Some(node) =>
            {
                findings.count_check();
                let recovered: BTreeSet<u64> = entries.iter().map(|(entry, _)| *entry).collect();
                let is_missing = |entry: u64| !recovered.contains(&entry) && !self.removed.contains(&(queue, entry));
                let (_, (message, enqueued)) =
                    self.queued.get(&queue)?.iter().find(|(entry, _)| is_missing(**entry))?;
                let summary = format!("{queue}: {node} does not recover message {message}, which was stored");
                return Some(("recovery/incomplete", summary, *enqueued));
            }
            _ => {}
        }
        None
    }
}

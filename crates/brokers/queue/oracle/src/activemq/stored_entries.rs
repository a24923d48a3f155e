//! `enqueue/not-flushed`: a primary enqueues a persistent message only after a flush of the shared store that follows the send.
//!
//! Not checked: dead letters, which are enqueued before they are stored.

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
}

impl StoredEntries {
    pub fn observe(&mut self, event: &Event, ledger: &Ledger, findings: &mut Findings) -> Option<Problem> {
        let (node, context) = (event.node, &ledger.context);
        match event.kind {
            EventKind::StoreFlushed { writer } => _ = self.flushes.insert(writer, event.id),
            EventKind::MessageEnqueued { queue, message, .. }
                if queue != dead_letter_queue() && !context.is_non_durable_subscription(queue) =>
            {
                let life = ledger.messages.get(&message);
                let life = life.filter(|life| context.is_persistent(life) && !context.is_from_program(life))?;
                findings.count_check();
                let sent = life.steps[0].event;
                if self.flushes.get(&node).is_none_or(|flush| *flush < sent) {
                    let summary = format!("{queue}: {node} enqueues {} before the store has flushed it", life.label());
                    return Some(("enqueue/not-flushed", summary, sent));
                }
            }
            _ => {}
        }
        None
    }
}

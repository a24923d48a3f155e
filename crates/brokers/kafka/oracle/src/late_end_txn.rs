//! Finds the transactions during which a delayed EndTxn request of an earlier transaction reached a broker.
//!
//! With transactions version 1, such a request ends the current transaction, because both have the same producer epoch
//! (KAFKA-17754). A request from an earlier epoch must be refused, so it explains nothing and is not recorded.

use std::ops::Range;

use trace::{Event, EventId, EventKind, Name};

use crate::sparse::Table;

/// The last part of the signatures of the anomalies that a late EndTxn explains.
pub(crate) const SIGNATURE: &str = "late-end-txn";
/// The end of their summaries.
pub(crate) const EXPLANATION: &str = ": a delayed EndTxn of an earlier transaction ended this one (KAFKA-17754)";

/// Whether the event is the arrival of an EndTxn request.
pub(crate) fn is_end_txn_arrival(kind: &EventKind) -> bool {
    matches!(kind, EventKind::FrameDelivered(frame) if !frame.response && frame.api.as_str() == "EndTxn")
}

#[derive(Default)]
pub(crate) struct LateEndTxns {
    producers: Table<Name, ProducerHistory>,
}

struct ProducerHistory {
    /// The event that began the current producer epoch.
    initialized: EventId,
    /// The event that began the last transaction.
    began: EventId,
    /// For each affected transaction, the events from its beginning to that of the next one.
    affected: Vec<Range<EventId>>,
}

/// The end of a transaction that has no successor yet.
const UNBOUNDED: EventId = EventId(u64::MAX);

impl LateEndTxns {
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::ProducerInitialized { .. } => {
                let new = || ProducerHistory { initialized: event.id, began: EventId::ROOT, affected: Vec::new() };
                self.producers.entry(event.node).or_insert_with(new).initialized = event.id;
            }
            EventKind::TransactionBegan { .. } => {
                let Some(producer) = self.producers.get_mut(&event.node) else { return };
                producer.began = event.id;
                if let Some(last) = producer.affected.last_mut() {
                    last.end = last.end.min(event.id);
                }
            }
            EventKind::FrameDelivered(frame) if is_end_txn_arrival(&event.kind) => {
                let Some(producer) = self.producers.get_mut(&frame.peer) else { return };
                // The cause of a delivery is the event at which the frame was sent.
                let is_late = (producer.initialized..producer.began).contains(&event.cause);
                if is_late && producer.affected.last().is_none_or(|last| last.start != producer.began) {
                    producer.affected.push(producer.began..UNBOUNDED);
                }
            }
            _ => {}
        }
    }

    /// Whether the record that `producer` sent at the event `sent` belongs to an affected transaction.
    pub fn affects(&self, producer: Name, sent: EventId) -> bool {
        self.producers.get(&producer).is_some_and(|it| it.affected.iter().any(|events| events.contains(&sent)))
    }

    /// The producers with an affected transaction.
    pub fn producers(&self) -> impl Iterator<Item = Name> {
        self.producers.iter().filter(|(_, it)| !it.affected.is_empty()).map(|(name, _)| *name)
    }
}

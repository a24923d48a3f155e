//! Tracks the records on which consumers failed, and what they did about them.

use judge::{Abandoned, Abandonments, Resolution, RetryOrder, Success};
use sorted::{Map, Set};
use trace::{Abandonment, Event, EventId, EventKind, Name, Partition, StopReason};

use super::keys::NO_KEY;
use super::lineage::RecordId;
use super::records::Records;

/// The words for a record and for its key in [`RetryOrder`].
pub(crate) const NOUNS: (&str, &str) = ("record", "key");

/// A reader's failed attempts on one record.
#[derive(Clone, Copy)]
pub(crate) struct Failure {
    pub record: RecordId,
    pub offset: i64,
    pub attempts: u64,
    /// The number of processes that exited after an attempt.
    pub crashes: u64,
    /// The node of the last attempt, until its process ends.
    pub node: Option<Name>,
    /// The last attempt.
    pub event: EventId,
}

/// The failures of all readers before the verify phase.
#[derive(Default)]
pub(crate) struct Failures {
    /// By reader and record.
    pub abandonments: Abandonments<(Name, RecordId)>,
    /// The last record of each partition on which a reader failed, unless it gave the record up.
    pub latest: Map<(Name, Partition), Failure>,
    pub order: RetryOrder,
    /// Each reader with each topic to which it has copied a record for a later attempt.
    pub retry_topics: Set<(Name, Name)>,
}

impl Failures {
    /// `reader` is the group of the event's node, or the node itself.
    pub fn observe(&mut self, event: &Event, reader: Name) {
        match event.kind {
            EventKind::ProcessingFailed { partition, offset, sequence, producer, .. } => {
                let record = (producer, sequence);
                self.abandonments.on_failed(event, (reader, record));
                let earlier = self.latest.get(&(reader, partition)).filter(|it| it.record == record);
                let (attempts, crashes) = earlier.map_or((1, 0), |it| (it.attempts + 1, it.crashes));
                let failure = Failure { record, offset, attempts, crashes, node: Some(event.node), event: event.id };
                self.latest.insert((reader, partition), failure);
            }
            EventKind::RecordAbandoned { partition, sequence, producer, action, to, .. } => {
                self.abandonments.on_abandoned(event, (reader, (producer, sequence)), action, to);
                self.latest.remove(&(reader, partition));
                self.retry_topics.extend((action == Abandonment::Deferred).then_some((reader, to)));
            }
            EventKind::NodeStopped { reason } => {
                for failure in self.latest.values_mut().filter(|it| it.node == Some(event.node)) {
                    failure.node = None;
                    failure.crashes += u64::from(reason == StopReason::Exit && event.cause == failure.event);
                }
            }
            _ => {}
        }
    }

    /// The reader's last decision to give up on the record.
    pub fn abandoned(&self, reader: Name, record: RecordId) -> Option<&Abandoned> {
        self.abandonments.get((reader, record))
    }
}

impl Records {
    /// Notes a success on a record of `topic` for the order of processing. Call it before the record counts as processed.
    pub(crate) fn note_order(&mut self, reader: Name, id: RecordId, topic: Name, event: (EventId, u64)) {
        let original = self.failures.abandonments.retried_original((reader, id)).map(|(_, original)| original);
        let (producer, sequence) = original.unwrap_or(id);
        let earlier = self.resolve_abandoned(reader, (producer, sequence)).map(|it| it.fate);
        let is_repeated = matches!(earlier, Some(judge::Fate::Processed | judge::Fate::ProcessedAgain));
        let Some(record) = self.record(producer, sequence).filter(|it| it.key != NO_KEY && !is_repeated) else {
            return;
        };
        let (source, key, retried_in) =
            (self.partition(record.partition).topic, record.key.into(), original.map(|_| topic));
        self.failures.order.observe(Success { reader, source, producer, key, sequence, retried_in, event });
    }

    /// The result of the reader's attempts on a record and its copies; `None` unless it gave the record up.
    pub fn resolve_abandoned(&self, reader: Name, record: RecordId) -> Option<Resolution> {
        self.failures.abandonments.resolve((reader, record), &|(_, record)| self.successes(reader, record))
    }

    /// The number of times that the reader processed the record, up to 2.
    pub fn successes(&self, reader: Name, (producer, sequence): RecordId) -> usize {
        let index = self.readers.iter().position(|known| known.name == reader);
        let state = self.record(producer, sequence).zip(index).map(|(record, index)| self.read_state(record, index));
        state.map_or(0, |state| usize::from(state.processed) + usize::from(state.repeated))
    }
}

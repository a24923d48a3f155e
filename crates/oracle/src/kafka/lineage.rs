//! Tracks the input record from which a processor derived each output record.
//!
//! The cause of an output's `RecordSent` event is the `RecordProcessed` event of its input.

use sorted::Set;
use trace::{Event, EventId, EventRange, Name};

use crate::Context;
use crate::sparse::Table;

/// A record's producer and sequence number.
pub(crate) type RecordId = (Name, u64);

/// Maps the output records of processors to their input records.
#[derive(Default)]
pub(crate) struct Lineage {
    processors: Set<Name>,
    /// The record that each processor processed last.
    last: Table<Name, (EventId, RecordId)>,
    parents: Table<RecordId, RecordId>,
}

impl Lineage {
    pub fn new(context: &Context) -> Lineage {
        let processors = context.clients.iter().filter(|(_, spec)| spec.output.is_some()).map(|(name, _)| *name);
        Lineage { processors: processors.collect(), ..Lineage::default() }
    }

    /// Notes that a service processed records of `producer`.
    #[inline]
    pub fn on_processed(&mut self, range: EventRange<'_>, producer: Name) {
        let service = range.first().node;
        if self.processors.contains(&service)
            && let Some((processed_event, _, sequence)) = range.records().last()
        {
            self.last.insert(service, (processed_event, (producer, sequence)));
        }
    }

    /// Notes that a service sent its record `sequence`.
    #[inline]
    pub fn on_sent(&mut self, event: &Event, sequence: u64) {
        if let Some((_, parent)) =
            self.last.get(&event.node).filter(|(processed_event, _)| *processed_event == event.cause)
        {
            self.parents.insert((event.node, sequence), *parent);
        }
    }

    /// The input record from which a processor derived this one.
    pub fn parent(&self, record: RecordId) -> Option<RecordId> {
        self.parents.get(&record).copied()
    }

    /// The original record at the start of the chain; the record itself if no processor derived it.
    pub fn root(&self, record: RecordId) -> RecordId {
        std::iter::successors(Some(record), |record| self.parent(*record)).last().unwrap_or(record)
    }
}

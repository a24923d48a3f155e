//! Tracks the input record from which a processor derived each output record.
//!
//! The cause of an output's `RecordSent` event is the `RecordProcessed` event of its input.

use std::collections::VecDeque;

use judge::Context;
use sorted::Set;
use trace::{Event, EventId, EventRange, Name};

use crate::sparse::Table;

/// A record's producer and sequence number.
pub(crate) type RecordId = (Name, u64);

/// Maps the output records of processors to their input records.
#[derive(Default)]
pub(crate) struct Lineage {
    processors: Set<Name>,
    /// The records that each processor has processed, from the input of its last output on. A send that waits for metadata
    /// is reported after later records are processed.
    recent: Table<Name, VecDeque<(EventId, RecordId)>>,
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
        if self.processors.contains(&service) {
            let processed = range.records().map(|(event, _, sequence)| (event, (producer, sequence)));
            self.recent.entry(service).or_default().extend(processed);
        }
    }

    /// Notes that a service sent its record `sequence`.
    #[inline]
    pub fn on_sent(&mut self, event: &Event, sequence: u64) {
        if let Some(recent) = self.recent.get_mut(&event.node)
            && let Ok(index) = recent.binary_search_by_key(&event.cause, |(processed, _)| *processed)
        {
            self.parents.insert((event.node, sequence), recent[index].1);
            recent.drain(..index);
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

//! Holds the records of one producer, each with its outcome and its readers.

use trace::EventId;

use crate::accounting::Disposition;
use crate::readers::ReaderBits;
use crate::sparse::Sparse;

/// The outcome of a send, as the producer knows it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Outcome {
    /// Never sent: a gap in the sequence numbers.
    #[default]
    Unsent,
    Pending,
    Acked,
    Failed,
    Unknown,
    /// In the log, but its transaction was aborted. Set only at the end of the run.
    Aborted,
    /// Acknowledged during the verify phase, so the final read may have missed it.
    AckedLate,
}

/// The history of one record, from its producer to its readers.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Record {
    pub sent: EventId,
    pub sent_at: u64,
    pub resolved: EventId,
    pub resolved_at: u64,
    /// The acknowledged offset, or -1.
    pub offset: i64,
    /// The state for the first 64 readers. [`Records::read_state`](super::Records::read_state) covers all readers.
    pub readers: ReaderBits,
    /// The record's slot in [`Overflow`](crate::readers::Overflow).
    pub(super) overflow: u32,
    /// Whether any poll returned the record.
    pub polled: bool,
    pub partition: u32,
    pub key: u32,
    /// The number of offsets at which the final read found the record.
    pub copies: u32,
    pub outcome: Outcome,
    /// The producer's outcome, saved when `outcome` becomes `Aborted`.
    pub outcome_before_abort: Outcome,
    /// The lower 32 bits of the offset at which a service first processed the record.
    pub(super) first_processed: Option<u32>,
    /// Whether the record was sent again after an error.
    pub is_resent: bool,
    /// Whether one reader polled the record more than once.
    pub redelivered: bool,
    /// The state at the end of the run, if the record was acknowledged.
    pub disposition: Disposition,
    /// Whether the record is stored after one that its producer sent later.
    pub out_of_order: bool,
}

impl Record {
    /// The outcome that the producer saw, regardless of how the transaction ended.
    #[inline]
    pub fn producer_outcome(&self) -> Outcome {
        if self.outcome == Outcome::Aborted { self.outcome_before_abort } else { self.outcome }
    }

    /// Whether the first service that processed the record had it from its acknowledged offset.
    pub fn was_processed_at_its_offset(&self) -> bool {
        self.first_processed == Some(self.offset as u32) && self.overflow == 0
    }

    /// Whether its producer saw it acknowledged before the final read began.
    #[inline]
    pub fn was_acked(&self) -> bool {
        self.producer_outcome() == Outcome::Acked
    }
}

/// The history of one producer.
#[derive(Default)]
pub(crate) struct Sender {
    pub records: Sparse<Record>,
    /// The number of records sent, and of those still without an outcome.
    pub sent: usize,
    pub pending: usize,
    /// The events that stopped the producer's process. Records pending at such an event never get an outcome.
    pub(super) stops: Vec<EventId>,
}

impl Sender {
    /// The record with this sequence number, if it was sent.
    pub fn record(&self, sequence: u64) -> Option<&Record> {
        self.records.get(sequence).filter(|record| record.outcome != Outcome::Unsent)
    }

    /// The mutable version of [`Sender::record`].
    #[inline]
    pub fn record_mut(&mut self, sequence: u64) -> Option<&mut Record> {
        self.records.get_mut(sequence).filter(|record| record.outcome != Outcome::Unsent)
    }

    /// Sets the outcome of a pending record. Only the first outcome counts.
    #[inline]
    pub(super) fn resolve(
        &mut self,
        (event, at): (EventId, u64),
        sequence: u64,
        outcome: Outcome,
    ) -> Option<&mut Record> {
        let record = self.records.get_mut(sequence).filter(|record| record.outcome == Outcome::Pending)?;
        (record.resolved, record.resolved_at, record.outcome) = (event, at, outcome);
        self.pending -= 1;
        Some(record)
    }

    /// The event that last stopped the producer's process, or [`EventId::ROOT`].
    pub fn last_stop(&self) -> EventId {
        self.stops.last().copied().unwrap_or(EventId::ROOT)
    }

    /// Whether the producer's process stopped with `record` in flight, before its successor sent `later`. A broker may
    /// read the dead process's request from its socket after the successor's.
    pub fn was_in_flight_at_stop(&self, record: &Record, later: &Record) -> bool {
        record.outcome != Outcome::Acked && self.stops.iter().any(|stop| (record.sent..later.sent).contains(stop))
    }
}

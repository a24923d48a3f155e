//! Which transactions are open in a partition, and how those ended that a marker has closed (KIP-98).
//!
//! A reader of committed records reads below the first record whose fate is open (the last stable offset), and leaves out what was aborted.

use std::collections::BTreeMap;

use bytes::Bytes;
use wire::batch::{BatchHeader, EndTransactionMarker, MarkerKind};

use crate::{AppendError, AppendedBatch, Log, ProducerError};

/// A transaction that a marker has ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EndedTransaction {
    /// Its producer.
    pub producer_id: i64,
    /// Offset of its first record in this partition.
    pub first_offset: i64,
    /// Offset of its marker.
    pub last_offset: i64,
}

/// A partition's transactions, as the batches in its log left them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Transactions {
    /// Open ones: the offset of the first record, and the producer.
    open: BTreeMap<i64, i64>,
    /// Ended ones whose markers may not be committed yet.
    unsettled: Vec<EndedTransaction>,
    /// Aborted ones, by the offsets of their markers.
    aborted: Vec<EndedTransaction>,
    /// The epoch of the coordinator that wrote each producer's last marker.
    coordinators: BTreeMap<i64, i32>,
}

impl Transactions {
    /// Takes in a batch of a producer.
    pub fn apply(&mut self, batch: &AppendedBatch) {
        if let Some(marker) = batch.marker {
            self.coordinators.insert(batch.producer_id, marker.coordinator_epoch);
            self.end(batch, marker.kind);
        } else if batch.transactional && !batch.control && !self.is_open(batch.producer_id) {
            self.open.insert(batch.base_offset, batch.producer_id);
        }
    }

    fn end(&mut self, marker: &AppendedBatch, kind: MarkerKind) {
        let first = self.open.iter().find(|(_, producer)| **producer == marker.producer_id).map(|(first, _)| *first);
        // A marker may come twice: its coordinator cannot know whether the first one arrived.
        let Some(first_offset) = first else { return };
        self.open.remove(&first_offset);
        let (producer_id, last_offset) = (marker.producer_id, marker.last_offset);
        let ended = EndedTransaction { producer_id, first_offset, last_offset };
        self.unsettled.push(ended);
        if kind == MarkerKind::Abort {
            self.aborted.push(ended);
        }
    }

    /// Whether the producer has an open one.
    pub fn is_open(&self, producer_id: i64) -> bool {
        self.open.values().any(|producer| *producer == producer_id)
    }

    /// All below is committed: the markers there stay.
    pub fn settle(&mut self, high_watermark: i64) {
        self.unsettled.retain(|ended| ended.last_offset >= high_watermark);
    }

    /// The first offset whose fate is open.
    fn first_undecided(&self) -> Option<i64> {
        let unsettled = self.unsettled.iter().map(|ended| ended.first_offset);
        self.open.keys().next().copied().into_iter().chain(unsettled).min()
    }

    /// Aborted ones with records or markers in `from..to`.
    fn aborted_in(&self, from: i64, to: i64) -> impl Iterator<Item = &EndedTransaction> {
        let first = self.aborted.partition_point(|ended| ended.last_offset < from);
        self.aborted[first..].iter().filter(move |ended| ended.first_offset < to)
    }

    /// Forgets what lies below the log's start.
    pub fn forget_before(&mut self, start: i64) {
        self.aborted.retain(|ended| ended.last_offset >= start);
    }

    /// Forgets the coordinator of a producer that has been idle.
    pub fn forget(&mut self, producer_id: i64) {
        self.coordinators.remove(&producer_id);
    }

    /// Whether there is anything that the next start must know.
    pub fn is_empty(&self) -> bool {
        self.open.is_empty() && self.coordinators.is_empty()
    }

    /// For a snapshot: the first offset and the producer of each open one, and the coordinators' epochs.
    pub fn parts(&self) -> (&BTreeMap<i64, i64>, &BTreeMap<i64, i32>) {
        (&self.open, &self.coordinators)
    }

    /// From a snapshot.
    pub fn from_parts(open: BTreeMap<i64, i64>, coordinators: BTreeMap<i64, i32>) -> Transactions {
        Transactions { open, coordinators, ..Transactions::default() }
    }
}

/// Aborted transactions of a part of a log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Aborted(Vec<EndedTransaction>);

impl Aborted {
    /// Whether a batch belongs to one.
    pub fn holds(&self, batch: &BatchHeader) -> bool {
        let held = |ended: &EndedTransaction| {
            ended.producer_id == batch.producer_id
                && (ended.first_offset..ended.last_offset).contains(&batch.base_offset)
        };
        batch.is_transactional() && !batch.is_control() && self.0.iter().any(held)
    }
}

impl AppendedBatch {
    /// The same with its marker, which stands in its record and not in its header.
    pub(crate) fn with_marker(self, bytes: &Bytes) -> AppendedBatch {
        if !self.control {
            return self;
        }
        let first = wire::batch::record_iterator(bytes).ok().and_then(|mut records| records.next()?.ok());
        let marker = first.and_then(|record| EndTransactionMarker::from_record(&record).ok().flatten());
        AppendedBatch { marker, ..self }
    }
}

impl Log {
    /// Below it every record's fate is decided: what `isolation.level=read_committed` reads up to.
    pub fn last_stable_offset(&self) -> i64 {
        let undecided = self.producers.transactions.first_undecided();
        undecided.map_or(self.high_watermark, |first| first.clamp(self.start_offset(), self.high_watermark))
    }

    /// Aborted transactions with records in `from..to`.
    pub fn aborted_transactions(&self, from: i64, to: i64) -> Vec<EndedTransaction> {
        self.producers.transactions.aborted_in(from, to).copied().collect()
    }

    /// Whether a producer has an open transaction here, and the epoch of the coordinator that ended its last one.
    pub fn transaction_of(&self, producer_id: i64) -> (Option<i64>, Option<i32>) {
        let (open, coordinators) = self.producers.transactions.parts();
        let first = open.iter().find(|(_, producer)| **producer == producer_id).map(|(first, _)| *first);
        (first, coordinators.get(&producer_id).copied())
    }

    /// Whether a producer, given by id and epoch, has an open transaction here that began under this epoch.
    pub fn has_open_transaction(&self, (id, epoch): (i64, i16)) -> bool {
        self.transaction_of(id).0.is_some() && self.producers.get(id).is_some_and(|producer| producer.epoch == epoch)
    }

    pub(crate) fn all_aborted(&self) -> Aborted {
        Aborted(self.aborted_transactions(self.start_offset(), self.end_offset()))
    }

    /// Appends the marker that ends a producer's transaction.
    ///
    /// # Errors
    /// If a newer epoch of the producer, or a newer coordinator, has written here; otherwise see [`AppendError`].
    pub fn append_marker(
        &mut self,
        (producer_id, producer_epoch): (i64, i16),
        marker: EndTransactionMarker,
        leader_epoch: i32,
        now_ms: i64,
    ) -> Result<AppendedBatch, AppendError> {
        let (_, coordinator) = self.transaction_of(producer_id);
        if let Some(current) = coordinator.filter(|current| marker.coordinator_epoch < *current) {
            let found = marker.coordinator_epoch;
            return Err(ProducerError::CoordinatorFenced { producer_id, current, found }.into());
        }
        let has_flaw = self.config.flaws.sequences_outlive_aborts || self.config.flaws.markers_are_no_life;
        let before = self.producers.get(producer_id).filter(|_| has_flaw).cloned();
        let batch = marker.to_batch(self.end_offset(), leader_epoch, producer_id, producer_epoch, now_ms);
        let appended = self.append_as_coordinator(batch, leader_epoch, now_ms)?;
        if let Some(before) = before {
            self.producers.overlook_marker(producer_id, &before, marker.kind, self.config.flaws);
        }
        Ok(appended)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NONE: [(i64, i64); 0] = [];

    fn data(producer_id: i64, base_offset: i64) -> AppendedBatch {
        AppendedBatch {
            base_offset,
            last_offset: base_offset + 9,
            records: 10,
            leader_epoch: 0,
            crc: 0,
            producer_id,
            producer_epoch: 0,
            sequence: 0,
            max_timestamp: 0,
            bytes: 100,
            transactional: true,
            control: false,
            marker: None,
        }
    }

    fn ends(producer_id: i64, offset: i64, kind: MarkerKind) -> AppendedBatch {
        let marker = Some(EndTransactionMarker { kind, coordinator_epoch: 3 });
        AppendedBatch { last_offset: offset, records: 1, control: true, marker, ..data(producer_id, offset) }
    }

    fn aborted(transactions: &Transactions, from: i64, to: i64) -> Vec<(i64, i64)> {
        transactions.aborted_in(from, to).map(|it| (it.producer_id, it.first_offset)).collect()
    }

    #[test]
    fn the_oldest_open_transaction_holds_readers_back_until_its_marker_is_committed() {
        let mut transactions = Transactions::default();
        assert_eq!(transactions.first_undecided(), None);
        for batch in [data(1, 0), data(2, 10), data(1, 20), ends(1, 30, MarkerKind::Commit)] {
            transactions.apply(&batch);
        }
        assert_eq!(transactions.first_undecided(), Some(0), "the marker may still be cut off");
        transactions.settle(30);
        assert_eq!(transactions.first_undecided(), Some(0));
        transactions.settle(31);
        assert_eq!(transactions.first_undecided(), Some(10));
        transactions.apply(&ends(2, 31, MarkerKind::Abort));
        transactions.settle(32);
        assert_eq!(transactions.first_undecided(), None);
    }

    #[test]
    fn readers_are_told_of_the_aborted_transactions_that_lie_in_what_they_read() {
        let mut transactions = Transactions::default();
        for batch in [data(1, 0), data(2, 10), ends(2, 20, MarkerKind::Commit), ends(1, 21, MarkerKind::Abort)] {
            transactions.apply(&batch);
        }
        for batch in [data(2, 22), ends(2, 32, MarkerKind::Abort), ends(2, 33, MarkerKind::Abort)] {
            transactions.apply(&batch);
        }
        assert_eq!(aborted(&transactions, 0, 33), [(1, 0), (2, 22)], "the second marker ended nothing");
        assert_eq!(aborted(&transactions, 21, 22), [(1, 0)]);
        assert_eq!(aborted(&transactions, 22, 40), [(2, 22)]);
        assert_eq!(aborted(&transactions, 33, 40), NONE);
        transactions.forget_before(22);
        assert_eq!(aborted(&transactions, 0, 40), [(2, 22)]);
    }
}

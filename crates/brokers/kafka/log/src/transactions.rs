//! Tracks a partition's open and aborted transactions (KIP-98).
//!
//! A `read_committed` consumer reads only below the last stable offset, which is the first record of an undecided
//! transaction, and skips aborted records.

use std::collections::BTreeMap;

use bytes::Bytes;
use wire::batch::{BatchHeader, EndTransactionMarker, MarkerKind};

use crate::{AppendError, AppendedBatch, Log, ProducerError};

/// A transaction that was committed or aborted by a marker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EndedTransaction {
    /// Id of the transaction's producer.
    pub producer_id: i64,
    /// Offset of the transaction's first record in this partition.
    pub first_offset: i64,
    /// Offset of the marker.
    pub last_offset: i64,
}

/// A partition's transactions, derived from the batches in its log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Transactions {
    /// The producer id of each open transaction, by first offset.
    open: BTreeMap<i64, i64>,
    /// Ended transactions whose markers are not below the high watermark yet.
    unreplicated: Vec<EndedTransaction>,
    /// Aborted transactions, sorted by marker offset.
    aborted: Vec<EndedTransaction>,
    /// The epoch of the coordinator that wrote each producer's last marker.
    coordinator_epochs: BTreeMap<i64, i32>,
}

impl Transactions {
    /// Opens or ends a transaction for a producer's batch.
    pub fn apply(&mut self, batch: &AppendedBatch) {
        if let Some(marker) = batch.marker {
            self.coordinator_epochs.insert(batch.producer_id, marker.coordinator_epoch);
            self.end(batch, marker.kind);
        } else if batch.transactional && !batch.control && !self.is_open(batch.producer_id) {
            self.open.insert(batch.base_offset, batch.producer_id);
        }
    }

    fn end(&mut self, marker: &AppendedBatch, kind: MarkerKind) {
        let first = self.open.iter().find(|(_, producer)| **producer == marker.producer_id).map(|(first, _)| *first);
        // A coordinator may retry a marker, because it cannot know whether the first one arrived.
        let Some(first_offset) = first else { return };
        self.open.remove(&first_offset);
        let (producer_id, last_offset) = (marker.producer_id, marker.last_offset);
        let ended = EndedTransaction { producer_id, first_offset, last_offset };
        self.unreplicated.push(ended);
        if kind == MarkerKind::Abort {
            self.aborted.push(ended);
        }
    }

    /// Whether the producer has an open transaction.
    pub fn is_open(&self, producer_id: i64) -> bool {
        self.open.values().any(|producer| *producer == producer_id)
    }

    /// Releases the transactions whose markers are now committed, so that the last stable offset can advance.
    pub fn on_high_watermark(&mut self, high_watermark: i64) {
        self.unreplicated.retain(|ended| ended.last_offset >= high_watermark);
    }

    /// The first offset of any open or unreplicated transaction.
    fn first_unstable_offset(&self) -> Option<i64> {
        let unreplicated = self.unreplicated.iter().map(|ended| ended.first_offset);
        self.open.keys().next().copied().into_iter().chain(unreplicated).min()
    }

    /// The aborted transactions with records or markers in `from..to`.
    fn aborted_in(&self, from: i64, to: i64) -> impl Iterator<Item = &EndedTransaction> {
        let first = self.aborted.partition_point(|ended| ended.last_offset < from);
        self.aborted[first..].iter().filter(move |ended| ended.first_offset < to)
    }

    /// Removes the aborted transactions below the log start offset.
    pub fn truncate_from_start(&mut self, start: i64) {
        self.aborted.retain(|ended| ended.last_offset >= start);
    }

    /// Removes the coordinator epoch of an expired producer.
    pub fn remove_producer(&mut self, producer_id: i64) {
        self.coordinator_epochs.remove(&producer_id);
    }

    /// Whether there is nothing to store in a snapshot.
    pub fn is_empty(&self) -> bool {
        self.open.is_empty() && self.coordinator_epochs.is_empty()
    }

    /// The state for a snapshot: open transactions by first offset, and coordinator epochs by producer id.
    pub fn parts(&self) -> (&BTreeMap<i64, i64>, &BTreeMap<i64, i32>) {
        (&self.open, &self.coordinator_epochs)
    }

    /// Restores the state from a snapshot.
    pub fn from_parts(open: BTreeMap<i64, i64>, coordinator_epochs: BTreeMap<i64, i32>) -> Transactions {
        Transactions { open, coordinator_epochs, ..Transactions::default() }
    }
}

/// The aborted transactions in a range of a log.
#[derive(Clone, Debug, Default)]
pub(crate) struct AbortedTransactions(Vec<EndedTransaction>);

impl AbortedTransactions {
    /// Whether a data batch belongs to one of the transactions.
    pub fn contains(&self, batch: &BatchHeader) -> bool {
        let contains_batch = |ended: &EndedTransaction| {
            ended.producer_id == batch.producer_id
                && (ended.first_offset..ended.last_offset).contains(&batch.base_offset)
        };
        batch.is_transactional() && !batch.is_control() && self.0.iter().any(contains_batch)
    }
}

impl AppendedBatch {
    /// Fills in `marker` for a control batch. The marker is in the batch's record, not in its header.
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
    /// The offset below which all transactions are decided. Consumers with `isolation.level=read_committed` read up to
    /// it.
    pub fn last_stable_offset(&self) -> i64 {
        let undecided = self.producers.transactions.first_unstable_offset();
        undecided.map_or(self.high_watermark, |first| first.clamp(self.start_offset(), self.high_watermark))
    }

    /// Aborted transactions with records in `from..to`.
    pub fn aborted_transactions(&self, from: i64, to: i64) -> Vec<EndedTransaction> {
        self.producers.transactions.aborted_in(from, to).copied().collect()
    }

    /// The first offset of the producer's open transaction, and the coordinator epoch of its last marker.
    pub fn transaction_of(&self, producer_id: i64) -> (Option<i64>, Option<i32>) {
        let (open, coordinator_epochs) = self.producers.transactions.parts();
        let first = open.iter().find(|(_, producer)| **producer == producer_id).map(|(first, _)| *first);
        (first, coordinator_epochs.get(&producer_id).copied())
    }

    /// Whether the producer has an open transaction in this partition and `epoch` is its current epoch.
    pub fn has_open_transaction(&self, (id, epoch): (i64, i16)) -> bool {
        self.transaction_of(id).0.is_some() && self.producers.get(id).is_some_and(|producer| producer.epoch == epoch)
    }

    pub(crate) fn all_aborted(&self) -> AbortedTransactions {
        AbortedTransactions(self.aborted_transactions(self.start_offset(), self.end_offset()))
    }

    /// Appends the marker that ends a producer's transaction.
    ///
    /// # Errors
    /// If the producer epoch or the coordinator epoch is fenced. Otherwise see [`AppendError`].
    pub fn append_marker(
        &mut self,
        (producer_id, producer_epoch): (i64, i16),
        marker: EndTransactionMarker,
        leader_epoch: i32,
        now_ms: i64,
    ) -> Result<AppendedBatch, AppendError> {
        let (_, last_coordinator_epoch) = self.transaction_of(producer_id);
        if let Some(current) = last_coordinator_epoch.filter(|current| marker.coordinator_epoch < *current) {
            let found = marker.coordinator_epoch;
            return Err(ProducerError::CoordinatorFenced { producer_id, current, found }.into());
        }
        let has_flaw = self.config.flaws.sequences_outlive_aborts || self.config.flaws.markers_are_no_life;
        let before = self.producers.get(producer_id).filter(|_| has_flaw).cloned();
        let batch = marker.to_batch(self.end_offset(), leader_epoch, producer_id, producer_epoch, now_ms);
        let appended = self.append_as_coordinator(batch, leader_epoch, now_ms)?;
        if let Some(before) = before {
            self.producers.apply_marker_flaws(producer_id, &before, marker.kind, self.config.flaws);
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

    fn marker_batch(producer_id: i64, offset: i64, kind: MarkerKind) -> AppendedBatch {
        let marker = Some(EndTransactionMarker { kind, coordinator_epoch: 3 });
        AppendedBatch { last_offset: offset, records: 1, control: true, marker, ..data(producer_id, offset) }
    }

    fn aborted(transactions: &Transactions, from: i64, to: i64) -> Vec<(i64, i64)> {
        transactions.aborted_in(from, to).map(|it| (it.producer_id, it.first_offset)).collect()
    }

    #[test]
    fn first_unstable_offset_advances_only_when_the_marker_is_committed() {
        let mut transactions = Transactions::default();
        assert_eq!(transactions.first_unstable_offset(), None);
        for batch in [data(1, 0), data(2, 10), data(1, 20), marker_batch(1, 30, MarkerKind::Commit)] {
            transactions.apply(&batch);
        }
        assert_eq!(transactions.first_unstable_offset(), Some(0), "the marker may still be truncated");
        transactions.on_high_watermark(30);
        assert_eq!(transactions.first_unstable_offset(), Some(0));
        transactions.on_high_watermark(31);
        assert_eq!(transactions.first_unstable_offset(), Some(10));
        transactions.apply(&marker_batch(2, 31, MarkerKind::Abort));
        transactions.on_high_watermark(32);
        assert_eq!(transactions.first_unstable_offset(), None);
    }

    #[test]
    fn aborted_in_returns_the_transactions_that_overlap_the_range() {
        let mut transactions = Transactions::default();
        for batch in
            [data(1, 0), data(2, 10), marker_batch(2, 20, MarkerKind::Commit), marker_batch(1, 21, MarkerKind::Abort)]
        {
            transactions.apply(&batch);
        }
        for batch in [data(2, 22), marker_batch(2, 32, MarkerKind::Abort), marker_batch(2, 33, MarkerKind::Abort)] {
            transactions.apply(&batch);
        }
        assert_eq!(aborted(&transactions, 0, 33), [(1, 0), (2, 22)], "the second marker ended nothing");
        assert_eq!(aborted(&transactions, 21, 22), [(1, 0)]);
        assert_eq!(aborted(&transactions, 22, 40), [(2, 22)]);
        assert_eq!(aborted(&transactions, 33, 40), NONE);
        transactions.truncate_from_start(22);
        assert_eq!(aborted(&transactions, 0, 40), [(2, 22)]);
    }
}

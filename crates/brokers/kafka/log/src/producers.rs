//! Tracks idempotent producers so that a retry is not appended twice (KIP-98), like Kafka's `ProducerStateManager`.

use std::collections::BTreeMap;

use wire::batch::{MarkerKind, increment_sequence};

use crate::transactions::Transactions;
use crate::{AppendedBatch, LogFlaws, ProducerError};

/// Number of batches retained per producer: as many as a client may have in flight (KAFKA-5494).
pub const REMEMBERED_BATCHES: usize = 5;

/// The sequence numbers and offsets of a producer's batch, kept to detect retries.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct SequencedBatch {
    /// Sequence number of the first record.
    pub first_sequence: i32,
    /// Sequence number of the last record.
    pub last_sequence: i32,
    /// Offset of the first record.
    pub base_offset: i64,
    /// Offset of the last record.
    pub last_offset: i64,
    /// The largest timestamp, in ms.
    pub timestamp: i64,
}

/// One producer's epoch and most recent batches.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProducerState {
    /// The producer's epoch.
    pub epoch: i16,
    /// Largest timestamp of the producer's latest batch or marker, in ms. Expiration is measured from it.
    pub last_timestamp: i64,
    count: u8,
    batches: [SequencedBatch; REMEMBERED_BATCHES],
}

impl ProducerState {
    pub(crate) fn new(epoch: i16, last_timestamp: i64) -> ProducerState {
        ProducerState { epoch, last_timestamp, count: 0, batches: Default::default() }
    }

    /// The retained batches of the current epoch, oldest first.
    pub fn batches(&self) -> &[SequencedBatch] {
        &self.batches[..usize::from(self.count)]
    }

    /// The last sequence number in this epoch, or -1.
    pub fn last_sequence(&self) -> i32 {
        self.batches().last().map_or(-1, |batch| batch.last_sequence)
    }

    pub(crate) fn add_batch(&mut self, batch: SequencedBatch) {
        if usize::from(self.count) == REMEMBERED_BATCHES {
            self.batches.rotate_left(1);
        } else {
            self.count += 1;
        }
        self.batches[usize::from(self.count) - 1] = batch;
    }
}

/// The result of checking an idempotent producer's batch on the leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SequenceCheck {
    /// The batch is new and should be appended.
    Append,
    /// The batch repeats this earlier one, whose offsets go into the response.
    Duplicate(SequencedBatch),
}

/// The state of all producers of a partition, derived from their batches in the log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ProducerStates {
    producers: BTreeMap<i64, ProducerState>,
    pub(crate) transactions: Transactions,
}

impl ProducerStates {
    /// The state of one producer.
    pub fn get(&self, producer_id: i64) -> Option<&ProducerState> {
        self.producers.get(&producer_id)
    }

    /// Iterates over the producers in order of id.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (i64, &ProducerState)> {
        self.producers.iter().map(|(id, state)| (*id, state))
    }

    pub(crate) fn insert(&mut self, producer_id: i64, state: ProducerState) {
        self.producers.insert(producer_id, state);
    }

    /// Checks the epoch and sequence of a batch that a client sent to the leader. An unknown producer may start at any
    /// sequence number, because its earlier batches may have been deleted or its state may have expired.
    ///
    /// # Errors
    /// If the epoch is fenced, or the batch neither continues the sequence nor repeats a retained batch.
    pub fn check(&self, batch: &AppendedBatch) -> Result<SequenceCheck, ProducerError> {
        let Some(state) = self.producers.get(&batch.producer_id) else { return Ok(SequenceCheck::Append) };
        let AppendedBatch { producer_id, producer_epoch, sequence, .. } = *batch;
        if producer_epoch < state.epoch {
            let (current, found) = (state.epoch, producer_epoch);
            return Err(ProducerError::InvalidProducerEpoch { producer_id, current, found });
        }
        let mut last = -1;
        if producer_epoch == state.epoch {
            let is_same_batch =
                |old: &&SequencedBatch| old.first_sequence == sequence && old.last_sequence == batch.last_sequence();
            if let Some(old) = state.batches().iter().find(is_same_batch) {
                return Ok(SequenceCheck::Duplicate(*old));
            }
            last = state.last_sequence();
        }
        // Sequences start at 0 in a new epoch, including one that a marker introduced.
        let expected = if last == -1 { 0 } else { increment_sequence(last, 1) };
        if sequence == expected {
            Ok(SequenceCheck::Append)
        } else {
            Err(ProducerError::OutOfOrderSequence { producer_id, last, found: sequence })
        }
    }

    /// Updates the state for a batch in the log, without validation: the leader has already checked it.
    pub fn apply(&mut self, batch: &AppendedBatch) {
        if batch.producer_id < 0 {
            return;
        }
        let AppendedBatch { producer_epoch, max_timestamp, .. } = *batch;
        let state = self
            .producers
            .entry(batch.producer_id)
            .or_insert_with(|| ProducerState::new(producer_epoch, max_timestamp));
        if state.epoch != producer_epoch {
            *state = ProducerState::new(producer_epoch, max_timestamp);
        }
        // Markers also postpone the producer's expiration (KAFKA-9144).
        state.last_timestamp = max_timestamp;
        if batch.is_sequenced() && batch.sequence >= 0 {
            state.add_batch(SequencedBatch {
                first_sequence: batch.sequence,
                last_sequence: batch.last_sequence(),
                base_offset: batch.base_offset,
                last_offset: batch.last_offset,
                timestamp: max_timestamp,
            });
        }
        self.transactions.apply(batch);
    }

    /// Applies the flaws `markers_are_no_life` and `sequences_outlive_aborts` by restoring state from before the
    /// marker.
    pub(crate) fn apply_marker_flaws(
        &mut self,
        producer_id: i64,
        before: &ProducerState,
        kind: MarkerKind,
        flaws: LogFlaws,
    ) {
        let Some(state) = self.producers.get_mut(&producer_id) else { return };
        if flaws.markers_are_no_life {
            state.last_timestamp = before.last_timestamp;
        }
        if flaws.sequences_outlive_aborts && kind == MarkerKind::Abort {
            (state.count, state.batches) = (before.count, before.batches);
        }
    }

    /// Removes producers whose latest batch is at least `expiration_ms` old, unless they have an open transaction.
    pub fn expire(&mut self, now_ms: i64, expiration_ms: i64) {
        let transactions = &mut self.transactions;
        self.producers.retain(|id, state| {
            let is_retained = now_ms.saturating_sub(state.last_timestamp) < expiration_ms || transactions.is_open(*id);
            if !is_retained {
                transactions.remove_producer(*id);
            }
            is_retained
        });
    }

    /// Drops all but each producer's last batch when a log is opened, because Kafka's snapshots store only that one. A
    /// retry of an earlier batch is then out of order.
    pub(crate) fn keep_last_batches(&mut self) {
        for state in self.producers.values_mut() {
            if let Some(last) = state.batches().last().copied() {
                (state.count, state.batches) = (0, Default::default());
                state.add_batch(last);
            }
        }
    }

    /// Removes all producers and transactions.
    pub fn clear(&mut self) {
        *self = ProducerStates::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PRODUCER: i64 = 9;

    fn batch(epoch: i16, sequence: i32, records: i32, base_offset: i64) -> AppendedBatch {
        AppendedBatch {
            base_offset,
            last_offset: base_offset + i64::from(records) - 1,
            records: records as u32,
            leader_epoch: 0,
            crc: 0,
            producer_id: PRODUCER,
            producer_epoch: epoch,
            sequence,
            max_timestamp: 1000,
            bytes: 100,
            transactional: false,
            control: false,
            marker: None,
        }
    }

    fn marker(epoch: i16) -> AppendedBatch {
        AppendedBatch { control: true, transactional: true, ..batch(epoch, -1, 1, 500) }
    }

    /// Applies the `written` batches and checks `incoming`. Each tuple is (epoch, sequence, records).
    fn check(written: &[(i16, i32, i32)], incoming: (i16, i32, i32)) -> Result<SequenceCheck, ProducerError> {
        let mut producers = ProducerStates::default();
        let mut offset = 0;
        for (epoch, sequence, records) in written {
            producers.apply(&batch(*epoch, *sequence, *records, offset));
            offset += i64::from(*records);
        }
        producers.check(&batch(incoming.0, incoming.1, incoming.2, offset))
    }

    fn out_of_order(last: i32, found: i32) -> Result<SequenceCheck, ProducerError> {
        Err(ProducerError::OutOfOrderSequence { producer_id: PRODUCER, last, found })
    }

    fn duplicate_base_offset(result: Result<SequenceCheck, ProducerError>) -> i64 {
        match result {
            Ok(SequenceCheck::Duplicate(old)) => old.base_offset,
            other => panic!("expected a duplicate: {other:?}"),
        }
    }

    #[test]
    fn a_batch_must_continue_the_sequence() {
        assert_eq!(check(&[(0, 0, 10)], (0, 10, 5)), Ok(SequenceCheck::Append));
        assert_eq!(check(&[(0, 0, 10)], (0, 11, 5)), out_of_order(9, 11));
    }

    #[test]
    fn an_unknown_producer_may_start_at_any_sequence() {
        assert_eq!(check(&[], (3, 77, 1)), Ok(SequenceCheck::Append));
    }

    #[test]
    fn a_retry_of_any_of_the_last_five_batches_is_a_duplicate() {
        let written: Vec<_> = (0..7).map(|n| (0, n * 10, 10)).collect();
        for n in 2..7 {
            assert_eq!(duplicate_base_offset(check(&written, (0, n * 10, 10))), i64::from(n * 10));
        }
        assert_eq!(check(&written, (0, 10, 10)), out_of_order(69, 10));
    }

    #[test]
    fn only_the_last_batch_is_deduplicated_after_a_restart() {
        let mut producers = ProducerStates::default();
        (0..3).for_each(|n| producers.apply(&batch(0, n * 10, 10, i64::from(n) * 10)));
        producers.keep_last_batches();
        assert_eq!(producers.check(&batch(0, 10, 10, 30)), out_of_order(29, 10));
        assert_eq!(duplicate_base_offset(producers.check(&batch(0, 20, 10, 30))), 20);
        assert_eq!(producers.check(&batch(0, 30, 10, 30)), Ok(SequenceCheck::Append));
    }

    #[test]
    fn a_partial_retry_is_out_of_order() {
        assert_eq!(check(&[(0, 0, 10)], (0, 0, 5)), out_of_order(9, 0));
    }

    #[test]
    fn sequences_wrap_from_the_largest_number_to_zero() {
        assert_eq!(check(&[(0, i32::MAX, 1)], (0, 0, 4)), Ok(SequenceCheck::Append));
        assert_eq!(check(&[(0, i32::MAX - 1, 4)], (0, 2, 4)), Ok(SequenceCheck::Append));
        assert_eq!(duplicate_base_offset(check(&[(0, i32::MAX - 1, 4), (0, 2, 4)], (0, i32::MAX - 1, 4))), 0);
    }

    #[test]
    fn a_new_epoch_begins_at_zero_and_fences_the_old() {
        assert_eq!(check(&[(0, 0, 10)], (1, 0, 1)), Ok(SequenceCheck::Append));
        assert_eq!(check(&[(0, 0, 10)], (1, 10, 1)), out_of_order(-1, 10));
        let fenced = ProducerError::InvalidProducerEpoch { producer_id: PRODUCER, current: 1, found: 0 };
        assert_eq!(check(&[(0, 0, 10), (1, 0, 1)], (0, 10, 1)), Err(fenced));
        // A batch of the old epoch is not a duplicate in the new epoch.
        assert_eq!(check(&[(0, 0, 10), (1, 0, 1)], (1, 0, 10)), out_of_order(0, 0));
    }

    #[test]
    fn a_marker_of_a_higher_epoch_fences_too() {
        let mut producers = ProducerStates::default();
        producers.apply(&batch(0, 0, 10, 0));
        producers.apply(&marker(1));
        assert!(producers.check(&batch(0, 10, 1, 501)).is_err());
        assert_eq!(producers.check(&batch(1, 0, 1, 501)), Ok(SequenceCheck::Append));
        assert!(producers.check(&batch(1, 5, 1, 501)).is_err());
    }

    #[test]
    fn a_marker_of_the_same_epoch_leaves_the_sequence_alone() {
        let mut producers = ProducerStates::default();
        producers.apply(&batch(0, 0, 10, 0));
        producers.apply(&marker(0));
        assert_eq!(producers.check(&batch(0, 10, 1, 501)), Ok(SequenceCheck::Append));
    }

    #[test]
    fn an_idle_producer_expires_and_may_then_start_at_any_sequence() {
        let mut producers = ProducerStates::default();
        producers.apply(&batch(0, 0, 10, 0));
        producers.expire(1000 + 99, 100);
        assert!(producers.check(&batch(0, 5, 1, 10)).is_err());
        producers.expire(1000 + 100, 100);
        assert_eq!(producers.check(&batch(0, 5, 1, 10)), Ok(SequenceCheck::Append));
    }

    #[test]
    fn batches_without_a_producer_id_add_no_state() {
        let mut producers = ProducerStates::default();
        producers.apply(&AppendedBatch { producer_id: -1, sequence: -1, ..batch(-1, -1, 10, 0) });
        assert_eq!(producers, ProducerStates::default());
    }
}

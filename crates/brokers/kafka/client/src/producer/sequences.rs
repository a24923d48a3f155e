//! Tracks an idempotent producer's sequence numbers in one partition (KIP-98, KIP-360).

use wire::batch::increment_sequence;

/// Identifies a producer to the brokers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProducerIdAndEpoch {
    pub(crate) id: i64,
    pub(crate) epoch: i16,
}

/// The sequence numbers of one batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct SequenceRange {
    /// The producer id and epoch under which the numbers were assigned.
    pub(crate) id_and_epoch: ProducerIdAndEpoch,
    /// The first record's sequence number.
    pub(crate) base: i32,
    /// The number of records.
    pub(crate) records: i32,
}

impl SequenceRange {
    /// The last record's sequence number.
    pub(crate) fn last(self) -> i32 {
        increment_sequence(self.base, self.records - 1)
    }

    /// The first sequence number after the range.
    pub(crate) fn next(self) -> i32 {
        increment_sequence(self.base, self.records)
    }
}

/// The assigned and acknowledged sequence numbers of one partition, like Java's `TxnPartitionEntry`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Sequences {
    id_and_epoch: Option<ProducerIdAndEpoch>,
    next: i32,
    /// -1 before the first acknowledgement.
    last_acked: i32,
    /// The sequence number after a batch whose outcome is unknown. No new numbers are assigned until that is resolved.
    unresolved: Option<i32>,
}

impl Sequences {
    /// The state before the producer has an id.
    pub(crate) const NEW: Sequences = Sequences { id_and_epoch: None, next: 0, last_acked: -1, unresolved: None };

    /// Restarts at sequence number 0 under a new id or epoch.
    pub(crate) fn restart(&mut self, id_and_epoch: ProducerIdAndEpoch) {
        *self = Sequences { id_and_epoch: Some(id_and_epoch), ..Sequences::NEW };
    }

    /// As [`Sequences::restart`], but the first batch ever gets the number `first`. A broker accepts any number from a
    /// producer that it does not know.
    pub(crate) fn start(&mut self, id_and_epoch: ProducerIdAndEpoch, first: i32) {
        let next = if self.id_and_epoch.is_none() { first } else { 0 };
        *self = Sequences { id_and_epoch: Some(id_and_epoch), next, ..Sequences::NEW };
    }

    /// Whether the numbers belong to an id or epoch other than `current`.
    pub(crate) fn is_stale(&self, current: ProducerIdAndEpoch) -> bool {
        self.id_and_epoch != Some(current)
    }

    /// The sequence number after a batch whose outcome is unknown.
    pub(crate) fn unresolved(&self) -> Option<i32> {
        self.unresolved
    }

    /// Assigns sequence numbers to a batch.
    ///
    /// # Panics
    /// Before the first call of [`Sequences::restart`].
    pub(crate) fn assign(&mut self, records: i32) -> SequenceRange {
        let id_and_epoch = self.id_and_epoch.expect("sequence numbers need a producer id");
        let range = SequenceRange { id_and_epoch, base: self.next, records };
        self.next = range.next();
        range
    }

    /// Records that a batch was acknowledged.
    pub(crate) fn acknowledge(&mut self, range: SequenceRange) {
        // Responses from two leaders may arrive out of order.
        if Some(range.id_and_epoch) == self.id_and_epoch && !self.is_acked(range.last()) {
            self.last_acked = range.last();
        }
    }

    /// Whether this number or a later one was acknowledged. Numbers wrap, so "later" means less than half the range
    /// ahead.
    fn is_acked(&self, number: i32) -> bool {
        self.last_acked != -1 && (self.last_acked.wrapping_sub(number) & i32::MAX) < 1 << 30
    }

    /// Whether any batch was acknowledged under the current id and epoch.
    pub(crate) fn has_acked(&self) -> bool {
        self.last_acked != -1
    }

    /// Whether `base` directly follows the last acknowledged number.
    pub(crate) fn is_next(&self, base: i32) -> bool {
        base == increment_sequence(self.last_acked, 1)
    }

    /// Records that a batch was abandoned, and may or may not be in the log.
    pub(crate) fn mark_unresolved(&mut self, range: SequenceRange) {
        if Some(range.id_and_epoch) == self.id_and_epoch {
            self.unresolved = Some(self.unresolved.map_or(range.next(), |earlier| earlier.max(range.next())));
        }
    }

    /// The flaw `reuses_lost_sequences`: continues after the last acknowledged number.
    pub(crate) fn reuse_lost(&mut self) {
        self.next = increment_sequence(self.last_acked, 1);
        self.unresolved = None;
    }

    /// Call once all sequenced batches are complete. Returns whether numbering can continue: an unresolved batch is in
    /// the log if the batches after it were acknowledged. Otherwise there may be a gap.
    pub(crate) fn try_resolve(&mut self) -> bool {
        if self.unresolved.is_some() && self.is_next(self.next) {
            self.unresolved = None;
        }
        self.unresolved.is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID_AND_EPOCH: ProducerIdAndEpoch = ProducerIdAndEpoch { id: 7, epoch: 0 };

    fn sequences() -> Sequences {
        let mut sequences = Sequences::NEW;
        sequences.restart(ID_AND_EPOCH);
        sequences
    }

    #[test]
    fn batches_are_numbered_without_gaps() {
        let mut sequences = sequences();
        assert_eq!([3, 2, 1].map(|records| sequences.assign(records).base), [0, 3, 5]);
        assert!(sequences.is_next(0));
        sequences.acknowledge(SequenceRange { id_and_epoch: ID_AND_EPOCH, base: 0, records: 3 });
        assert!(sequences.is_next(3) && !sequences.is_next(0));
    }

    #[test]
    fn a_late_acknowledgement_of_an_earlier_batch_changes_nothing() {
        let mut sequences = sequences();
        let (first, second) = (sequences.assign(2), sequences.assign(2));
        sequences.acknowledge(second);
        sequences.acknowledge(first);
        assert!(sequences.is_next(4) && sequences.is_acked(first.base) && !sequences.is_acked(4));
    }

    #[test]
    fn numbers_wrap_to_zero() {
        let range = SequenceRange { id_and_epoch: ID_AND_EPOCH, base: i32::MAX - 1, records: 3 };
        assert_eq!((range.last(), range.next()), (0, 1));
    }

    #[test]
    fn an_unresolved_batch_is_resolved_by_the_acknowledgement_of_the_next() {
        let mut sequences = sequences();
        let (unknown, after) = (sequences.assign(2), sequences.assign(1));
        sequences.mark_unresolved(unknown);
        assert!(!sequences.try_resolve(), "there may be a sequence gap");
        sequences.acknowledge(after);
        assert!(sequences.try_resolve());
    }

    #[test]
    fn an_acknowledgement_under_an_old_epoch_is_ignored() {
        let mut sequences = sequences();
        let old = sequences.assign(2);
        sequences.restart(ProducerIdAndEpoch { id: 7, epoch: 1 });
        sequences.acknowledge(old);
        assert!(sequences.is_next(0));
    }
}

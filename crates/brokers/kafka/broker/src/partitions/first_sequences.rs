//! Keeps the order of a transaction's first batches in a partition, like Kafka's `VerificationStateEntry`.
//!
//! A log accepts any first sequence number from a producer that it does not know. If the verification of a batch fails
//! with a retriable error, the next batch in flight could therefore overtake it (KAFKA-14884).

use sorted::Map;

/// The lowest sequence number that each producer has sent to a leader without opening a transaction there.
#[derive(Default)]
pub struct FirstSequences {
    leader_epoch: i32,
    /// The producer's epoch and the sequence number, by producer id.
    lowest: Map<i64, (i16, i32)>,
}

impl FirstSequences {
    /// Notes a batch that needs verification.
    pub fn record(&mut self, leader_epoch: i32, (id, epoch): (i64, i16), sequence: i32) {
        // Another leader may have appended the batches since.
        if leader_epoch != self.leader_epoch {
            *self = FirstSequences { leader_epoch, ..FirstSequences::default() };
        }
        let is_lower = |old: &(i16, i32)| epoch > old.0 || (epoch == old.0 && sequence < old.1);
        if self.lowest.get(&id).is_none_or(is_lower) {
            self.lowest.insert(id, (epoch, sequence));
        }
    }

    /// Whether a batch with this sequence number would overtake an earlier one.
    pub fn overtakes(&self, leader_epoch: i32, id: i64, sequence: i32) -> bool {
        leader_epoch == self.leader_epoch && self.lowest.get(&id).is_some_and(|(_, lowest)| sequence > *lowest)
    }

    /// Removes a producer whose batch or marker was appended.
    pub fn remove(&mut self, id: i64) {
        self.lowest.remove(&id);
    }
}

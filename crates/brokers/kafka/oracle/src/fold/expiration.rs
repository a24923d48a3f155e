//! Decides whether a broker may have forgotten a producer (`ProducerStateManager.isProducerExpired`).

use judge::Context;

use super::{Batch, PartitionFold, World};

const NANOS_PER_MILLI: i64 = 1_000_000;

impl PartitionFold {
    /// Records the timestamp of a batch, from its age at the time `at`.
    pub(super) fn note_timestamp(&mut self, base: i64, epoch: i32, age_ms: i64, at: u64) {
        // Both the timestamp and the broker's time are rounded down to milliseconds.
        let age = age_ms.saturating_add(1).saturating_mul(NANOS_PER_MILLI);
        let timestamp = at.cast_signed().saturating_sub(age);
        // A leader that lost the end of its log writes the same offsets again in the same epoch.
        let oldest = self.timestamps.entry((base, epoch)).or_insert(timestamp);
        *oldest = timestamp.min(*oldest);
    }
}

impl World {
    /// Whether the producer may have expired by the time `at`, while one of `batches` was its last in the partition.
    ///
    /// A batch counts as old as the run if its timestamp is not traced, or if a wrong clock has made its age uncertain.
    pub fn may_have_expired<'a>(
        &self,
        context: &Context,
        partition: &PartitionFold,
        mut batches: impl Iterator<Item = &'a Batch>,
        at: u64,
    ) -> bool {
        let expiration = context.producer_id_expiration_ns.cast_signed();
        batches.any(|batch| {
            let traced = partition.timestamps.get(&(batch.base, batch.epoch)).copied().unwrap_or(0);
            let timestamp = if self.has_wrong_clock { traced.min(0) } else { traced };
            expiration > 0 && at.cast_signed().saturating_sub(timestamp) >= expiration
        })
    }
}

//! Compares the offsets that a coordinator loads with those that its predecessor had in memory.
//!
//! Not compared: offsets after a transactional commit, whose marker reaches the log before it reaches the coordinator.

use host::StoreState;
use trace::Partition;

use super::coordinator::{GroupCoordinator, Shard};
use crate::coordinator::history::ShardHistory;
use crate::util::OFFSETS_TOPIC;

/// Hashes the keys of the committed offsets, and their values. An offset is deleted from memory before its tombstone is written, so
/// only states with the same keys are comparable.
fn hash_offsets(shard: &Shard) -> (u64, u64) {
    let offsets = || shard.groups.iter().flat_map(|(name, group)| group.offsets.all().iter().map(move |it| (name, it)));
    let keys = offsets().map(|(name, (partition, _))| (name, partition));
    let values = offsets().map(|(name, (partition, committed))| (name, partition, &committed.value));
    (StoreState::hash_all(keys), StoreState::hash_all(values))
}

impl GroupCoordinator {
    /// Notes a commit that the log may have although it is not in memory.
    pub fn on_unapplied_commit(&self, index: i32) {
        if let Some(shard) = self.shards.borrow_mut().get_mut(&index) {
            shard.has_unapplied_commit = true;
        }
    }

    /// Records the offsets of a partition of `__consumer_offsets`, if they include every commit in its log.
    pub fn record_offsets(&self, index: i32) {
        if let Some(history) = ShardHistory::at_log_end(&self.partitions, Partition::new(OFFSETS_TOPIC, index))
            && let Some(shard) = self.shards.borrow().get(&index)
            && shard.loaded
            && !shard.has_unapplied_commit
            && shard.groups.values().all(|group| group.offsets.is_stable())
        {
            let (keys, values) = hash_offsets(shard);
            history.record(keys, values);
        }
    }

    /// Checks the offsets of a partition that was just loaded.
    pub(super) fn check_loaded_offsets(&self, partition: Partition, shard: &Shard) {
        if let Some(history) = ShardHistory::at_log_end(&self.partitions, partition) {
            let (keys, values) = hash_offsets(shard);
            history.check_load(keys, values);
        }
    }
}

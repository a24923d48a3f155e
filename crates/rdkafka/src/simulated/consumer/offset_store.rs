//! Tracks the stored and committed offsets of the partitions that the application has assigned.

use std::collections::{BTreeMap, BTreeSet};

use ::client::CommitOffset;
use trace::{Name, Partition};

use crate::simulated::error::RDKafkaErrorCode;

pub type Offsets = BTreeMap<Partition, CommitOffset>;

/// The offsets of one assigned partition.
#[derive(Clone, Copy, Default)]
pub struct PartitionOffsets {
    pub stored: Option<CommitOffset>,
    pub committed: Option<CommitOffset>,
    /// The offset after the last delivered record; `None` after an assignment or a seek.
    pub position: Option<i64>,
}

impl PartitionOffsets {
    /// The stored offset, if it is after the committed one. Leader epochs decide first if both are known.
    fn uncommitted(&self) -> Option<CommitOffset> {
        let is_after = |stored: &CommitOffset, committed: CommitOffset| {
            let has_epochs = stored.leader_epoch >= 0 && committed.leader_epoch >= 0;
            let key = |it: &CommitOffset| (has_epochs.then_some(it.leader_epoch), it.offset);
            key(stored) > key(&committed)
        };
        self.stored.filter(|stored| self.committed.is_none_or(|committed| is_after(stored, committed)))
    }
}

/// The application's assignment, with each partition's offsets.
#[derive(Default)]
pub struct OffsetStore {
    assigned: BTreeMap<Partition, PartitionOffsets>,
    /// The topics of all partitions that were ever assigned.
    known_topics: BTreeSet<Name>,
}

impl OffsetStore {
    pub fn partitions(&self) -> Vec<Partition> {
        self.assigned.keys().copied().collect()
    }

    pub fn get(&self, partition: Partition) -> Option<PartitionOffsets> {
        self.assigned.get(&partition).copied()
    }

    /// The offsets of an assigned partition, or librdkafka's error for any other.
    pub fn get_mut(&mut self, partition: Partition) -> Result<&mut PartitionOffsets, RDKafkaErrorCode> {
        let is_known = self.known_topics.contains(&partition.topic);
        let error = if is_known { RDKafkaErrorCode::State } else { RDKafkaErrorCode::UnknownPartition };
        self.assigned.get_mut(&partition).ok_or(error)
    }

    pub fn assign(&mut self, partition: Partition) {
        self.known_topics.insert(partition.topic);
        self.assigned.insert(partition, PartitionOffsets::default());
    }

    /// Removes partitions, and returns their uncommitted offsets.
    pub fn unassign(&mut self, partitions: &[Partition]) -> Offsets {
        let remove = |partition: &Partition| Some((*partition, self.assigned.remove(partition)?.uncommitted()?));
        partitions.iter().filter_map(remove).collect()
    }

    pub fn uncommitted(&self) -> Offsets {
        self.assigned.iter().filter_map(|(partition, offsets)| Some((*partition, offsets.uncommitted()?))).collect()
    }

    pub fn on_committed(&mut self, committed: &Offsets) {
        for (partition, offset) in committed {
            if let Some(offsets) = self.assigned.get_mut(partition) {
                offsets.committed = Some(*offset);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_offset_is_uncommitted_only_if_it_is_after_the_committed_one() {
        let is_uncommitted = |(offset, leader_epoch)| {
            let committed = Some(CommitOffset { offset: 10, leader_epoch: 2 });
            let stored = Some(CommitOffset { offset, leader_epoch });
            PartitionOffsets { stored, committed, position: None }.uncommitted().is_some()
        };
        let stored = [(11, -1), (10, -1), (9, -1), (10, 2), (5, 3), (20, 1)];
        assert_eq!(stored.map(is_uncommitted), [true, false, false, false, true, false]);
    }

    #[test]
    fn an_unassigned_partition_returns_its_offset_and_accepts_no_other() {
        let (mut store, partition) = (OffsetStore::default(), Partition::new("orders", 0));
        let offset = CommitOffset { offset: 3, leader_epoch: -1 };
        assert_eq!(store.get_mut(partition).err(), Some(RDKafkaErrorCode::UnknownPartition));
        store.assign(partition);
        store.get_mut(partition).unwrap().stored = Some(offset);
        assert_eq!(store.unassign(&[partition]), Offsets::from([(partition, offset)]));
        assert_eq!(store.get_mut(partition).err(), Some(RDKafkaErrorCode::State));
    }
}

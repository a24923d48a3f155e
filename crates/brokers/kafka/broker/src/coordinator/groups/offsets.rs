//! Tracks a group's committed offsets, pending commits and transactional commits.

use sorted::{Map, Set};
use trace::{Name, Partition};

use super::context::RequestId;
use super::records::OffsetValue;

/// A committed offset and the position of its record.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CommittedOffset {
    pub value: OffsetValue,
    /// The record's offset in `__consumer_offsets`.
    pub at: i64,
}

/// An offset committed within a transaction that is still open.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StagedOffset {
    pub committed: CommittedOffset,
    /// The committing member's id; empty if unknown.
    pub member: Name,
    /// The member's generation, or -1.
    pub generation: i32,
}

/// One group's offsets: committed, pending replication, or staged in open transactions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Offsets {
    committed: Map<Partition, CommittedOffset>,
    pending: Map<Partition, Set<RequestId>>,
    /// Transactional commits by producer id.
    staged: Map<i64, Map<Partition, StagedOffset>>,
}

impl Offsets {
    /// Whether there are no committed, pending or staged offsets.
    pub fn is_empty(&self) -> bool {
        self.committed.is_empty() && self.pending.is_empty() && self.staged.is_empty()
    }

    /// The committed offset of a partition.
    pub fn get(&self, partition: Partition) -> Option<&CommittedOffset> {
        self.committed.get(&partition)
    }

    /// All committed offsets.
    pub fn all(&self) -> &Map<Partition, CommittedOffset> {
        &self.committed
    }

    /// Whether a partition has a committed, pending or staged offset.
    pub fn contains(&self, partition: Partition) -> bool {
        self.committed.contains_key(&partition) || self.is_unstable(partition)
    }

    /// Registers a producer that is about to commit offsets in its transaction.
    pub fn begin_transaction(&mut self, producer_id: i64) {
        self.staged.entry(producer_id).or_default();
    }

    /// Holds an offset until its producer's transaction ends. Drops it if the transaction ended during replication,
    /// since it would otherwise be committed with the producer's next one.
    pub fn stage(&mut self, producer_id: i64, partition: Partition, staged: StagedOffset) {
        if let Some(open) = self.staged.get_mut(&producer_id) {
            open.insert(partition, staged);
        }
    }

    /// Whether a producer has committed offsets within its open transaction.
    pub fn has_staged(&self, producer_id: i64) -> bool {
        self.staged.contains_key(&producer_id)
    }

    /// Whether no commit is pending or staged.
    pub fn is_stable(&self) -> bool {
        self.pending.is_empty() && self.staged.is_empty()
    }

    /// Whether a pending commit or an open transaction may change a partition's offset.
    pub fn is_unstable(&self, partition: Partition) -> bool {
        self.pending.contains_key(&partition) || self.staged.values().any(|staged| staged.contains_key(&partition))
    }

    /// Commits or discards a producer's staged offsets. Returns those that were committed.
    pub fn end_transaction(&mut self, producer_id: i64, is_commit: bool) -> Map<Partition, StagedOffset> {
        let staged = self.staged.remove(&producer_id).filter(|_| is_commit).unwrap_or_default();
        for (partition, staged) in &staged {
            self.put(*partition, staged.committed.clone());
        }
        staged
    }

    /// Registers a commit that is being written to the log.
    pub fn begin_commit(&mut self, partition: Partition, commit: RequestId) {
        self.pending.entry(partition).or_default().insert(commit);
    }

    /// Completes a pending commit; `None` means that its write failed. Returns false if the offset was deleted
    /// meanwhile, in which case it stays deleted.
    pub fn finish_commit(
        &mut self,
        partition: Partition,
        commit: RequestId,
        committed: Option<CommittedOffset>,
    ) -> bool {
        let Some(pending) = self.pending.get_mut(&partition) else { return false };
        let was_pending = pending.remove(&commit);
        if pending.is_empty() {
            self.pending.remove(&partition);
        }
        if let Some(committed) = committed.filter(|_| was_pending) {
            self.put(partition, committed);
        }
        was_pending
    }

    /// Stores a commit unless one with a later position in the log is known.
    pub fn put(&mut self, partition: Partition, committed: CommittedOffset) {
        let newest = self.committed.get(&partition).map_or(-1, |known| known.at);
        if committed.at > newest {
            self.committed.insert(partition, committed);
        }
    }

    /// Removes a partition's offset with its pending and staged commits. Returns the committed offset.
    pub fn remove(&mut self, partition: Partition) -> Option<CommittedOffset> {
        self.pending.remove(&partition);
        self.staged.values_mut().for_each(|staged| _ = staged.remove(&partition));
        self.staged.retain(|_, staged| !staged.is_empty());
        self.committed.remove(&partition)
    }

    /// Every partition that has a committed, pending or staged offset.
    pub fn partitions(&self) -> Vec<Partition> {
        let staged = self.staged.values().flat_map(Map::keys);
        let mut all: Vec<Partition> = self.committed.keys().chain(self.pending.keys()).chain(staged).copied().collect();
        sorted::sort(&mut all);
        all.dedup();
        all
    }

    /// The partitions whose offsets have expired, `retention_ms` after the time that `since` returns. Excludes those
    /// that `is_retained` accepts or that have a pending or staged commit.
    pub fn expired(
        &self,
        wall: i64,
        retention_ms: i64,
        since: impl Fn(&OffsetValue) -> i64,
        is_retained: impl Fn(Partition) -> bool,
    ) -> Vec<Partition> {
        let is_expired = |value: &OffsetValue| match value.expire_timestamp {
            Some(at) => wall >= at,
            None => wall.saturating_sub(since(value)) >= retention_ms,
        };
        let candidates = self.committed.iter().filter(|(partition, _)| !self.is_unstable(**partition));
        let expired = candidates.filter(|(partition, it)| is_expired(&it.value) && !is_retained(**partition));
        expired.map(|(partition, _)| *partition).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn committed(offset: i64, commit_timestamp: i64, at: i64) -> CommittedOffset {
        let (leader_epoch, metadata, expire_timestamp) = (-1, String::new(), None);
        CommittedOffset {
            value: OffsetValue { offset, leader_epoch, metadata, commit_timestamp, expire_timestamp },
            at,
        }
    }

    #[test]
    fn the_last_commit_in_the_log_wins_regardless_of_completion_order() {
        let (mut offsets, orders) = (Offsets::default(), Partition::new("orders", 0));
        offsets.begin_commit(orders, 1);
        offsets.begin_commit(orders, 2);
        assert!(offsets.finish_commit(orders, 2, Some(committed(20, 0, 8))));
        assert!(offsets.finish_commit(orders, 1, Some(committed(10, 0, 7))));
        assert_eq!(offsets.get(orders).unwrap().value.offset, 20);
        offsets.begin_commit(orders, 3);
        assert!(offsets.finish_commit(orders, 3, None));
        assert_eq!(offsets.get(orders).unwrap().value.offset, 20, "a failed commit changes nothing");
    }

    #[test]
    fn an_offset_replicated_after_its_abort_is_not_committed_by_the_next_transaction() {
        let (mut offsets, orders) = (Offsets::default(), Partition::new("orders", 0));
        offsets.begin_transaction(7);
        offsets.end_transaction(7, false);
        offsets.stage(
            7,
            orders,
            StagedOffset { committed: committed(40, 0, 5), member: Name::new("a"), generation: 1 },
        );
        assert!(offsets.end_transaction(7, true).is_empty() && offsets.is_empty());
    }

    #[test]
    fn a_pending_commit_does_not_restore_a_deleted_offset() {
        let (mut offsets, orders) = (Offsets::default(), Partition::new("orders", 0));
        offsets.begin_commit(orders, 1);
        assert!(offsets.contains(orders));
        assert_eq!(offsets.remove(orders), None);
        offsets.begin_commit(orders, 2);
        assert!(!offsets.finish_commit(orders, 1, Some(committed(10, 0, 7))));
        assert_eq!(offsets.get(orders), None);
        assert!(offsets.finish_commit(orders, 2, Some(committed(1, 0, 9))), "a later commit counts");
        assert_eq!(offsets.get(orders).unwrap().value.offset, 1);
    }

    #[test]
    fn a_transactional_offset_takes_effect_only_when_the_transaction_commits() {
        let (mut offsets, orders) = (Offsets::default(), Partition::new("orders", 0));
        offsets.put(orders, committed(1, 0, 0));
        let staged = |at| StagedOffset { committed: committed(at * 10, 0, at), member: Name::new("m"), generation: 2 };
        offsets.begin_transaction(7);
        offsets.stage(7, orders, staged(1));
        assert!(offsets.is_unstable(orders) && offsets.has_staged(7));
        assert_eq!(offsets.get(orders).unwrap().value.offset, 1);
        assert!(offsets.end_transaction(7, false).is_empty() && !offsets.is_unstable(orders));
        offsets.begin_transaction(7);
        offsets.stage(7, orders, staged(2));
        assert_eq!(offsets.end_transaction(7, true).len(), 1);
        assert_eq!(offsets.get(orders).unwrap().value.offset, 20);
    }

    #[test]
    fn an_offset_expires_after_the_retention_unless_kept_or_pending() {
        let (mut offsets, orders, mail) = (Offsets::default(), Partition::new("orders", 0), Partition::new("mail", 0));
        offsets.put(orders, committed(1, 100, 0));
        offsets.put(mail, committed(1, 150, 1));
        let check = |offsets: &Offsets, wall, retained: Option<Partition>, expected: &[Partition]| {
            let expired = offsets.expired(wall, 100, |value| value.commit_timestamp, |it| Some(it) == retained);
            assert_eq!(expired, expected, "at {wall}, {retained:?} kept");
        };
        check(&offsets, 199, None, &[]);
        check(&offsets, 200, None, &[orders]);
        check(&offsets, 250, None, &[mail, orders]);
        check(&offsets, 250, Some(orders), &[mail]);
        offsets.begin_commit(mail, 1);
        check(&offsets, 250, None, &[orders]);
        assert_eq!(offsets.partitions(), [mail, orders]);
    }
}

//! A group's committed offsets.

use sorted::{Map, Set};
use trace::{Name, Partition};

use super::records::OffsetValue;
use super::turn::Ticket;

/// A committed offset and where its record is in the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Committed {
    /// What was committed.
    pub value: OffsetValue,
    /// The offset of the record that says so.
    pub at: i64,
}

/// An offset committed within a transaction that is still open.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Staged {
    /// What will be committed.
    pub committed: Committed,
    /// The member that did it, if it said so.
    pub member: Name,
    /// The member's generation, or -1.
    pub generation: i32,
}

/// The offsets of one group: those that count, and the commits that are on their way to the log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Offsets {
    committed: Map<Partition, Committed>,
    pending: Map<Partition, Set<Ticket>>,
    /// By producer.
    staged: Map<i64, Map<Partition, Staged>>,
}

impl Offsets {
    /// Whether there is nothing, and nothing on its way.
    pub fn is_empty(&self) -> bool {
        self.committed.is_empty() && self.pending.is_empty() && self.staged.is_empty()
    }

    /// The committed offset of a partition.
    pub fn get(&self, partition: Partition) -> Option<&Committed> {
        self.committed.get(&partition)
    }

    /// All committed offsets.
    pub fn all(&self) -> &Map<Partition, Committed> {
        &self.committed
    }

    /// Whether a partition has an offset or will have one.
    pub fn knows(&self, partition: Partition) -> bool {
        self.committed.contains_key(&partition) || self.is_changing(partition)
    }

    /// A producer is about to commit offsets within its transaction.
    pub fn open(&mut self, producer_id: i64) {
        self.staged.entry(producer_id).or_default();
    }

    /// Keeps an offset until its producer's transaction ends. One that has ended while the commit was replicated has no use for it: it would
    /// count with the producer's next one.
    pub fn stage(&mut self, producer_id: i64, partition: Partition, staged: Staged) {
        if let Some(open) = self.staged.get_mut(&producer_id) {
            open.insert(partition, staged);
        }
    }

    /// Whether a producer has committed offsets within its open transaction.
    pub fn has_staged(&self, producer_id: i64) -> bool {
        self.staged.contains_key(&producer_id)
    }

    /// Whether a commit on its way or an open transaction may change a partition's offset.
    pub fn is_changing(&self, partition: Partition) -> bool {
        self.pending.contains_key(&partition) || self.staged.values().any(|staged| staged.contains_key(&partition))
    }

    /// A producer's transaction has ended; returns the offsets that count from now on.
    pub fn settle(&mut self, producer_id: i64, commits: bool) -> Map<Partition, Staged> {
        let staged = self.staged.remove(&producer_id).filter(|_| commits).unwrap_or_default();
        for (partition, staged) in &staged {
            self.put(*partition, staged.committed.clone());
        }
        staged
    }

    /// A commit is on its way to the log.
    pub fn begin(&mut self, partition: Partition, commit: Ticket) {
        self.pending.entry(partition).or_default().insert(commit);
    }

    /// A commit is in the log and replicated, or (none) it failed. Whether it still counts: the offset may have been forgotten meanwhile,
    /// and must not come back.
    pub fn finish(&mut self, partition: Partition, commit: Ticket, committed: Option<Committed>) -> bool {
        let Some(pending) = self.pending.get_mut(&partition) else { return false };
        let counts = pending.remove(&commit);
        if pending.is_empty() {
            self.pending.remove(&partition);
        }
        if let Some(committed) = committed.filter(|_| counts) {
            self.put(partition, committed);
        }
        counts
    }

    /// Takes a commit over, unless a later one in the log is known.
    pub fn put(&mut self, partition: Partition, committed: Committed) {
        let newest = self.committed.get(&partition).map_or(-1, |known| known.at);
        if committed.at > newest {
            self.committed.insert(partition, committed);
        }
    }

    /// Forgets a partition's offset, and the commits on their way; returns what it was.
    pub fn remove(&mut self, partition: Partition) -> Option<Committed> {
        self.pending.remove(&partition);
        self.staged.values_mut().for_each(|staged| _ = staged.remove(&partition));
        self.staged.retain(|_, staged| !staged.is_empty());
        self.committed.remove(&partition)
    }

    /// Every partition that has an offset or will have one.
    pub fn partitions(&self) -> Vec<Partition> {
        let staged = self.staged.values().flat_map(Map::keys);
        let mut all: Vec<Partition> = self.committed.keys().chain(self.pending.keys()).chain(staged).copied().collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// Partitions whose offsets are older than `retention_ms`, counted from what `since` says of each; none of `kept`,
    /// and none with a commit on its way.
    pub fn expired(
        &self,
        wall: i64,
        retention_ms: i64,
        since: impl Fn(&OffsetValue) -> i64,
        kept: impl Fn(Partition) -> bool,
    ) -> Vec<Partition> {
        let is_expired = |value: &OffsetValue| match value.expire_timestamp {
            Some(at) => wall >= at,
            None => wall.saturating_sub(since(value)) >= retention_ms,
        };
        let candidates = self.committed.iter().filter(|(partition, _)| !self.is_changing(**partition));
        let expired = candidates.filter(|(partition, it)| is_expired(&it.value) && !kept(**partition));
        expired.map(|(partition, _)| *partition).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn committed(offset: i64, commit_timestamp: i64, at: i64) -> Committed {
        let (leader_epoch, metadata, expire_timestamp) = (-1, String::new(), None);
        Committed { value: OffsetValue { offset, leader_epoch, metadata, commit_timestamp, expire_timestamp }, at }
    }

    #[test]
    fn the_last_commit_in_the_log_counts_whichever_is_replicated_first() {
        let (mut offsets, orders) = (Offsets::default(), Partition::new("orders", 0));
        offsets.begin(orders, 1);
        offsets.begin(orders, 2);
        assert!(offsets.finish(orders, 2, Some(committed(20, 0, 8))));
        assert!(offsets.finish(orders, 1, Some(committed(10, 0, 7))));
        assert_eq!(offsets.get(orders).unwrap().value.offset, 20);
        offsets.begin(orders, 3);
        assert!(offsets.finish(orders, 3, None));
        assert_eq!(offsets.get(orders).unwrap().value.offset, 20, "a failed commit changes nothing");
    }

    #[test]
    fn an_offset_that_is_replicated_after_its_transaction_was_aborted_does_not_count_with_the_next_one() {
        let (mut offsets, orders) = (Offsets::default(), Partition::new("orders", 0));
        offsets.open(7);
        offsets.settle(7, false);
        offsets.stage(7, orders, Staged { committed: committed(40, 0, 5), member: Name::new("a"), generation: 1 });
        assert!(offsets.settle(7, true).is_empty() && offsets.is_empty());
    }

    #[test]
    fn a_commit_that_was_on_its_way_does_not_bring_a_forgotten_offset_back() {
        let (mut offsets, orders) = (Offsets::default(), Partition::new("orders", 0));
        offsets.begin(orders, 1);
        assert!(offsets.knows(orders));
        assert_eq!(offsets.remove(orders), None);
        offsets.begin(orders, 2);
        assert!(!offsets.finish(orders, 1, Some(committed(10, 0, 7))));
        assert_eq!(offsets.get(orders), None);
        assert!(offsets.finish(orders, 2, Some(committed(1, 0, 9))), "a later commit counts");
        assert_eq!(offsets.get(orders).unwrap().value.offset, 1);
    }

    #[test]
    fn an_offset_of_a_transaction_counts_from_its_commit_on_or_never() {
        let (mut offsets, orders) = (Offsets::default(), Partition::new("orders", 0));
        offsets.put(orders, committed(1, 0, 0));
        let staged = |at| Staged { committed: committed(at * 10, 0, at), member: Name::new("m"), generation: 2 };
        offsets.open(7);
        offsets.stage(7, orders, staged(1));
        assert!(offsets.is_changing(orders) && offsets.has_staged(7));
        assert_eq!(offsets.get(orders).unwrap().value.offset, 1);
        assert!(offsets.settle(7, false).is_empty() && !offsets.is_changing(orders));
        offsets.open(7);
        offsets.stage(7, orders, staged(2));
        assert_eq!(offsets.settle(7, true).len(), 1);
        assert_eq!(offsets.get(orders).unwrap().value.offset, 20);
    }

    #[test]
    fn an_offset_expires_at_its_age_unless_it_is_kept_or_changing() {
        let (mut offsets, orders, mail) = (Offsets::default(), Partition::new("orders", 0), Partition::new("mail", 0));
        offsets.put(orders, committed(1, 100, 0));
        offsets.put(mail, committed(1, 150, 1));
        let check = |offsets: &Offsets, wall, kept: Option<Partition>, expected: &[Partition]| {
            let expired = offsets.expired(wall, 100, |value| value.commit_timestamp, |it| Some(it) == kept);
            assert_eq!(expired, expected, "at {wall}, {kept:?} kept");
        };
        check(&offsets, 199, None, &[]);
        check(&offsets, 200, None, &[orders]);
        check(&offsets, 250, None, &[mail, orders]);
        check(&offsets, 250, Some(orders), &[mail]);
        offsets.begin(mail, 1);
        check(&offsets, 250, None, &[orders]);
        assert_eq!(offsets.partitions(), [mail, orders]);
    }
}

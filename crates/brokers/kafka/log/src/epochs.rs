//! Caches the start offset of each leader epoch (KIP-101), and looks up where an epoch ends for OffsetForLeaderEpoch
//! (KIP-279).

/// The first offset of a leader epoch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct EpochStart {
    /// The leader epoch.
    pub epoch: i32,
    /// Offset of the epoch's first record. For an epoch without records, the log end offset at the election.
    pub start_offset: i64,
}

/// The result of an OffsetForLeaderEpoch lookup.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EpochEnd {
    /// The largest epoch in the log that is not above the requested one.
    pub epoch: i32,
    /// The offset after that epoch's last record.
    pub end_offset: i64,
}

impl EpochEnd {
    /// The result for an unknown epoch.
    pub const UNDEFINED: EpochEnd = EpochEnd { epoch: -1, end_offset: -1 };
}

/// The leader epoch cache. Epochs and start offsets are both strictly increasing.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct EpochCache {
    entries: Vec<EpochStart>,
}

impl EpochCache {
    /// The entries, oldest first.
    pub fn entries(&self) -> &[EpochStart] {
        &self.entries
    }

    /// The latest epoch, even if it has no records.
    pub fn latest(&self) -> Option<i32> {
        self.entries.last().map(|entry| entry.epoch)
    }

    /// The epoch that wrote `offset`, if the offset is in the log.
    pub fn epoch_of(&self, offset: i64) -> Option<i32> {
        let after = self.entries.partition_point(|entry| entry.start_offset <= offset);
        self.entries[..after].last().map(|entry| entry.epoch)
    }

    /// Records that `epoch` starts at `start_offset`, after an election or an append. Returns whether the cache
    /// changed.
    ///
    /// Conflicting entries are removed, such as an epoch whose leader never appended.
    pub fn assign(&mut self, epoch: i32, start_offset: i64) -> bool {
        let conflicts_with = |last: &EpochStart| last.epoch > epoch || last.start_offset > start_offset;
        let is_empty_epoch = |last: &EpochStart| last.epoch != epoch && last.start_offset == start_offset;
        let before = self.entries.len();
        while self.entries.last().is_some_and(|last| conflicts_with(last) || is_empty_epoch(last)) {
            self.entries.pop();
        }
        let is_same_epoch = self.entries.last().is_some_and(|last| last.epoch == epoch);
        if !is_same_epoch {
            self.entries.push(EpochStart { epoch, start_offset });
        }
        !is_same_epoch || self.entries.len() < before
    }

    /// Returns the largest epoch not above `epoch`, and its end offset. The latest epoch ends at `log_end`.
    ///
    /// An epoch above all cached ones is undefined. An epoch below all of them has been deleted, so the result is the
    /// oldest epoch's start offset, from which the follower continues.
    pub fn end_of(&self, epoch: i32, log_end: i64) -> EpochEnd {
        let after = self.entries.partition_point(|entry| entry.epoch <= epoch);
        let floor = self.entries[..after].last().map_or(epoch, |entry| entry.epoch);
        match self.entries.get(after) {
            _ if epoch < 0 => EpochEnd::UNDEFINED,
            Some(higher) => EpochEnd { epoch: floor, end_offset: higher.start_offset },
            None if self.latest() == Some(epoch) => EpochEnd { epoch, end_offset: log_end },
            None => EpochEnd::UNDEFINED,
        }
    }

    /// Removes the epochs that start at or after the new log end. Returns whether there were any.
    pub fn truncate_from_end(&mut self, end_offset: i64) -> bool {
        let keep = self.entries.partition_point(|entry| entry.start_offset < end_offset);
        let changed = keep < self.entries.len();
        self.entries.truncate(keep);
        changed
    }

    /// Removes the epochs that end at or before the new log start, and moves the first remaining epoch's start there.
    /// Returns whether the cache changed.
    pub fn truncate_from_start(&mut self, start_offset: i64) -> bool {
        let after = self.entries.partition_point(|entry| entry.start_offset <= start_offset);
        let Some(current) = after.checked_sub(1) else { return false };
        let changed = current > 0 || self.entries[current].start_offset < start_offset;
        self.entries.drain(..current);
        self.entries[0].start_offset = start_offset;
        changed
    }

    /// Removes all entries.
    pub fn clear(&mut self) {
        self.entries.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cache(entries: &[(i32, i64)]) -> EpochCache {
        let mut cache = EpochCache::default();
        for (epoch, start_offset) in entries {
            assert!(cache.assign(*epoch, *start_offset));
        }
        cache
    }

    fn entries(cache: &EpochCache) -> Vec<(i32, i64)> {
        cache.entries().iter().map(|entry| (entry.epoch, entry.start_offset)).collect()
    }

    #[test]
    fn lookup_returns_the_floor_epoch_and_its_end_offset() {
        let cache = cache(&[(2, 10), (3, 20), (7, 30)]);
        for (requested, epoch, end_offset) in [
            (7, 7, 42),   // the latest epoch ends at the log end
            (3, 3, 30),   // an earlier epoch ends where the next starts
            (5, 3, 30),   // a missing epoch: the next lower one (KIP-279)
            (1, 1, 10),   // below all epochs: the start of the oldest
            (8, -1, -1),  // above all epochs
            (-1, -1, -1), // undefined epoch
        ] {
            assert_eq!(cache.end_of(requested, 42), EpochEnd { epoch, end_offset }, "requested epoch {requested}");
        }
        assert_eq!(EpochCache::default().end_of(0, 0), EpochEnd::UNDEFINED);
    }

    #[test]
    fn epoch_zero_is_cached_like_any_other() {
        // KAFKA-10432.
        let cache = cache(&[(0, 0), (1, 5)]);
        assert_eq!(cache.end_of(0, 9), EpochEnd { epoch: 0, end_offset: 5 });
        assert_eq!(cache.epoch_of(4), Some(0));
    }

    #[test]
    fn an_epoch_without_records_is_replaced_by_the_next() {
        let mut cache = cache(&[(1, 0), (2, 10)]);
        assert!(cache.assign(4, 10));
        assert_eq!(entries(&cache), [(1, 0), (4, 10)]);
    }

    #[test]
    fn assigning_the_same_epoch_again_changes_nothing() {
        let mut cache = cache(&[(1, 0)]);
        assert!(!cache.assign(1, 5));
        assert_eq!(entries(&cache), [(1, 0)]);
    }

    #[test]
    fn an_older_epoch_replaces_newer_epochs_without_records() {
        let mut cache = cache(&[(1, 0), (5, 10)]);
        assert!(cache.assign(3, 10));
        assert_eq!(entries(&cache), [(1, 0), (3, 10)]);
        assert!(cache.assign(5, 20));
        assert!(cache.assign(3, 20));
        assert_eq!(entries(&cache), [(1, 0), (3, 10)], "the older epoch continues");
    }

    #[test]
    fn truncate_from_end_removes_epochs_that_start_at_or_after_the_offset() {
        let mut cache = cache(&[(1, 0), (2, 10), (3, 20)]);
        assert!(!cache.truncate_from_end(21));
        assert!(cache.truncate_from_end(20));
        assert_eq!(entries(&cache), [(1, 0), (2, 10)]);
        assert!(cache.truncate_from_end(0));
        assert_eq!(cache.latest(), None);
    }

    #[test]
    fn truncate_from_start_moves_the_first_epoch_to_the_new_log_start() {
        let mut cache = cache(&[(1, 0), (2, 10), (3, 20)]);
        assert!(!cache.truncate_from_start(0));
        assert!(cache.truncate_from_start(15));
        assert_eq!(entries(&cache), [(2, 15), (3, 20)]);
        assert!(cache.truncate_from_start(20));
        assert_eq!(entries(&cache), [(3, 20)]);
        assert!(!EpochCache::default().truncate_from_start(5));
    }

    #[test]
    fn epoch_of_returns_the_epoch_that_contains_the_offset() {
        let cache = cache(&[(2, 10), (3, 20)]);
        assert_eq!(
            [9, 10, 19, 20, 99].map(|offset| cache.epoch_of(offset)),
            [None, Some(2), Some(2), Some(3), Some(3)]
        );
    }
}

//! The in-memory part of the transaction log: all entries since the second-to-last snapshot.

use std::collections::VecDeque;

use bytes::Bytes;

use crate::types::Zxid;

/// A logged transaction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Entry {
    /// The transaction's position in the total order.
    pub zxid: Zxid,
    /// The encoded transaction, which is opaque to Zab.
    pub payload: Bytes,
}

/// The method by which the leader synchronizes a follower's log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SyncMode {
    /// The follower's log is a prefix of the leader's. Send the missing entries.
    Diff,
    /// The logs diverge. Truncate the follower's after this zxid, then send the missing entries.
    Trunc(Zxid),
    /// The follower is too far behind. Send a snapshot.
    Snap,
}

/// Consecutive log entries after a base zxid.
///
/// Two histories that contain the same zxid agree on all earlier entries. This holds because entries are accepted only
/// in order, either from the leader of their epoch or by synchronizing with a member that has them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct History {
    base: Zxid,
    entries: VecDeque<Entry>,
}

impl History {
    /// Creates a history of `entries`, which follow a snapshot at `base`.
    ///
    /// # Panics
    /// If the entries are out of order.
    pub fn new(base: Zxid, entries: impl IntoIterator<Item = Entry>) -> History {
        let mut history = History { base, entries: VecDeque::new() };
        entries.into_iter().for_each(|entry| history.push(entry));
        history
    }

    /// The zxid before the first entry.
    pub fn base(&self) -> Zxid {
        self.base
    }

    /// The zxid of the last entry, or the base if there is none.
    pub fn last(&self) -> Zxid {
        self.entries.back().map_or(self.base, |entry| entry.zxid)
    }

    /// Appends an entry.
    ///
    /// # Panics
    /// If its zxid is not greater than the last one.
    pub fn push(&mut self, entry: Entry) {
        assert!(entry.zxid > self.last(), "{} appended after {}", entry.zxid, self.last());
        self.entries.push_back(entry);
    }

    /// Whether `zxid` is the base or the zxid of an entry.
    pub fn contains(&self, zxid: Zxid) -> bool {
        zxid == self.base || self.entries.binary_search_by_key(&zxid, |entry| entry.zxid).is_ok()
    }

    /// The entries after `zxid`.
    pub fn after(&self, zxid: Zxid) -> impl Iterator<Item = &Entry> + '_ {
        let start = self.entries.partition_point(|entry| entry.zxid <= zxid);
        self.entries.range(start..)
    }

    /// Drops the entries after `zxid`.
    ///
    /// # Panics
    /// If the history does not contain `zxid`, which means that two logs have diverged illegally.
    pub fn truncate(&mut self, zxid: Zxid) {
        assert!(self.contains(zxid), "cannot truncate to {zxid}: not in a log from {} to {}", self.base, self.last());
        let keep = self.entries.partition_point(|entry| entry.zxid <= zxid);
        self.entries.truncate(keep);
    }

    /// Drops the entries up to `zxid`, which a snapshot covers.
    pub fn trim(&mut self, zxid: Zxid) {
        assert!(self.contains(zxid), "a snapshot ends at an entry");
        let drop = self.entries.partition_point(|entry| entry.zxid <= zxid);
        self.entries.drain(..drop);
        self.base = zxid;
    }

    /// Chooses how to synchronize a follower whose log ends with `last`.
    pub fn sync_mode(&self, last: Zxid) -> SyncMode {
        if last < self.base {
            return SyncMode::Snap;
        }
        if self.contains(last) {
            return SyncMode::Diff;
        }
        // By the invariant of `History`, both logs agree up to this log's last entry before `last`.
        let keep = self.entries.partition_point(|entry| entry.zxid <= last);
        SyncMode::Trunc(if keep == 0 { self.base } else { self.entries[keep - 1].zxid })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn history(base: Zxid, zxids: &[Zxid]) -> History {
        History::new(base, zxids.iter().map(|zxid| Entry { zxid: *zxid, payload: Bytes::new() }))
    }

    #[test]
    fn sync_mode_is_the_cheapest_that_repairs_the_followers_log() {
        let zxid = Zxid::new;
        let leader = history(zxid(1, 4), &[zxid(1, 5), zxid(1, 6), zxid(3, 1)]);
        let cases = [
            (zxid(1, 3), SyncMode::Snap),
            (zxid(1, 4), SyncMode::Diff),
            (zxid(1, 6), SyncMode::Diff),
            (zxid(3, 1), SyncMode::Diff),
            (zxid(1, 7), SyncMode::Trunc(zxid(1, 6))),
            (zxid(2, 1), SyncMode::Trunc(zxid(1, 6))),
            (zxid(3, 2), SyncMode::Trunc(zxid(3, 1))),
        ];
        for (last, mode) in cases {
            assert_eq!(leader.sync_mode(last), mode, "{last}");
        }
        let fresh = history(Zxid::ZERO, &[]);
        assert_eq!(fresh.sync_mode(Zxid::ZERO), SyncMode::Diff);
        assert_eq!(fresh.sync_mode(zxid(1, 1)), SyncMode::Trunc(Zxid::ZERO));
    }

    #[test]
    fn trim_and_truncate_keep_the_entries_in_between() {
        let zxid = |counter| Zxid::new(1, counter);
        let mut log = history(Zxid::ZERO, &[zxid(1), zxid(2), zxid(3), zxid(4)]);
        log.truncate(zxid(3));
        log.trim(zxid(1));
        assert_eq!((log.base(), log.last()), (zxid(1), zxid(3)));
        assert_eq!(log.after(zxid(2)).map(|entry| entry.zxid).collect::<Vec<_>>(), [zxid(3)]);
    }
}

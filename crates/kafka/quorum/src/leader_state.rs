//! What a leader knows of the other voters.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::Flaws;

/// The state of a leader.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Leadership {
    id: i32,
    /// The offset of the epoch's first record: nothing is committed before that one is (Raft, section 5.4.2).
    start: i64,
    /// How far each voter's log is known to reach; the leader's own only as far as it is on the disk.
    ends: BTreeMap<i32, i64>,
    committed: Option<i64>,
    /// Who has fetched since the last time a majority had.
    heard: BTreeSet<i32>,
    /// When the leader gives up, unless a majority fetches before.
    doubts_at: Duration,
    /// Voters that have shown that they know of this epoch.
    attached: BTreeSet<i32>,
    announces_at: Duration,
}

impl Leadership {
    /// `id` leads among these voters from `start` on. The leader gives up after `patience` without a majority.
    pub fn new(id: i32, voters: &BTreeSet<i32>, start: i64, now: Duration, patience: Duration) -> Leadership {
        Leadership {
            id,
            start,
            ends: voters.iter().map(|voter| (*voter, 0)).collect(),
            committed: None,
            heard: BTreeSet::new(),
            doubts_at: now + patience,
            attached: BTreeSet::from([id]),
            announces_at: now,
        }
    }

    /// Up to where all is committed; none before the epoch's first record is.
    pub fn committed(&self) -> Option<i64> {
        self.committed
    }

    /// When the leader gives up, or announces itself again; never if it is the only voter.
    pub fn wakes_at(&self, flaws: Flaws) -> Option<Duration> {
        let announces = (self.attached.len() < self.ends.len()).then_some(self.announces_at);
        announces.into_iter().chain(self.doubts_at(flaws)).min()
    }

    /// Whether no majority has fetched for too long.
    pub fn is_alone(&self, now: Duration, flaws: Flaws) -> bool {
        self.doubts_at(flaws).is_some_and(|at| now >= at)
    }

    fn doubts_at(&self, flaws: Flaws) -> Option<Duration> {
        let resigns = if self.ends.len() > 1 { !flaws.isolated_leader_stays } else { flaws.lone_voter_resigns };
        resigns.then_some(self.doubts_at)
    }

    /// The voters to announce the epoch to, if it is time; the next time is `interval` later.
    pub fn announce(&mut self, now: Duration, interval: Duration) -> Vec<i32> {
        if now < self.announces_at {
            return Vec::new();
        }
        self.announces_at = now + interval;
        self.ends.keys().copied().filter(|voter| !self.attached.contains(voter)).collect()
    }

    /// The other voters, those with the longest log first.
    pub fn successors(&self) -> Vec<i32> {
        let mut others: Vec<i32> = self.ends.keys().copied().filter(|voter| *voter != self.id).collect();
        others.sort_by_key(|voter| std::cmp::Reverse(self.ends[voter]));
        others
    }

    /// A voter has answered an announcement.
    pub fn attach(&mut self, voter: i32) {
        self.attached.insert(voter);
    }

    /// A replica's log reaches up to `end`. A voter's fetch proves that it follows. Returns whether more is committed now.
    pub fn reached(&mut self, replica: i32, end: i64, now: Duration, patience: Duration) -> bool {
        let majority = self.ends.len() / 2 + 1;
        let Some(known) = self.ends.get_mut(&replica) else { return false };
        *known = end;
        if replica != self.id {
            self.attached.insert(replica);
            self.heard.insert(replica);
            if self.heard.len() + 1 >= majority {
                self.heard.clear();
                self.doubts_at = now + patience;
            }
        }
        self.commit(majority)
    }

    fn commit(&mut self, majority: usize) -> bool {
        let mut ends: Vec<i64> = self.ends.values().copied().collect();
        ends.sort_unstable_by(|a, b| b.cmp(a));
        let reached = ends[majority - 1];
        if reached <= self.start || self.committed.is_some_and(|committed| reached <= committed) {
            return false;
        }
        self.committed = Some(reached);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Duration = Duration::from_secs(3);

    fn at(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    fn leads(voters: &[i32], start: i64) -> Leadership {
        Leadership::new(voters[0], &voters.iter().copied().collect(), start, at(0), PATIENCE)
    }

    #[test]
    fn nothing_is_committed_before_a_majority_has_a_record_of_this_epoch() {
        let mut leadership = leads(&[1, 2, 3], 10);
        assert!(!leadership.reached(1, 12, at(0), PATIENCE));
        assert!(!leadership.reached(2, 10, at(0), PATIENCE), "what a majority has is of earlier epochs");
        assert!(leadership.reached(3, 11, at(0), PATIENCE));
        assert_eq!(leadership.committed(), Some(11));
        assert!(!leadership.reached(3, 9, at(0), PATIENCE), "a replica that lost its tail takes nothing back");
        assert_eq!(leadership.committed(), Some(11));
    }

    #[test]
    fn a_leader_that_no_majority_fetches_from_gives_up() {
        let mut leadership = leads(&[1, 2, 3, 4, 5], 0);
        leadership.reached(2, 0, at(2), PATIENCE);
        assert!(leadership.is_alone(at(3), Flaws::default()), "two of five are no majority");
        leadership.reached(3, 0, at(2), PATIENCE);
        assert!(!leadership.is_alone(at(4), Flaws::default()));
        assert!(leadership.is_alone(at(5), Flaws::default()));
        assert!(!leads(&[1], 0).is_alone(at(99), Flaws::default()), "the only voter is a majority");
    }

    #[test]
    fn an_epoch_is_announced_to_voters_until_they_follow() {
        let mut leadership = leads(&[1, 2, 3], 0);
        assert_eq!(leadership.announce(at(0), at(1)), [2, 3]);
        assert!(leadership.announce(at(0), at(1)).is_empty(), "not yet again");
        leadership.reached(2, 0, at(0), PATIENCE);
        assert_eq!(leadership.announce(at(1), at(1)), [3]);
        leadership.attach(3);
        assert!(leadership.announce(at(2), at(1)).is_empty());
    }
}

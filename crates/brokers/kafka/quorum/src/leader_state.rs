//! Tracks the voters' progress on the leader, to advance the high watermark and to check that a majority still fetches.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::Flaws;

/// A leader's state for one epoch.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LeaderState {
    id: i32,
    /// The offset of the epoch's first record. The high watermark does not advance until that record is committed
    /// (Raft, section 5.4.2).
    epoch_start_offset: i64,
    /// Each voter's log end offset. The leader's own entry counts only flushed records.
    end_offsets: BTreeMap<i32, i64>,
    high_watermark: Option<i64>,
    /// The voters that have fetched since the check-quorum timer was last reset.
    fetched_voters: BTreeSet<i32>,
    /// The leader resigns at this time unless a majority has fetched.
    check_quorum_deadline: Duration,
    /// The voters that have acknowledged this epoch, by a fetch or a BeginQuorumEpoch response.
    acknowledged_voters: BTreeSet<i32>,
    next_begin_epoch_at: Duration,
}

impl LeaderState {
    /// Creates the state of the new leader `id`, which resigns after `check_quorum_timeout` without fetches from a
    /// majority.
    pub fn new(
        id: i32,
        voters: &BTreeSet<i32>,
        epoch_start_offset: i64,
        now: Duration,
        check_quorum_timeout: Duration,
    ) -> LeaderState {
        LeaderState {
            id,
            epoch_start_offset,
            end_offsets: voters.iter().map(|voter| (*voter, 0)).collect(),
            high_watermark: None,
            fetched_voters: BTreeSet::new(),
            check_quorum_deadline: now + check_quorum_timeout,
            acknowledged_voters: BTreeSet::from([id]),
            next_begin_epoch_at: now,
        }
    }

    /// The offset below which all records are committed, or `None` until the epoch's first record is committed.
    pub fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }

    /// The next time to resign or to resend BeginQuorumEpoch. Normally `None` for a single voter.
    pub fn next_deadline(&self, flaws: Flaws) -> Option<Duration> {
        let begin_epoch_at =
            (self.acknowledged_voters.len() < self.end_offsets.len()).then_some(self.next_begin_epoch_at);
        begin_epoch_at.into_iter().chain(self.resign_deadline(flaws)).min()
    }

    /// Whether the check-quorum timeout has passed without fetches from a majority.
    pub fn is_check_quorum_expired(&self, now: Duration, flaws: Flaws) -> bool {
        self.resign_deadline(flaws).is_some_and(|at| now >= at)
    }

    fn resign_deadline(&self, flaws: Flaws) -> Option<Duration> {
        let can_resign =
            if self.end_offsets.len() > 1 { !flaws.isolated_leader_stays } else { flaws.lone_voter_resigns };
        can_resign.then_some(self.check_quorum_deadline)
    }

    /// Returns the voters that have not acknowledged the epoch if BeginQuorumEpoch is due, and schedules the next round
    /// after `interval`.
    pub fn poll_begin_quorum_epoch(&mut self, now: Duration, interval: Duration) -> Vec<i32> {
        if now < self.next_begin_epoch_at {
            return Vec::new();
        }
        self.next_begin_epoch_at = now + interval;
        self.end_offsets.keys().copied().filter(|voter| !self.acknowledged_voters.contains(voter)).collect()
    }

    /// The other voters, longest log first.
    pub fn successors(&self) -> Vec<i32> {
        let mut others: Vec<i32> = self.end_offsets.keys().copied().filter(|voter| *voter != self.id).collect();
        others.sort_by_key(|voter| std::cmp::Reverse(self.end_offsets[voter]));
        others
    }

    /// Records a voter's response to BeginQuorumEpoch.
    pub fn acknowledge(&mut self, voter: i32) {
        self.acknowledged_voters.insert(voter);
    }

    /// Records a replica's log end offset. A voter's fetch also acknowledges the epoch. Returns whether the high
    /// watermark advanced.
    pub fn update_end_offset(
        &mut self,
        replica: i32,
        end_offset: i64,
        now: Duration,
        check_quorum_timeout: Duration,
    ) -> bool {
        let majority = self.end_offsets.len() / 2 + 1;
        let Some(stored_offset) = self.end_offsets.get_mut(&replica) else { return false };
        *stored_offset = end_offset;
        if replica != self.id {
            self.acknowledged_voters.insert(replica);
            self.fetched_voters.insert(replica);
            if self.fetched_voters.len() + 1 >= majority {
                self.fetched_voters.clear();
                self.check_quorum_deadline = now + check_quorum_timeout;
            }
        }
        self.maybe_advance_high_watermark(majority)
    }

    fn maybe_advance_high_watermark(&mut self, majority: usize) -> bool {
        let mut end_offsets: Vec<i64> = self.end_offsets.values().copied().collect();
        end_offsets.sort_unstable_by(|a, b| b.cmp(a));
        let majority_offset = end_offsets[majority - 1];
        if majority_offset <= self.epoch_start_offset
            || self.high_watermark.is_some_and(|current| majority_offset <= current)
        {
            return false;
        }
        self.high_watermark = Some(majority_offset);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(3);

    fn at(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    fn new_leader(voters: &[i32], epoch_start_offset: i64) -> LeaderState {
        LeaderState::new(voters[0], &voters.iter().copied().collect(), epoch_start_offset, at(0), TIMEOUT)
    }

    #[test]
    fn high_watermark_waits_until_a_majority_has_a_record_of_this_epoch() {
        let mut leader = new_leader(&[1, 2, 3], 10);
        assert!(!leader.update_end_offset(1, 12, at(0), TIMEOUT));
        assert!(!leader.update_end_offset(2, 10, at(0), TIMEOUT), "the majority has only records of earlier epochs");
        assert!(leader.update_end_offset(3, 11, at(0), TIMEOUT));
        assert_eq!(leader.high_watermark(), Some(11));
        assert!(!leader.update_end_offset(3, 9, at(0), TIMEOUT), "the high watermark never decreases");
        assert_eq!(leader.high_watermark(), Some(11));
    }

    #[test]
    fn check_quorum_expires_when_a_majority_stops_fetching() {
        let mut leader = new_leader(&[1, 2, 3, 4, 5], 0);
        leader.update_end_offset(2, 0, at(2), TIMEOUT);
        assert!(leader.is_check_quorum_expired(at(3), Flaws::default()), "two of five are not a majority");
        leader.update_end_offset(3, 0, at(2), TIMEOUT);
        assert!(!leader.is_check_quorum_expired(at(4), Flaws::default()));
        assert!(leader.is_check_quorum_expired(at(5), Flaws::default()));
        assert!(!new_leader(&[1], 0).is_check_quorum_expired(at(99), Flaws::default()), "the only voter is a majority");
    }

    #[test]
    fn begin_quorum_epoch_is_resent_until_voters_acknowledge() {
        let mut leader = new_leader(&[1, 2, 3], 0);
        assert_eq!(leader.poll_begin_quorum_epoch(at(0), at(1)), [2, 3]);
        assert!(leader.poll_begin_quorum_epoch(at(0), at(1)).is_empty(), "the interval has not passed");
        leader.update_end_offset(2, 0, at(0), TIMEOUT);
        assert_eq!(leader.poll_begin_quorum_epoch(at(1), at(1)), [3]);
        leader.acknowledge(3);
        assert!(leader.poll_begin_quorum_epoch(at(2), at(1)).is_empty());
    }
}

//! Counts the votes of one election or pre-vote.

use std::collections::BTreeSet;

/// The voters that have granted or rejected their vote so far.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct EpochElection {
    granted: BTreeSet<i32>,
    rejected: BTreeSet<i32>,
}

impl EpochElection {
    /// Starts an election with the candidate's own vote.
    pub fn new(candidate: i32) -> EpochElection {
        EpochElection { granted: BTreeSet::from([candidate]), rejected: BTreeSet::new() }
    }

    /// Records a vote. Only a voter's first response counts.
    pub fn record_vote(&mut self, voter: i32, granted: bool) {
        if self.has_responded(voter) {
            return;
        }
        let voters = if granted { &mut self.granted } else { &mut self.rejected };
        voters.insert(voter);
    }

    /// Whether the voter has granted or rejected its vote.
    pub fn has_responded(&self, voter: i32) -> bool {
        self.granted.contains(&voter) || self.rejected.contains(&voter)
    }

    /// Whether a majority of the voters has granted its vote.
    pub fn is_won(&self, voter_count: usize) -> bool {
        self.granted.len() > voter_count / 2
    }

    /// Whether enough voters have rejected their vote that a majority is impossible.
    pub fn is_lost(&self, voter_count: usize) -> bool {
        voter_count - self.rejected.len() <= voter_count / 2
    }
}

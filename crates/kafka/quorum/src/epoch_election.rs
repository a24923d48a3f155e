//! The votes of one election.

use std::collections::BTreeSet;

/// Who said what so far.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Tally {
    granted: BTreeSet<i32>,
    rejected: BTreeSet<i32>,
}

impl Tally {
    /// An election that begins with the candidate's own vote.
    pub fn of(candidate: i32) -> Tally {
        Tally { granted: BTreeSet::from([candidate]), rejected: BTreeSet::new() }
    }

    /// Counts an answer. The first one of a voter stands.
    pub fn count(&mut self, voter: i32, granted: bool) {
        if self.has_answered(voter) {
            return;
        }
        let side = if granted { &mut self.granted } else { &mut self.rejected };
        side.insert(voter);
    }

    /// Whether the voter has answered.
    pub fn has_answered(&self, voter: i32) -> bool {
        self.granted.contains(&voter) || self.rejected.contains(&voter)
    }

    /// Whether a majority of so many voters has granted its vote.
    pub fn is_won(&self, voters: usize) -> bool {
        self.granted.len() > voters / 2
    }

    /// Whether too many of so many voters have refused.
    pub fn is_lost(&self, voters: usize) -> bool {
        voters - self.rejected.len() <= voters / 2
    }
}

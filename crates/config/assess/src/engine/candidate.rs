//! Keeps a remedy with the harm for which it was proposed, so that it can be proposed again for a changed cluster.

use std::collections::BTreeSet;
use std::ops::Deref;
use std::rc::Rc;

use crate::Failure;
use crate::subject::{Improve, Observation, Remedy, RowSpec};

/// A remedy with the arguments of [`Improve::remedies`], except the row.
pub(super) struct Candidate<C> {
    pub remedy: Remedy<C>,
    pub failure: Failure,
    pub observation: Observation,
}

impl<C> Deref for Candidate<C> {
    type Target = Remedy<C>;

    fn deref(&self) -> &Remedy<C> {
        &self.remedy
    }
}

impl<C: Improve> Candidate<C> {
    /// The same remedy with the values and lines of `cluster`; `None` if the row does not have its cause there.
    pub fn propose_again(&self, cluster: &C, row: &RowSpec) -> Option<Remedy<C>> {
        // After earlier remedies, a change of single topics may have become one of the brokers' default.
        let is_widened = |other: &Remedy<C>| other.id == self.rule && !self.member_ids.is_empty();
        let is_same =
            |other: &Remedy<C>| other.id == self.id || self.member_ids.contains(&other.id) || is_widened(other);
        cluster.remedies(row, self.failure, &self.observation).into_iter().find(is_same)
    }
}

/// A remedy that the runs have shown to help, as a part of the fix of a finding.
pub(super) struct Step<C> {
    /// The id of the finding.
    pub finding: String,
    pub candidate: Rc<Candidate<C>>,
    /// The indexes of the rows that have the cause.
    pub rows: BTreeSet<usize>,
    /// The finding whose fix takes the place of this remedy.
    pub replaced_by: Option<String>,
}

impl<C: Improve> Step<C> {
    /// The remedy for the first row that has the cause in `cluster`.
    pub fn propose(&self, cluster: &C, rows: &[RowSpec]) -> Option<Remedy<C>> {
        self.rows.iter().find_map(|row| self.candidate.propose_again(cluster, &rows[*row]))
    }
}

//! Decides which violations the user has accepted. An entry covers only what was seen when it was written.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{FailedTrial, Outcome, Violation};

/// An entry of a scenario's file of accepted findings.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Accepted {
    /// The finding's name.
    pub name: String,
    pub reason: String,
    /// The signatures that the finding may violate.
    pub violations: BTreeSet<String>,
    /// For each cause without a known mistake, the cells in which it may occur. Its name alone could hide another bug.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub cells: BTreeMap<String, BTreeSet<String>>,
}

impl Accepted {
    /// Widens the entry so that it covers a violation of a trial in this cell.
    pub fn add(&mut self, cell: &str, trial: &FailedTrial, violation: &Violation) {
        self.violations.insert(violation.signature.clone());
        if !self.covers(cell, trial, violation) {
            self.cells.entry(violation.cause.name.clone()).or_default().insert(cell.to_owned());
        }
    }

    fn covers(&self, cell: &str, trial: &FailedTrial, violation: &Violation) -> bool {
        let leader = &violation.leader(&trial.violations).cause;
        let is_named = leader.mistake.is_some() && leader.name == self.name;
        self.violations.contains(&violation.signature)
            && (is_named || self.cells.get(&violation.cause.name).is_some_and(|cells| cells.contains(cell)))
    }
}

impl FailedTrial {
    /// Notes the entry that covers each violation. A run that broke is never accepted.
    pub fn apply(&mut self, cell: &str, accepted: &[Accepted]) {
        for index in 0..self.violations.len() {
            let violation = &self.violations[index];
            let entry =
                accepted.iter().find(|it| violation.outcome != Outcome::Error && it.covers(cell, self, violation));
            self.violations[index].accepted_as = entry.map(|it| it.name.clone());
        }
    }
}

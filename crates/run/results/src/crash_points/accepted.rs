//! Decides which violations the user has accepted. An entry covers only what was seen when it was written.

use std::collections::{BTreeMap, BTreeSet};

use outcome::Behaviour;
use outcome::causes::Cause;
use plan::allowances::covers_signature;
use serde::{Deserialize, Serialize};

use super::{FailedTrial, Member, Outcome, Violation};

/// The anomalies that stand for any other ending of an input. An allowance of one does not say where the input may end.
const ENDINGS: [&str; 3] = ["flow/parked", DEAD_LETTERED, "flow/ended-otherwise"];
const DEAD_LETTERED: &str = "flow/dead-lettered";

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
    /// The behaviours that the finding may have. Empty in the entry of an older build.
    #[serde(default, rename = "behaviour", skip_serializing_if = "Vec::is_empty")]
    pub behaviours: Vec<AcceptedBehaviour>,
}

/// All that is unusual about an input, with the cells that have shown it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AcceptedBehaviour {
    pub differences: Behaviour,
    pub cells: BTreeSet<String>,
}

/// A permission that applies to a violation, and would apply to a new bug too. Its cell neither fails nor passes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Inexact {
    /// The name of an entry that lists no behaviours, or not the checks that the trial could not make.
    Entry(String),
    /// An entry of `expect.allow` for another ending.
    Allowance(String),
}

impl Inexact {
    pub fn describe(&self) -> String {
        match self {
            Inexact::Entry(name) => format!("the earlier acceptance of {name}"),
            Inexact::Allowance(entry) => format!("allow = [\"{entry}\"]"),
        }
    }
}

fn is_for_ending(entry: &str) -> bool {
    ENDINGS.iter().any(|ending| covers_signature(ending, entry))
}

/// The `expect.allow` of a trial. Without the entries for other endings, the trial reports where its inputs have ended.
pub fn allowed_in_trial(allow: &[String]) -> Vec<String> {
    let mut kept: Vec<String> = allow.iter().filter(|entry| !is_for_ending(entry)).cloned().collect();
    // An allowance of dead letters also lets an input wait for its retry.
    for flow in allow.iter().filter_map(|entry| entry.strip_prefix(DEAD_LETTERED)) {
        let waiting = format!("flow/waiting{flow}");
        if !kept.contains(&waiting) {
            kept.push(waiting);
        }
    }
    kept
}

impl Member<'_> {
    /// The behaviours of the violation's inputs, and the checks that its trial could not make.
    pub fn behaviours(&self) -> impl Iterator<Item = &Behaviour> {
        self.violation.behaviours.iter().chain(self.trial.unchecked())
    }
}

impl Accepted {
    /// Widens the entry so that it covers a violation in its cell.
    pub fn add(&mut self, member: &Member<'_>) {
        let (Member { trial, violation, .. }, cell) = (member, member.cell());
        self.violations.insert(violation.signature.clone());
        if !self.covers_cause(&cell, trial, violation) {
            self.cells.entry(violation.cause.name.clone()).or_default().insert(cell.clone());
        }
        for differences in member.behaviours() {
            match self.behaviours.iter_mut().find(|known| known.differences == *differences) {
                Some(known) => _ = known.cells.insert(cell.clone()),
                None => {
                    let cells = BTreeSet::from([cell.clone()]);
                    self.behaviours.push(AcceptedBehaviour { differences: differences.clone(), cells });
                }
            }
        }
    }

    /// Whether the entry lists the behaviour for any cell.
    pub fn has_behaviour(&self, differences: &Behaviour) -> bool {
        self.behaviours.iter().any(|known| known.differences == *differences)
    }

    fn lists(&self, differences: &Behaviour, cell: &str) -> bool {
        self.behaviours.iter().any(|known| known.differences == *differences && known.cells.contains(cell))
    }

    fn covers(&self, cell: &str, trial: &FailedTrial, violation: &Violation) -> bool {
        let mut behaviours = violation.behaviours.iter();
        self.covers_cause(cell, trial, violation)
            && (self.behaviours.is_empty() || behaviours.all(|differences| self.lists(differences, cell)))
    }

    /// Whether an entry that covers a violation of the trial could hide nothing else.
    fn is_exact(&self, cell: &str, trial: &FailedTrial) -> bool {
        !self.behaviours.is_empty() && trial.unchecked().is_none_or(|unchecked| self.lists(unchecked, cell))
    }

    fn covers_cause(&self, cell: &str, trial: &FailedTrial, violation: &Violation) -> bool {
        let leader = &violation.leader(&trial.violations).cause;
        let is_named = leader.is_identified() && leader.name == self.name;
        // Release 0.5.0 named a finding after the library's bug whose symptom it had.
        let is_named_by_bug = [leader, &violation.cause].iter().any(|cause| {
            cause.library_bug.as_ref().is_some_and(|bug| Cause::name_of(&[&cause.service, &bug.id]) == self.name)
        });
        let is_listed = self.cells.get(&violation.cause.name).is_some_and(|cells| cells.contains(cell));
        self.violations.contains(&violation.signature) && (is_named || is_named_by_bug || is_listed)
    }
}

impl FailedTrial {
    /// Notes the entry or the allowance that covers each violation. A run that broke is never accepted.
    pub fn apply(&mut self, cell: &str, accepted: &[Accepted], allow: &[String]) {
        for index in 0..self.violations.len() {
            let violation = &self.violations[index];
            if violation.outcome == Outcome::Error {
                continue;
            }
            let entries: Vec<&Accepted> = accepted.iter().filter(|it| it.covers(cell, self, violation)).collect();
            let exact = entries.iter().find(|entry| entry.is_exact(cell, self));
            let allowance = allow.iter().find(|it| is_for_ending(it) && covers_signature(it, &violation.signature));
            let inexact = match (exact, entries.first()) {
                (Some(_), _) => None,
                (None, Some(entry)) => Some(Inexact::Entry(entry.name.clone())),
                (None, None) => allowance.cloned().map(Inexact::Allowance),
            };
            self.violations[index].accepted_as = exact.map(|entry| entry.name.clone());
            self.violations[index].inexact = inexact;
        }
    }
}

//! Groups the violations of all failed trials by their cause.

use std::cmp::Reverse;

use serde::Serialize;

use super::{FailedTrial, Failure, Inexact, Outcome, Row, Table, Violation};
use crate::explanation::Explanation;

/// One bug of a table.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    /// The name of its cause, which stays the same in later tables.
    pub name: String,
    /// The worst outcome of its cells.
    pub outcome: Outcome,
    pub title: String,
    /// The harm of the example, with its cause and its fix.
    pub explanation: Explanation,
    /// The reason for which it is accepted. `None` for a new finding.
    pub accepted: Option<String>,
    /// The names of its cells, that of the example first.
    pub cells: Vec<String>,
    /// The simplest first, which is the example. Never empty.
    #[serde(skip)]
    pub places: Vec<Place>,
}

/// The position of a violation in a table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Place {
    row: usize,
    failure: Failure,
    trial: usize,
    violation: usize,
}

/// A violation with its trial and its cell.
#[derive(Clone, Copy)]
pub struct Member<'a> {
    pub place: Place,
    pub row: &'a Row,
    pub failure: Failure,
    pub trial: &'a FailedTrial,
    pub violation: &'a Violation,
}

impl<'a> Member<'a> {
    pub fn cell(&self) -> String {
        self.row.cell_name(self.failure)
    }

    /// The violation of the member's trial that explains it, unless that one is accepted.
    fn leader(&self) -> &'a Violation {
        let own = self.violation;
        Some(own.leader(&self.trial.violations)).filter(|it| it.accepted_as.is_none()).unwrap_or(own)
    }

    /// The name of the member's finding. A cause without a mistake joins one with a mistake that lacks the same step, or that
    /// explains an equal cause in another trial.
    fn finding(&self, all: &[Member<'a>]) -> &'a str {
        // Accepting the finding must complete its entry, whatever name its cause has now.
        if let Some(Inexact::Entry(name)) = &self.violation.inexact {
            return name;
        }
        let (leader, ours) = (self.leader(), &self.leader().cause);
        let is_explanation = |member: &&Member<'a>| {
            let (other, theirs) = (member.leader(), &member.leader().cause);
            let is_alike = match ours.step.is_empty() {
                true => leader.signature == member.violation.signature,
                false => ours.step == theirs.step,
            };
            theirs.mistake.is_some() && other.accepted_as.is_none() && ours.service == theirs.service && is_alike
        };
        let named =
            if ours.is_identified() { leader } else { all.iter().find(is_explanation).map_or(leader, Member::leader) };
        let is_found = |name: &&String| {
            all.iter().any(|it| it.violation.accepted_as.is_none() && it.violation.cause.name == **name)
        };
        let name = named.cause.explained_by.as_ref().filter(is_found).unwrap_or(&named.cause.name);
        self.violation.accepted_as.as_ref().unwrap_or(name)
    }

    /// The lower, the easier the trial is to understand. A fault at the step that is missing shows the bug most directly.
    fn complexity(&self, finding: &str) -> impl Ord + use<> {
        let (Member { row, trial, failure, .. }, cause) = (self, &self.violation.cause);
        let is_indirect = (
            self.violation.accepted_as.is_some(),
            !trial.is_new(),
            cause.name != finding,
            cause.difference.rows.is_empty(),
        );
        (is_indirect, row.after.is_some(), trial.adds_instance, trial.load, row.step != cause.step, *failure)
    }
}

impl Table {
    fn members(&self) -> impl Iterator<Item = Member<'_>> {
        let cells =
            self.rows.iter().enumerate().flat_map(|(index, row)| row.cells.iter().map(move |cell| (index, cell)));
        let places = cells.flat_map(|(row, (&failure, cell))| {
            let trials = cell.trials().enumerate();
            trials.flat_map(move |(trial, it)| {
                (0..it.violations.len()).map(move |violation| Place { row, failure, trial, violation })
            })
        });
        places.map(|place| self.member(place))
    }

    pub fn member(&self, place: Place) -> Member<'_> {
        let row = &self.rows[place.row];
        let trial = row.cells[&place.failure].trials().nth(place.trial).expect("the place is of this table");
        Member { place, row, failure: place.failure, trial, violation: &trial.violations[place.violation] }
    }

    /// The violations of all findings with this name, whether or not they are accepted.
    pub fn members_of(&self, name: &str) -> Vec<Member<'_>> {
        let findings = self.findings.iter().filter(|finding| finding.name == name);
        findings.flat_map(|finding| &finding.places).map(|place| self.member(*place)).collect()
    }

    pub fn violation_mut(&mut self, place: Place) -> &mut Violation {
        let trial =
            self.rows[place.row].cells.get_mut(&place.failure).and_then(|cell| cell.trials_mut().nth(place.trial));
        &mut trial.expect("the place is of this table").violations[place.violation]
    }

    /// Finds the findings from the cells: the new ones first, and among those the losses and wrong results.
    pub fn group(&mut self) {
        for Row { service, cells, .. } in &mut self.rows {
            for cell in cells.values_mut() {
                let outcome = cell.outcome;
                cell.trials_mut().for_each(|trial| trial.complete(service, outcome));
            }
        }
        let all: Vec<Member> = self.members().collect();
        let mut named: Vec<(&str, Member)> = all.iter().map(|member| (member.finding(&all), *member)).collect();
        named.sort_by_key(|(name, member)| (*name, member.complexity(name)));
        let mut findings: Vec<Finding> =
            named.chunk_by(|one, next| one.0 == next.0).map(|it| self.finding(it)).collect();
        findings.sort_by_key(|it| {
            let member = self.member(it.places[0]);
            let is_minor = !it.outcome.is_loss_or_wrong_result();
            (
                it.accepted.is_some(),
                is_minor,
                self.needs_no_fault(it),
                !member.violation.is_of_flow(),
                Reverse(it.outcome),
            )
        });
        self.findings = findings;
    }

    /// Whether only checks of the inputs have shown a finding.
    pub fn needs_no_fault(&self, finding: &Finding) -> bool {
        finding.places.iter().all(|place| super::InputCheck::of_row(self.member(*place).row).is_some())
    }

    fn finding(&self, members: &[(&str, Member<'_>)]) -> Finding {
        let (name, example) = members[0];
        let mut cells: Vec<String> = Vec::new();
        for cell in members.iter().map(|(_, member)| member.cell()) {
            cells.extend(Some(cell).filter(|cell| !cells.contains(cell)));
        }
        let entry = self.accepted.iter().find(|it| Some(&it.name) == example.violation.accepted_as.as_ref());
        Finding {
            name: name.to_owned(),
            outcome: members.iter().map(|(_, it)| it.violation.outcome).max().unwrap_or_default(),
            title: example.violation.title(),
            explanation: Explanation {
                command: example.violation.command(&example.trial.directory),
                ..example.violation.explain()
            },
            accepted: entry.map(|it| it.reason.clone()),
            cells,
            places: members.iter().map(|(_, member)| member.place).collect(),
        }
    }

    /// The findings that are accepted or were looked for, and that no cell has any more. Empty if a cell lacks its result.
    pub fn fixed(&self) -> Vec<String> {
        let is_complete = self.obstacle.is_none()
            && (self.cells().next().is_some() || !self.passed_checks.is_empty())
            && self
                .cells()
                .all(|(row, _, cell)| cell.outcome != Outcome::Error && (cell.was_tried() || row.after.is_some()));
        let accepted = self.accepted.iter().map(|it| &it.name).filter(|_| self.filter.is_empty());
        let is_found = |name: &String| {
            self.findings.iter().any(|it| it.name == *name) || self.members().any(|it| it.violation.cause.name == *name)
        };
        accepted.chain(&self.earlier_findings).filter(|name| is_complete && !is_found(name)).cloned().collect()
    }
}

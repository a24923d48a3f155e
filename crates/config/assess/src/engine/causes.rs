//! Groups harmful cells by their cause.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::rc::Rc;

use super::candidate::{Candidate, Step};
use super::experiment::{Outcome, percentage};
use super::search::Proof;
use crate::subject::{Limit, Side};
use crate::{Cell, Effect, Evidence, Failure};

/// The rule of harm for which no remedy helps, and that is no limit.
pub(super) const NO_KNOWN_FIX: &str = "no-known-fix";

/// The causes, and the harm that their fixes bring.
pub(super) struct Causes<C> {
    pub by_id: BTreeMap<String, Cause<C>>,
    /// The remedies for harm that only occurs after a fix.
    follow_ups: Vec<Step<C>>,
    /// The harm that only occurs after a fix and has no remedy, by the id of that fix.
    side_effects: BTreeMap<String, Cell>,
}

/// A cause with its cells.
pub(super) struct Cause<C> {
    pub kind: Kind<C>,
    pub cells: Vec<ExplainedCell<C>>,
}

pub(super) enum Kind<C> {
    Fixed(Rc<Candidate<C>>),
    Limit(Limit),
    Unexplained { title: String },
}

pub(super) struct ExplainedCell<C> {
    pub evidence: Evidence,
    /// All remedies that were applied for [`Evidence::after`].
    pub applied: Vec<Rc<Candidate<C>>>,
}

impl<C> Causes<C> {
    pub fn new() -> Self {
        Causes { by_id: BTreeMap::new(), follow_ups: Vec::new(), side_effects: BTreeMap::new() }
    }

    /// Adds a cell to each cause of its proof, which rests on the fixes `earlier` too. `hidden` are further cells of the
    /// row that show the same harm.
    pub fn add_fixed(
        &mut self,
        row: usize,
        before: &Cell,
        proof: &Proof<C>,
        earlier: &[Rc<Candidate<C>>],
        hidden: &[Cell],
    ) {
        for (remedy, uncovered) in proof.remedies.iter().zip(&proof.uncovered) {
            let before = uncovered.as_ref().unwrap_or(before);
            let cause = self.entry(remedy.id.clone(), Kind::Fixed(remedy.clone()));
            let evidence = Evidence { row, before: before.clone(), after: Some(proof.after.cell.clone()) };
            cause.cells.push(ExplainedCell { evidence, applied: [earlier, &proof.remedies].concat() });
            cause.add_unproved(row, hidden);
        }
    }

    /// Adds a cell that has the causes of another row's proof.
    pub fn add_duplicate(&mut self, row: usize, cell: &Cell, proof: &Proof<C>) {
        for (remedy, _) in proof.remedies.iter().zip(&proof.uncovered).filter(|(_, cell)| cell.is_none()) {
            self.entry(remedy.id.clone(), Kind::Fixed(remedy.clone())).add_unproved(row, std::slice::from_ref(cell));
        }
    }

    /// Adds a cell for which no remedy helps. `limit` explains it, if the kind of broker has such a limit.
    pub fn add_unfixed(&mut self, row: usize, outcome: &Outcome, limit: Option<Limit>, hidden: &[Cell]) {
        let cell = &outcome.cell;
        let (id, kind) = match limit.or_else(|| common_limit(outcome)) {
            Some(limit) => (limit.rule.to_owned(), Kind::Limit(limit)),
            None => {
                let (effect, harm) = match cell.effect {
                    Effect::Lost => ("lost", "Records are lost"),
                    _ => ("stops", "The service stops"),
                };
                let title = format!("{harm} ({}), and no change that was tried prevents it", cell.failure.label());
                (format!("{NO_KNOWN_FIX}/{}-{effect}", cell.failure.id()), Kind::Unexplained { title })
            }
        };
        let cause = self.entry(id, kind);
        cause.add_unproved(row, std::slice::from_ref(cell));
        cause.add_unproved(row, hidden);
    }

    /// Adds harm that only occurs after the fixes `earlier`, with the remedies that prevent it. It belongs to the broadest
    /// of those fixes that changes the row.
    pub fn add_side_effect(
        &mut self,
        row: usize,
        cell: &Cell,
        remedies: &[Rc<Candidate<C>>],
        earlier: &[Rc<Candidate<C>>],
    ) {
        let has_row = |id: &String| self.by_id.get(id).map(|it| it.cells.iter().any(|cell| cell.evidence.row == row));
        let ranked = earlier.iter().rev().filter_map(|fix| Some((has_row(&fix.id)?, fix.changes.len(), &fix.id)));
        let Some((.., id)) = ranked.max_by_key(|(has_row, changes, _)| (*has_row, *changes)) else { return };
        if remedies.is_empty() {
            self.side_effects.entry(id.clone()).or_insert_with(|| cell.clone());
        }
        for candidate in remedies.iter().cloned() {
            self.follow_ups.push(Step { finding: id.clone(), candidate, rows: [row].into(), replaced_by: None });
        }
    }

    fn entry(&mut self, id: String, kind: Kind<C>) -> &mut Cause<C> {
        self.by_id.entry(id).or_insert(Cause { kind, cells: Vec::new() })
    }

    /// The remedies that a well-configured cluster has.
    pub fn steps(&self) -> Vec<Step<C>> {
        let step = |(id, cause): (&String, &Cause<C>)| match &cause.kind {
            Kind::Fixed(candidate) if !candidate.is_optional => {
                let rows = cause.cells.iter().map(|cell| cell.evidence.row).collect();
                Some(Step { finding: id.clone(), candidate: candidate.clone(), rows, replaced_by: None })
            }
            _ => None,
        };
        let mut steps: Vec<Step<C>> = self.by_id.iter().filter_map(step).collect();
        for Step { finding, candidate, rows, .. } in &self.follow_ups {
            let has_finding = steps.iter().any(|step| step.finding == *finding);
            match steps.iter_mut().find(|step| step.candidate.id == candidate.id) {
                Some(known) => known.rows.extend(rows),
                None if has_finding => steps.push(Step {
                    finding: finding.clone(),
                    candidate: candidate.clone(),
                    rows: rows.clone(),
                    replaced_by: None,
                }),
                None => {}
            }
        }
        steps
    }

    pub fn side_effects(&self) -> BTreeMap<String, Cell> {
        self.side_effects.clone()
    }
}

impl<C> ExplainedCell<C> {
    /// Orders cells from the worst, and among equals from the most complete and then the simplest proof.
    pub fn rank(&self) -> impl Ord + use<C> {
        let Evidence { row, before, after } = &self.evidence;
        let remaining = after.as_ref().map(|cell| cell.effect);
        let proof = (after.is_none(), remaining >= Some(Effect::Stops), self.applied.len());
        (Reverse(before.effect), proof, !before.failure.is_single(), Reverse(percentage(before)), before.failure, *row)
    }
}

impl<C> Cause<C> {
    fn add_unproved(&mut self, row: usize, cells: &[Cell]) {
        let evidence = cells.iter().map(|cell| Evidence { row, before: cell.clone(), after: None });
        self.cells.extend(evidence.map(|evidence| ExplainedCell { evidence, applied: Vec::new() }));
    }
}

/// The limit of every kind of broker that explains an outcome.
pub(super) fn common_limit(Outcome { cell, observation, .. }: &Outcome) -> Option<Limit> {
    let (rule, title, help) = match (cell.effect, observation.side) {
        (Effect::Twice, Side::Read) => (
            "at-least-once",
            "Consumers process some records twice",
            Some("make processing idempotent, for example with a unique key in each record"),
        ),
        (Effect::Twice, Side::Write) => (
            "resent-records",
            "A record that is sent again is stored twice",
            Some("give each record a unique key, by which consumers skip a duplicate"),
        ),
        (Effect::Stops, _) if !cell.failure.is_single() => {
            ("several-failures", "Several failures at once stop the service", None)
        }
        (Effect::Lost, _) if cell.failure == Failure::PowerLossOfAll => {
            ("unsynced-records", "A power loss of all nodes loses the records that were not synced", None)
        }
        _ => return None,
    };
    Some(Limit { rule, title, help, metric: None })
}

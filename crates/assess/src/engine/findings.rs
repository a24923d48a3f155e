//! Groups harmful cells by their cause, and writes the findings and the limits.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::experiment::{Outcome, percentage};
use super::search::Proof;
use crate::subject::{Limit, Remedy, Side};
use crate::{Cell, Effect, Evidence, Failure, Finding, Fix, Severity};

/// The rule of harm for which no remedy helps, and that is no limit.
const NO_KNOWN_FIX: &str = "no-known-fix";

/// The causes by their ids.
pub(super) struct Causes<C>(BTreeMap<String, Cause<C>>);

/// A cause with its cells.
pub(super) struct Cause<C> {
    kind: Kind<C>,
    cells: Vec<ExplainedCell<C>>,
    /// The harm of a crash that only occurs after the fix.
    pub side_effect: Option<Cell>,
}

enum Kind<C> {
    Fixed(Rc<Remedy<C>>),
    Limit(Limit),
    Unexplained { title: String },
}

struct ExplainedCell<C> {
    evidence: Evidence,
    /// All remedies that were applied for [`Evidence::after`].
    applied: Vec<Rc<Remedy<C>>>,
}

impl<C> Causes<C> {
    pub fn new() -> Self {
        Causes(BTreeMap::new())
    }

    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut Cause<C>> {
        self.0.values_mut()
    }

    /// Adds a cell to each cause of its proof, which rests on the fixes `earlier` too. `hidden` are further cells of the
    /// row that show the same harm.
    pub fn add_fixed(
        &mut self,
        row: usize,
        before: &Cell,
        proof: &Proof<C>,
        earlier: &[Rc<Remedy<C>>],
        hidden: &[Cell],
    ) {
        for remedy in &proof.remedies {
            let cause = self.entry(remedy.id.clone(), Kind::Fixed(remedy.clone()));
            let evidence = Evidence { row, before: before.clone(), after: Some(proof.after.cell.clone()) };
            cause.cells.push(ExplainedCell { evidence, applied: [earlier, &proof.remedies].concat() });
            cause.add_unproved(row, hidden);
        }
    }

    /// Adds a cell that has the causes of another row's proof.
    pub fn add_duplicate(&mut self, row: usize, cell: &Cell, proof: &Proof<C>) {
        for remedy in &proof.remedies {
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

    fn entry(&mut self, id: String, kind: Kind<C>) -> &mut Cause<C> {
        self.0.entry(id).or_insert(Cause { kind, cells: Vec::new(), side_effect: None })
    }

    /// Returns the findings and the limits, each worst first.
    pub fn into_findings(self) -> (Vec<Finding>, Vec<Finding>) {
        let mut causes: Vec<_> = self.0.into_iter().collect();
        causes.iter_mut().for_each(|(_, cause)| cause.cells.sort_by_key(ExplainedCell::rank));
        causes.sort_by_key(|(_, cause)| cause.cells.first().map(ExplainedCell::rank));
        let (mut findings, mut limits) = (Vec::new(), Vec::new());
        for (id, cause) in causes {
            let is_limit = match &cause.kind {
                Kind::Fixed(remedy) => remedy.is_optional,
                Kind::Limit(_) => true,
                Kind::Unexplained { .. } => false,
            };
            if is_limit { &mut limits } else { &mut findings }.push(cause.into_finding(id));
        }
        (findings, limits)
    }
}

impl<C> ExplainedCell<C> {
    /// Orders cells from the worst, and among equals from the most complete and then the simplest proof.
    fn rank(&self) -> impl Ord + use<C> {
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

    /// The row and the remedies of the proof that the finding reports.
    pub fn best_proof(&self) -> Option<(usize, &[Rc<Remedy<C>>])> {
        let best = self.cells.iter().filter(|cell| cell.evidence.after.is_some()).min_by_key(|cell| cell.rank())?;
        Some((best.evidence.row, &best.applied))
    }

    fn into_finding(self, id: String) -> Finding {
        let applied = self.best_proof().map(|(_, applied)| applied.to_vec()).unwrap_or_default();
        // A proof that needs a further remedy would not be a proof of the fix as it is reported.
        let evidence = |ExplainedCell { evidence, applied: needed }: ExplainedCell<C>| {
            let is_covered = needed.iter().all(|remedy| applied.iter().any(|it| it.id == remedy.id));
            Evidence { after: evidence.after.filter(|_| is_covered), ..evidence }
        };
        let mut seen = BTreeSet::new();
        let is_first = |it: &Evidence| seen.insert((it.row, it.before.failure));
        let evidence: Vec<Evidence> = self.cells.into_iter().map(evidence).filter(is_first).collect();
        let severity = severity(evidence.first().map_or(Effect::Waits, |worst| worst.before.effect));
        let (title, location, fix, help, metric) = (String::new(), None, None, None, None);
        let plain = Finding { id, rule: NO_KNOWN_FIX, severity, title, location, evidence, fix, help, metric };
        match self.kind {
            Kind::Unexplained { title } => Finding { title, ..plain },
            Kind::Limit(Limit { rule, title, help, metric }) => Finding {
                rule,
                title: title.into(),
                help: help.map(Into::into),
                metric: metric.map(Into::into),
                ..plain
            },
            Kind::Fixed(remedy) => {
                let side_effect = self.side_effect.map(|cell| {
                    format!(
                        "After this change, a crash of one broker has the effect \"{cell}\" ({}).",
                        cell.run.scenario
                    )
                });
                let fix = Fix {
                    changes: remedy.changes.clone(),
                    together_with: applied.iter().map(|it| it.id.clone()).filter(|id| *id != plain.id).collect(),
                    caveat: remedy.caveat.clone().into_iter().chain(side_effect).reduce(|a, b| format!("{a} {b}")),
                };
                Finding {
                    rule: remedy.rule,
                    title: remedy.title.clone(),
                    location: remedy.location.clone(),
                    fix: Some(fix),
                    metric: Some(remedy.metric.clone()),
                    ..plain
                }
            }
        }
    }
}

/// The limit of every kind of broker that explains an outcome.
fn common_limit(Outcome { cell, observation, .. }: &Outcome) -> Option<Limit> {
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

fn severity(effect: Effect) -> Severity {
    match effect {
        Effect::Fine | Effect::Waits => Severity::Waits,
        Effect::Twice => Severity::Twice,
        Effect::Stops => Severity::Stops,
        Effect::Lost => Severity::Lost,
    }
}

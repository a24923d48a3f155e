//! Writes a finding or a limit for each cause.

use std::collections::{BTreeMap, BTreeSet};

use super::causes::{Cause, Causes, ExplainedCell, Kind, NO_KNOWN_FIX};
use crate::subject::Limit;
use crate::{Cell, Effect, Evidence, Finding, Fix, Severity};

/// Returns the findings and the limits, each worst first.
pub(super) fn write<C>(causes: Causes<C>) -> (Vec<Finding>, Vec<Finding>) {
    let mut causes: Vec<_> = causes.by_id.into_iter().collect();
    causes.iter_mut().for_each(|(_, cause)| cause.cells.sort_by_key(ExplainedCell::rank));
    causes.sort_by_key(|(_, cause)| cause.cells.first().map(ExplainedCell::rank));
    let (mut findings, mut limits) = (Vec::new(), Vec::new());
    for (id, cause) in causes {
        let is_limit = match &cause.kind {
            Kind::Fixed(remedy) => remedy.is_optional,
            Kind::Limit(_) => true,
            Kind::Unexplained { .. } => false,
        };
        if is_limit { &mut limits } else { &mut findings }.push(finding(id, cause));
    }
    (findings, limits)
}

/// Notes in the fix of each id the harm that it brings.
pub(super) fn add_side_effects(findings: &mut [Finding], side_effects: BTreeMap<String, Cell>) {
    for (id, cell) in side_effects {
        let owner = findings.iter_mut().find(|finding| finding.id == id || finding.merged_ids.contains(&id));
        let Some(fix) = owner.and_then(|finding| finding.fix.as_mut()) else { continue };
        let (failure, scenario) = (cell.failure.label(), &cell.run.scenario);
        let note = format!("After the changes, the failure \"{failure}\" has the effect \"{cell}\" ({scenario}).");
        fix.caveat = fix.caveat.take().into_iter().chain([note]).reduce(|a, b| format!("{a} {b}"));
    }
}

/// The finding of a cause whose cells are sorted.
fn finding<C>(id: String, cause: Cause<C>) -> Finding {
    let best_proof = cause.cells.iter().find(|cell| cell.evidence.after.is_some());
    let applied = best_proof.map(|cell| cell.applied.clone()).unwrap_or_default();
    // A proof that needs a further remedy would not be a proof of the fix as it is reported.
    let evidence = |ExplainedCell { evidence, applied: needed }: ExplainedCell<C>| {
        let is_covered = needed.iter().all(|remedy| applied.iter().any(|it| it.id == remedy.id));
        Evidence { after: evidence.after.filter(|_| is_covered), ..evidence }
    };
    let mut seen = BTreeSet::new();
    let is_first = |it: &Evidence| seen.insert((it.row, it.before.failure));
    let evidence: Vec<Evidence> = cause.cells.into_iter().map(evidence).filter(is_first).collect();
    let severity = severity(evidence.first().map_or(Effect::Waits, |worst| worst.before.effect));
    let (title, location, fix, help, metric) = (String::new(), None, None, None, None);
    let (member_ids, merged_ids, rule) = (vec![id.clone()], Vec::new(), NO_KNOWN_FIX);
    let plain = Finding { id, member_ids, merged_ids, rule, severity, title, location, evidence, fix, help, metric };
    match cause.kind {
        Kind::Unexplained { title } => Finding { title, ..plain },
        Kind::Limit(Limit { rule, title, help, metric }) => {
            Finding { rule, title: title.into(), help: help.map(Into::into), metric: metric.map(Into::into), ..plain }
        }
        Kind::Fixed(remedy) => {
            let fix = Fix {
                changes: remedy.changes.clone(),
                together_with: applied.iter().map(|it| it.id.clone()).filter(|id| *id != plain.id).collect(),
                caveat: remedy.caveat.clone(),
                rollout: remedy.rollout.clone(),
            };
            Finding {
                member_ids: if remedy.member_ids.is_empty() { plain.member_ids } else { remedy.member_ids.clone() },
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

fn severity(effect: Effect) -> Severity {
    match effect {
        Effect::Fine | Effect::Waits => Severity::Waits,
        Effect::Twice => Severity::Twice,
        Effect::Stops => Severity::Stops,
        Effect::Lost => Severity::Lost,
    }
}

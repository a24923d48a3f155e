//! Makes the fixes of all findings one consistent set, in which one cause is one finding.
//!
//! The search proves each remedy for single cells, so two remedies may give one line different values. Here they are
//! applied to one cluster in turn, the broadest first, and each is proposed again for the cluster as it is by then. A
//! remedy that is no longer proposed is not needed: its finding is merged into the one that removed its cause, or refers
//! to that fix if it is a cause of its own.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::candidate::Step;
use crate::subject::{Improve, Remedy, RowSpec};
use crate::{Change, Evidence, Finding, Fix, Rollout};

/// Rewrites the fixes of `findings`, and returns the steps in the order in which they are applied.
pub(super) fn consolidate<C: Improve + Clone>(
    original: &C,
    rows: &[RowSpec],
    mut pending: Vec<Step<C>>,
    findings: &mut Vec<Finding>,
    limits: &mut [Finding],
) -> Vec<Step<C>> {
    pending.sort_by_key(|step| (is_follow_up(step), !is_cluster_wide(step), Reverse(step.candidate.changes.len())));
    let mut set = Consolidation {
        original,
        rows,
        cluster: original.clone(),
        running: original.clone(),
        findings: findings.drain(..).map(Some).collect(),
        owners: BTreeMap::new(),
        steps: Vec::new(),
        needs_procedure: Vec::new(),
    };
    // A remedy that is only safe after another is not proposed before it.
    while let Some((index, remedy)) =
        pending.iter().enumerate().find_map(|(index, step)| Some((index, step.propose(&set.cluster, rows)?)))
    {
        let step = pending.remove(index);
        set.apply(step, remedy, &mut pending);
    }
    pending.into_iter().for_each(|step| set.merge_unneeded(step));

    findings.extend(set.findings.into_iter().flatten());
    findings.sort_by_key(|finding| Reverse(finding.severity));
    for Finding { id, fix, .. } in findings.iter_mut().chain(limits) {
        let Some(fix) = fix else { continue };
        let mut seen = BTreeSet::from([id.clone()]);
        let others = fix.together_with.iter().map(|other| owner(&set.owners, other).to_owned());
        fix.together_with = others.filter(|other| seen.insert(other.clone())).collect();
    }
    set.steps.iter_mut().for_each(|step| step.finding = owner(&set.owners, &step.finding).to_owned());
    set.steps
}

struct Consolidation<'a, C> {
    original: &'a C,
    rows: &'a [RowSpec],
    /// The cluster after all steps so far.
    cluster: C,
    /// The cluster after those steps that are safe in place.
    running: C,
    /// The findings, with `None` for a merged one.
    findings: Vec<Option<Finding>>,
    /// For the id of each merged finding, that of the finding that has it.
    owners: BTreeMap<String, String>,
    steps: Vec<Step<C>>,
    /// The indexes of the steps that are not safe in place.
    needs_procedure: Vec<usize>,
}

impl<C: Improve + Clone> Consolidation<'_, C> {
    /// Applies a step, and takes from `pending` those that it makes unnecessary.
    fn apply(&mut self, step: Step<C>, remedy: Remedy<C>, pending: &mut Vec<Step<C>>) {
        let before = self.cluster.clone();
        (remedy.apply)(&mut self.cluster);
        let is_removed = |other: &mut Step<C>| {
            affects(&step, other)
                && other.propose(&self.cluster, self.rows).is_none()
                && other.propose(&before, self.rows).is_some()
        };
        let removed: Vec<Step<C>> = pending.extract_if(.., is_removed).collect();

        let rollout = self.rollout(&step, &remedy);
        if rollout != Rollout::InPlace {
            self.needs_procedure.push(self.steps.len());
        }
        if let Some(fix) = self.fix(&step.finding) {
            if is_follow_up(&step) {
                fix.changes.extend(remedy.changes);
                fix.caveat = fix.caveat.take().into_iter().chain(remedy.caveat).reduce(|a, b| format!("{a} {b}"));
                fix.rollout = strictest(fix.rollout.clone(), remedy.rollout);
            } else {
                (fix.changes, fix.caveat, fix.rollout) = (remedy.changes, remedy.caveat, rollout);
            }
        }
        let index = self.steps.len();
        self.steps.push(step);
        removed.into_iter().filter(|other| !is_follow_up(other)).for_each(|other| self.replace(other, index, &before));
    }

    /// A remedy is safe in place only if the running cluster, which lacks the earlier procedures, needs the same change.
    fn rollout(&mut self, step: &Step<C>, remedy: &Remedy<C>) -> Rollout {
        if remedy.rollout != Rollout::InPlace {
            return remedy.rollout.clone();
        }
        let is_same = |it: &Remedy<C>| it.rollout == Rollout::InPlace && it.changes == remedy.changes;
        if let Some(same) = step.propose(&self.running, self.rows).filter(is_same) {
            (same.apply)(&mut self.running);
            return Rollout::InPlace;
        }
        let earlier: Vec<&Step<C>> = self.needs_procedure.iter().map(|index| &self.steps[*index]).collect();
        let is_related = |other: &Step<C>| affects(other, step) || affects(step, other);
        let has_related = earlier.iter().any(|other| is_related(other));
        let needed = earlier.into_iter().filter(|other| !has_related || is_related(other));
        let ids: BTreeSet<&str> = needed.map(|other| other.finding.as_str()).collect();
        let first = format!("Complete the change of {} first.", Vec::from_iter(ids).join(" and "));
        Rollout::Procedure { steps: vec![first, "Deploy this change.".to_owned()] }
    }

    /// Handles a step whose cause the step at `index` removed from the cluster `before`.
    fn replace(&mut self, mut step: Step<C>, index: usize, before: &C) {
        let replacement = &self.steps[index];
        let by = replacement.finding.clone();
        let leaves_other_cause = |own: &Remedy<C>| {
            let mut cluster = before.clone();
            (own.apply)(&mut cluster);
            replacement.propose(&cluster, self.rows).is_some()
        };
        let Some(own) = step.propose(self.original, self.rows).filter(leaves_other_cause) else {
            return self.merge(&step.finding, by);
        };
        let Some(other_fix) = self.fix(&by).cloned() else { return };
        let Some(Finding { fix: Some(fix), evidence, .. }) = self.finding(&step.finding) else { return };
        if own.changes.iter().all(|change| other_fix.changes.contains(change)) {
            // Both fixes write the same values, so this one stands as it was proved.
            (fix.changes, fix.caveat, fix.rollout) = (own.changes, own.caveat, own.rollout);
        } else if own.rollout == Rollout::InPlace && other_fix.rollout != Rollout::InPlace {
            let note = format!("After the change of {by}, this one is not needed.");
            let caveat = own.caveat.map_or_else(|| note.clone(), |caveat| format!("{caveat} {note}"));
            (fix.changes, fix.caveat, fix.rollout) = (own.changes, Some(caveat), own.rollout);
        } else {
            let lines: BTreeSet<_> = own.changes.iter().flat_map(|it| &it.edits).map(|it| &it.location).collect();
            let shares_line = |change: &Change| change.edits.iter().any(|edit| lines.contains(&edit.location));
            let (shared, others): (Vec<_>, Vec<_>) = other_fix.changes.into_iter().partition(shares_line);
            *fix = Fix {
                changes: if shared.is_empty() { others } else { shared },
                together_with: vec![by.clone()],
                caveat: Some(format!("This is a part of the change of {by}.")),
                rollout: match other_fix.rollout {
                    Rollout::Procedure { .. } => {
                        Rollout::Procedure { steps: vec![format!("Follow the procedure of {by}.")] }
                    }
                    other => other,
                },
            };
            evidence.iter_mut().for_each(|it| it.after = None);
            step.replaced_by = Some(by);
        }
        self.steps.push(step);
    }

    /// Handles a step that is never proposed, because it only followed from a remedy that was replaced.
    fn merge_unneeded(&mut self, step: Step<C>) {
        if is_follow_up(&step) {
            return;
        }
        let needed = self.fix(&step.finding).map(|fix| fix.together_with.clone()).unwrap_or_default();
        let needed: BTreeSet<&str> = needed.iter().map(|id| owner(&self.owners, id)).collect();
        match self.steps.iter().find(|other| needed.contains(other.finding.as_str()) && affects(other, &step)) {
            Some(other) => self.merge(&step.finding, other.replaced_by.as_ref().unwrap_or(&other.finding).clone()),
            None => self.steps.push(step),
        }
    }

    /// Moves the cells and ids of a finding to another.
    fn merge(&mut self, id: &str, into: String) {
        let into = owner(&self.owners, &into).to_owned();
        let slot = self.findings.iter_mut().find(|slot| slot.as_ref().is_some_and(|finding| finding.id == id));
        let Some(merged) = slot.filter(|_| id != into).and_then(Option::take) else { return };
        let finding = self.finding(&into).expect("an owner is not merged");
        finding.severity = finding.severity.max(merged.severity);
        finding.merged_ids.extend(merged.member_ids.into_iter().chain(merged.merged_ids));
        finding.evidence.extend(merged.evidence.into_iter().map(|it| Evidence { after: None, ..it }));
        finding.evidence.sort_by_key(|it| Reverse(it.before.effect));
        let mut seen = BTreeSet::new();
        finding.evidence.retain(|it| seen.insert((it.row, it.before.failure)));
        self.owners.insert(merged.id, into);
    }

    fn finding(&mut self, id: &str) -> Option<&mut Finding> {
        let id = owner(&self.owners, id);
        self.findings.iter_mut().flatten().find(|finding| finding.id == id)
    }

    fn fix(&mut self, id: &str) -> Option<&mut Fix> {
        self.finding(id)?.fix.as_mut()
    }
}

/// The id of the finding that has the cause `id`.
fn owner<'a>(owners: &'a BTreeMap<String, String>, id: &'a str) -> &'a str {
    owners.get(id).map_or(id, |next| owner(owners, next))
}

fn is_cluster_wide<C>(step: &Step<C>) -> bool {
    step.candidate.member_ids.is_empty()
}

/// Whether a step only prevents harm that the fix of its finding brings.
fn is_follow_up<C>(step: &Step<C>) -> bool {
    step.finding != step.candidate.id
}

/// Whether a step may change a row of another.
fn affects<C>(step: &Step<C>, other: &Step<C>) -> bool {
    is_cluster_wide(step) || !step.rows.is_disjoint(&other.rows)
}

/// The rollout of two changes in turn.
fn strictest(first: Rollout, second: Rollout) -> Rollout {
    match (first, second) {
        (Rollout::Procedure { steps }, Rollout::Procedure { steps: later }) => {
            let added: Vec<String> = later.into_iter().filter(|step| !steps.contains(step)).collect();
            Rollout::Procedure { steps: [steps, added].concat() }
        }
        (first @ Rollout::NewCluster { .. }, _) | (first, Rollout::InPlace) => first,
        (_, second) => second,
    }
}

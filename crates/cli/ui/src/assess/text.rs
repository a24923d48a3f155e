//! Words the parts of an assessment that several outputs show.

use std::collections::{BTreeMap, BTreeSet};

use assess::{
    AppliedFix, Assessment, Assumed, Cell, Change, ChangeSet, Difference, Effect, Evidence, Failure, Finding, Fix,
    Rollout, Severity,
};
use deployment::{Edit, EditKind};
use figures::text::counted;

use super::Report;

/// Explains the words of the table.
pub const LEGEND: &str = "fine: no effect; waits: delayed, then recovers; twice: duplicates; stops: no progress while \
    the failure lasts; lost: acknowledged, but gone or never processed.";

/// Explains the limits.
pub const LIMITS: &str = "A well-configured cluster has these too.";

/// The headings of [`Assessment::changes`] and [`Assessment::patch`].
pub const AFTER_CHANGES: &str = "After all changes";
pub const AFTER_PATCH: &str = "After the patch alone";

pub fn severity(severity: Severity) -> &'static str {
    match severity {
        Severity::NoEffect => "no effect",
        Severity::Waits => "waits",
        Severity::Twice => "twice",
        Severity::Stops => "stops",
        Severity::Lost => "lost",
    }
}

/// Lists the first `limit` names, and counts the others.
pub fn names(names: &[impl AsRef<str>], limit: usize) -> String {
    let shown = names.iter().take(limit).map(AsRef::as_ref).collect::<Vec<_>>().join(", ");
    if names.len() > limit { format!("{shown} and {} more", names.len() - limit) } else { shown }
}

/// The worst cell of each failure in a finding, worst first.
pub fn worst_by_failure(finding: &Finding) -> Vec<&Evidence> {
    let mut failures = BTreeSet::new();
    finding.evidence.iter().filter(|evidence| failures.insert(evidence.before.failure)).collect()
}

/// The topics that a finding affects.
pub fn topics<'a>(assessment: &'a Assessment, finding: &Finding) -> Vec<&'a String> {
    let rows: BTreeSet<usize> = finding.evidence.iter().map(|evidence| evidence.row).collect();
    let mut seen = BTreeSet::new();
    rows.into_iter().flat_map(|row| &assessment.table[row].topics).filter(|topic| seen.insert(*topic)).collect()
}

/// Compares the cells that were run again after the fix: "crash: stops -> waits 9 s".
pub fn proved_cells(finding: &Finding) -> Vec<String> {
    let compare = |Evidence { before, after, .. }: &Evidence| {
        after.as_ref().map(|after| format!("{}: {before} -> {after}", before.failure.label()))
    };
    worst_by_failure(finding).into_iter().filter_map(compare).collect()
}

/// Lists the cells that have the same cause, and were not run again: "pause: stops".
pub fn other_cells(finding: &Finding) -> Vec<String> {
    let others = worst_by_failure(finding).into_iter().filter(|evidence| evidence.after.is_none());
    others.map(|Evidence { before, .. }| format!("{}: {before}", before.failure.label())).collect()
}

/// Introduces the text of an edit: "compose.yml:12, replace with".
pub fn edit_heading(Edit { location, kind, .. }: &Edit) -> String {
    match kind {
        EditKind::Replace => format!("{location}, replace with:"),
        EditKind::Add => format!("{location}, add:"),
        EditKind::Command => format!("{location}, run:"),
        EditKind::Instruction => format!("{location}:"),
    }
}

/// Names the findings whose changes were simulated together with a fix.
pub fn together_with(fix: &Fix) -> Option<String> {
    (!fix.together_with.is_empty()).then(|| format!("the change of {}", names(&fix.together_with, 4)))
}

/// The class of a change, and the numbered steps or the reason that follow it.
pub fn rollout(rollout: &Rollout) -> (&'static str, Vec<(String, &str)>) {
    match rollout {
        Rollout::InPlace => ("safe in place", Vec::new()),
        Rollout::Procedure { steps } => {
            let numbered = (1..).zip(steps).map(|(number, step)| (format!("{number}. "), step.as_str()));
            ("needs a procedure on a running cluster", numbered.collect())
        }
        Rollout::NewCluster { reason } => ("for a new cluster only", vec![(String::new(), reason)]),
    }
}

/// "topics" or "queues".
pub fn destinations(assessment: &Assessment) -> String {
    let system = plan::System::parse(assessment.cluster.system).expect("an assessment names a known system");
    format!("{}s", plan::Terms::of(system).topic)
}

/// The edits of a change, without those that read alike, as when services share a block.
pub fn distinct_edits(change: &Change) -> Vec<&Edit> {
    let mut seen = BTreeSet::new();
    change.edits.iter().filter(|edit| seen.insert((&edit.location, edit.kind, &edit.text))).collect()
}

/// Lists the parts that no file describes: "brokers, clients".
pub fn assumed(assessment: &Assessment) -> Option<String> {
    let parts = &assessment.assumed;
    let clients = match [Assumed::Producers, Assumed::Consumers].map(|part| parts.contains(&part)) {
        [true, true] => Some("clients"),
        [true, false] => Some("producers"),
        [false, true] => Some("consumers"),
        [false, false] => None,
    };
    let destinations = destinations(assessment);
    let others = [(Assumed::Brokers, "brokers"), (Assumed::Topics, destinations.as_str())];
    let nouns: Vec<&str> = others.iter().filter(|(it, _)| parts.contains(it)).map(|it| it.1).chain(clients).collect();
    (!nouns.is_empty()).then(|| nouns.join(", "))
}

/// The changes of the patch, unless they are all changes.
pub fn distinct_patch(assessment: &Assessment) -> Option<&ChangeSet> {
    assessment.patch.as_ref().filter(|patch| assessment.changes.as_ref().is_some_and(|all| all.files != patch.files))
}

/// Says how a set of changes was proved.
pub fn proof(changes: &ChangeSet) -> String {
    let paths: Vec<String> = changes.files.iter().map(|file| file.path.display().to_string()).collect();
    match paths.is_empty() {
        true => "No file was edited, so the table stays as it is.".to_owned(),
        false => format!("An edited copy of {} was read again, and all faults were tried on it.", names(&paths, 3)),
    }
}

/// A fix with its changes: "min-isr: min.insync.replicas=2 on all brokers".
pub fn applied(AppliedFix { id, changes, .. }: &AppliedFix) -> String {
    let changes = if changes.is_empty() { "no further edit is needed".to_owned() } else { changes.join("; ") };
    // The changes name their topics, and the first topic of the id may be accepted.
    format!("{}: {changes}", id.split_once('/').map_or(&**id, |(rule, _)| rule))
}

/// For each row and failure of the edited files, the worst earlier effect, unless both effects are harmless.
pub fn earlier_effects(changes: &ChangeSet) -> BTreeMap<(usize, Failure), Effect> {
    let mut effects = BTreeMap::new();
    for Difference { row, before, after, .. } in &changes.differences {
        let Some(before) = before.as_ref().filter(|it| it.effect.max(after.effect) > Effect::Waits) else { continue };
        let worst = effects.entry((*row, after.failure)).or_insert(before.effect);
        *worst = before.effect.max(*worst);
    }
    effects
}

/// A cell with the effect that it had before the changes: "waits 9 s (was lost)".
pub fn cell_after(cell: &Cell, earlier: Option<Effect>) -> String {
    earlier.map_or_else(|| cell.to_string(), |it| format!("{cell} (was {})", effect(it)))
}

pub fn effect(effect: Effect) -> &'static str {
    match effect {
        Effect::Fine => "fine",
        Effect::Waits => "waits",
        Effect::Twice => "twice",
        Effect::Stops => "stops",
        Effect::Lost => "lost",
    }
}

/// The harm that changes bring, one sentence for each failure and effect.
pub fn side_effects(changes: &ChangeSet) -> Vec<String> {
    let mut groups: BTreeMap<_, (&Difference, BTreeSet<&String>)> = BTreeMap::new();
    for it in changes.differences.iter().filter(|it| it.is_side_effect) {
        let key = (std::cmp::Reverse(it.after.effect), it.after.failure);
        groups.entry(key).or_insert((it, BTreeSet::new())).1.extend(&it.topics);
    }
    let sentence = |(Difference { before, after, .. }, topics): (&Difference, BTreeSet<&String>)| {
        let before = before.as_ref().map_or("could not happen".to_owned(), Cell::to_string);
        let topics = names(&Vec::from_iter(topics), 4);
        format!("{}: {before} -> {after} for {topics}. {}", after.failure.label(), after.detail)
    };
    groups.into_values().map(sentence).collect()
}

/// The verdict with the number of findings of each severity, and the reasons to doubt it.
pub fn verdict(Report { assessment, gate, .. }: &Report) -> String {
    let findings = &assessment.findings;
    let (accepted, open): (Vec<_>, Vec<_>) = findings.iter().partition(|finding| gate.is_accepted(finding));
    let mut counts = Vec::new();
    for level in [Severity::Lost, Severity::Stops, Severity::Twice, Severity::Waits, Severity::NoEffect] {
        counts.push((open.iter().filter(|finding| finding.severity == level).count(), severity(level)));
    }
    counts.push((accepted.len(), "accepted"));
    let counts: Vec<_> = counts.iter().filter(|(count, _)| *count > 0).map(|(n, word)| format!("{n} {word}")).collect();
    let findings = match findings.len() {
        0 => "no findings".to_owned(),
        count => format!("{} ({})", counted(count as u64, "finding"), counts.join(", ")),
    };
    let word = gate.conclusion(assessment).label();
    let note = if gate.includes_limits { " (--fail-on-limits)" } else { "" };
    let limits = counted(assessment.limits.len() as u64, "limit");
    let warnings = (!assessment.warnings.is_empty()).then(|| counted(assessment.warnings.len() as u64, "warning"));
    let assumed = assumed(assessment).map(|parts| format!("assumed: {parts}"));
    let unjudged = (assessment.unjudged > 0).then(|| "some runs could not be judged".to_owned());
    let ignored = assessment.ignored_settings();
    let ignored = (!ignored.is_empty()).then(|| format!("not simulated: {}", Vec::from_iter(ignored).join(", ")));
    let doubts: String =
        warnings.into_iter().chain(ignored).chain(unjudged).chain(assumed).map(|it| format!("; {it}")).collect();
    format!("{word}: {findings} and {limits}{note} in {}{doubts}", counted(assessment.runs, "run"))
}

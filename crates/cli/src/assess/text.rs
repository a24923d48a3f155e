//! Words the parts of an assessment that several outputs show.

use std::collections::BTreeSet;

use assess::{Assessment, Evidence, Finding, Fix, Severity};
use deployment::{Edit, EditKind};
use figures::text::counted;

use super::Report;

/// Explains the words of the table.
pub const LEGEND: &str = "fine: no effect; waits: delayed, then recovers; twice: duplicates; stops: no progress while \
    the failure lasts; lost: acknowledged, but gone or never processed.";

/// Explains the limits.
pub const LIMITS: &str = "A well-configured cluster has these too.";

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

/// The verdict with the number of findings of each severity.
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
    let word = if gate.failing(assessment).is_empty() { "PASS" } else { "FAIL" };
    let note = if gate.includes_limits { " (--fail-on-limits)" } else { "" };
    let limits = counted(assessment.limits.len() as u64, "limit");
    format!("{word}: {findings} and {limits}{note} in {}", counted(assessment.runs, "run"))
}

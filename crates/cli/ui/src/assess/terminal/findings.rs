//! Renders the findings and the limits.

use anstyle::AnsiColor;
use assess::{Finding, Fix, Rollout};
use deployment::EditKind;

use super::{BOLD, PLAIN, first_items, severity_style};
use crate::assess::{Report, text};
use crate::output::Screen;

/// The number of findings that are shown in full without `--verbose`.
const MAX_IN_FULL: usize = 6;
/// The number of further findings, and of limits, that are shown briefly without `--verbose`.
const MAX_IN_BRIEF: usize = 15;
/// The number of edits of one change that are shown without `--verbose`.
const MAX_EDITS: usize = 3;
/// The number of topics or failures that one line names.
const MAX_NAMES: usize = 4;

/// Adds the findings, worst first. Accepted ones come last, so that they do not push a new one off the list.
pub fn add_findings(screen: &mut Screen, report: &Report, verbose: bool) {
    let mut findings: Vec<&Finding> = report.assessment.findings.iter().collect();
    findings.sort_by_key(|finding| report.gate.is_accepted(finding));
    if findings.is_empty() {
        return;
    }
    screen.line(BOLD, "Findings");
    let (in_full, _) = first_items(&findings, MAX_IN_FULL, verbose);
    for (number, finding) in (1..).zip(in_full) {
        add_title(screen, report, &format!("{number}. "), finding);
        add_details(screen, report, finding, verbose);
        screen.blank();
    }
    let (in_brief, more) = first_items(&findings[in_full.len()..], MAX_IN_BRIEF, verbose);
    for (number, finding) in (in_full.len() + 1..).zip(in_brief) {
        add_title(screen, report, &format!("{number}. "), finding);
        let location = finding.location.as_ref().map(|location| format!(" at {location}")).unwrap_or_default();
        add_field(screen, "id", &format!("{}{location}", finding.id));
    }
    more.iter().for_each(|more| screen.line(PLAIN, more));
    if !in_brief.is_empty() {
        screen.blank();
    }
}

/// Adds the limits: in full if they may fail the assessment, and else each with its cells and its remedy.
pub fn add_limits(screen: &mut Screen, report: &Report, verbose: bool) {
    if report.assessment.limits.is_empty() {
        return;
    }
    screen.spans([(BOLD, "Limits".to_owned()), (PLAIN, format!("  {}", text::LIMITS))]);
    let (limits, more) = first_items(&report.assessment.limits, MAX_IN_BRIEF, verbose);
    for limit in limits {
        add_title(screen, report, " - ", limit);
        if verbose || report.gate.includes_limits {
            add_details(screen, report, limit, verbose);
            continue;
        }
        let cells = if limit.fix.is_some() { text::proved_cells(limit) } else { text::other_cells(limit) };
        let changes: Vec<&str> = limit.fix.iter().flat_map(|fix| &fix.changes).map(|it| it.summary.as_str()).collect();
        let remedy = if changes.is_empty() { String::new() } else { format!(", with {}", changes.join(" and ")) };
        screen.paragraph(PLAIN, "   ", &format!("{}{remedy}", text::names(&cells, 2)));
    }
    more.iter().for_each(|more| screen.line(PLAIN, more));
    screen.blank();
}

fn add_title(screen: &mut Screen, report: &Report, prefix: &str, finding: &Finding) {
    let (style, note) = match report.gate.is_accepted(finding) {
        true => (PLAIN, " (accepted)"),
        false => (severity_style(finding.severity), ""),
    };
    screen.paragraph(style, prefix, &format!("{}{note}: {}", text::severity(finding.severity), finding.title));
}

fn add_details(screen: &mut Screen, report: &Report, finding: &Finding, verbose: bool) {
    let evidence = text::worst_by_failure(finding);
    if let Some(worst) = evidence.first() {
        add_field(screen, "seen", &format!("{}: {}", worst.before.failure.label(), worst.before.detail));
        let topics = text::topics(&report.assessment, finding);
        add_field(screen, "affects", &text::names(&topics, if verbose { usize::MAX } else { MAX_NAMES }));
    }
    let mut edits = finding.fix.iter().flat_map(|fix| &fix.changes).flat_map(|change| &change.edits);
    if let Some(location) = finding.location.as_ref().filter(|it| !edits.any(|edit| edit.location == **it)) {
        add_field(screen, "where", &location.to_string());
    }
    finding.fix.iter().for_each(|fix| add_fix(screen, fix, verbose));
    let cells = text::proved_cells(finding);
    let (cells, more) = first_items(&cells, MAX_NAMES, verbose);
    for (index, cell) in cells.iter().chain(&more).enumerate() {
        add_field(screen, if index == 0 { "result" } else { "" }, cell);
    }
    let others = text::other_cells(finding);
    if !others.is_empty() {
        add_field(screen, if cells.is_empty() { "cells" } else { "also" }, &others.join(", "));
    }
    finding.fix.iter().flat_map(|fix| &fix.caveat).for_each(|caveat| add_field(screen, "note", caveat));
    finding.help.iter().for_each(|help| add_field(screen, "help", help));
    finding.metric.iter().for_each(|metric| add_field(screen, "metric", metric));
    if let Some(worst) = evidence.first() {
        add_verbatim(screen, "again", &report.repeat.command(&worst.before.run));
        for after in worst.after.iter().filter(|_| verbose) {
            add_verbatim(screen, "fixed", &report.repeat.command(&after.run));
        }
    }
    let open = report.gate.open_ids(finding);
    let all = || finding.member_ids.iter().collect();
    let ids = if open.is_empty() { all() } else { open };
    let (ids, more) = first_items(&ids, MAX_NAMES, verbose);
    for (index, id) in ids.iter().copied().chain(&more).enumerate() {
        add_verbatim(screen, if index == 0 { "id" } else { "" }, id);
    }
}

fn add_fix(screen: &mut Screen, fix: &Fix, verbose: bool) {
    for change in &fix.changes {
        add_field(screen, "change", &change.summary);
        let edits = text::distinct_edits(change);
        let (edits, more) = first_items(&edits, MAX_EDITS, verbose);
        for edit in edits {
            // The further lines of an instruction are text to paste.
            let mut lines = edit.text.lines();
            let instruction = (edit.kind == EditKind::Instruction).then(|| lines.next()).flatten();
            add_field(screen, "", format!("{} {}", text::edit_heading(edit), instruction.unwrap_or("")).trim_end());
            lines.for_each(|line| add_verbatim(screen, "", &format!("  {line}")));
        }
        more.iter().for_each(|more| add_field(screen, "", more));
    }
    text::together_with(fix).iter().for_each(|others| add_field(screen, "with", others));
    let (class, details) = text::rollout(&fix.rollout);
    let style = match fix.rollout {
        Rollout::InPlace => PLAIN,
        Rollout::Procedure { .. } => AnsiColor::Yellow.on_default(),
        _ => AnsiColor::Red.on_default().bold(),
    };
    screen.paragraph(style, &prefix("rollout"), class);
    details.iter().for_each(|(number, detail)| screen.paragraph(PLAIN, &(prefix("") + number), detail));
}

fn prefix(label: &str) -> String {
    format!("   {label:<8} ")
}

pub(super) fn add_field(screen: &mut Screen, label: &str, text: &str) {
    screen.paragraph(PLAIN, &prefix(label), text);
}

/// Adds text that is to be pasted, and so is not wrapped.
fn add_verbatim(screen: &mut Screen, label: &str, text: &str) {
    screen.line(PLAIN, &(prefix(label) + text));
}

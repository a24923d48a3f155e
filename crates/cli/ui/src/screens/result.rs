//! Renders the result of a run for the terminal: title, story, a table of services, and the verdict.

use anstyle::{AnsiColor, Style};
use outcome::Warning;
use results::programs::Warnings;
use runner::Report;
use runner::programs::output::LAST_LINES_HEADING;
use scenario::System;
use sim::{Activity, CallerRecord, CheckRecord, FlowRecord, RunRecord, ServiceRow, Terms, Verdict};
use sorted::Set;
use state::Columns;
use state::story::Statement;

use crate::brokers::Profile;
use crate::fixes::{self, Candidate, Fix};
use crate::output::Screen;
use crate::report::story::{Entry, Kind};

/// Renders everything up to and including the verdict. `verbose` adds the detailed tables and the fingerprint.
pub fn screen(report: &Report, verbose: bool) -> Screen {
    screen_with_fix(report, verbose, None, None)
}

/// Like [`screen`], with a fix that was tried. `source` is the name and the text of the scenario's file, if that has the run's settings.
pub fn screen_with_fix(report: &Report, verbose: bool, fix: Option<&Fix>, source: Option<(&str, &str)>) -> Screen {
    let (mut screen, loss) = (Screen::default(), describe_loss(report));
    screen.paragraph(Style::new().bold(), "", &report.title);
    screen.blank();
    story(&mut screen, report, loss.is_some());
    if !report.record.callers.is_empty() {
        let mut table = Columns::new(&CallerRecord::HEADERS, 1);
        report.record.callers.iter().for_each(|(name, caller)| table.add(caller.cells(name)));
        screen.table(&table.render_to_fit());
        screen.blank();
    }
    if let Some(system) = report.system().filter(|_| !report.services.is_empty()) {
        screen.table(&services(&report.services, system));
        note_missing_confirms(&mut screen, [report]);
        screen.blank();
    }
    if !report.record.flows.is_empty() {
        let mut table = Columns::new(&FlowRecord::HEADERS, 1);
        report.record.flows.iter().for_each(|flow| table.add(flow.cells()));
        screen.table(&table.render_to_fit());
        screen.blank();
    }
    let details = if verbose { details(report) } else { remarks(&report.record, report.system()) };
    details.iter().for_each(|line| screen.paragraph(Style::new(), "", line));
    if !details.is_empty() {
        screen.blank();
    }
    // The verdict explains the first check that is missing, and a failure may be the cause of all.
    match verbose {
        true => checks(&mut screen, report.record.checks.iter()),
        false => checks(&mut screen, report.record.checks.missing().skip(1).filter(|_| report.record.incomplete)),
    }
    warnings(&mut screen, "", &report.warnings);
    if let Some(programs) = &report.programs {
        program_warnings(&mut screen, &programs.summary.warnings);
        last_lines(&mut screen, "", &programs.summary.last_lines);
    }
    match loss {
        Some(loss) => screen.paragraph(AnsiColor::Red.on_default().bold(), "", &format!("FAIL: {loss}.")),
        None => verdict(&mut screen, "", &report.record),
    }
    remedy(&mut screen, &report.record);
    fix.iter().for_each(|fix| add_fix(&mut screen, fix, source));
    screen.blank();
    screen
}

/// The size of the loss, if that is the reason why a run has failed. The violations in the story have the evidence.
fn describe_loss(report: &Report) -> Option<String> {
    let violation = fixes::worst_violation(&report.record)?;
    if report.record.verdict != Verdict::Fail || violation.oracle != fixes::LOST_WRITE {
        return None;
    }
    crate::report::story::outcome(&report.record).describe_loss(report.system()?)
}

/// Adds the cause that a fix has shown, and what was run. One seed is evidence and no proof.
fn add_fix(screen: &mut Screen, fix: &Fix, source: Option<(&str, &str)>) {
    let describe = |candidate: &Candidate| {
        let place = source.and_then(|(file, text)| Some(format!(" ({file}:{})", fixes::line_of(text, candidate)?)));
        candidate.describe() + &place.unwrap_or_default()
    };
    let causes: Vec<&str> = fix.candidates.iter().map(|candidate| candidate.cause.as_str()).collect();
    let changes: Vec<String> = fix.candidates.iter().map(describe).collect();
    let result = match &fix.other_failure {
        Some(oracle) => format!("lacks this failure, but fails the check {oracle}"),
        None => "passes".to_owned(),
    };
    screen.paragraph(Style::new(), "cause: ", &causes.join(" "));
    screen.paragraph(
        Style::new(),
        "fix:   ",
        &format!("{}. With that, the same seed {result}.", changes.join(", and ")),
    );
}

/// Adds a line for each check.
pub fn checks<'a>(screen: &mut Screen, checks: impl Iterator<Item = &'a CheckRecord>) {
    let lines: Vec<String> = checks.map(describe_check).collect();
    lines.iter().for_each(|line| screen.paragraph(Style::new(), "", line));
    if !lines.is_empty() {
        screen.blank();
    }
}

/// Names a check with its result.
pub fn describe_check(check: &CheckRecord) -> String {
    format!("{}: {}", check.name(), check.describe_result())
}

/// Adds the warnings of a run, each after `prefix`.
pub fn warnings(screen: &mut Screen, prefix: &str, warnings: &[Warning]) {
    warnings.iter().for_each(|it| warning(screen, &format!("{prefix}{}", it.message)));
}

/// Adds the warnings of programs.
pub fn program_warnings(screen: &mut Screen, warnings: &Warnings) {
    warnings.paragraphs().iter().for_each(|paragraph| warning(screen, paragraph));
}

fn warning(screen: &mut Screen, text: &str) {
    screen.paragraph(AnsiColor::Yellow.on_default(), "warning: ", text);
    screen.blank();
}

/// Adds the lines of output that come with a failure, below a heading that begins with `prefix`.
pub fn last_lines(screen: &mut Screen, prefix: &str, lines: &[String]) {
    if !lines.is_empty() {
        screen.line(Style::new().bold(), &format!("{prefix}{LAST_LINES_HEADING}"));
        lines.iter().for_each(|line| screen.line(Style::new(), line));
        screen.blank();
    }
}

/// Adds the verdict line after `prefix`.
pub fn verdict(screen: &mut Screen, prefix: &str, record: &RunRecord) {
    let colour = match record.verdict {
        Verdict::Pass if record.violations.is_empty() && record.records.lost == 0 => AnsiColor::Green,
        Verdict::Pass => AnsiColor::Yellow,
        Verdict::Fail | Verdict::Error => AnsiColor::Red,
    };
    screen.paragraph(colour.on_default().bold(), "", &format!("{prefix}{}", record.verdict_line()));
}

/// Adds the remedy for the mistake that the verdict names.
fn remedy(screen: &mut Screen, record: &RunRecord) {
    if let Some(mistake) = record.signature().and_then(|signature| record.mistake(&signature)) {
        screen.paragraph(Style::new(), "", &super::journey::remedy_line(mistake));
    }
}

/// Explains the column `confirmed` or `accepted` if a producer in one of these runs waits for no response.
pub fn note_missing_confirms<'a>(screen: &mut Screen, reports: impl IntoIterator<Item = &'a Report>) {
    let note_of =
        |report: &Report| Profile::of(report.system()?).missing_confirms_note.filter(|_| report.lacks_confirms);
    if let Some(note) = reports.into_iter().find_map(note_of) {
        screen.paragraph(Style::new(), "", note);
    }
}

/// Adds a command that can be pasted.
pub fn command(screen: &mut Screen, label: &str, command: &str) {
    screen.line(Style::new(), &format!("{:<6} {command}", format!("{label}:")));
}

/// With `has_short_verdict`, the verdict quotes no violation.
fn story(screen: &mut Screen, report: &Report, has_short_verdict: bool) {
    let verdict = if has_short_verdict { String::new() } else { report.record.verdict_line() };
    let lines = figures::story::lines(&report.story);
    for line in &lines {
        let mut entry = Entry::of(line);
        let (style, indent) = match entry.kind {
            Kind::Heading => (Style::new().bold(), ""),
            Kind::Change => (Style::new(), "  "),
            Kind::Note => (AnsiColor::Cyan.on_default(), "  "),
            Kind::Violation => (AnsiColor::Red.on_default(), "  "),
        };
        // The screen has no sentence twice.
        if let Statement::Violation { oracle, summary } = &line.statement
            && verdict.contains(&format!("{oracle}: {summary}"))
        {
            entry.text = format!("{}: see the verdict", line.statement.text());
        }
        screen.paragraph(style, &format!("{:>8} {indent}", entry.time()), &entry.text);
    }
    if !lines.is_empty() {
        screen.blank();
    }
}

/// The index of the column that only programs fill in the table of services.
const COMMITTED_COLUMN: usize = 5;

fn services(rows: &[ServiceRow], system: System) -> String {
    let Terms { topic, acked, .. } = Terms::of(system);
    let committed = Profile::of(system).committed_header;
    let header =
        ["service", topic, acked, "failed", "lost", committed, "processed", "missed", "duplicates", "longest wait"];
    let cells: Vec<_> = rows.iter().map(service_cells).collect();
    // With programs, a column without any figure is left out. Without them, only the column of their commits is.
    let has_programs = rows.iter().any(|row| row.activity.is_program());
    let is_shown = |column: &usize| {
        cells.iter().any(|row| row[*column].is_some()) || !(has_programs || *column == COMMITTED_COLUMN)
    };
    let columns: Vec<usize> = (0..header.len()).filter(is_shown).collect();
    let mut table = Columns::new(&columns.iter().map(|column| header[*column]).collect::<Vec<_>>(), 2);
    for row in &cells {
        table.add(columns.iter().map(|column| row[*column].clone().unwrap_or_else(|| "-".to_owned())));
    }
    table.render_to_fit()
}

/// The cells of a row of the table of services; `None` for a figure that does not apply or is unknown.
fn service_cells(row: &ServiceRow) -> Vec<Option<String>> {
    let counts = match row.activity {
        Activity::Produces { acked, failed, lost } | Activity::ProgramProduces { acked, failed, lost } => {
            [Some(acked), Some(failed), Some(lost), None, None, None]
        }
        Activity::Consumes { processed, missed } => [None, None, None, None, Some(processed), Some(missed)],
        Activity::ProgramConsumes { committed } => [None, None, None, Some(committed), None, None],
    };
    let of_built_in = [row.duplicates.to_string(), format!("{:.1} s", row.longest_wait_ns as f64 / 1e9)];
    let of_built_in = of_built_in.map(|cell| Some(cell).filter(|_| !row.activity.is_program()));
    let names = [Some(row.service.clone()), Some(row.topic.clone())];
    names.into_iter().chain(counts.map(|count| count.map(|count| count.to_string()))).chain(of_built_in).collect()
}

/// Lists the reasons for failed, aborted and missed records, and the signatures of violations. Empty for a clean run.
fn remarks(record: &RunRecord, system: Option<System>) -> Vec<String> {
    let mut lines = system.map_or_else(Vec::new, |system| record_remarks(record, system));
    lines.extend(record.excused.iter().map(|excuse| format!("excused: {excuse}")));
    lines.extend(runner::warnings::describe_unchecked(record).filter(|_| record.verdict != Verdict::Error));
    let signatures: Set<&str> = record.violations.iter().map(|violation| violation.signature.as_str()).collect();
    lines.extend(signatures.into_iter().map(|signature| format!("signature: {signature}")));
    lines
}

fn record_remarks(record: &RunRecord, system: scenario::System) -> Vec<String> {
    let (failed_with, readers) = (Profile::of(system).failed_with, results::variants::readers(system));
    let mut lines = Vec::new();
    for (topic, errors) in &record.errors {
        lines.extend(errors.failed.iter().map(|(error, count)| {
            // The meaning names the limit or timeout.
            let known = scenario::WRITE_ERRORS.iter().find(|it| it.name == error);
            format!(
                "{topic}: {count} {failed_with} {error}{}",
                known.map_or(String::new(), |it| format!(". {}", it.meaning))
            )
        }));
        lines.extend(errors.aborted.iter().map(|(reason, count)| format!("{topic}: {count} aborted: {reason}")));
    }
    for row in &record.fates {
        let subject = (readers.subject)(row);
        lines.extend(row.causes.iter().map(|cause| format!("{subject}: {cause}")));
    }
    lines.extend(record.read_outage_lines());
    lines
}

fn details(report: &Report) -> Vec<String> {
    let RunRecord { simulated_seconds, wall_seconds, events, fingerprint, .. } = &report.record;
    let cost = match fingerprint.as_str() {
        "" => format!("{simulated_seconds:.1} s on real sockets, {events} events; such a run has no fingerprint"),
        _ => format!(
            "{simulated_seconds:.1} s simulated in {wall_seconds:.2} s, {events} events, fingerprint {fingerprint}"
        ),
    };
    report.tables.lines().map(str::to_owned).chain([String::new(), cost]).collect()
}

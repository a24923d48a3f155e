//! Renders the result of a run for the terminal: title, story and verdict. `--verbose` adds the tables.

use anstyle::{AnsiColor, Style};
use outcome::{Activity, CallerRecord, CheckRecord, Conclusion, FlowRecord, RunRecord, ServiceRow, Verdict, Warning};
use plan::{Signature, System, Terms};
use results::explanation::Explanation;
use results::programs::Warnings;
use runner::Report;
use runner::programs::output::LAST_LINES_HEADING;
use sorted::Set;
use state::Columns;
use state::story::{Statement, StoryLine};

use super::explanation::{self, Layout};
use crate::brokers::Profile;
use crate::output::Screen;
use crate::report::story::{Entry, Kind};

/// Renders the whole result. `verbose` adds the lines that the story only counts, the tables, the fingerprint and the evidence.
pub fn screen(report: &Report, verbose: bool) -> Screen {
    let mut screen = up_to_verdict(report, verbose);
    screen.append(below_verdict(report, verbose));
    screen
}

/// Renders the part that needs no further run.
pub fn up_to_verdict(report: &Report, verbose: bool) -> Screen {
    let mut screen = Screen::default();
    screen.paragraph(Style::new().bold(), "", &report.outcome.story.title);
    screen.blank();
    story(&mut screen, report, verbose);
    let details = if verbose {
        tables(&mut screen, report);
        details(report)
    } else {
        remarks(report)
    };
    details.iter().for_each(|line| screen.paragraph(Style::new(), "", line));
    if !details.is_empty() {
        screen.blank();
    }
    if verbose {
        checks(&mut screen, Vec::from_iter(report.outcome.record.checks.for_display()).iter());
        warnings(&mut screen, "", &report.outcome.warnings);
    } else {
        // The verdict explains the first check that is missing.
        if report.outcome.record.incomplete {
            checks(&mut screen, report.outcome.record.checks.missing().skip(1));
        }
        let messages = report.outcome.warnings.iter().map(|it| (Signature(&it.signature).oracle(), it.message.clone()));
        state::fold_texts(messages).iter().for_each(|message| warning(&mut screen, message));
    }
    if let Some(programs) = &report.programs {
        program_warnings(&mut screen, &programs.summary.warnings);
        last_lines(&mut screen, "", &programs.summary.last_lines);
    }
    if verbose && report.outcome.record.verdict == Verdict::Fail && report.explanation.is_some() {
        screen.paragraph(Style::new(), "evidence: ", &report.outcome.record.reason);
        screen.blank();
    }
    add_verdict_line(&mut screen, "", report);
    screen
}

/// Adds the tables of callers, services and flows.
fn tables(screen: &mut Screen, report: &Report) {
    let record = &report.outcome.record;
    if !record.callers.is_empty() {
        let mut table = Columns::new(&CallerRecord::HEADERS, 1);
        record.callers.iter().for_each(|(name, caller)| table.add(caller.cells(name)));
        screen.table(&table.render_to_fit());
        screen.blank();
    }
    if let Some(system) = report.outcome.system
        && !report.outcome.services.is_empty()
    {
        screen.table(&services(&report.outcome.services, system));
        note_missing_confirms(screen, [report]);
        write_errors(record, system).iter().for_each(|line| screen.paragraph(Style::new(), "", line));
        screen.blank();
    }
    if !record.flows.is_empty() {
        let mut table = Columns::new(&FlowRecord::HEADERS, 1);
        record.flows.iter().for_each(|flow| table.add(flow.cells()));
        screen.table(&table.render_to_fit());
        screen.blank();
    }
}

/// Renders the cause, the fix and the steps.
pub fn below_verdict(report: &Report, verbose: bool) -> Screen {
    let mut screen = Screen::default();
    if let Some(explanation) = shown_explanation(report) {
        add_explanation(&mut screen, "", report, explanation, verbose);
    }
    screen.blank();
    screen
}

/// The story has the waits of a run that passes.
fn shown_explanation(report: &Report) -> Option<&Explanation> {
    let explanation = report.explanation.as_ref()?;
    let has_lasting_harm = explanation.total.is_some();
    (has_lasting_harm || !report.outcome.record.violations.is_empty()).then_some(explanation)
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

/// Adds the verdict line after `prefix`, and then the cause and the fix of the run's harm.
pub fn verdict(screen: &mut Screen, prefix: &str, report: &Report, is_verbose: bool) {
    add_verdict_line(screen, prefix, report);
    if let Some(explanation) = &report.explanation {
        add_explanation(screen, prefix, report, explanation, is_verbose);
    }
}

fn add_verdict_line(screen: &mut Screen, prefix: &str, report: &Report) {
    let record = &report.outcome.record;
    let colour = match record.verdict {
        Verdict::Pass if record.violations.is_empty() && record.records.lost == 0 => AnsiColor::Green,
        Verdict::Pass => AnsiColor::Yellow,
        Verdict::Fail | Verdict::Error => AnsiColor::Red,
    };
    screen.paragraph(colour.on_default().bold(), "", &format!("{prefix}{}", verdict_line(report)));
}

fn add_explanation(screen: &mut Screen, prefix: &str, report: &Report, explanation: &Explanation, is_verbose: bool) {
    let (record, mut explanation) = (&report.outcome.record, explanation.clone());
    let max_lines = if is_verbose { usize::MAX } else { Layout::BELOW_VERDICT.max_lines };
    let layout = Layout { indent: if prefix.is_empty() { "" } else { "  " }, max_lines };
    if record.violations.is_empty() {
        layout.add_labelled(screen, "harm", &format!("{}.", explanation.harm));
    }
    // Variants are compared by their causes.
    if !prefix.is_empty() {
        explanation.steps.clear();
    }
    explanation::add(screen, &explanation, layout);
}

/// The verdict with the size of the harm, or else with its reason.
pub fn verdict_line(report: &Report) -> String {
    let record = &report.outcome.record;
    match (&report.explanation, record.verdict) {
        (Some(explanation), Verdict::Fail) => format!("FAIL: {}.", explanation.harm),
        (Some(explanation), Verdict::Pass) if !record.violations.is_empty() => {
            let oracles: Set<&str> = record.violations.iter().map(|violation| violation.oracle.as_str()).collect();
            format!("PASS: {}, as the scenario expects ({}).", explanation.harm, Vec::from_iter(oracles).join(", "))
        }
        _ => crate::brokers::verdict_line(record, report.outcome.system),
    }
}

/// Explains the column `confirmed` or `accepted` if a producer in one of these runs waits for no response.
pub fn note_missing_confirms<'a>(screen: &mut Screen, reports: impl IntoIterator<Item = &'a Report>) {
    let note_of =
        |report: &Report| Profile::of(report.outcome.system?).missing_confirms_note.filter(|_| report.lacks_confirms);
    if let Some(note) = reports.into_iter().find_map(note_of) {
        screen.paragraph(Style::new(), "", note);
    }
}

/// Adds a command that can be pasted.
pub fn command(screen: &mut Screen, label: &str, command: &str) {
    screen.line(Style::new(), &format!("{:<6} {command}", format!("{label}:")));
}

fn story(screen: &mut Screen, report: &Report, is_verbose: bool) {
    let mut shortened: Set<&str> = Set::default();
    let lines = figures::story::lines(&report.outcome.story);
    let has_fault = lines.iter().any(|line| matches!(line.statement, Statement::FaultBegan(_)));
    let first_in_chaos = lines.iter().position(|line| has_fault && line.at >= report.chaos_start);
    for (index, line) in lines.iter().enumerate() {
        if first_in_chaos == Some(index) && report.chaos_start > 0 {
            let time = figures::text::format_time(report.chaos_start);
            screen.line(
                Style::new().dimmed(),
                &format!("{time:>8} the warm-up ends, and the times of faults count from here"),
            );
        }
        let mut entry = Entry::of(line);
        let (style, indent) = match entry.kind {
            Kind::Heading => (Style::new().bold(), ""),
            Kind::Change => (Style::new(), "  "),
            Kind::Note => (AnsiColor::Cyan.on_default(), "  "),
            Kind::Violation => (AnsiColor::Red.on_default(), "  "),
        };
        if let Statement::Violation { oracle, summary } = &line.statement
            && is_in_verdict(report, oracle, summary, is_verbose)
        {
            if !shortened.insert(oracle) {
                continue;
            }
            entry.text = format!("{}: see the verdict", line.statement.text());
        }
        screen.paragraph(style, &format!("{:>8} {indent}", entry.time()), &entry.text);
        if is_verbose {
            line.statement.details().iter().for_each(|detail| add_detail(screen, detail));
        }
    }
    if !lines.is_empty() {
        screen.blank();
    }
}

/// Adds one of the lines that a line of the story counts.
fn add_detail(screen: &mut Screen, line: &StoryLine) {
    let entry = Entry::of(line);
    screen.paragraph(Style::new().dimmed(), &format!("{:>8}     ", entry.time()), &entry.text);
}

/// Whether the verdict repeats a violation's summary, or has the size of its harm in place of that evidence.
fn is_in_verdict(report: &Report, oracle: &str, summary: &str, is_verbose: bool) -> bool {
    let Some(explanation) = &report.explanation else {
        // The reason of the verdict quotes the first unexpected violation.
        let record = &report.outcome.record;
        let first = record.violations.iter().find(|it| !it.expected);
        return record.verdict == Verdict::Fail && first.is_some_and(|it| it.oracle == oracle && it.summary == summary);
    };
    // Each violation of a flow or of a condition is a harm of its own.
    let has_one_harm = explanation.total.is_some() && report.outcome.record.flows.is_empty();
    let is_counted = has_one_harm && Signature(&explanation.signature).oracle() == oracle;
    explanation.observed == summary || (is_counted && !is_verbose)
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
    let of_built_in = of_built_in.map(|cell| (!row.activity.is_program()).then_some(cell));
    let names = [Some(row.service.clone()), Some(row.topic.clone())];
    names.into_iter().chain(counts.map(|count| count.map(|count| count.to_string()))).chain(of_built_in).collect()
}

/// Lists the longest waits, the checks that were not made, and the signatures of violations.
fn remarks(report: &Report) -> Vec<String> {
    let record = &report.outcome.record;
    let mut lines = Vec::from_iter(longest_waits(report));
    lines.extend(state::fold_texts(record.excused.iter().map(|excuse| ((), format!("excused: {excuse}")))));
    lines.extend(runner::warnings::describe_unchecked(record).filter(|_| record.verdict != Verdict::Error));
    // A failure may be the reason for each missing check, so they are only named.
    let missing: Vec<String> = record.checks.missing().map(CheckRecord::name).collect();
    if record.conclusion() == Conclusion::Fail && !missing.is_empty() {
        lines.push(format!("not checked: {}", missing.join(", ")));
    }
    let signatures: Set<&str> = record.violations.iter().map(|violation| violation.signature.as_str()).collect();
    lines.extend(signatures.into_iter().map(|signature| format!("signature: {signature}")));
    lines
}

/// For example `longest wait: 5.7 s to write (shop), 6.1 s to read (billing)`. `None` if only programs have waited.
fn longest_waits(report: &Report) -> Option<String> {
    let (mut writes, mut reads) = (Vec::new(), Vec::new());
    for ServiceRow { service, activity, longest_wait_ns, .. } in &report.outcome.services {
        match activity {
            Activity::Produces { .. } => writes.push((*longest_wait_ns as f64 / 1e9, service)),
            Activity::Consumes { .. } => reads.push((*longest_wait_ns as f64 / 1e9, service)),
            Activity::ProgramProduces { .. } | Activity::ProgramConsumes { .. } => {}
        }
    }
    let calls = report.outcome.record.callers.iter().map(|(name, it)| (it.longest_wait_seconds, name)).collect();
    let mut parts = Vec::new();
    for (waits, purpose) in [(calls, "for a response"), (writes, "to write"), (reads, "to read")] {
        if let Some((seconds, client)) = waits.into_iter().max_by(|one, other| one.0.total_cmp(&other.0)) {
            parts.push(format!("{seconds:.1} s {purpose} ({client})"));
        }
    }
    if parts.is_empty() { None } else { Some(format!("longest wait: {}", parts.join(", "))) }
}

/// Lists the errors with which writes have failed, each with the limit or timeout behind it.
fn write_errors(record: &RunRecord, system: System) -> Vec<String> {
    let failed_with = Profile::of(system).failed_with;
    let mut lines = Vec::new();
    for (topic, errors) in &record.errors {
        for (error, count) in &errors.failed {
            let known = scenario::WRITE_ERRORS.iter().find(|it| it.name == error);
            let meaning = known.map_or(String::new(), |it| format!(". {}", it.meaning));
            lines.push(format!("{topic}: {count} {failed_with} {error}{meaning}"));
        }
    }
    lines
}

fn details(report: &Report) -> Vec<String> {
    let RunRecord { simulated_seconds, wall_seconds, events, fingerprint, .. } = &report.outcome.record;
    let cost = match fingerprint.as_str() {
        "" => format!("{simulated_seconds:.1} s on real sockets, {events} events; such a run has no fingerprint"),
        _ => format!(
            "{simulated_seconds:.1} s simulated in {wall_seconds:.2} s, {events} events, fingerprint {fingerprint}"
        ),
    };
    let tables = if report.error.is_some() { String::new() } else { report.outcome.tables() };
    tables.lines().map(str::to_owned).chain([String::new(), cost]).collect()
}

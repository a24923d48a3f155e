//! Renders the summary of a sweep for the terminal.

use anstyle::{AnsiColor, Style};
use figures::text::counted;
use outcome::CheckKind;
use results::sweep::{FlowTotals, Signature, Summary};
use runner::programs::output::LAST_LINES_HEADING;
use runner::resume::describe_reuse;
use state::SCREEN_WIDTH;
use sweep::ledger;
use sweep::ledger::KnownFailures;

use super::explanation::{self, Layout};
use super::finding;
use crate::output::Screen;

/// The last lines of a failure's programs below their heading, or nothing.
pub fn output_lines(failure: &Signature) -> impl Iterator<Item = &str> {
    let heading = (!failure.output.is_empty()).then_some(LAST_LINES_HEADING);
    heading.into_iter().chain(failure.output.iter().map(String::as_str))
}

/// Names the reused results, and the required checks that no failing run explains.
pub fn notes(summary: &Summary) -> Vec<String> {
    let reused = (summary.reused > 0).then(|| describe_reuse(&counted(summary.reused, "run")));
    let marks = summary.checks.missing().filter(|check| check.kind == CheckKind::Sometimes);
    reused.into_iter().chain(marks.map(super::result::describe_check)).collect()
}

/// For example `5 runs were repeated, and 0 gave another fingerprint`.
pub fn describe_repeats(summary: &Summary) -> String {
    let verb = if summary.rechecked == 1 { "was" } else { "were" };
    let runs = counted(summary.rechecked, "run");
    format!("{runs} {verb} repeated: {} gave another fingerprint", summary.fingerprint_mismatches)
}

/// Renders one distinct failure. `heading` has its signature and its count.
pub fn failure(failure: &Signature, heading: &str, program: &str, is_verbose: bool) -> Screen {
    let unlimited = Layout { indent: "  ", max_lines: usize::MAX };
    let mut screen = Screen::default();
    match &failure.explanation {
        Some(explanation) => {
            screen.paragraph(AnsiColor::Red.on_default().bold(), "FAIL  ", &explanation.harm);
            unlimited.add_labelled(&mut screen, "when", heading);
            let max_lines =
                if is_verbose { usize::MAX } else { finding::MAX_LINES.saturating_sub(screen.height() + 1) };
            explanation::add(&mut screen, explanation, Layout { max_lines, ..unlimited });
            unlimited.add_command(&mut screen, "again", &format!("{program} {}", explanation.command));
        }
        None => {
            screen.paragraph(AnsiColor::Red.on_default().bold(), "", &failure.summary);
            unlimited.add_labelled(&mut screen, "when", heading);
            unlimited.add_command(&mut screen, "again", &format!("{program} {}", failure.again));
        }
    }
    if is_verbose || failure.explanation.is_none() {
        failure.save.iter().for_each(|save| unlimited.add_command(&mut screen, "save", &format!("{program} {save}")));
        output_lines(failure).for_each(|line| screen.line(Style::new(), &format!("  {line}")));
    }
    if is_verbose {
        let Signature { scenario, fastest_seed, fastest_seconds, summary, .. } = failure;
        let fastest = format!("{scenario}, seed {fastest_seed} ({fastest_seconds:.1} s): {summary}");
        screen.paragraph(Style::new(), "  fastest: ", &fastest);
    }
    screen
}

/// For example `3x lost-write/acked-one, first seed 4; new`.
pub fn describe_occurrences(failure: &Signature, known: &KnownFailures) -> String {
    let Signature { count, signature, first_seed, worst_seed, .. } = failure;
    let worst = if worst_seed == first_seed { String::new() } else { format!(", worst seed {worst_seed}") };
    format!("{count}x {signature}, first seed {first_seed}{worst}; {}", ledger::age(known, signature))
}

/// Renders the counts, the warnings and the figures for a terminal.
pub fn counts(summary: &Summary, program: &str, is_verbose: bool) -> String {
    let Summary { simulated_seconds, core_seconds, .. } = summary;
    let mut text = String::new();
    for (flow, FlowTotals { inputs, without_output, duplicates }) in &summary.flows {
        text +=
            &line(format!("flow {flow}: {without_output} of {inputs} inputs without output, {duplicates} repeated"));
    }
    let speed = simulated_seconds / core_seconds.max(1e-9);
    let cost = format!("{simulated_seconds:.0} s simulated in {core_seconds:.0} core-seconds ({speed:.0}x)");
    text += &line(format!("{}: {}; {cost}", summary.runs_label(), summary.describe_counts()));
    text += &line(describe_repeats(summary));
    let options = textwrap::Options::new(usize::from(SCREEN_WIDTH)).subsequent_indent("  ");
    text.extend(summary.coverage.lines().iter().map(|coverage| textwrap::fill(coverage, &options) + "\n"));
    let options = options.word_splitter(textwrap::WordSplitter::NoHyphenation);
    for family in ["errors", "thresholds"] {
        let of_family =
            |(mark, count): (&String, &u64)| Some(format!("{} {count}", mark.strip_prefix(family)?.strip_prefix('/')?));
        let counts: Vec<String> = summary.marks.iter().filter_map(of_family).collect();
        if !counts.is_empty() {
            text += &(textwrap::fill(&format!("buggify {family}: {}", counts.join(", ")), &options) + "\n");
        }
    }
    text.extend(notes(summary).into_iter().map(line));
    text.extend(summary.describe_problems().into_iter().map(line));
    if is_verbose {
        for (signature, occasions) in &summary.exemptions {
            text += &line(format!("excused: {}% of {} checks of {signature}", occasions.percent(), occasions.total));
        }
    }
    text.extend(summary.warnings.iter().map(|warning| line(format!("warning: {warning}"))));
    text + &super::figures::render_sweep(&summary.figures, program, is_verbose).render(false)
}

/// Renders the failures, each with its history from the ledger, and the verdict.
pub fn failures(summary: &Summary, program: &str, known: &KnownFailures, is_verbose: bool) -> String {
    let mut text = String::new();
    for signature in &summary.signatures {
        text.push('\n');
        text += &failure(signature, &describe_occurrences(signature, known), program, is_verbose).render(false);
    }
    if !summary.signatures.is_empty() {
        text.push('\n');
    }
    text + summary.verdict_label() + "\n"
}

/// Escapes a line, wraps it, and ends it.
fn line(text: String) -> String {
    let mut screen = Screen::default();
    screen.paragraph(Style::new(), "", &text);
    screen.render(false)
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_summary_prints_the_counts_of_buggify_errors_and_of_no_other_mark() {
        let mut summary = sweep::Aggregate::default().summary(1);
        summary.marks.extend([("errors/store-call".to_owned(), 7), ("broker/applies-late".to_owned(), 2)]);
        let text = super::counts(&summary, "odradek", false);
        assert!(text.contains("\nbuggify errors: store-call 7\n") && !text.contains("applies-late"), "{text}");
    }
}

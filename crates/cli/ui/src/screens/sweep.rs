//! Renders the summary of a sweep for the terminal.

use std::fmt::Write as _;

use figures::text::counted;
use results::sweep::{FlowTotals, Signature, Summary};
use runner::programs::output::LAST_LINES_HEADING;
use runner::resume::describe_reuse;
use sim::CheckKind;
use state::SCREEN_WIDTH;
use sweep::ledger;
use sweep::ledger::KnownFailures;

use crate::screens::variants;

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

/// Renders the summary for a terminal, with each failure's history from the ledger.
pub fn text(summary: &Summary, program: &str, known: &KnownFailures) -> String {
    let mut text = String::new();
    for (flow, FlowTotals { inputs, without_output, duplicates }) in &summary.flows {
        line(
            &mut text,
            format!("flow {flow}: {without_output} of {inputs} inputs without output, {duplicates} repeated"),
        );
    }
    let speed = summary.simulated_seconds / summary.core_seconds.max(1e-9);
    line(
        &mut text,
        format!(
            "{}: {}; {:.0} s simulated in {:.0} core-seconds ({speed:.0}x)",
            summary.runs_label(),
            summary.describe_counts(),
            summary.simulated_seconds,
            summary.core_seconds
        ),
    );
    line(
        &mut text,
        format!(
            "{} runs were repeated: {} gave another fingerprint",
            summary.rechecked, summary.fingerprint_mismatches
        ),
    );
    for coverage in summary.coverage.lines() {
        let options = textwrap::Options::new(usize::from(SCREEN_WIDTH)).subsequent_indent("  ");
        textwrap::wrap(&coverage, options).into_iter().for_each(|part| text += &format!("{part}\n"));
    }
    for family in ["errors", "thresholds"] {
        let of_family =
            |(mark, count): (&String, &u64)| Some(format!("{} {count}", mark.strip_prefix(family)?.strip_prefix('/')?));
        let counts: Vec<String> = summary.marks.iter().filter_map(of_family).collect();
        if !counts.is_empty() {
            let options = textwrap::Options::new(usize::from(SCREEN_WIDTH)).subsequent_indent("  ");
            let options = options.word_splitter(textwrap::WordSplitter::NoHyphenation);
            text += &(textwrap::fill(&format!("buggify {family}: {}", counts.join(", ")), options) + "\n");
        }
    }
    notes(summary).into_iter().for_each(|note| line(&mut text, note));
    for missing in &summary.missing {
        line(&mut text, format!("missing: {missing}"));
    }
    for seed in &summary.mismatches {
        line(&mut text, format!("   NOT DETERMINISTIC: {seed}"));
    }
    for mark in &summary.unreached_marks {
        let why = if summary.is_complete() { "" } else { " (not every seed was run)" };
        line(&mut text, format!("never reached: {mark}{why}"));
    }
    for warning in &summary.warnings {
        line(&mut text, format!("warning: {warning}"));
    }
    if !summary.variants.is_empty() {
        text.push('\n');
        text += &variants::render_sweep(&summary.variants, program);
    }
    for failure in &summary.signatures {
        text.push('\n');
        line(
            &mut text,
            format!(
                "{:>6}x {}   first seed {}, fastest {} ({:.1} s)",
                failure.count, failure.signature, failure.first_seed, failure.fastest_seed, failure.fastest_seconds
            ),
        );
        line(&mut text, format!("        {}", ledger::age(known, &failure.signature)));
        line(&mut text, format!("        {}: {}", failure.scenario, failure.summary));
        output_lines(failure).for_each(|output| line(&mut text, format!("        {output}")));
        line(&mut text, format!("        again: {program} {}", failure.again));
        failure.save.iter().for_each(|save| line(&mut text, format!("        save:  {program} {save}")));
    }
    line(&mut text, summary.verdict_label().into());
    text
}

fn line(text: &mut String, line: String) {
    writeln!(text, "{}", state::one_line(&line)).expect("writing to a string cannot fail");
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_summary_prints_the_counts_of_buggify_errors_and_of_no_other_mark() {
        let mut summary = sweep::Aggregate::default().summary(1);
        summary.marks.extend([("errors/store-call".to_owned(), 7), ("broker/applies-late".to_owned(), 2)]);
        let text = super::text(&summary, "odradek", &Default::default());
        assert!(text.contains("\nbuggify errors: store-call 7\n") && !text.contains("applies-late"), "{text}");
    }
}

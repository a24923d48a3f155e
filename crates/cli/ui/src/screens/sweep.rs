//! Renders the summary of a sweep for the terminal.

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
    let Summary { simulated_seconds, core_seconds, rechecked, fingerprint_mismatches, .. } = summary;
    let mut text = String::new();
    for (flow, FlowTotals { inputs, without_output, duplicates }) in &summary.flows {
        text +=
            &line(format!("flow {flow}: {without_output} of {inputs} inputs without output, {duplicates} repeated"));
    }
    let speed = simulated_seconds / core_seconds.max(1e-9);
    let cost = format!("{simulated_seconds:.0} s simulated in {core_seconds:.0} core-seconds ({speed:.0}x)");
    text += &line(format!("{}: {}; {cost}", summary.runs_label(), summary.describe_counts()));
    text += &line(format!("{rechecked} runs were repeated: {fingerprint_mismatches} gave another fingerprint"));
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
    text.extend(summary.missing.iter().map(|missing| line(format!("missing: {missing}"))));
    text.extend(summary.mismatches.iter().map(|seed| line(format!("   NOT DETERMINISTIC: {seed}"))));
    let why = if summary.is_complete() { "" } else { " (not every seed was run)" };
    text.extend(summary.unreached_marks.iter().map(|mark| line(format!("never reached: {mark}{why}"))));
    text.extend(summary.warnings.iter().map(|warning| line(format!("warning: {warning}"))));
    if !summary.variants.is_empty() {
        text.push('\n');
        text += &variants::render_sweep(&summary.variants, program);
    }
    for failure in &summary.signatures {
        let Signature { count, signature, first_seed, fastest_seed, fastest_seconds, .. } = failure;
        let seeds = format!("first seed {first_seed}, fastest {fastest_seed} ({fastest_seconds:.1} s)");
        text.push('\n');
        text += &line(format!("{count:>6}x {signature}   {seeds}"));
        text += &line(format!("        {}", ledger::age(known, signature)));
        text += &line(format!("        {}: {}", failure.scenario, failure.summary));
        text.extend(output_lines(failure).map(|output| line(format!("        {output}"))));
        text += &line(format!("        again: {program} {}", failure.again));
        text.extend(failure.save.iter().map(|save| line(format!("        save:  {program} {save}"))));
    }
    text + summary.verdict_label() + "\n"
}

/// Escapes a line, and ends it.
fn line(text: String) -> String {
    format!("{}\n", state::one_line(&text))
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

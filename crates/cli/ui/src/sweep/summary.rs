//! Summarizes a sweep: counts, distinct failures, marks and determinism checks.

use std::fmt::Write as _;

use figures::text::counted;
use runner::resume::describe_reuse;
use serde::Serialize;
use sim::{CheckKind, CheckRecord, Checks, Conclusion};
use sorted::Map;
use state::SCREEN_WIDTH;

use super::guided::UNLIMITED_SEEDS;
use super::ledger::{self, KnownFailures};
use super::states::StateSummary;
use crate::programs::output::LAST_LINES_HEADING;
use crate::table::{self, Row};

/// A distinct failure.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Signature {
    /// The oracle, the kind of evidence and the protocol step.
    pub signature: String,
    /// The scenario of the fastest run, `SCENARIO/VARIANT` for a variant.
    pub scenario: String,
    /// The number of runs with this signature.
    pub count: u64,
    /// The lowest seed that shows it.
    pub first_seed: u64,
    /// The seed that shows it in the least wall time.
    pub fastest_seed: u64,
    /// That run's wall time.
    pub fastest_seconds: f64,
    /// The reason for the fastest run's verdict.
    pub summary: String,
    #[serde(skip)]
    pub conclusion: Conclusion,
    /// The last lines that the programs of that run printed before the failure.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub output: Vec<String>,
    /// The arguments that repeat the fastest run, without the program's name.
    pub again: String,
    /// The arguments that shrink that run and save it as a regression test, if it can be shrunk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub save: Option<String>,
}

impl Signature {
    /// The lines of `output` below their heading, or nothing.
    pub fn output_lines(&self) -> impl Iterator<Item = &str> {
        let heading = (!self.output.is_empty()).then_some(LAST_LINES_HEADING);
        heading.into_iter().chain(self.output.iter().map(String::as_str))
    }
}

/// The last line of `sweep --json`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Summary {
    /// Always `summary`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Version of this object.
    pub schema: u32,
    /// Runs that finished.
    pub runs: u64,
    /// The number of runs in the complete sweep.
    pub total: u64,
    /// In a guided sweep, the number of runs that continued another plan.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub continued: Option<u64>,
    /// The states that the runs reached.
    pub coverage: StateSummary,
    /// Messages about missing runs, of the whole sweep or of a shard. Any entry makes the sweep incomplete.
    pub missing: Vec<String>,
    /// The warnings of the runs and of their programs, each with its remedy.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The number of runs with each signature of a warning.
    #[serde(skip_serializing_if = "Map::is_empty")]
    pub warned_runs: Map<String, u64>,
    /// Runs that passed.
    pub passed: u64,
    /// Runs in which an expectation failed, or was not checked.
    pub failed: u64,
    /// The runs among `failed` in which no check failed.
    pub incomplete_runs: u64,
    /// Runs whose result an earlier sweep has stored.
    pub reused: u64,
    /// Whether no check failed, and a required one was not made.
    pub incomplete: bool,
    /// The worst result of each check, from which the verdict follows.
    pub checks: Checks,
    /// Runs that hung, aborted or ran out of memory.
    pub errors: u64,
    /// The counts of each flow over all runs, by its name.
    #[serde(skip_serializing_if = "Map::is_empty")]
    pub flows: Map<String, FlowTotals>,
    /// Distinct failures, the most frequent first.
    pub signatures: Vec<Signature>,
    /// The results of each variant. Empty if no scenario has variants.
    pub variants: Vec<Row>,
    /// Marks reached, with their counts.
    pub marks: Map<String, u64>,
    /// Marks that a scenario expects and no run reached: `SCENARIO: MARK`.
    pub unreached_marks: Vec<String>,
    /// Runs that gave another fingerprint when repeated: `SCENARIO seed N`.
    pub mismatches: Vec<String>,
    /// The length of `mismatches`.
    pub fingerprint_mismatches: u64,
    /// How many runs were repeated.
    pub rechecked: u64,
    /// Wall time of all runs together.
    pub core_seconds: f64,
    /// Simulated time of all runs together.
    pub simulated_seconds: f64,
}

/// The sums of a flow's counts, whether or not the scenario permits them.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Serialize)]
pub struct FlowTotals {
    pub inputs: u64,
    pub without_output: u64,
    pub duplicates: u64,
}

impl FlowTotals {
    pub fn add(&mut self, flow: &sim::FlowRecord) {
        self.inputs = self.inputs.saturating_add(flow.inputs);
        // Older builds recorded only `lost`.
        self.without_output = self.without_output.saturating_add(flow.without_output.max(flow.lost));
        self.duplicates = self.duplicates.saturating_add(flow.duplicates);
    }
}

impl Summary {
    /// Whether every seed was run. Until then, an unreached mark makes the sweep incomplete and does not fail it.
    pub fn is_complete(&self) -> bool {
        self.runs >= self.total
    }

    /// Describes the number of runs, as in `40 of 100 runs`.
    pub fn runs_label(&self) -> String {
        let Summary { runs, total, .. } = self;
        match self.continued {
            None => format!("{runs} of {total} runs"),
            Some(continued) if *total >= UNLIMITED_SEEDS => format!("{runs} runs ({continued} continued a plan)"),
            Some(continued) => format!("{runs} of {total} runs ({continued} continued a plan)"),
        }
    }

    /// Adds the checks of the sweep as a whole to those of its runs.
    pub fn conclude(&mut self, is_shard: bool) {
        let check = |name: &str, problems: &[String], result: fn(CheckRecord, String) -> CheckRecord| {
            let check = CheckRecord::held(CheckKind::Sweep, name);
            if problems.is_empty() { check } else { result(check, problems.join("; ")) }
        };
        assert!(self.runs > 0 || !self.missing.is_empty(), "a sweep without runs says why");
        let not_yet = |check: CheckRecord, marks| check.not_checked(format!("not every seed was run: {marks}"));
        let left_to_merge =
            |check: CheckRecord, marks| check.not_checked(format!("left to the other shards: {marks}")).optional();
        let if_unreached = match (is_shard, self.is_complete()) {
            (true, _) => left_to_merge,
            (false, true) => CheckRecord::failed,
            (false, false) => not_yet,
        };
        let repeats = check("the same seed gives the same run", &self.mismatches, CheckRecord::failed);
        self.checks.extend([
            check("no runs are missing", &self.missing, CheckRecord::not_checked),
            if self.rechecked > 0 { repeats } else { repeats.not_checked("no run was repeated").optional() },
            check("every mark is reached", &self.unreached_marks, if_unreached),
        ]);
        if is_shard {
            // A shard cannot tell whether another one reached a mark; `merge` can.
            self.unreached_marks.clear();
        }
        self.incomplete = self.checks.conclusion() == Conclusion::Incomplete;
    }

    /// Returns the verdict as printed, such as `PASS`.
    pub fn verdict_label(&self) -> &'static str {
        match self.checks.conclusion() {
            Conclusion::Pass if !self.is_complete() => "PASS so far",
            Conclusion::Error => "ERROR: some runs broke",
            conclusion => conclusion.label(),
        }
    }

    /// Counts the runs by their verdict, as in `3 passed, 1 failed, 0 broke`.
    pub fn describe_counts(&self) -> String {
        let Summary { passed, failed, errors, incomplete_runs, .. } = self;
        let incomplete = if *incomplete_runs > 0 { format!(", {incomplete_runs} incomplete") } else { String::new() };
        format!("{passed} passed, {} failed, {errors} broke{incomplete}", failed.saturating_sub(*incomplete_runs))
    }

    /// Names the reused results, and the required checks that no failing run explains.
    pub fn notes(&self) -> Vec<String> {
        let reused = (self.reused > 0).then(|| describe_reuse(&counted(self.reused, "run")));
        let marks = self.checks.missing().filter(|check| check.kind == CheckKind::Sometimes);
        reused.into_iter().chain(marks.map(crate::result::describe_check)).collect()
    }

    /// Renders the summary for a terminal, with each failure's history from the ledger.
    pub fn text(&self, program: &str, known: &KnownFailures) -> String {
        let mut text = String::new();
        for (flow, FlowTotals { inputs, without_output, duplicates }) in &self.flows {
            line(
                &mut text,
                format!("flow {flow}: {without_output} of {inputs} inputs without output, {duplicates} repeated"),
            );
        }
        let speed = self.simulated_seconds / self.core_seconds.max(1e-9);
        line(
            &mut text,
            format!(
                "{}: {}; {:.0} s simulated in {:.0} core-seconds ({speed:.0}x)",
                self.runs_label(),
                self.describe_counts(),
                self.simulated_seconds,
                self.core_seconds
            ),
        );
        line(
            &mut text,
            format!("{} runs were repeated: {} gave another fingerprint", self.rechecked, self.fingerprint_mismatches),
        );
        for coverage in self.coverage.lines() {
            let options = textwrap::Options::new(usize::from(SCREEN_WIDTH)).subsequent_indent("  ");
            textwrap::wrap(&coverage, options).into_iter().for_each(|part| text += &format!("{part}\n"));
        }
        for family in ["errors", "thresholds"] {
            let of_family = |(mark, count): (&String, &u64)| {
                Some(format!("{} {count}", mark.strip_prefix(family)?.strip_prefix('/')?))
            };
            let counts: Vec<String> = self.marks.iter().filter_map(of_family).collect();
            if !counts.is_empty() {
                let options = textwrap::Options::new(usize::from(SCREEN_WIDTH)).subsequent_indent("  ");
                let options = options.word_splitter(textwrap::WordSplitter::NoHyphenation);
                text += &(textwrap::fill(&format!("buggify {family}: {}", counts.join(", ")), options) + "\n");
            }
        }
        self.notes().into_iter().for_each(|note| line(&mut text, note));
        for missing in &self.missing {
            line(&mut text, format!("missing: {missing}"));
        }
        for seed in &self.mismatches {
            line(&mut text, format!("   NOT DETERMINISTIC: {seed}"));
        }
        for mark in &self.unreached_marks {
            let why = if self.is_complete() { "" } else { " (not every seed was run)" };
            line(&mut text, format!("never reached: {mark}{why}"));
        }
        for warning in &self.warnings {
            line(&mut text, format!("warning: {warning}"));
        }
        if !self.variants.is_empty() {
            text.push('\n');
            text += &table::render_sweep(&self.variants, program);
        }
        for failure in &self.signatures {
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
            failure.output_lines().for_each(|output| line(&mut text, format!("        {output}")));
            line(&mut text, format!("        again: {program} {}", failure.again));
            failure.save.iter().for_each(|save| line(&mut text, format!("        save:  {program} {save}")));
        }
        line(&mut text, self.verdict_label().into());
        text
    }
}

fn line(text: &mut String, line: String) {
    writeln!(text, "{}", state::one_line(&line)).expect("writing to a string cannot fail");
}

//! Summarizes a sweep: counts, distinct failures, marks and determinism checks.

use figures::table::Table;
use outcome::{CheckKind, CheckRecord, Checks, Conclusion};
use serde::{Deserialize, Serialize};
use sorted::Map;

use crate::explanation::Explanation;
use crate::variants::Row;

/// The number of seeds of a sweep that only its budget ends.
pub const UNLIMITED_SEEDS: u64 = 1 << 40;

/// The entry of [`Summary::missing`] for a sweep whose seeds differ only in timing.
pub const NO_FAULT: &str =
    "a run with a fault: none had one. Add [chaos] or a [[fault]], or sweep a variant that has them";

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
    /// The seed with the largest harm; of several, the lowest.
    pub worst_seed: u64,
    /// The seed that shows it in the least wall time.
    pub fastest_seed: u64,
    /// That run's wall time.
    pub fastest_seconds: f64,
    /// The reason for the fastest run's verdict.
    pub summary: String,
    /// The harm of the worst run, its cause and its fix.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub explanation: Option<Explanation>,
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

/// The last line of `sweep --json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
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
    /// For each check of an oracle that has an exemption, how often that replaced the check, by signature.
    #[serde(skip_serializing_if = "Map::is_empty")]
    pub exemptions: Map<String, outcome::ExemptionRecord>,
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
    /// The tables of figures.
    pub figures: Vec<Table>,
    /// The totals of each variant. Empty if no scenario has variants.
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
    pub fn add(&mut self, flow: &outcome::FlowRecord) {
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

    /// Describes the reasons against a pass that no single run shows, one line each.
    pub fn describe_problems(&self) -> Vec<String> {
        let why = if self.is_complete() { "" } else { " (not every seed was run)" };
        let missing = self.missing.iter().map(|missing| format!("missing: {missing}"));
        let mismatches = self.mismatches.iter().map(|seed| format!("   NOT DETERMINISTIC: {seed}"));
        let unreached = self.unreached_marks.iter().map(|mark| format!("never reached: {mark}{why}"));
        missing.chain(mismatches).chain(unreached).collect()
    }

    /// Counts the runs by their verdict, as in `3 passed, 1 failed, 0 broke`.
    pub fn describe_counts(&self) -> String {
        let Summary { passed, failed, errors, incomplete_runs, .. } = self;
        let incomplete = if *incomplete_runs > 0 { format!(", {incomplete_runs} incomplete") } else { String::new() };
        format!("{passed} passed, {} failed, {errors} broke{incomplete}", failed.saturating_sub(*incomplete_runs))
    }
}

/// The field `coverage` of a sweep's summary.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StateSummary {
    /// The number of distinct states and transitions.
    pub states: u64,
    /// That number for each area.
    pub areas: Map<String, u64>,
    /// The number of states that the corpus had before the sweep.
    pub from_corpus: u64,
    /// The number of runs whose states are counted.
    pub runs: u64,
    /// The number of runs whose stored results do not give their states.
    pub unknown_runs: u64,
    /// The number of runs in the quarter with the highest seeds; 0 if there are too few seeds.
    pub last_runs: u64,
    /// The number of states that only those runs reached.
    pub new_in_last_runs: u64,
}

impl StateSummary {
    /// Describes the coverage in up to two lines.
    pub fn lines(&self) -> Vec<String> {
        let StateSummary { states, from_corpus, runs, unknown_runs, last_runs, new_in_last_runs: new, .. } = *self;
        if runs == 0 {
            let unknown = "coverage is unknown: the stored results do not record it for these seeds";
            return (unknown_runs > 0).then(|| unknown.to_owned()).into_iter().collect();
        }
        let mut covered = format!("covered {states} states");
        if from_corpus > 0 {
            covered += &format!(" ({from_corpus} from the corpus)");
        }
        for (index, (area, count)) in self.areas.iter().enumerate() {
            covered += &format!("{} {area} {count}", if index == 0 { ":" } else { "," });
        }
        if unknown_runs > 0 {
            covered += &format!("; not counted: {unknown_runs} runs whose stored results do not record it");
        }
        let progress = match (last_runs, new) {
            (0, _) => "too few seeds to tell whether more would find new states".to_owned(),
            (_, 0) => format!("no new states in the last {last_runs} of {runs} runs"),
            _ => {
                let percent = 100.0 * new as f64 / states as f64;
                format!("still finding new states: {new} ({percent:.1} %) in the last {last_runs} of {runs} runs")
            }
        };
        vec![covered, progress]
    }
}

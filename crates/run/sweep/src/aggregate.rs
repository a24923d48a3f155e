//! Aggregates the results of a sweep as they arrive. Only the key, the seed and the figures of a passing run are kept, so ten thousand
//! runs need hardly more memory than ten. Runs may arrive in any order, and more than once.

use std::cmp::Reverse;
use std::time::Duration;

use outcome::{CheckKind, CheckRecord, Checks, RunRecord, Verdict};
use results::Key;
use results::explanation::Explanation;
use results::programs::Warnings;
use results::sweep::{Line, Signature, Summary, Tables};
use results::variants::Rows;
use runner::warnings::{UNCHECKED, WarningCounts};
use sorted::{Map, Set};

use crate::ledger::FailedRun;
use crate::states::StateCounts;

/// The aggregated results of a sweep so far.
#[derive(Default, Debug)]
pub struct Aggregate {
    seen: Set<Key>,
    overall: Counts,
    by_name: Map<String, Counts>,
    rows: Rows,
    pub(crate) tables: Tables,
    /// Name, seed, continuations and key of the runs that gave another fingerprint when repeated.
    mismatches: Set<(String, u64, String, Key)>,
    failing: Vec<FailedRun>,
    warnings: Warnings,
    /// The checks that could not judge some run on an original.
    unchecked: Set<String>,
    states: StateCounts,
    /// The number of continued plans, if any run is of a guided sweep.
    continued: Option<u64>,
    has_fault: bool,
}

impl Aggregate {
    /// Adds a finished run. Ignores a run that was already added.
    pub fn add(&mut self, line: &Line) {
        // Two lines of one run may list different states.
        line.states.iter().for_each(|states| self.states.add_states(Some(line.seed()), states));
        line.guided.iter().for_each(|guided| self.states.add_states(None, &guided.corpus_states));
        if !self.seen.insert(line.key) {
            // A second line of a run has its completed explanation.
            self.overall.update_worst(line);
            self.by_name.entry(line.name()).or_default().update_worst(line);
            return;
        }
        if line.states.is_some() {
            self.states.add_run(line.seed());
        }
        if let Some(guided) = &line.guided {
            *self.continued.get_or_insert(0) += u64::from(!guided.option.is_empty());
        }
        self.has_fault |= line.record.faults > 0;
        let name = line.name();
        self.overall.add(line);
        let renamed = line.name_is_taken.then(|| RunRecord { scenario: line.scenario(), ..line.record.clone() });
        let arguments = format!("run {}", line.run_arguments());
        self.rows.add(renamed.as_ref().unwrap_or(&line.record), arguments, line.system(), line.measures.as_ref());
        self.tables.add(line);
        if line.same == Some(false) {
            let option = line.guided.as_ref().map(|guided| guided.option.clone()).unwrap_or_default();
            self.mismatches.insert((name.clone(), line.record.seed, option, line.key));
        }
        line.programs.iter().for_each(|programs| self.warnings.merge(&programs.warnings));
        self.unchecked.extend(line.record.original.iter().flat_map(|original| original.unchecked.clone()));
        self.failing.extend(FailedRun::of(line));
        self.by_name.entry(name).or_default().add(line);
    }

    /// The keys of all added runs.
    pub fn seen(&self) -> &Set<Key> {
        &self.seen
    }

    /// Whether runs have passed, and no more can be said since none had a fault.
    pub fn lacks_faults(&self) -> bool {
        !self.has_fault && self.overall.passed > 0 && self.failing.is_empty()
    }

    /// The worst run of each signature, the most frequent signature first.
    pub fn worst_runs(&self) -> impl Iterator<Item = &Line> {
        let groups = &self.overall.signatures;
        self.overall.signatures().into_iter().map(|(failure, _)| &*groups[&failure.signature].worst)
    }

    /// The runs that did not pass.
    pub fn failing(&self) -> &[FailedRun] {
        &self.failing
    }

    /// The counts of each scenario or variant.
    pub fn by_name(&self) -> &Map<String, Counts> {
        &self.by_name
    }

    /// Builds the summary of a sweep that has `total` runs when complete.
    pub fn summary(&self, total: u64) -> Summary {
        let overall = &self.overall;
        let unreached = |(name, counts): (&String, &Counts)| {
            let marks = counts.expected_marks.iter().filter(|(_, reached)| !**reached);
            marks.map(|(mark, _)| format!("{name}: {mark}")).collect::<Vec<_>>()
        };
        let warnings = self.by_name.iter().flat_map(|(name, counts)| counts.warnings.lines(name, counts.runs));
        let unchecked: Vec<&str> = self.unchecked.iter().map(String::as_str).collect();
        let warnings = warnings.chain((!unchecked.is_empty()).then(|| UNCHECKED.to_owned() + &unchecked.join(", ")));
        let mut variants = self.rows.finish();
        variants.sort_by_cached_key(|row| format!("{}/{}", row.scenario, row.variant));
        Summary {
            kind: "summary".into(),
            schema: 1,
            runs: overall.runs,
            // Guided sweeps with different corpora have different runs for the same seeds.
            total: if self.continued.is_some() { total.max(overall.runs) } else { total },
            continued: self.continued,
            coverage: self.states.summary(overall.runs),
            warnings: warnings.chain(self.warnings.paragraphs()).collect(),
            warned_runs: overall.warnings.runs(),
            passed: overall.passed,
            failed: overall.failed,
            errors: overall.errors,
            incomplete_runs: overall.incomplete,
            checks: overall.checks.clone(),
            flows: overall.flows.clone(),
            signatures: overall.signatures().into_iter().map(|(signature, _)| signature.clone()).collect(),
            figures: self.tables.finish(),
            variants,
            marks: overall.marks.clone(),
            exemptions: overall.exemptions.clone(),
            unreached_marks: self.by_name.iter().flat_map(unreached).collect(),
            fingerprint_mismatches: self.mismatches.len() as u64,
            mismatches: self
                .mismatches
                .iter()
                .map(|(name, seed, more, _)| format!("{name} seed {seed}{more}"))
                .collect(),
            rechecked: overall.rechecked,
            core_seconds: overall.wall.as_secs_f64(),
            simulated_seconds: overall.simulated.as_secs_f64(),
            ..Summary::default()
        }
    }
}

/// Counts over some runs. Times are whole nanoseconds, so that their sums do not depend on the order of the runs.
#[derive(Default, Debug)]
pub struct Counts {
    pub runs: u64,
    /// Runs that passed.
    pub passed: u64,
    /// The wall time of all runs.
    pub wall: Duration,
    /// The wall time of the runs that passed.
    pub passed_wall: Duration,
    /// The worst result of each check.
    pub checks: Checks,
    failed: u64,
    incomplete: u64,
    errors: u64,
    rechecked: u64,
    simulated: Duration,
    flows: Map<String, results::sweep::FlowTotals>,
    marks: Map<String, u64>,
    exemptions: Map<String, outcome::ExemptionRecord>,
    /// Whether each mark of `expect.sometimes` was reached.
    expected_marks: Map<String, bool>,
    signatures: Map<String, FailureGroup>,
    warnings: WarningCounts,
}

/// The runs with one signature: their summary, the key of the fastest, and their total wall time.
#[derive(Debug)]
struct FailureGroup {
    signature: Signature,
    key: Key,
    wall: Duration,
    /// The run with the largest harm; of several, that with the lowest seed.
    worst: Box<Line>,
}

impl FailureGroup {
    /// Starts a group with this run as its example, without counting the run.
    fn new(signature: String, line: &Line) -> FailureGroup {
        let record = &line.record;
        let signature = Signature {
            signature,
            scenario: line.name(),
            count: 0,
            first_seed: record.seed,
            worst_seed: record.seed,
            fastest_seed: record.seed,
            fastest_seconds: record.wall_seconds,
            summary: record.reason.clone(),
            explanation: line.explanation.clone(),
            conclusion: record.conclusion(),
            output: line.programs.as_ref().map(|programs| programs.last_lines.clone()).unwrap_or_default(),
            again: format!("run {}", line.run_arguments()),
            save: save_arguments(line),
        };
        FailureGroup { signature, key: line.key, wall: Duration::ZERO, worst: Box::new(line.clone()) }
    }

    /// Makes a run the worst if it is. The explanation is always that of the worst run.
    fn update_worst(&mut self, line: &Line) {
        let rank = |line: &Line| {
            let is_complete = line.explanation.as_ref().is_some_and(|it| it.is_complete);
            let severity = line.explanation.as_ref().map(Explanation::severity);
            (severity, Reverse((line.record.seed, line.name(), line.key)), is_complete)
        };
        if rank(line) > rank(&self.worst) {
            *self.worst = line.clone();
        }
        self.signature.worst_seed = self.worst.record.seed;
        self.signature.explanation.clone_from(&self.worst.explanation);
    }
}

impl Counts {
    fn add(&mut self, line: &Line) {
        let record = &line.record;
        let wall = duration(record.wall_seconds);
        self.runs += 1;
        match record.verdict {
            Verdict::Pass => {
                self.passed += 1;
                self.passed_wall = self.passed_wall.saturating_add(wall);
            }
            Verdict::Fail => self.failed += 1,
            Verdict::Error => self.errors += 1,
        }
        self.incomplete += u64::from(record.conclusion() == outcome::Conclusion::Incomplete);
        self.checks.merge(&record.checks_or_verdict());
        // No seed can reach a mark that the original cannot show.
        let hidden =
            record.checks.iter().filter(|it| it.kind == CheckKind::Sometimes && !line.sometimes.contains(&it.subject));
        self.checks.merge(&hidden.map(|it| CheckRecord::held(it.kind, &it.subject).not_checked(&it.reason)).collect());
        self.warnings.add(record.seed, &line.warnings);
        self.rechecked += u64::from(line.same.is_some());
        self.wall = self.wall.saturating_add(wall);
        self.simulated = self.simulated.saturating_add(duration(record.simulated_seconds));
        record.flows.iter().for_each(|flow| self.flows.entry(flow.flow.clone()).or_default().add(flow));
        for (signature, occasions) in record.oracles.iter().flat_map(|oracle| &oracle.exemptions) {
            self.exemptions.entry(signature.clone()).or_default().add(occasions.total, occasions.excused);
        }
        for (mark, times) in &record.marks {
            *self.marks.entry(mark.clone()).or_default() += times;
        }
        for mark in &line.sometimes {
            *self.expected_marks.entry(mark.clone()).or_default() |= record.marks.contains_key(mark);
        }
        if let Some(signature) = line.signature() {
            self.add_failure(signature, line, wall);
        }
    }

    fn add_failure(&mut self, signature: String, line: &Line, wall: Duration) {
        let record = &line.record;
        let group = self.signatures.entry(signature.clone()).or_insert_with(|| FailureGroup::new(signature, line));
        let failure = &mut group.signature;
        failure.count += 1;
        failure.first_seed = failure.first_seed.min(record.seed);
        group.wall = group.wall.saturating_add(wall);
        let name = line.name();
        let ordering = record.wall_seconds.total_cmp(&failure.fastest_seconds);
        let ordering = ordering
            .then_with(|| (&name, record.seed, line.key).cmp(&(&failure.scenario, failure.fastest_seed, group.key)));
        if ordering.is_lt() {
            let (count, first_seed) = (failure.count, failure.first_seed);
            let FailureGroup { signature, key, .. } = FailureGroup::new(failure.signature.clone(), line);
            *failure = Signature { count, first_seed, ..signature };
            group.key = key;
        }
        group.update_worst(line);
    }

    fn update_worst(&mut self, line: &Line) {
        if let Some(group) = line.signature().and_then(|signature| self.signatures.get_mut(&signature)) {
            group.update_worst(line);
        }
    }

    /// Distinct failures, the most frequent first, each with the wall time of the runs that show it.
    pub fn signatures(&self) -> Vec<(&Signature, Duration)> {
        let mut all: Vec<_> = self.signatures.values().map(|group| (&group.signature, group.wall)).collect();
        all.sort_by(|(a, _), (b, _)| b.count.cmp(&a.count).then_with(|| a.signature.cmp(&b.signature)));
        all
    }
}

/// Converts a record's seconds. A negative, infinite or NaN value becomes zero.
fn duration(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}

/// Returns the arguments that shrink and save the failure of a sweep's run. They name the scenario and not the run
/// directory, so they work in every checkout. `None` if there is no violation to shrink, or no file to read again.
fn save_arguments(line: &Line) -> Option<String> {
    if line.run_command().scenario == "-" {
        return None;
    }
    let record = &line.record;
    let can_shrink = record.violations.iter().any(|it| !it.expected) && !runner::programs::fails_at_start(record);
    can_shrink.then(|| format!("shrink {} --save", line.run_arguments()))
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use runner::resume::key_of;
    use runner::{Job, WorkerError};

    /// Builds the result of a run that passes or hangs.
    pub fn line(scenario: &str, seed: u64, passes: bool) -> Line {
        let text = format!(
            "schema = 1\nname = \"{scenario}\"\nintent = \"i\"\nseed = {seed}\n[cluster]\nbrokers = 1\nzookeepers = 1\n\
             [phases]\nwarmup = \"1s\"\nchaos = \"1s\"\nsettle = \"1s\"\n"
        );
        let plan = scenario::parse_plan("plan.toml", &text).unwrap_or_else(|error| panic!("{error}"));
        let again = format!("odradek run s.toml --seed {seed}");
        let job = Job { variant: Some("v"), again, ..Job::new(&plan, Duration::ZERO) };
        let mut record = runner::report::error_record(&job, &WorkerError::Hung(Duration::from_secs(9)));
        if passes {
            (record.verdict, record.checks) = (Verdict::Pass, Checks::default());
            record.violations.clear();
            record.marks.insert("leader-changed".into(), 1);
            record.unavailable_seconds.insert("orders".into(), 0.1);
            (record.simulated_seconds, record.wall_seconds) = (0.1, 0.3);
        }
        Line {
            key: key_of(&text, None),
            commit: "abc".into(),
            executable: String::new(),
            file: "s.toml".into(),
            command: None,
            sometimes: vec!["leader-changed".into(), "isr-shrunk".into()],
            total: 3,
            extent: results::sweep::Extent::default(),
            position: None,
            name_is_taken: false,
            queue_flag: Default::default(),
            system: None,
            measures: None,
            varied: None,
            guarantees: None,
            programs: None,
            installed: None,
            states: None,
            guided: None,
            is_stopping: None,
            invalid_files: Vec::new(),
            is_withdrawn: false,
            warnings: Vec::new(),
            explanation: None,
            same: Some(seed != 5),
            record,
        }
    }

    fn aggregate<'a>(lines: impl IntoIterator<Item = &'a Line>) -> Aggregate {
        let mut aggregate = Aggregate::default();
        lines.into_iter().for_each(|line| aggregate.add(line));
        aggregate
    }

    #[test]
    fn a_stored_vacuous_run_without_checks_has_the_signature_of_its_first_vacuous_check() {
        let signature_of = |what: &str| {
            let vacuous = vec![what.to_owned(), "recovery".to_owned()];
            RunRecord { verdict: Verdict::Fail, vacuous, ..line("s", 1, true).record }.signature()
        };
        assert_eq!(signature_of("fault cut: its time or condition never came").as_deref(), Some("vacuous/cut"));
        assert_eq!(signature_of("records: none was acknowledged").as_deref(), Some("vacuous/records"));
    }

    #[test]
    fn only_the_key_of_a_passing_run_is_kept() {
        let kept = |seeds: u64| {
            let mut aggregate =
                aggregate(&(1_000..1_000 + seeds).map(|seed| line("s", seed, true)).collect::<Vec<_>>());
            assert_eq!(std::mem::take(&mut aggregate.seen).len() as u64, seeds);
            // Strip the digits: numbers may grow, but there must not be more of them.
            format!("{aggregate:?}")
                .replace(|c: char| c.is_ascii_digit() || c == '.', "")
                .replace("ns", "s")
                .replace("ms", "s")
        };
        assert_eq!(kept(1), kept(1_000));
        assert_eq!(size_of::<Key>(), 16);
    }

    #[test]
    fn reordered_and_repeated_runs_give_the_same_summary() {
        let lines: Vec<Line> = (0..9).flat_map(|seed| [line("b", seed, seed % 3 > 0), line("a", seed, true)]).collect();
        let summary = aggregate(&lines).summary(18);
        assert_eq!(aggregate(lines.iter().rev().chain(&lines)).summary(18), summary);
        assert_eq!((summary.runs, summary.passed, summary.errors, summary.rechecked), (18, 15, 3, 18));
        assert_eq!(summary.mismatches, ["a/v seed 5", "b/v seed 5"]);
        assert_eq!(summary.unreached_marks, ["a/v: isr-shrunk", "b/v: isr-shrunk"]);
        assert_eq!((summary.simulated_seconds, summary.core_seconds), (1.5, 31.5), "no sum depends on rounding");
        let hung = &summary.signatures[0];
        assert_eq!(
            (hung.count, hung.first_seed, hung.fastest_seed),
            (3, 0, 0),
            "of equally fast runs the first is shown"
        );
        let rows: Vec<_> = summary.variants.iter().map(|row| (row.scenario.as_str(), row.passed)).collect();
        assert_eq!(rows, [("a", 9), ("b", 6)]);
    }

    #[test]
    fn a_failure_reports_its_fastest_run_and_its_lowest_seed() {
        let mut lines = [line("s", 3, false), line("s", 7, false), line("s", 4, false)];
        lines[1].record.wall_seconds = 0.5;
        let found = &aggregate(&lines).summary(3).signatures[0];
        assert_eq!((found.first_seed, found.fastest_seed, found.fastest_seconds), (3, 7, 0.5));
        assert_eq!(found.again, "run s.toml --seed 7");
    }
}

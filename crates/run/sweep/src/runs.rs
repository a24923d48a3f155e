//! Turns the items of a sweep into jobs, and their reports into lines of results.

use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use outcome::Verdict;
use plan::Plan;
use results::Key;
use results::programs::ProgramSummary;
use results::sweep::{Extent, Line};
use results::system::QueueFlag;
use runner::directory::Location;
use runner::error::CliError;
use runner::resume::key_of_plan;
use runner::{Checkpoints, Job, Limits, Pool, Worker, build, programs};
use sorted::{Map, Set};

use crate::items::{Item, Items};

/// A passing seed that is a multiple of this is run twice, to check determinism.
const RECHECK_EVERY: u64 = 20;
/// The number of failing runs per signature that keep a trace.
const MAX_TRACES_PER_SIGNATURE: usize = 3;

pub struct SweepOptions<'a> {
    /// The number of worker processes.
    pub jobs: usize,
    /// The maximum wall time of one run.
    pub timeout: Duration,
    pub limits: &'a Limits,
    /// The cache for the plans that share a warm-up.
    pub checkpoints: Option<&'a Checkpoints>,
    /// Whether the further runs that explain a failure may use checkpoints of their own.
    pub allows_checkpoints: bool,
    pub is_guided: bool,
    pub allows_incomplete: bool,
    /// The folder for the directories of failing runs.
    pub out: &'a Path,
    /// The scenarios and seeds of the whole sweep.
    pub extent: &'a Extent,
    /// See [`Items::sources`].
    pub sources: &'a [(String, bool)],
    /// The folder from which a guided sweep continues, and its entries.
    pub corpus: Option<&'a Path>,
    pub entries: &'a [crate::corpus::Entry],
    /// The files in the sweep's folders that it leaves out because they have an error.
    pub invalid_files: &'a [String],
}

impl SweepOptions<'_> {
    /// The directory of a run that has failed.
    pub(crate) fn location(&self, item: &Item<'_>, plan: &Plan) -> Location {
        let (source, name_is_taken) = &self.sources[item.position.scenario];
        let location = Location::below(self.out, &plan.name, item.configuration.variant(), plan.seed, source.clone());
        location.continued(&item.continuations).among_others(self.out, &plan.to_toml(), *name_is_taken)
    }
}

/// Whether other runs of a sweep start their programs as this plan does, so that checkpoints save time.
pub fn shares_warmup(plan: &Plan, is_guided: bool) -> bool {
    plan.has_programs() && (is_guided || plan.phases.warmups.is_some())
}

/// A finished run.
pub struct Finished {
    /// The result, still without its `states` and `installed`.
    pub line: Line,
    /// The installed files that the programs have read.
    pub installed: Option<programs::files::Hashes>,
    /// Empty if the run broke.
    pub coverage: harness::coverage::Coverage,
    /// See [`runner::Report::rests_on_cache`].
    pub rests_on_cache: bool,
}

/// Runs the items that are not in `finished_keys`. Passes each result to `on_result` as it finishes, and `None` for
/// each skipped item.
pub fn run_items(
    items: &Items<'_>,
    options: &SweepOptions<'_>,
    finished_keys: &Set<Key>,
    on_result: &mut dyn FnMut(Option<Finished>) -> Result<(), CliError>,
) -> Result<(), CliError> {
    let runs = SweepRuns::new(options, items.total_runs());
    let run = |worker: &mut Worker, index: usize| {
        let item = items.get(index as u64).expect("the index is below the number of items");
        let plan = item.configuration.scenario.resolve(item.seed, None)?;
        let is_finished = !finished_keys.is_empty()
            && finished_keys.contains(&key_of_plan(plan.clone(), item.configuration.variant()));
        (!is_finished).then(|| runs.run(worker, &item, &plan)).transpose()
    };
    Pool::new(Some(options.jobs))
        .for_each(items.shard_runs() as usize, options.limits, run, |_, result| on_result(result))
}

/// Chooses the runs of one sweep that are repeated and saved. All threads share it.
pub struct SweepRuns<'a> {
    options: &'a SweepOptions<'a>,
    /// The number of runs in the whole sweep.
    total: u64,
    failures_by_signature: Mutex<Map<String, usize>>,
}

impl<'a> SweepRuns<'a> {
    pub fn new(options: &'a SweepOptions<'a>, total: u64) -> SweepRuns<'a> {
        SweepRuns { options, total, failures_by_signature: Mutex::default() }
    }

    /// Runs the plan of an item.
    pub fn run(&self, worker: &mut Worker, item: &Item<'_>, plan: &Plan) -> Result<Finished, CliError> {
        let SweepOptions { timeout, limits, extent, sources, .. } = self.options;
        let (_, name_is_taken) = &sources[item.position.scenario];
        let checkpoints = self.options.checkpoints.filter(|_| shares_warmup(plan, self.options.is_guided));
        let job = Job { has_coverage: true, checkpoints, ..item.job(plan, *timeout) };
        let mut report = worker.run(&job)?;
        if report.fails_at_start() && limits.stop() {
            errln!("note: {} fails regardless of faults, so no further seed is started", programs::subject(plan));
        }
        if let Some(signature) = report.outcome.record.signature() {
            let number = self.count_failure(signature);
            if let Some(explanation) = &mut report.explanation {
                explanation.command = format!("run {}", item.arguments);
            }
            let is_early = number <= MAX_TRACES_PER_SIGNATURE;
            let adds_trace = is_early && report.outcome.record.verdict == Verdict::Fail && !report.fails_at_start();
            worker.keep(&job, &mut report, &self.options.location(item, plan), adds_trace)?;
            if !(report.outcome.record.incomplete && self.options.allows_incomplete) {
                limits.on_failure();
            }
        } else if item.seed.is_multiple_of(RECHECK_EVERY) {
            worker.recheck(&job, &mut report)?;
        }
        let can_show = |mark: &&String| !plan.original.is_selected() || original::support::can_show(plan, mark);
        let (summary, installed) = report.programs.take().map(|it| (it.summary, it.installed)).unzip();
        let has_guarantees = report.outcome.record.verdict != Verdict::Error;
        let line = Line {
            key: key_of_plan(plan.clone(), job.variant),
            commit: build::commit().into(),
            executable: build::executable_hash().into(),
            file: item.configuration.file.display().to_string(),
            command: Some(item.configuration.command.clone()),
            sometimes: plan.expect.sometimes.iter().filter(can_show).cloned().collect(),
            total: self.total,
            extent: Extent::clone(extent),
            position: Some(item.position),
            name_is_taken: *name_is_taken,
            queue_flag: QueueFlag::of(report.outcome.system),
            system: Some(results::system::stored_name(report.outcome.system).into()),
            same: report.same,
            measures: report.outcome.measures,
            varied: item.configuration.varied().cloned(),
            guarantees: has_guarantees.then_some(report.outcome.guarantees),
            programs: summary.or(plan.has_processes().then(ProgramSummary::default)),
            installed: None,
            states: None,
            guided: None,
            is_stopping: Some(limits.is_reached()),
            invalid_files: Vec::new(),
            is_withdrawn: false,
            warnings: report.outcome.warnings,
            explanation: if report.outcome.record.verdict == Verdict::Pass { None } else { report.explanation },
            record: report.outcome.record,
        };
        Ok(Finished {
            line,
            installed,
            coverage: report.outcome.coverage.unwrap_or_default(),
            rests_on_cache: report.rests_on_cache,
        })
    }

    /// Counts a failure. Returns the number of runs that have shown its signature.
    fn count_failure(&self, signature: String) -> usize {
        let mut failures_by_signature = self.failures_by_signature.lock().expect("the lock is not poisoned");
        let count = failures_by_signature.entry(signature).or_insert(0);
        *count += 1;
        *count
    }
}

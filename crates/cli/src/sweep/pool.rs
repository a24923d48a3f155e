//! Runs a sweep on a pool of worker processes. Each thread owns one process and takes the next item when it is free.

use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};

use scenario::Plan;
use sim::{RunWarning, Verdict};
use sorted::{Map, Set};
use trace::Mode;

use super::Extent;
use super::items::{Item, Items};
use super::line::{self, Key, Line};
use crate::directory::{Draft, Location, PLAN, VERDICT};
use crate::error::CliError;
use crate::profile::{cluster_system, stored_name};
use crate::programs::{self, ProgramSummary};
use crate::rabbitmq::QueueFlag;
use crate::worker::{COMMIT, Job, Report, Worker, WorkerError, is_measured};

/// A passing seed that is a multiple of this is run twice, to check determinism.
const RECHECK_EVERY: u64 = 20;
/// The number of failing runs per signature that keep a trace.
const MAX_TRACES_PER_SIGNATURE: usize = 3;

pub struct PoolOptions<'a> {
    /// The number of worker processes.
    pub jobs: usize,
    /// The maximum wall time of one run.
    pub timeout: Duration,
    /// No run is started after this time.
    pub deadline: Option<Instant>,
    /// Whether to stop after the first failure.
    pub fail_fast: bool,
    /// The folder for the directories of failing runs.
    pub out: &'a Path,
    /// The scenarios and seeds of the whole sweep.
    pub extent: &'a Extent,
    /// See [`Items::sources`].
    pub sources: &'a [(String, bool)],
}

/// A finished run.
pub struct Finished {
    /// The result, still without its `states`.
    pub line: Line,
    /// Empty if the run broke.
    pub coverage: sim::Coverage,
}

/// Runs the items that are not in `finished_keys`. Passes each result to `on_result` as it finishes, and `None` for
/// each skipped item.
pub fn run_items(
    items: &Items<'_>,
    options: &PoolOptions<'_>,
    finished_keys: &Set<Key>,
    on_result: &mut dyn FnMut(Option<Finished>) -> Result<(), CliError>,
) -> Result<(), CliError> {
    let next = AtomicU64::new(0);
    let runner = Runner::new(options, items.total_runs());
    let (sender, results) = channel();
    std::thread::scope(|scope| {
        for _ in 0..items.len().clamp(1, options.jobs.max(1) as u64) {
            let (sender, next, runner) = (sender.clone(), &next, &runner);
            scope.spawn(move || {
                if let Err(error) = worker_loop(items, runner, finished_keys, next, &sender) {
                    runner.stop.store(true, Ordering::Relaxed);
                    // Sending fails only if another error is already ending the sweep.
                    let _ = sender.send(Err(error));
                }
            });
        }
        drop(sender);
        let mut outcome = Ok(());
        for result in results {
            let done = result.and_then(&mut *on_result);
            if outcome.is_ok() && done.is_err() {
                runner.stop.store(true, Ordering::Relaxed);
                outcome = done;
            }
        }
        outcome
    })
}

fn worker_loop(
    items: &Items<'_>,
    runner: &Runner<'_>,
    finished_keys: &Set<Key>,
    next: &AtomicU64,
    sender: &Sender<Result<Option<Finished>, CliError>>,
) -> Result<(), CliError> {
    let mut worker = Worker::start()?;
    while runner.may_start() {
        let Some(item) = items.get(next.fetch_add(1, Ordering::Relaxed)) else { return Ok(()) };
        let plan = item.scenario.resolve(item.seed, None)?;
        let is_finished =
            !finished_keys.is_empty() && finished_keys.contains(&Key::of_plan(plan.clone(), item.scenario.variant()));
        let finished = (!is_finished).then(|| runner.run(&mut worker, &item, &plan)).transpose()?;
        if sender.send(Ok(finished)).is_err() {
            return Ok(());
        }
    }
    Ok(())
}

/// Runs the plans of one sweep, checks their determinism and saves their failures. All threads share it.
pub struct Runner<'a> {
    options: &'a PoolOptions<'a>,
    /// The number of runs in the whole sweep.
    total: u64,
    stop: AtomicBool,
    failures_by_signature: Mutex<Map<String, usize>>,
}

impl<'a> Runner<'a> {
    pub fn new(options: &'a PoolOptions<'a>, total: u64) -> Runner<'a> {
        Runner { options, total, stop: AtomicBool::new(false), failures_by_signature: Mutex::default() }
    }

    /// Whether neither the budget nor a failure has ended the sweep.
    pub fn may_start(&self) -> bool {
        !self.stop.load(Ordering::Relaxed) && self.options.deadline.is_none_or(|deadline| Instant::now() < deadline)
    }

    /// Runs the plan of an item.
    pub fn run(&self, worker: &mut Worker, item: &Item<'_>, plan: &Plan) -> Result<Finished, CliError> {
        let Runner { options, stop, .. } = self;
        let text = plan.to_toml();
        let variant = item.scenario.variant();
        let key = if plan.has_processes() { Key::of_plan(plan.clone(), variant) } else { Key::of(&text, variant) };
        let mut job = Job {
            plan: text,
            trace: Mode::None,
            trace_file: None,
            variant: variant.map(str::to_owned),
            is_measured: is_measured(item.scenario),
            has_coverage: true,
            again: item.again.clone(),
        };
        let (record, report) = match worker.try_run(&job, options.timeout) {
            Ok(report) => (report.record.clone(), Some(report)),
            Err(error) => (line::error_record(plan, &job, &error.unless_fatal()?), None),
        };
        job.has_coverage = false;
        let summary = report.as_ref().and_then(|report| Some(report.programs.as_ref()?.summary.clone()));
        let programs = summary.or(plan.has_processes().then(ProgramSummary::default));
        let fails_at_start = programs.is_some() && programs::fails_at_start(&record);
        if fails_at_start && !stop.swap(true, Ordering::Relaxed) {
            errln!("note: {} fails regardless of faults, so no further seed is started", programs::subject(plan));
        }
        // The summary names the marks that an original cannot show.
        let can_show = |mark: &&String| !plan.original.is_selected() || original::support::can_show(plan, mark);
        let mut line = Line {
            key,
            commit: COMMIT.into(),
            file: item.file.display().to_string(),
            sometimes: plan.expect.sometimes.iter().filter(can_show).cloned().collect(),
            total: self.total,
            extent: options.extent.clone(),
            position: Some(item.position),
            name_is_taken: options.sources[item.position.scenario].1,
            queue_flag: QueueFlag::of(cluster_system(plan)),
            system: Some(stored_name(cluster_system(plan)).to_owned()),
            same: None,
            measures: report.as_ref().and_then(|report| report.measures),
            programs,
            states: None,
            guided: None,
            is_stopping: None,
            invalid_files: Vec::new(),
            warnings: report.as_ref().map(|report| report.warnings.clone()).unwrap_or_default(),
            record,
        };
        line.warnings.extend(RunWarning::of_empty_chaos(item.scenario, plan));
        if let Some(signature) = line.signature() {
            let with_trace = self.count_failure(signature) <= MAX_TRACES_PER_SIGNATURE && !fails_at_start;
            line.same = save_failing_run(worker, options, &job, (&line, report.as_ref()), item, with_trace)?;
            if options.fail_fast {
                stop.store(true, Ordering::Relaxed);
            }
        } else if item.seed.is_multiple_of(RECHECK_EVERY) {
            line.same = Some(match worker.try_run(&job, options.timeout) {
                Ok(again) => again.record.fingerprint == line.record.fingerprint,
                Err(_) => false,
            });
        }
        line.is_stopping = Some(!self.may_start());
        Ok(Finished { line, coverage: report.and_then(|report| report.coverage).unwrap_or_default() })
    }

    /// Counts a failure, and returns the number of runs that have shown its signature.
    fn count_failure(&self, signature: String) -> usize {
        let mut failures_by_signature = self.failures_by_signature.lock().expect("the lock is not poisoned");
        let count = failures_by_signature.entry(signature).or_insert(0);
        *count += 1;
        *count
    }
}

/// Writes the directory of a failing run. If `with_trace`, repeats the run with a full trace and returns whether the
/// fingerprint was the same.
fn save_failing_run(
    worker: &mut Worker,
    options: &PoolOptions<'_>,
    job: &Job,
    (line, report): (&Line, Option<&Report>),
    item: &Item<'_>,
    with_trace: bool,
) -> Result<Option<bool>, CliError> {
    let record = &line.record;
    let source = options.sources[item.position.scenario].0.clone();
    let location = Location::below(options.out, &record.scenario, record.variant.as_deref(), record.seed, source)
        .continued(&item.continuations);
    // The other scenario with this name may be running the same seed, and may not have written its directory yet.
    let location = if line.name_is_taken {
        location.with_suffix(options.out)
    } else {
        location.or_with_suffix(options.out, &job.plan)
    };
    let draft = Draft::for_plan(&location.directory, &job.plan)?;
    draft.write(PLAN, &job.plan)?;
    if let Some(report) = report.filter(|report| report.programs.is_some()) {
        draft.write_report(report)?;
    }
    let mut same = None;
    let mut verdict = location.verdict(record, line.measures, &line.warnings)?;
    if with_trace && record.verdict == Verdict::Fail {
        let job = Job { trace: Mode::Full, trace_file: Some(draft.trace()), ..job.clone() };
        let again: Result<Report, WorkerError> = worker.try_run(&job, options.timeout);
        if let Ok(report) = again {
            same = Some(report.record.fingerprint == record.fingerprint);
            draft.write_report(&report)?;
            verdict = location.verdict(&report.record, report.measures, &line.warnings)?;
        }
    }
    draft.write(VERDICT, &verdict)?;
    draft.commit()?;
    Ok(same)
}

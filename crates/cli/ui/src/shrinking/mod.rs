//! Runs the candidates of `shrink` in worker processes, so that a plan that hangs or aborts costs only one worker.

pub mod regression;

use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use plan::Plan;
use runner::error::CliError;
use runner::progress::LineThrottle;
use runner::{Checkpoints, Job, Pool, Worker};
use shrink::{Failure, Runner, Search, ShrinkTarget, Size};

/// The state that the runners of one search share.
pub struct Shared(Mutex<SharedState>);

struct SharedState {
    /// The error after which no further candidate is run.
    error: Option<CliError>,
    runs: u64,
    /// The size of the last candidate that reproduced the failure.
    smallest: Option<Size>,
    throttle: LineThrottle,
}

impl Shared {
    pub fn new() -> Shared {
        Shared(Mutex::new(SharedState { error: None, runs: 0, smallest: None, throttle: LineThrottle::new() }))
    }

    fn lock(&self) -> MutexGuard<'_, SharedState> {
        self.0.lock().expect("the lock is not poisoned")
    }

    /// Returns the error that has ended the search, if any.
    pub fn check(&self) -> Result<(), CliError> {
        self.lock().error.take().map_or(Ok(()), Err)
    }

    /// Counts a run and prints the progress.
    fn count(&self, plan: &Plan, has_failed: bool) {
        let SharedState { runs, smallest, throttle, .. } = &mut *self.lock();
        *runs += 1;
        *smallest = has_failed.then(|| Size::of(plan)).or(*smallest);
        if let Some(smallest) = smallest {
            throttle.print(|| format!("{runs} runs; still fails with {smallest}"));
        }
    }
}

/// Runs candidates in one worker process, with a timeout for each run.
struct WorkerRunner<'a> {
    worker: &'a mut Worker,
    timeout: Duration,
    shared: &'a Shared,
    checkpoints: Option<&'a Checkpoints>,
}

impl Runner for WorkerRunner<'_> {
    fn failure(&mut self, plan: &Plan, wanted: &str) -> Option<Failure> {
        if self.shared.lock().error.is_some() {
            return None;
        }
        // Only the smallest failing plan is reported, after a run from the start.
        let job = Job { checkpoints: self.checkpoints, repeats_failure: true, ..Job::new(plan, self.timeout) };
        let failure = match self.worker.run(&job) {
            Ok(report) if report.fails_with(wanted) => {
                Some(Failure { record: report.outcome.record, story: report.outcome.story })
            }
            Ok(_) => None,
            Err(error) => {
                self.shared.lock().error = Some(error);
                None
            }
        };
        // Without programs, a search takes seconds.
        if plan.has_processes() {
            self.shared.count(plan, failure.is_some());
        }
        failure
    }
}

/// Begins a search that tries up to `max_attempts` candidates.
pub fn search<'a>(
    target: ShrinkTarget,
    timeout: Duration,
    pool: &'a mut Pool,
    max_attempts: usize,
    shared: &'a Shared,
    checkpoints: Option<&'a Checkpoints>,
) -> Result<Search<'a>, CliError> {
    let workers = pool.workers(max_attempts.max(1)).iter_mut();
    let workers: Vec<WorkerRunner<'a>> =
        workers.map(|worker| WorkerRunner { worker, timeout, shared, checkpoints }).collect();
    Search::new(target, workers, max_attempts).map_err(|error| CliError::input(format!("error: {error}")))
}

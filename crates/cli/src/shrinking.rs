//! Runs the candidates of `shrink` in worker processes, so that a plan that hangs or aborts costs only one worker.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use scenario::Plan;
use shrink::{Runner, Search, ShrinkTarget, Size};

use crate::error::CliError;
use crate::progress::LineThrottle;
use crate::worker::{Job, Worker, WorkerError};

/// The state that the runners of one search share.
#[derive(Clone)]
pub struct Shared(Arc<Mutex<SharedState>>);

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
        Shared(Arc::new(Mutex::new(SharedState {
            error: None,
            runs: 0,
            smallest: None,
            throttle: LineThrottle::new(),
        })))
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
pub struct WorkerRunner {
    worker: Worker,
    timeout: Duration,
    shared: Shared,
}

impl Runner for WorkerRunner {
    fn fails(&mut self, plan: &Plan, wanted: &str) -> bool {
        if self.shared.lock().error.is_some() {
            return false;
        }
        let (trace, again) = (trace::Mode::None, String::new());
        let job = Job {
            plan: plan.to_toml(),
            trace,
            trace_file: None,
            variant: None,
            is_measured: false,
            has_coverage: false,
            again,
        };
        let has_failed = match self.worker.try_run(&job, self.timeout).map_err(WorkerError::unless_fatal) {
            Ok(report) => {
                let mut unexpected = report.record.violations.iter().filter(|violation| !violation.expected);
                unexpected.any(|violation| violation.signature == wanted)
                    || report.record.signature().is_some_and(|signature| signature == wanted)
            }
            Err(Ok(error)) => error.signature() == wanted,
            Err(Err(error)) => {
                self.shared.lock().error = Some(error);
                false
            }
        };
        // Without programs, a search takes seconds.
        if plan.has_processes() {
            self.shared.count(plan, has_failed);
        }
        has_failed
    }
}

/// Starts `jobs` workers for a search that tries up to `max_attempts` candidates.
pub fn search(
    target: ShrinkTarget,
    timeout: Duration,
    jobs: usize,
    max_attempts: usize,
    shared: &Shared,
) -> Result<Search<WorkerRunner>, CliError> {
    let start_runner = |_| Ok(WorkerRunner { worker: Worker::start()?, timeout, shared: shared.clone() });
    let workers = (0..jobs.max(1)).map(start_runner).collect::<Result<_, CliError>>()?;
    Search::new(target, workers, max_attempts).map_err(|error| CliError::input(format!("error: {error}")))
}

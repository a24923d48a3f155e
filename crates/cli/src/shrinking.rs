//! Runs the candidates of `shrink` in worker processes, so that a plan that hangs or aborts costs only one worker.

use std::time::Duration;

use scenario::Plan;
use shrink::{Runner, Search, ShrinkTarget};

use crate::error::CliError;
use crate::worker::{Job, Worker};

/// Runs candidates in one worker process, with a timeout for each run.
pub struct WorkerRunner {
    worker: Worker,
    timeout: Duration,
}

impl Runner for WorkerRunner {
    fn fails(&mut self, plan: &Plan, wanted: &str) -> bool {
        let (trace, again) = (trace::Mode::None, String::new());
        let job = Job { plan: plan.to_toml(), trace, trace_file: None, variant: None, is_measured: false, again };
        match self.worker.try_run(&job, self.timeout) {
            Ok(report) => {
                let mut unexpected = report.record.violations.iter().filter(|violation| !violation.expected);
                unexpected.any(|violation| violation.signature == wanted)
                    || report.record.signature().is_some_and(|signature| signature == wanted)
            }
            Err(error) => error.signature() == wanted,
        }
    }
}

/// Starts `jobs` workers for a search that tries up to `max_attempts` candidates.
pub fn search(
    target: ShrinkTarget,
    timeout: Duration,
    jobs: usize,
    max_attempts: usize,
) -> Result<Search<WorkerRunner>, CliError> {
    let start_runner = |_| Ok(WorkerRunner { worker: Worker::start()?, timeout });
    let workers = (0..jobs.max(1)).map(start_runner).collect::<Result<_, CliError>>()?;
    Search::new(target, workers, max_attempts).map_err(|error| CliError::input(format!("error: {error}")))
}

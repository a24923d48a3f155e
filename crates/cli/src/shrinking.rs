//! Runs the candidates of `shrink` in worker processes, so that a plan that hangs or aborts costs only one worker.

use std::time::Duration;

use scenario::Plan;
use shrink::{Runner, Search, Trial};

use crate::failure::Failure;
use crate::worker::{Job, Worker};

/// Runs candidates in one worker process, with a timeout for each run.
pub struct Patient {
    worker: Worker,
    limit: Duration,
}

impl Runner for Patient {
    fn fails(&mut self, plan: &Plan, wanted: &str) -> bool {
        let (trace, again) = (trace::Mode::None, String::new());
        let job = Job { plan: plan.to_toml(), trace, trace_file: None, variant: None, again };
        match self.worker.attempt(&job, self.limit) {
            Ok(report) => {
                let mut unexpected = report.record.violations.iter().filter(|violation| !violation.expected);
                unexpected.any(|violation| violation.signature == wanted)
                    || report.record.signature().is_some_and(|signature| signature == wanted)
            }
            Err(how) => how.signature() == wanted,
        }
    }
}

/// Starts `jobs` workers for a search that tries up to `max_attempts` candidates.
pub fn search(trial: Trial, limit: Duration, jobs: usize, most: usize) -> Result<Search<Patient>, Failure> {
    let patient = |_| Ok(Patient { worker: Worker::start()?, limit });
    let workers = (0..jobs.max(1)).map(patient).collect::<Result<_, Failure>>()?;
    Search::new(trial, workers, most).map_err(|nothing| Failure::input(format!("error: {nothing}")))
}

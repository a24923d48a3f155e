//! Runs changed plans in the workers of a command.

use std::cell::Cell;
use std::sync::Mutex;
use std::time::Duration;

use plan::Plan;
use runner::progress::BatchProgress;
use runner::{Checkpoints, Job, Report, Worker};
use shrink::{LimitReached, RunFn, Runs};

/// The result of one further run.
pub enum Trial {
    Done(Box<Report>),
    /// The change has left no valid plan.
    Invalid,
    /// The run hung, aborted or was interrupted, so it shows nothing.
    Broken,
}

/// The further runs of one explanation.
pub struct Experiments<'a> {
    pub runs: Runs<'a, Trial>,
    /// Whether a run that was looked at has broken.
    pub has_broken: Cell<bool>,
}

/// The options of all further runs of one explanation.
#[derive(Clone, Copy)]
pub struct RunOptions<'a> {
    pub timeout: Duration,
    pub checkpoints: Option<&'a Checkpoints>,
    pub progress: Option<&'a Mutex<BatchProgress>>,
}

impl<'a> Experiments<'a> {
    /// No run is allowed before [`Runs::allow`].
    pub fn new(workers: &'a mut [Worker], options: RunOptions<'a>) -> Experiments<'a> {
        let mut runners: Vec<RunFn<'a, Trial>> = Vec::new();
        for worker in workers {
            runners.push(Box::new(move |plan| run(worker, plan, options)));
        }
        Experiments { runs: Runs::new(runners, 0), has_broken: Cell::new(false) }
    }

    /// The report of a plan, if it has one. The other workers meanwhile run the first of `next`.
    pub fn report(
        &mut self,
        plan: &Plan,
        next: impl IntoIterator<Item = Plan>,
    ) -> Result<Option<&Report>, LimitReached> {
        Ok(self.runs.get(plan, next)?.report(&self.has_broken))
    }
}

impl Trial {
    /// Sets `has_broken` for a run that has.
    pub fn report(&self, has_broken: &Cell<bool>) -> Option<&Report> {
        match self {
            Trial::Done(report) => return Some(report),
            Trial::Invalid => {}
            Trial::Broken => has_broken.set(true),
        }
        None
    }
}

fn run(worker: &mut Worker, plan: &Plan, options: RunOptions<'_>) -> Trial {
    if scenario::parse_plan("plan.toml", &plan.to_toml()).is_err() {
        return Trial::Invalid;
    }
    // No verdict rests on this run, so a failure with checkpoints is not repeated from the start.
    let job = Job { checkpoints: options.checkpoints, repeats_failure: true, ..Job::new(plan, options.timeout) };
    let result = worker.run(&job);
    if let Some(progress) = options.progress {
        progress.lock().expect("the lock is not poisoned").step();
    }
    match result {
        Ok(report) if report.error.is_none() => Trial::Done(Box::new(report)),
        _ => Trial::Broken,
    }
}

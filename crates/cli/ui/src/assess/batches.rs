//! Runs the scenarios of an assessment in worker processes.

use std::collections::BTreeMap;
use std::sync::Arc;

use assess::{Error, Run, RunResult, Runner, ScenarioFile};
use plan::Plan;
use runner::progress::BatchProgress;
use runner::{Job, Pool, Worker, WorkerError};
use scenario::Scenario;

use crate::arguments::RUN_TIMEOUT;

/// Runs each batch on a pool of workers, and keeps the scenarios.
pub struct PoolRunner<'a> {
    pool: Pool,
    progress: BatchProgress,
    /// The name of the scenario at which the assessment is stopped.
    stop_at: Option<&'a str>,
    /// The scenarios so far, by name.
    pub scenarios: BTreeMap<String, Arc<ScenarioFile>>,
}

impl<'a> PoolRunner<'a> {
    /// The runner returns [`Error::Stopped`] as soon as a batch has the scenario `stop_at`.
    pub fn new(pool: Pool, stop_at: Option<&'a str>) -> PoolRunner<'a> {
        PoolRunner { pool, progress: BatchProgress::new("runs"), stop_at, scenarios: BTreeMap::new() }
    }
}

impl Runner for PoolRunner<'_> {
    fn run(&mut self, stage: &str, runs: &[Run]) -> Result<Vec<RunResult>, Error> {
        self.scenarios.extend(runs.iter().map(|run| (run.scenario.name.clone(), run.scenario.clone())));
        if self.stop_at.is_some_and(|name| self.scenarios.contains_key(name)) {
            return Err(Error::Stopped);
        }
        self.progress.start(stage, runs.len() as u64);
        let results = self.pool.map(runs, run_one, || self.progress.step());
        self.progress.finish();
        results
    }
}

/// Resolves a scenario of an assessment.
pub fn plan(file: &ScenarioFile, seed: u64) -> Result<Plan, plan::ScenarioError> {
    Scenario::parse(&file.name, &file.text, &Default::default())?.resolve(seed, None)
}

fn run_one(worker: &mut Worker, Run { scenario, seed }: &Run) -> Result<RunResult, Error> {
    let broken = |reason: String| Error::Broken { scenario: scenario.name.clone(), seed: *seed, reason };
    let plan = plan(scenario, *seed).map_err(|error| broken(error.to_string()))?;
    let report = worker.run(&Job::new(&plan, RUN_TIMEOUT)).map_err(|error| broken(error.to_string()))?;
    match report.error {
        None => Ok(RunResult { record: report.outcome.record, services: report.outcome.services }),
        Some(WorkerError::TooLarge(reason)) => Err(Error::Unsupported(format!("{reason}; raise `ulimit -v`"))),
        Some(error) => Err(broken(error.to_string())),
    }
}

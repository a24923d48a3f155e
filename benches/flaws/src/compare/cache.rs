//! Runs plans with and without a flaw, and stores the results so that no run is repeated.
//!
//! A run that never reads a flaw's switch is the run without that flaw. So one result serves all such flaws.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use ::plan::{Flaw, Plan, System};
use outcome::{RunRecord, Verdict};
use results::Key;
use runner::error::CliError;
use runner::files::lines::JsonLines;
use runner::resume::key_of;
use runner::{Job, Report, Worker, WorkerError, cpu};
use search::Observation;
use serde::{Deserialize, Serialize};
use sorted::Map;

use crate::score::findings;

/// The setting whose default depends on whether a Kafka plan has flaws.
const KAFKA_VERSION: &str = "inter.broker.protocol.version";

/// The result of one run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StoredRun {
    /// A hash of the plan and the build.
    pub key: Key,
    pub cpu_seconds: f64,
    /// The oracle and signature of each unexpected violation, in order.
    pub findings: Vec<(String, String)>,
    /// The flaws whose switch the run has read. `None` if the run gave no report.
    pub consulted_flaws: Option<Vec<String>>,
    /// The run's states, for the guided search.
    pub observation: Observation,
}

results::impl_json!(StoredRun);

impl StoredRun {
    fn of_record(key: Key, record: &RunRecord, cpu_seconds: f64) -> StoredRun {
        let observation = Observation::new(0, false, []);
        StoredRun { key, cpu_seconds, findings: findings(record), consulted_flaws: None, observation }
    }

    fn of_report(key: Key, report: Report) -> StoredRun {
        let Report { outcome: sim::Outcome { record, coverage, consulted_flaws, .. }, cpu_seconds, .. } = report;
        let states = coverage.iter().flat_map(|it| &it.states).map(|it| (it.area.as_str(), it.id, it.at_ms));
        StoredRun {
            consulted_flaws: Some(consulted_flaws),
            observation: Observation::new(record.events, record.verdict == Verdict::Pass, states),
            ..StoredRun::of_record(key, &record, cpu_seconds)
        }
    }

    /// Whether the run is provably the same with `flaw` switched on and off.
    fn is_independent_of(&self, flaw: &Flaw) -> bool {
        self.consulted_flaws.as_ref().is_some_and(|names| names.iter().all(|name| name != flaw.name))
    }
}

type Runs = Map<Key, Arc<StoredRun>>;

/// Finished runs, in memory and in a file.
pub struct RunStore(Mutex<(Runs, JsonLines<StoredRun>)>);

impl RunStore {
    pub fn open(path: &Path) -> Result<RunStore, CliError> {
        let mut runs = Map::new();
        let file = JsonLines::open(path, |run: StoredRun| drop(runs.insert(run.key, Arc::new(run))))?;
        Ok(RunStore(Mutex::new((runs, file))))
    }

    fn get(&self, key: Key) -> Option<Arc<StoredRun>> {
        self.0.lock().expect("the lock is not poisoned").0.get(&key).cloned()
    }

    fn insert(&self, run: StoredRun) -> Result<Arc<StoredRun>, CliError> {
        let (runs, file) = &mut *self.0.lock().expect("the lock is not poisoned");
        file.append(&run)?;
        let run = Arc::new(run);
        runs.insert(run.key, run.clone());
        Ok(run)
    }
}

/// Runs the plans of the searches for one flaw. The plans that it takes have no flaw.
pub struct FlawRunner<'a> {
    pub worker: &'a mut Worker,
    /// The maximum wall time of one run.
    pub timeout: Duration,
    pub flaw: &'static Flaw,
    pub flawless_runs: &'a RunStore,
    /// The runs that have read the flaw's switch.
    pub flawed_runs: RunStore,
}

impl FlawRunner<'_> {
    /// Returns the result of the plan with the flaw, or without it if the plan cannot have it.
    pub fn run_with_flaw(&mut self, plan: &Plan) -> Result<Arc<StoredRun>, CliError> {
        let Some(flawed) = with_flaw(plan, self.flaw) else { return self.run_without_flaw(plan) };
        let (text, flawless_key) = (flawed.to_toml(), key_of(&plan.to_toml(), None));
        let flawless = self.flawless_runs.get(flawless_key).filter(|run| run.is_independent_of(self.flaw));
        if let Some(run) = flawless.or_else(|| self.flawed_runs.get(key_of(&text, None))) {
            return Ok(run);
        }
        let run = self.run(&flawed, text)?;
        match run.is_independent_of(self.flaw) {
            true => self.flawless_runs.insert(StoredRun { key: flawless_key, ..run }),
            false => self.flawed_runs.insert(run),
        }
    }

    /// Returns the result of the plan as it is.
    pub fn run_without_flaw(&mut self, plan: &Plan) -> Result<Arc<StoredRun>, CliError> {
        let text = plan.to_toml();
        match self.flawless_runs.get(key_of(&text, None)) {
            Some(run) => Ok(run),
            None => self.flawless_runs.insert(self.run(plan, text)?),
        }
    }

    fn run(&mut self, plan: &Plan, text: String) -> Result<StoredRun, CliError> {
        let key = key_of(&text, None);
        let job = Job { has_coverage: true, ..Job::new(plan, self.timeout) };
        let started = Instant::now();
        let (result, own_seconds) = cpu::measure(|| self.worker.run(&job));
        let report = result?;
        Ok(match &report.error {
            None => StoredRun::of_report(key, Report { cpu_seconds: report.cpu_seconds + own_seconds, ..report }),
            Some(error) => {
                errln!("warning: {}, seed {}, for {}: {error}", plan.name, plan.seed, self.flaw.name);
                // A worker without a report has told no CPU time, of which the wall time is the upper bound.
                let mut run = StoredRun::of_record(key, &report.outcome.record, started.elapsed().as_secs_f64());
                // A flaw can make a node loop or abort. The runner's own errors detect nothing.
                run.findings.retain(|_| matches!(error, WorkerError::Hung(_) | WorkerError::Died(..)));
                run
            }
        })
    }
}

/// Returns the plan with `flaw` switched on and nothing else changed, or `None` if its cluster cannot have the flaw.
pub fn with_flaw(plan: &Plan, flaw: &Flaw) -> Option<Plan> {
    let mut plan = plan.clone();
    let is_kafka = plan.system() == System::Kafka;
    let has_controllers = plan.quorum().controllers > 0;
    let machines = plan.machines_mut()?;
    if is_kafka {
        if flaw.needs_controllers() && !has_controllers {
            return None;
        }
        let version = machines.config.value(KAFKA_VERSION);
        machines.config.set(KAFKA_VERSION, version);
    }
    machines.flaws.push(flaw.name.to_owned());
    Some(plan)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::examples::plan;

    #[test]
    fn switching_a_flaw_on_keeps_the_kafka_version() {
        let flawed = with_flaw(&plan(), ::plan::flaw("no-dir-fsync").unwrap()).unwrap();
        let flawed = scenario::parse_plan("plan.toml", &flawed.to_toml()).unwrap();
        assert_eq!(flawed.machines().flaws, ["no-dir-fsync"]);
        assert_eq!(flawed.machines().config.value(KAFKA_VERSION), plan().machines().config.value(KAFKA_VERSION));
    }

    #[test]
    fn a_plan_with_zookeeper_cannot_have_a_flaw_of_kraft() {
        assert!(with_flaw(&plan(), ::plan::flaw("fenced-joins-isr").unwrap()).is_none());
    }
}

//! Compares searches by the CPU time that each needs to detect a flaw (`--cpu`).
//!
//! A search is the same for all flaws of a system: it proposes plans without a flaw, and only the run switches the flaw
//! on. Each worker process takes one flaw at a time.

mod attempt;
mod cache;
mod sets;
pub mod table;

use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use plan::{Flaw, System};
use results::Key;
use runner::error::CliError;
use runner::files::lines::JsonLines;
use runner::resume::key_of;
use runner::{Pool, Worker, pool};
use serde::{Deserialize, Serialize};
use sorted::Map;

use self::attempt::Attempt;
use self::cache::{FlawRunner, RunStore};
use self::sets::ScenarioSet;
use crate::arguments::{Arguments, SearchKind};
use crate::bench::PLAN;
use runner::files::output;

/// The settings of one comparison.
pub struct CompareOptions<'a> {
    pub searches: &'a [SearchKind],
    /// The CPU time of one search for one flaw.
    pub budget: Duration,
    pub arguments: &'a Arguments,
    /// The folder for results.
    pub out: &'a Path,
}

/// The results of all searches for one flaw.
#[derive(Debug, Serialize)]
pub struct Row {
    /// Always `searches`.
    #[serde(rename = "type")]
    pub kind: &'static str,
    pub flaw: &'static str,
    pub system: &'static str,
    pub budget_seconds: f64,
    /// One attempt for each search, in the order of [`CompareOptions::searches`].
    pub searches: Vec<Attempt>,
}

/// A finished attempt, as a line of `attempts.jsonl`.
#[derive(Serialize, Deserialize)]
struct StoredAttempt {
    /// A hash of the flaw, the search, its scenarios, the first seed, the budget and the build.
    key: Key,
    attempt: Attempt,
}

results::impl_json!(StoredAttempt);

/// The state that all workers share.
struct Comparison<'a> {
    options: &'a CompareOptions<'a>,
    flawless_runs: RunStore,
    finished: Map<Key, Attempt>,
    file: Mutex<JsonLines<StoredAttempt>>,
}

/// Runs each search for each flaw, except those that an earlier command has finished. Returns a row for each flaw.
pub fn compare(flaws: &[(System, &'static Flaw)], options: &CompareOptions<'_>) -> Result<Vec<Row>, CliError> {
    // All scenarios are read before anything runs.
    let mut sets: Vec<(System, Vec<ScenarioSet>)> = Vec::new();
    for system in System::ALL.iter().copied().filter(|system| flaws.iter().any(|(own, _)| own == system)) {
        let read = |search: &SearchKind| ScenarioSet::read(&options.arguments.scenarios, system, *search);
        sets.push((system, options.searches.iter().map(read).collect::<Result<_, _>>()?));
    }
    let mut finished = Map::new();
    let file = JsonLines::open(&options.out.join("attempts.jsonl"), |stored: StoredAttempt| {
        finished.insert(stored.key, stored.attempt);
    })?;
    let flawless_runs = RunStore::open(&options.out.join("flawless.jsonl"))?;
    let comparison = Comparison { options, flawless_runs, finished, file: Mutex::new(file) };
    let measure = |worker: &mut Worker, (system, flaw): &(System, &'static Flaw)| {
        let (_, sets) = sets.iter().find(|(own, _)| own == system).expect("the system's sets were read");
        let searches = comparison.measure(worker, flaw, sets)?;
        let budget_seconds = options.budget.as_secs_f64();
        Ok(Row { kind: "searches", flaw: flaw.name, system: system.name(), budget_seconds, searches })
    };
    let mut done = 0;
    let on_finished = || {
        done += 1;
        errln!("[{done}/{}]", flaws.len());
    };
    Pool::new(Some(pool::size(options.arguments.jobs).min(flaws.len()))).map(flaws, measure, on_finished)
}

impl Comparison<'_> {
    /// Returns one attempt for each set.
    fn measure(
        &self,
        worker: &mut Worker,
        flaw: &'static Flaw,
        sets: &[ScenarioSet],
    ) -> Result<Vec<Attempt>, CliError> {
        let CompareOptions { budget, out, arguments: &Arguments { first_seed, timeout, .. }, .. } = *self.options;
        let key = |set: &ScenarioSet| {
            key_of(&format!("{} {} {first_seed} {budget:?} {}", flaw.name, set.search.name(), set.text), None)
        };
        // A flaw's runs are many, so they are read only if a search is left.
        if let Some(attempts) = sets.iter().map(|set| self.finished.get(&key(set)).cloned()).collect() {
            return Ok(attempts);
        }
        let folder = out.join(flaw.name);
        let flawed_runs = RunStore::open(&folder.join("runs.jsonl"))?;
        let mut runner = FlawRunner { worker, timeout, flaw, flawless_runs: &self.flawless_runs, flawed_runs };
        let mut measure = |set: &ScenarioSet| {
            if let Some(attempt) = self.finished.get(&key(set)) {
                return Ok(attempt.clone());
            }
            let (attempt, plan) = attempt::search(set, first_seed, budget, &mut runner)?;
            if let Some(plan) = plan {
                output::write(&folder.join(format!("{}.toml", set.search.name())), PLAN, &plan)?;
            }
            errln!("{}: {}", flaw.name, table::describe(&attempt));
            let stored = StoredAttempt { key: key(set), attempt };
            self.file.lock().expect("the lock is not poisoned").append(&stored)?;
            Ok(stored.attempt)
        };
        sets.iter().map(&mut measure).collect()
    }
}

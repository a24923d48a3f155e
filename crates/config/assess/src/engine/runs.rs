//! Names scenarios, and remembers their results so that none runs twice with one seed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::{Error, Run, RunResult, Runner, ScenarioFile};

/// The scenarios and runs of one assessment.
pub(super) struct Runs<'a> {
    runner: &'a mut dyn Runner,
    /// The scenarios by their text without the name.
    scenarios: BTreeMap<String, Arc<ScenarioFile>>,
    names: BTreeSet<String>,
    /// The results by scenario name and seed.
    results: BTreeMap<(String, u64), RunResult>,
    /// The runs that count against the present budget.
    counted: BTreeSet<(String, u64)>,
    events: u64,
    /// The number of events after which a scenario gets only the seeds that it must have.
    pub budget: u64,
    /// The runs that the table leaves out, because they could not be judged.
    pub unjudged: Vec<Error>,
}

impl<'a> Runs<'a> {
    pub fn new(runner: &'a mut dyn Runner) -> Self {
        let (scenarios, names, results, counted) = Default::default();
        Runs { runner, scenarios, names, results, counted, events: 0, budget: 0, unjudged: Vec::new() }
    }

    /// Counts from zero, as a new assessment does. An earlier run then costs its events again, but does not run again.
    pub fn restart_budget(&mut self, budget: u64) {
        (self.events, self.budget) = (0, budget);
        self.counted.clear();
    }

    /// The number of runs so far.
    pub fn count(&self) -> u64 {
        self.results.len() as u64
    }

    /// The number of events of the present budget. Unlike CPU time, this measure of cost is the same on every machine.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// Returns the scenario with this text. A new one is named after `name`.
    pub fn scenario(&mut self, name: &str, text: &str) -> Arc<ScenarioFile> {
        if let Some(known) = self.scenarios.get(text) {
            return known.clone();
        }
        let stem = file_stem(name);
        let mut name = stem.clone();
        let mut number = 1;
        while !self.names.insert(name.clone()) {
            number += 1;
            name = format!("{stem}-v{number}");
        }
        let scenario = Arc::new(ScenarioFile { text: format!("name = \"{name}\"\n{text}"), name });
        self.scenarios.insert(text.to_owned(), scenario.clone());
        scenario
    }

    /// Runs, as one batch, those of `runs` that have no result yet.
    pub fn run(&mut self, stage: &str, mut runs: Vec<Run>) -> Result<(), Error> {
        runs.retain(|run| self.counted.insert(key(&run.scenario, run.seed)));
        let keys: Vec<_> = runs.iter().map(|run| key(&run.scenario, run.seed)).collect();
        runs.retain(|run| self.result(&run.scenario, run.seed).is_none());
        if !runs.is_empty() {
            let results = self.runner.run(stage, &runs)?;
            self.results.extend(runs.iter().map(|run| key(&run.scenario, run.seed)).zip(results));
        }
        self.events += keys.iter().filter_map(|key| self.results.get(key)).map(|it| it.record.events).sum::<u64>();
        Ok(())
    }

    /// The result of a run that counts against the present budget.
    pub fn result(&self, scenario: &ScenarioFile, seed: u64) -> Option<&RunResult> {
        self.results.get(self.counted.get(&key(scenario, seed))?)
    }
}

fn key(scenario: &ScenarioFile, seed: u64) -> (String, u64) {
    (scenario.name.clone(), seed)
}

/// Reduces a name to lower-case letters, digits and single hyphens, and shortens it.
fn file_stem(name: &str) -> String {
    // The name of a scenario has at most 100 characters, including a number that makes it unique.
    const MAX_LENGTH: usize = 90;
    let words: Vec<&str> = name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let mut stem = words.join("-").to_ascii_lowercase();
    stem.truncate(MAX_LENGTH);
    stem.trim_end_matches('-').to_owned()
}

//! Runs the scenarios of a failure with several seeds, and reduces their observations to cells.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::runs::Runs;
use crate::subject::{FailureScenario, Observation, RowSpec, Simulate};
use crate::{Cell, Effect, Error, Failure, Run, RunReference, ScenarioFile};

/// The number of seeds of a scenario whose effect does not seem to depend on the seed.
pub(super) const FEW_SEEDS: u32 = 2;
/// The number of seeds of a scenario whose effect depends on the seed.
pub(super) const MANY_SEEDS: u32 = 20;

/// The scenarios of one failure on one cluster.
pub(super) struct Experiment {
    pub failure: Failure,
    pub series: Vec<Series>,
}

/// The runs of one scenario, with the seeds from 1.
pub(super) struct Series {
    pub failure_scenario: FailureScenario,
    scenario: Arc<ScenarioFile>,
    /// The number of seeds that have run.
    seeds: u32,
    /// The number of events of the last run.
    cost: u64,
    /// The observations of each row, with their seeds.
    observations: BTreeMap<usize, Vec<(u64, Observation)>>,
    /// The first run that proved nothing.
    error: Option<Error>,
}

/// A cell with the observation of its run.
#[derive(Clone)]
pub(super) struct Outcome {
    pub cell: Cell,
    pub observation: Observation,
    /// The [`FailureScenario::suffix`] of the run.
    pub suffix: String,
}

impl Experiment {
    /// Writes the scenarios of a failure. `label` ends their names.
    pub fn new(
        runs: &mut Runs<'_>,
        cluster: &impl Simulate,
        failure: Failure,
        rows: &[RowSpec],
        label: &str,
    ) -> Result<Experiment, Error> {
        let series = |failure_scenario: FailureScenario| {
            let scenario =
                runs.scenario(&format!("{}-{}-{label}", failure.id(), failure_scenario.suffix), &failure_scenario.text);
            Series { failure_scenario, scenario, seeds: 0, cost: 0, observations: BTreeMap::new(), error: None }
        };
        Ok(Experiment { failure, series: cluster.failure_scenarios(failure, rows)?.into_iter().map(series).collect() })
    }

    /// The error of a scenario none of whose runs could be judged.
    pub fn error(&self) -> Option<&Error> {
        self.series.iter().filter(|series| series.observations.is_empty()).find_map(|series| series.error.as_ref())
    }

    /// The first run of each scenario that could not be judged.
    pub fn unjudged(&self) -> impl Iterator<Item = &Error> {
        self.series.iter().filter_map(|series| series.error.as_ref())
    }

    /// The worst outcome of a row in any scenario, or `None` if no scenario covers the row.
    pub fn outcome(&self, row: usize) -> Option<Outcome> {
        let rank = |Outcome { cell, .. }: &Outcome| match cell.effect {
            Effect::Fine | Effect::Waits => (cell.effect, cell.wait_seconds),
            Effect::Twice | Effect::Stops | Effect::Lost => (cell.effect, percentage(cell)),
        };
        // `max_by_key` returns the last of equals, and the first scenario is the better example.
        self.series.iter().rev().filter_map(|series| series.outcome(self.failure, row)).max_by_key(rank)
    }
}

/// The share of a cell's runs that had its effect.
pub(super) fn percentage(cell: &Cell) -> u64 {
    u64::from(cell.occurrences) * 100 / u64::from(cell.runs)
}

impl Series {
    /// Whether more seeds may change a cell. A cell does not say how often records merely wait.
    pub fn is_uncertain(&self) -> bool {
        let disagree = |runs: &Vec<(u64, Observation)>| {
            let effects = || runs.iter().map(|(_, observation)| observation.effect.max(Effect::Waits));
            effects().min() != effects().max()
        };
        self.failure_scenario.depends_on_chance || self.error.is_some() || self.observations.values().any(disagree)
    }

    fn outcome(&self, failure: Failure, row: usize) -> Option<Outcome> {
        let runs = self.observations.get(&row)?;
        let (seed, worst) = runs.iter().rev().max_by_key(|(_, it)| (it.effect, it.wait_seconds))?;
        let cell = Cell {
            failure,
            effect: worst.effect,
            wait_seconds: worst.wait_seconds,
            occurrences: runs.iter().filter(|(_, it)| it.effect == worst.effect).count() as u32,
            runs: runs.len() as u32,
            detail: worst.detail.clone(),
            run: RunReference { scenario: self.scenario.name.clone(), seed: *seed },
        };
        Some(Outcome { cell, observation: worst.clone(), suffix: self.failure_scenario.suffix.clone() })
    }

    /// Judges the runs that have ended since the last call, up to the seed `last`.
    fn judge(&mut self, runs: &Runs<'_>, last: u32) {
        while self.seeds < last {
            let seed = u64::from(self.seeds) + 1;
            let Some(result) = runs.result(&self.scenario, seed) else { return };
            self.seeds += 1;
            self.cost = result.record.events;
            match (self.failure_scenario.judge)(result) {
                Ok(observations) => {
                    for (row, observation) in observations {
                        self.observations.entry(row).or_default().push((seed, observation));
                    }
                }
                Err(reason) => {
                    self.error.get_or_insert(Error::Broken { scenario: self.scenario.name.clone(), seed, reason });
                }
            }
        }
    }
}

/// Runs each series up to its number of seeds, in one batch. Seeds are added in turn to all series for as long as the
/// events of the whole assessment are expected to stay below `budget`. The cost of a first seed is unknown, so it always
/// runs.
pub(super) fn sample<'a>(
    runs: &mut Runs<'_>,
    stage: &str,
    wanted: impl IntoIterator<Item = (&'a mut Series, u32)>,
    budget: u64,
) -> Result<(), Error> {
    let mut wanted: Vec<(&mut Series, u32)> = wanted.into_iter().collect();
    let mut remaining = budget.saturating_sub(runs.events());
    let mut batch = Vec::new();
    for seed in 1..=MANY_SEEDS {
        for (series, last) in wanted.iter_mut().filter(|(series, last)| (series.seeds + 1..=*last).contains(&seed)) {
            if runs.result(&series.scenario, seed.into()).is_some() {
                continue;
            }
            if let Some(rest) = remaining.checked_sub(series.cost) {
                remaining = rest;
                batch.push(Run { scenario: series.scenario.clone(), seed: seed.into() });
            } else {
                *last = seed - 1;
            }
        }
    }
    runs.run(stage, batch)?;
    wanted.into_iter().for_each(|(series, last)| series.judge(runs, last));
    Ok(())
}

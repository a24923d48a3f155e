//! Runs one search for one flaw, up to the first detection or the end of its CPU time.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use plan::{Flaw, Plan, SEED_LIMIT};
use runner::cpu;
use runner::error::CliError;
use scenario::Scenario;
use search::Search;
use serde::{Deserialize, Serialize};

use super::cache::{FlawRunner, StoredRun, with_flaw};
use super::sets::ScenarioSet;
use crate::arguments::SearchKind;
use crate::score::Catch;

/// The result of one search for one flaw.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Attempt {
    pub search: SearchKind,
    /// The number of runs, including the one that detected the flaw.
    pub runs: u64,
    /// The CPU time of those runs and of making their plans.
    pub cpu_seconds: f64,
    /// The runs whose violations do not count, because the plan has them without the flaw too.
    pub discounted: u64,
    /// `None` if the budget ended first.
    pub found: Option<Found>,
}

/// The run that detected a flaw.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Found {
    /// The scenario's name.
    pub scenario: String,
    /// The plan's seed. A guided search may have added faults to the seed's own plan.
    pub seed: u64,
    pub catch: Catch,
}

/// Runs the search of `set` from `first_seed` on. Returns the result, and the plan of a detection as TOML.
pub fn search(
    set: &ScenarioSet,
    first_seed: u64,
    budget: Duration,
    runner: &mut FlawRunner<'_>,
) -> Result<(Attempt, Option<String>), CliError> {
    let attempt = Attempt { search: set.search, runs: 0, cpu_seconds: 0.0, discounted: 0, found: None };
    let mut searcher = Searcher { runner, budget_seconds: budget.as_secs_f64(), attempt, found_plan: None };
    match set.search {
        SearchKind::Chaos | SearchKind::Wide => searcher.run_in_turn(&set.scenarios, first_seed)?,
        SearchKind::Guided => searcher.run_guided(&set.scenarios, first_seed)?,
    }
    Ok((searcher.attempt, searcher.found_plan))
}

struct Searcher<'a, 'b> {
    runner: &'a mut FlawRunner<'b>,
    budget_seconds: f64,
    attempt: Attempt,
    found_plan: Option<String>,
}

impl Searcher<'_, '_> {
    /// Runs each seed under every scenario, as a sweep does.
    fn run_in_turn(&mut self, scenarios: &[Scenario], first_seed: u64) -> Result<(), CliError> {
        for (seed, scenario) in (first_seed..SEED_LIMIT).flat_map(|seed| scenarios.iter().map(move |it| (seed, it))) {
            let plan = self.charge(|| scenario.resolve(seed, None))?;
            if self.try_plan(&plan)?.is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Runs the plans that the guided search proposes, as `sweep --guided` does with an empty corpus.
    fn run_guided(&mut self, scenarios: &[Scenario], first_seed: u64) -> Result<(), CliError> {
        let mut search = Search::new(scenarios.iter().collect(), first_seed..SEED_LIMIT, (0, 1));
        loop {
            let round = self.charge(|| search.next_round())?;
            if round.is_empty() {
                return Ok(());
            }
            for candidate in &round {
                let ControlFlow::Continue(run) = self.try_plan(&candidate.plan)? else { return Ok(()) };
                self.charge(|| search.record(candidate, &run.observation));
            }
        }
    }

    /// Calls `work`, and adds its CPU time to the attempt's.
    fn charge<T>(&mut self, work: impl FnOnce() -> T) -> T {
        let (result, seconds) = cpu::measure(work);
        self.attempt.cpu_seconds += seconds;
        result
    }

    /// Runs a plan with the flaw. Returns the run if the search goes on.
    fn try_plan(&mut self, plan: &Plan) -> Result<ControlFlow<(), Arc<StoredRun>>, CliError> {
        let (flaw, run) = (self.runner.flaw, self.runner.run_with_flaw(plan)?);
        self.attempt.runs += 1;
        self.attempt.cpu_seconds += run.cpu_seconds;
        if self.attempt.cpu_seconds > self.budget_seconds {
            return Ok(ControlFlow::Break(()));
        }
        if !run.findings.is_empty() {
            // The control run is the bench's work and not the search's, so it is not charged.
            let control = self.runner.run_without_flaw(plan)?;
            if let Some(catch) = find_catch(flaw, &run.findings, &control.findings) {
                self.attempt.found = Some(Found { scenario: plan.name.clone(), seed: plan.seed, catch });
                self.found_plan = with_flaw(plan, flaw).map(|plan| plan.to_toml());
                return Ok(ControlFlow::Break(()));
            }
            self.attempt.discounted += 1;
        }
        Ok(ControlFlow::Continue(run))
    }
}

/// Returns the violation that reveals the flaw, among those of oracles that report nothing without it. Oracles are
/// compared and not signatures, because a flaw can change the signature of a failure that it did not cause.
fn find_catch(flaw: &Flaw, findings: &[(String, String)], control: &[(String, String)]) -> Option<Catch> {
    let is_new = |(oracle, _): &&(String, String)| control.iter().all(|(known, _)| known != oracle);
    Catch::among(flaw, &findings.iter().filter(is_new).cloned().collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::score::tests::run;

    #[test]
    fn an_oracle_that_also_fails_without_the_flaw_detects_nothing() {
        let flaw = plan::flaw("hw-truncation-loss").unwrap();
        let control = run(&[("liveness", "liveness/x")]).findings;
        let caught = |findings| find_catch(flaw, &run(findings).findings, &control).map(|catch| catch.signature);
        assert_eq!(caught(&[("liveness", "liveness/y")]), None);
        assert_eq!(caught(&[("liveness", "liveness/x"), ("order", "order/z")]), Some("order/z".into()));
    }
}

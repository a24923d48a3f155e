//! Simulates a cell's failure again after remedies.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::candidate::Candidate;
use super::experiment::{Experiment, Outcome, Series, sample};
use super::runs::Runs;
use crate::subject::{RowSpec, Simulate};
use crate::{Error, Failure};

/// A cluster with the fixes that were found earlier.
pub(super) struct Baseline<'a, C> {
    /// The cluster as the files are.
    pub original: &'a C,
    pub rows: &'a [RowSpec],
    pub fixes: Vec<Rc<Candidate<C>>>,
}

/// A harmful cell of a baseline.
pub(super) struct Case {
    pub row: usize,
    pub before: Outcome,
}

/// Remedies to try for a case.
pub(super) struct Attempt<'a, C> {
    pub case: &'a Case,
    pub remedies: Vec<Rc<Candidate<C>>>,
}

/// The steps of an attempt. Only an attempt whose runs are better so far goes on, so a useless remedy costs one run.
#[derive(Clone, Copy)]
enum Step {
    /// The scenario that showed the harm, with one seed.
    WorstScenario,
    /// All scenarios, with a few seeds where chance decides.
    AllScenarios,
    /// As many seeds as before, within the budget.
    AllSeeds,
    /// The seeds without which a rare effect would be missed, whatever the budget.
    RequiredSeeds,
}

impl Case {
    pub fn is_improved_by(&self, after: &Outcome) -> bool {
        after.cell.effect < self.before.cell.effect
    }

    /// The number of seeds of a series that a step needs for this case.
    fn seeds(&self, series: &Series, step: Step) -> u32 {
        const SCREENING_SEEDS: u32 = 4;
        let cell = &self.before.cell;
        let is_worst = series.failure_scenario.suffix == self.before.suffix;
        let is_rare = cell.occurrences < cell.runs;
        let all_seeds = if series.failure_scenario.depends_on_chance || (is_worst && is_rare) { cell.runs } else { 1 };
        match step {
            Step::WorstScenario => is_worst.into(),
            Step::AllScenarios => all_seeds.min(if is_worst { SCREENING_SEEDS } else { 1 }),
            Step::AllSeeds => all_seeds,
            Step::RequiredSeeds if is_worst && is_rare => cell.runs,
            Step::RequiredSeeds => 0,
        }
    }
}

impl<C: Simulate + Clone> Baseline<'_, C> {
    /// The cluster after the earlier fixes and `remedies`.
    pub fn cluster_after(&self, remedies: &[Rc<Candidate<C>>]) -> C {
        let mut cluster = self.original.clone();
        self.fixes.iter().chain(remedies).for_each(|remedy| (remedy.apply)(&mut cluster));
        cluster
    }

    /// The end of the names of scenarios after the earlier fixes and `remedies`, such as "after-acks-and-storage".
    pub fn label(&self, remedies: &[Rc<Candidate<C>>]) -> String {
        let mut seen = BTreeSet::new();
        let rules = self.fixes.iter().chain(remedies).map(|remedy| remedy.rule);
        let rules: Vec<&str> = rules.filter(|rule| seen.insert(*rule)).collect();
        if rules.is_empty() { String::new() } else { format!("after-{}", rules.join("-and-")) }
    }

    /// Returns the outcome of each attempt, or `None` if its runs prove nothing. Attempts with the same failure and the
    /// same rules share their runs.
    pub fn simulate(&self, runs: &mut Runs<'_>, attempts: &[Attempt<'_, C>]) -> Result<Vec<Option<Outcome>>, Error> {
        let mut groups: BTreeMap<(Failure, Vec<&str>), Vec<usize>> = BTreeMap::new();
        for (index, Attempt { case, remedies }) in attempts.iter().enumerate() {
            let rules = remedies.iter().map(|remedy| remedy.rule).collect();
            groups.entry((case.before.cell.failure, rules)).or_default().push(index);
        }
        let mut experiments = Vec::new();
        for ((failure, _), members) in groups {
            let group: Vec<_> = members.iter().map(|index| &attempts[*index]).collect();
            // A cluster that cannot be simulated after a remedy is no proof, and no reason to end the assessment.
            experiments.extend(self.experiment(runs, failure, &group).ok().map(|experiment| (experiment, members)));
        }
        for step in [Step::WorstScenario, Step::AllScenarios, Step::AllSeeds, Step::RequiredSeeds] {
            let mut wanted = Vec::new();
            for (experiment, members) in &mut experiments {
                let cases = members.iter().map(|index| attempts[*index].case).enumerate();
                let is_promising = |(row, case): &(usize, &Case)| {
                    experiment.outcome(*row).is_none_or(|after| case.is_improved_by(&after))
                };
                let promising: Vec<_> = cases.filter(is_promising).collect();
                for series in &mut experiment.series {
                    let seeds = promising.iter().map(|(_, case)| case.seeds(series, step)).max();
                    wanted.extend(seeds.map(|seeds| (series, seeds)));
                }
            }
            let budget = if matches!(step, Step::RequiredSeeds) { u64::MAX } else { runs.budget };
            sample(runs, "fixes", wanted, budget)?;
        }
        let mut outcomes = vec![None; attempts.len()];
        for (experiment, members) in experiments.iter().filter(|(experiment, _)| experiment.unjudged().next().is_none())
        {
            members.iter().enumerate().for_each(|(row, index)| outcomes[*index] = experiment.outcome(row));
        }
        Ok(outcomes)
    }

    /// Writes the scenarios that serve a group of attempts, with a row for each.
    fn experiment(
        &self,
        runs: &mut Runs<'_>,
        failure: Failure,
        group: &[&Attempt<'_, C>],
    ) -> Result<Experiment, Error> {
        let mut seen = BTreeSet::new();
        let all = group.iter().flat_map(|attempt| &attempt.remedies);
        let remedies: Vec<_> = all.filter(|remedy| seen.insert(&remedy.id)).cloned().collect();
        let rows: Vec<RowSpec> = group.iter().map(|attempt| self.rows[attempt.case.row].clone()).collect();
        Experiment::new(runs, &self.cluster_after(&remedies), failure, &rows, &self.label(&remedies))
    }
}

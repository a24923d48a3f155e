//! Chooses the plans of a guided sweep from the states that earlier runs reached.
//!
//! As in AFL and Mallory, a plan is kept if its run reaches a new abstract state or transition. Half of the later runs
//! continue a kept plan from the instant of a rare state; the others are fresh seeds. Plans are proposed in rounds of a
//! fixed size, and their cost is counted in simulated events, so the search depends on neither the number of workers nor
//! their speed.

mod lineage;
mod observation;
mod targets;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

use plan::{Plan, ScenarioError};
use scenario::{Continuation, Scenario};

pub use lineage::Lineage;
pub use observation::Observation;
use targets::Targets;

/// The number of plans that are proposed before their results are needed.
pub const ROUND: usize = 32;

/// A plan to run.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// The index of the plan's scenario.
    pub scenario: usize,
    /// The seed of the sweep that this run uses up. The plan's own seed is that of its lineage.
    pub seed: u64,
    /// The derivation of the plan from its scenario.
    pub lineage: Lineage,
    /// The plan that the lineage gives.
    pub plan: Plan,
    /// Whether [`Search::repeat`] requested the run.
    pub is_repeated: bool,
}

/// A guided search over some scenarios. It has the runs of a plain sweep: one for each seed and scenario.
pub struct Search<'a> {
    scenarios: Vec<&'a Scenario>,
    seeds: Range<u64>,
    /// The index of this shard's next run among the runs of all shards.
    next: u64,
    shard_count: u64,
    /// The number of runs of any scenario that reached each state.
    hits: BTreeMap<u64, u32>,
    /// The states to continue from, by scenario.
    targets: Vec<Targets>,
    /// The plans of earlier searches, with their scenarios. They are not proposed as new ones.
    earlier: BTreeSet<(usize, Lineage)>,
    to_repeat: VecDeque<(usize, Lineage)>,
}

impl<'a> Search<'a> {
    /// Begins part I of N of a search, with `shard` as `(I, N)`.
    pub fn new(scenarios: Vec<&'a Scenario>, seeds: Range<u64>, shard: (u64, u64)) -> Search<'a> {
        Search {
            targets: scenarios.iter().map(|_| Targets::default()).collect(),
            scenarios,
            seeds,
            next: shard.0,
            shard_count: shard.1,
            hits: BTreeMap::new(),
            earlier: BTreeSet::new(),
            to_repeat: VecDeque::new(),
        }
    }

    /// Adds a plan of an earlier search, with the result that it still has.
    pub fn restore(&mut self, scenario: usize, lineage: &Lineage, observation: &Observation) {
        self.earlier.insert((scenario, lineage.clone()));
        self.observe(scenario, lineage, observation);
    }

    /// Runs a plan of an earlier search again, before any new plan.
    pub fn repeat(&mut self, scenario: usize, lineage: Lineage) {
        self.earlier.insert((scenario, lineage.clone()));
        self.to_repeat.push_back((scenario, lineage));
    }

    /// The number of distinct states that were reached.
    pub fn states(&self) -> usize {
        self.hits.len()
    }

    /// Proposes up to [`ROUND`] plans, or none if all seeds are used up.
    ///
    /// # Errors
    /// If a seed, or a plan to repeat, cannot be resolved.
    pub fn next_round(&mut self) -> Result<Vec<Candidate>, ScenarioError> {
        let width = self.scenarios.len() as u64;
        let mut round = Vec::new();
        while round.len() < ROUND && self.next < self.seeds.end.saturating_sub(self.seeds.start).saturating_mul(width) {
            round.push(self.propose((self.next % width) as usize, self.seeds.start + self.next / width)?);
            self.next = self.next.saturating_add(self.shard_count);
        }
        Ok(round)
    }

    /// Takes the result of a candidate's run, and returns whether its plan is kept. Call it in the order of the round.
    pub fn record(&mut self, candidate: &Candidate, observation: &Observation) -> bool {
        self.observe(candidate.scenario, &candidate.lineage, observation)
    }

    fn observe(&mut self, scenario: usize, lineage: &Lineage, observation: &Observation) -> bool {
        observation.states().for_each(|(id, _)| *self.hits.entry(id).or_default() += 1);
        // The continuations of a failing plan would mostly repeat its failure.
        let can_continue = observation.has_passed && self.scenarios[scenario].chaos.is_some();
        can_continue && self.targets[scenario].add(lineage, observation)
    }

    fn propose(&mut self, scenario: usize, seed: u64) -> Result<Candidate, ScenarioError> {
        if let Some((scenario, lineage)) = self.to_repeat.pop_front() {
            let plan = lineage.resolve(self.scenarios[scenario])?;
            return Ok(Candidate { scenario, seed, lineage, plan, is_repeated: true });
        }
        let (fresh, random) = (Lineage::fresh(seed), mix(mix(seed) ^ scenario as u64));
        if (random % 2 == 0 || self.earlier.contains(&(scenario, fresh.clone())))
            && let Some((lineage, plan)) = self.continuation(scenario, seed, random)
        {
            return Ok(Candidate { scenario, seed, lineage, plan, is_repeated: false });
        }
        let plan = fresh.resolve(self.scenarios[scenario])?;
        Ok(Candidate { scenario, seed, lineage: fresh, plan, is_repeated: false })
    }

    /// Continues a kept plan. Returns `None` if there is none, or the result is invalid or no new plan.
    fn continuation(&mut self, scenario: usize, seed: u64, random: u64) -> Option<(Lineage, Plan)> {
        let (parent, at_ms) = self.targets[scenario].pick(&self.hits, random)?;
        let source = self.scenarios[scenario];
        let mut lineage = parent.clone();
        lineage.steps.push(Continuation { seed, at_ms });
        let plan = lineage.resolve(source).ok()?;
        let is_new = !self.earlier.contains(&(scenario, lineage.clone())) && plan != parent.resolve(source).ok()?;
        is_new.then_some((lineage, plan))
    }
}

/// SplitMix64's finaliser, which spreads every input bit over all output bits.
fn mix(mut z: u64) -> u64 {
    z = z.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

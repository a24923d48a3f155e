//! Keeps, for each state of one scenario, the best plan that reaches it, and draws the state to continue from.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::{Lineage, Observation};

/// A way to reach a state.
struct Target {
    lineage: Rc<Lineage>,
    at_ms: u32,
    /// The simulated events of the plan's whole run.
    events: u64,
    /// The number of continuations that aimed at the state.
    picks: u32,
}

impl Target {
    /// Orders the ways to one state. An earlier state leaves more of the chaos phase to further faults.
    fn cost(&self) -> u128 {
        u128::from(self.events) * (u128::from(self.at_ms) + 1)
    }

    /// The relative chance of being continued. The square lets a few rare states outweigh the many common ones.
    fn weight(&self, hits: u32) -> f64 {
        let visits = f64::from(hits) + f64::from(self.picks);
        1.0 / (visits * visits * self.events.max(1) as f64)
    }
}

/// The states that the kept plans of one scenario reach, by id.
#[derive(Default)]
pub(crate) struct Targets(BTreeMap<u64, Target>);

impl Targets {
    /// Keeps the plan, and returns true, if its run reached a new state. A kept plan also replaces costlier ways to known states.
    pub(crate) fn add(&mut self, lineage: &Lineage, observation: &Observation) -> bool {
        if observation.states().all(|(id, _)| self.0.contains_key(&id)) {
            return false;
        }
        let lineage = Rc::new(lineage.clone());
        for (id, at_ms) in observation.states() {
            let known = self.0.get(&id);
            let picks = known.map_or(0, |known| known.picks);
            let target = Target { lineage: lineage.clone(), at_ms, events: observation.events, picks };
            if known.is_none_or(|known| target.cost() < known.cost()) {
                self.0.insert(id, target);
            }
        }
        true
    }

    /// Draws a state, and returns its plan and its instant. `hits` counts the runs that reached each state.
    pub(crate) fn pick(&mut self, hits: &BTreeMap<u64, u32>, random: u64) -> Option<(&Lineage, u32)> {
        let open = self.0.iter_mut().filter(|(_, target)| target.lineage.steps.len() < Lineage::MAX_STEPS);
        let weighted: Vec<_> = open.map(|(id, target)| (target.weight(hits[id]), target)).collect();
        let total: f64 = weighted.iter().map(|(weight, _)| weight).sum();
        let threshold = total * (random >> 11) as f64 / (1_u64 << 53) as f64;
        let mut sum = 0.0;
        let (_, target) = weighted.into_iter().find(|(weight, _)| {
            sum += weight;
            sum > threshold
        })?;
        target.picks += 1;
        Some((&target.lineage, target.at_ms))
    }
}

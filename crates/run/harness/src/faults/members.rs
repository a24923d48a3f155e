//! Faults that change a consumer group's membership or its members' processing time.

use plan::FaultKind;
use trace::Name;

use super::{HealAction, Injector};

impl Injector {
    /// The first of a consumer's nodes that can be started.
    pub(super) fn next_member(&self, nodes: Vec<String>) -> Option<String> {
        let is_free = |node: &Name| !self.run.world.is_up(*node) && !self.is_held_down(*node);
        nodes.into_iter().find(|node| is_free(&Name::new(node)))
    }

    /// The last running node of a consumer. A randomly drawn fault leaves one running, since an empty group never
    /// catches up.
    pub(super) fn last_member(&self, nodes: Vec<String>, is_drawn: bool) -> Option<String> {
        let running = nodes.into_iter().filter(|node| self.run.world.is_up(Name::new(node)));
        running.skip(usize::from(is_drawn)).last()
    }

    /// Sets each consumer's processing time to the longest among its active faults, or back to the configured one.
    pub(super) fn update_processing_time(&self, nodes: &[Name]) {
        let active = self.active.borrow();
        for node in nodes {
            let overrides = active.iter().filter_map(|(fault_index, active)| {
                match (&active.heal_action, &self.fault(*fault_index).kind) {
                    (HealAction::Consumers(affected), FaultKind::SlowConsumer { process, .. })
                        if affected.contains(node) =>
                    {
                        Some(std::time::Duration::from_nanos(process.nanos()))
                    }
                    _ => None,
                }
            });
            let slowest = overrides.max();
            let mut times = self.run.state.processing_times.borrow_mut();
            match slowest {
                Some(slowest) => times.insert(*node, slowest),
                None => times.remove(node),
            };
        }
    }
}

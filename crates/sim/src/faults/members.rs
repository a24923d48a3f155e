//! Faults that change who is in a group, and how fast its members work.

use scenario::FaultKind;
use trace::{EventId, Name};

use super::{Healing, Injector};

impl Injector {
    /// Of a consumer's nodes, the next that could start.
    pub(super) fn next_member(&self, nodes: Vec<String>) -> Option<String> {
        let is_free = |node: &Name| !self.0.run.world.is_up(*node) && !self.held_down(*node);
        nodes.into_iter().find(|node| is_free(&Name::new(node)))
    }

    /// Of a consumer's nodes, the last that runs; a drawn fault leaves one, since a group without members never catches up.
    pub(super) fn last_member(&self, nodes: Vec<String>, is_drawn: bool) -> Option<String> {
        let running = nodes.into_iter().filter(|node| self.0.run.world.is_up(Name::new(node)));
        running.skip(usize::from(is_drawn)).last()
    }

    /// Starts these nodes of a consumer, or asks them to end.
    pub(super) fn change_members(&self, kind: &FaultKind, begun: EventId, nodes: &[Name]) {
        let world = &self.0.run.world;
        for node in nodes {
            match kind {
                FaultKind::AddMember { .. } => {
                    world.start(*node, begun);
                }
                _ if self.0.run.stops.ask(*node, begun) => {}
                // It has not come so far that it could be asked.
                _ => {
                    world.kill(*node, begun);
                }
            }
        }
    }

    /// Tells consumers how long to work on a record: the longest that a fault asks of them, or their own time.
    pub(super) fn set_pace(&self, nodes: &[Name]) {
        let active = self.0.active.borrow();
        for node in nodes {
            let asked = active.iter().filter_map(|(place, active)| {
                match (&active.healing, &self.0.run.plan.faults[*place].kind) {
                    (Healing::Consumers(hit), FaultKind::SlowConsumer { process, .. }) if hit.contains(node) => {
                        Some(std::time::Duration::from_nanos(process.nanos()))
                    }
                    _ => None,
                }
            });
            let slowest = asked.max();
            let mut pace = self.0.run.ledger.pace.borrow_mut();
            match slowest {
                Some(slowest) => pace.insert(*node, slowest),
                None => pace.remove(node),
            };
        }
    }
}

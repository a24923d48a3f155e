//! What keeps a node, a partition or a group from working, and the event that made it so.

use trace::{EventId, Name};

use crate::ClusterState;
use crate::silence::is_target;

/// A reason why something does not work.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Obstacle {
    /// The event that made it so; [`EventId::ROOT`] where it was so from the start.
    pub event: EventId,
    /// In words, without a full stop: `broker-1, its leader, is down`.
    pub words: String,
}

impl Obstacle {
    pub(crate) fn new(event: EventId, words: String) -> Obstacle {
        Obstacle { event, words }
    }
}

impl ClusterState {
    /// Why a node does not work: its process does not run, or a fault has hold of it.
    pub fn obstacle_of_node(&self, node: Name) -> Option<Obstacle> {
        self.trouble(node).map(|(event, what)| Obstacle::new(event, format!("{node} {what}")))
    }

    pub(crate) fn trouble(&self, node: Name) -> Option<(EventId, String)> {
        let process = self.nodes.get(&node);
        if let Some(process) = process.filter(|process| !process.up) {
            return Some((process.event, "is down".into()));
        }
        if let Some(process) = process.filter(|process| process.paused) {
            return Some((process.event, "is paused".into()));
        }
        let hit = self.faults.values().filter(|fault| fault.ended.is_none() && is_target(fault.target, node));
        let fault = hit.max_by_key(|fault| fault.event)?;
        Some((fault.event, format!("is hit by {} {}", fault.kind, fault.target)))
    }
}

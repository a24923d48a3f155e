//! Keeps the history that conditions need and `ClusterState` does not hold.

use plan::Plan;
use sorted::Map;
use state::ClusterState;
use trace::{Event, EventId, EventKind, Name};

use super::Fold;
use super::event_counts::EventCounts;
use super::load::LoadHistory;
use super::marks::Marks;

/// Marks, counts and the components' own folds, accumulated since the start of the run.
pub struct ConditionHistory {
    pub marks: Marks,
    pub load: LoadHistory,
    pub event_counts: EventCounts,
    pub folds: Vec<Box<dyn Fold>>,
    /// The `FatalError` of each node that has not started since.
    fatal_errors: Map<Name, EventId>,
}

impl ConditionHistory {
    pub fn new(plan: &Plan, folds: Vec<Box<dyn Fold>>) -> ConditionHistory {
        ConditionHistory {
            marks: Marks::default(),
            load: LoadHistory::default(),
            event_counts: EventCounts::new(plan),
            folds,
            fatal_errors: Map::new(),
        }
    }

    /// Counts an event for `events(KIND)`, and returns whether a counter has changed.
    #[inline]
    pub fn count(&mut self, event: &Event) -> bool {
        self.event_counts.observe(event, &self.folds)
    }

    /// Applies an event. `before` is the cluster state before that event.
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        self.marks.observe(event);
        self.load.observe(event, before);
        for fold in &mut self.folds {
            fold.observe(event, before, &mut self.marks);
        }
        match &event.kind {
            EventKind::FatalError { .. } => drop(self.fatal_errors.insert(event.node, event.id)),
            EventKind::NodeStarted { .. } => drop(self.fatal_errors.remove(&event.node)),
            _ => {}
        }
    }

    /// The `FatalError` with which the node's latest process ended, if it did.
    pub fn fatal_error(&self, node: Name) -> Option<EventId> {
        self.fatal_errors.get(&node).copied()
    }
}

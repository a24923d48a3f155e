//! Builds the timeline lanes of ActiveMQ's primary and of the store's lock.

use state::ClusterState;
use trace::{Event, EventKind, Name};

use crate::report::lanes::{Bar, Lane, LaneBuilder, broker_class};

/// The two lanes. They differ while a dead broker still holds the lock, or a primary has lost it.
#[derive(Default)]
pub struct PrimaryLanes {
    primary: LaneBuilder,
    lock: LaneBuilder,
    primaries: Vec<Name>,
}

impl PrimaryLanes {
    /// Follows an event that `state` already reflects. Returns whether a broker began or ceased to be the primary.
    pub fn observe(&mut self, event: &Event, state: &ClusterState) -> bool {
        let store = &state.queueing.store;
        if matches!(event.kind, EventKind::StoreLockChanged { .. }) {
            let bar = |holder| (broker_class(holder), holder.to_string(), format!("{holder} holds the store's lock"));
            self.lock.transition(event.at, store.lock_holder.map(bar));
        }
        let has_changed = self.primaries != store.primaries;
        if has_changed {
            self.primaries.clone_from(&store.primaries);
            self.primary.transition(event.at, Some(primary_bar(&self.primaries)));
        }
        has_changed
    }

    /// Ends the lanes at `end` (ns).
    pub fn finish(self, end: u64) -> [Lane; 2] {
        [("primary", self.primary), ("store's lock", self.lock)]
            .map(|(name, it)| Lane::of_bars(name.into(), it.finish(end)))
    }
}

fn primary_bar(primaries: &[Name]) -> Bar {
    match primaries {
        [] => ("down".into(), "no primary".into(), "no broker serves the clients".into()),
        [broker] => (broker_class(*broker), broker.to_string(), format!("{broker} is the primary")),
        several => {
            let nodes = several.iter().map(|node| node.as_str()).collect::<Vec<_>>().join(", ");
            ("short".into(), nodes.clone(), format!("{nodes} all act as the primary"))
        }
    }
}

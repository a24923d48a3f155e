//! Builds the timeline lanes of ActiveMQ's primary and of the store's lock, and words its report.

use std::mem::take;

use state::{ClusterState, QueueState, limit_name};
use trace::{Event, EventKind, Name};

use crate::brokers::queue::report::{Layout, ServerLanes};
use crate::report::lanes::{Bar, Lane, LaneBuilder};

pub(super) static LAYOUT: Layout = Layout {
    new_lanes: || Box::<PrimaryLanes>::default(),
    timeline_subjects: "depths and primaries",
    outage_header: "longest without an accepted message",
    first_repeated: "the first message that was delivered again or whose send failed",
};

/// The two lanes. They differ while a dead broker still holds the lock, or a primary has lost it.
#[derive(Default)]
struct PrimaryLanes {
    primary: LaneBuilder,
    lock: LaneBuilder,
    primaries: Vec<Name>,
}

impl ServerLanes for PrimaryLanes {
    /// A change of primary empties queues without an event of their own.
    fn observe(&mut self, event: &Event, state: &ClusterState) -> bool {
        let store = &state.queueing.store;
        if matches!(event.kind, EventKind::StoreLockChanged { .. }) {
            let bar = |holder| Bar::of_broker(holder, "", format!("{holder} holds the store's lock"));
            self.lock.transition(event.at, store.lock_holder.map(bar));
        }
        let has_changed = self.primaries != store.primaries;
        if has_changed {
            self.primaries.clone_from(&store.primaries);
            self.primary.transition(event.at, Some(primary_bar(&self.primaries)));
        }
        has_changed
    }

    fn alarm_label(&self, resource: Name) -> String {
        limit_name(resource).into()
    }

    fn queue_type(&self, state: &ClusterState, name: Name, _: &QueueState) -> String {
        state.destination_kind(name).into()
    }

    fn finish_first(&mut self, end: u64) -> Vec<Lane> {
        let lanes = [("primary", take(&mut self.primary)), ("store's lock", take(&mut self.lock))];
        lanes.map(|(name, it)| Lane::of_bars(name.into(), it.finish(end))).into()
    }
}

fn primary_bar(primaries: &[Name]) -> Bar {
    match primaries {
        [] => Bar::vacant("primary", "no broker serves the clients".into()),
        [broker] => Bar::of_broker(*broker, "", format!("{broker} is the primary")),
        several => {
            let nodes = several.iter().map(|node| node.as_str()).collect::<Vec<_>>().join(", ");
            Bar::of_list("short", several.len(), &nodes, format!("{nodes} all act as the primary"))
        }
    }
}

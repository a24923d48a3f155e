//! Keeps the facts about the producers' load that the final state does not show.

use sorted::{Map, Set};
use state::ClusterState;
use trace::{Event, EventKind, Name};

#[derive(Default)]
pub struct LoadHistory {
    /// The time of the first fault in nanoseconds, and the number of records that each node had sent by then.
    pub at_first_fault: Option<(u64, Map<Name, u64>)>,
    /// The nodes that published without confirms. Complete only in a run with programs, which is never judged in batches.
    pub unconfirmed_publishers: Set<Name>,
}

impl LoadHistory {
    /// Applies an event. `before` is the cluster state before that event.
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        match event.kind {
            EventKind::FaultBegan { .. } if self.at_first_fault.is_none() => {
                let sent = before.clients.iter().map(|(node, client)| (*node, client.sent));
                self.at_first_fault = Some((event.at, sent.collect()));
            }
            EventKind::MessageSentUnconfirmed { .. } => _ = self.unconfirmed_publishers.insert(event.node),
            _ => {}
        }
    }
}

//! Indexes who sent records to which broker and when, for the flows on the map.

use state::ClusterState;
use trace::Event;

/// The index of flows.
#[derive(Default)]
pub struct Traffic {}

impl Traffic {
    /// Indexes an event that `state` already reflects. `events` are the earlier ones.
    pub(super) fn push(&mut self, _events: &[Event], _index: usize, _event: &Event, _state: &ClusterState) {}
}

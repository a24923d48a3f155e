//! Indexes a trace of ActiveMQ, in which one primary serves all queues.

use plan::{STORE_NODE, System};
use trace::{Event, EventKind};

use super::{Awaited, Indexing, Model, queue};

pub(crate) const INDEXING: Indexing = Indexing {
    recognizes: |_, state| state.queueing.store.is_in_use(),
    initial_state: queue::initial_state,
    channels: super::queue::conditions::channels,
    losses: |_| Vec::new(),
    stores: &[STORE_NODE],
    push,
    awaited_by_writers: Awaited::Acceptance,
    awaited_by_readers: Awaited::Messages,
};

fn push(model: &mut Model, index: usize, event: &Event) {
    if matches!(event.kind, EventKind::PrimaryChanged { is_primary: true }) && !model.queues.primaries.all().is_empty()
    {
        model.history.leader_changes.push(index as u32);
    }
    model.push_queue(index, event);
}

impl Model {
    /// Whether the trace is of ActiveMQ.
    pub fn is_activemq(&self) -> bool {
        self.system == System::ActiveMq
    }
}

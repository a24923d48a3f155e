//! Indexes a trace of RabbitMQ, in which each queue has a leader of its own.

use trace::{Event, EventKind};

use super::{Awaited, Indexing, Model, queue};

pub(crate) const INDEXING: Indexing = Indexing {
    recognizes: |event, state| matches!(event.kind, trace::queue_events!()) && !state.queueing.store.is_in_use(),
    initial_state: queue::initial_state,
    channels: super::queue::conditions::channels,
    losses: |_| Vec::new(),
    stores: &[],
    push,
    awaited_by_writers: Awaited::Confirm,
    awaited_by_readers: Awaited::Messages,
};

fn push(model: &mut Model, index: usize, event: &Event) {
    if let EventKind::QueueLeaderStarted { queue, .. } = event.kind
        && model.queues.all.get(&queue).is_some_and(|history| !history.leaders.all().is_empty())
    {
        model.history.leader_changes.push(index as u32);
    }
    model.push_queue(index, event);
}

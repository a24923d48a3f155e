//! Finds the tracks and the depths of queues for Perfetto.

use state::{ClusterState, queue_change};
use trace::{Event, EventKind, Name};

/// Follows the depths of queues through the exported events.
#[derive(Default)]
pub struct Depths(ClusterState);

impl Depths {
    /// Applies an event. If it may have changed a queue's depth, returns the queue with its numbers of ready and
    /// unacknowledged messages. The depth of a queue that was declared before the exported window is unknown.
    pub fn observe(&mut self, event: &Event) -> Option<(Name, [u64; 2])> {
        if !matches!(event.kind, trace::queue_broker_events!() | EventKind::NodeStopped { .. }) {
            return None;
        }
        self.0.apply(event);
        let name = match event.kind {
            EventKind::QueueDeleted { queue, .. } | EventKind::QueueRecovered { queue, .. } => queue,
            ref kind => queue_change(kind)?.0,
        };
        let queue = self.0.queueing.queues.get(&name).filter(|queue| queue.queue_type.is_some())?;
        Some((name, [queue.ready(), queue.unacked()]))
    }
}

/// The queue or Raft group on whose track a broker's event belongs.
pub fn track_name(kind: &EventKind) -> Option<Name> {
    use EventKind as K;
    match *kind {
        K::QueueDeclared { queue, .. }
        | K::QueueDeleted { queue, .. }
        | K::QueueRecovered { queue, .. }
        | K::ConsumerAdded { queue, .. }
        | K::ConsumerRemoved { queue, .. }
        | K::RaftRoleChanged { name: queue, .. }
        | K::RaftApplied { name: queue, .. } => Some(queue),
        _ => queue_change(kind).map(|(queue, _)| queue),
    }
}

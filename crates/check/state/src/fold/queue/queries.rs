//! Answers the selectors and conditions that need more than one queue's own state.

use trace::Name;

use super::QueueState;
use crate::fold::ClusterState;

impl ClusterState {
    /// The queue with this name, if it is declared and not deleted.
    pub fn queue(&self, name: &str) -> Option<&QueueState> {
        self.queueing.queues.get(&Name::known(name)?).filter(|queue| queue.queue_type.is_some() && !queue.deleted)
    }

    /// The leader of a queue broker's metadata store.
    pub fn metadata_leader(&self) -> Option<Name> {
        self.queueing.raft.get(&0)?.leader()
    }

    /// Whether the queue has a leader, and all its members run and have caught up at `now`.
    pub fn is_queue_in_sync(&self, queue: &QueueState, now: u64) -> bool {
        (self.queueing.broker().is_in_sync)(self, queue, now)
    }
}

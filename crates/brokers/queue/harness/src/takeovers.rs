//! Keeps conditions from reading the state of a new leader, which starts empty, as an empty backlog.

use sorted::Map;
use state::ClusterState;
use trace::{Event, EventKind, Name};

/// The time at which each queue last got a leader, in nanoseconds.
#[derive(Default)]
pub struct Takeovers(Map<Name, u64>);

impl Takeovers {
    /// Applies an event. `before` is the cluster state before that event.
    #[inline]
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        match event.kind {
            EventKind::PrimaryChanged { is_primary: true } => {
                self.0 = before.queueing.queues.keys().map(|queue| (*queue, event.at)).collect();
            }
            EventKind::QueueLeaderStarted { queue, .. } => _ = self.0.insert(queue, event.at),
            _ => {}
        }
    }

    /// Whether the queue's messages are unknown at `now`. A new leader reports them in later events of the same instant.
    pub fn is_recovering(&self, queue: &str, now: u64) -> bool {
        self.0.get(&Name::new(queue)).is_some_and(|at| now <= *at)
    }
}

//! Detects the marks of queue brokers.

use sorted::Map;
use state::ClusterState;
use trace::{DeadLetter, Event, EventKind, Name, PublishFailure};

/// Detects the marks of one kind of queue broker.
pub trait MarkDetector {
    /// The mark that `event` reaches. `before` is the cluster state before that event.
    fn mark(&mut self, event: &Event, before: &ClusterState) -> Option<&'static str>;
}

/// Detects the marks that follow from AMQP's own events, and from the leaders of queues.
#[derive(Default)]
pub struct QueueMarks {
    /// The latest leader of each queue, also after it has stopped.
    leaders: Map<Name, Name>,
}

impl MarkDetector for QueueMarks {
    fn mark(&mut self, event: &Event, before: &ClusterState) -> Option<&'static str> {
        match event.kind {
            EventKind::QueueLeaderStarted { queue, .. } => {
                self.leaders.insert(queue, event.node).is_some_and(|old| old != event.node).then_some("leader-changed")
            }
            EventKind::MessageReceived { redelivered: true, .. } => Some("redelivered"),
            EventKind::MessageRemoved { dead_letter: DeadLetter::AtMostOnce | DeadLetter::AtLeastOnce, .. } => {
                (!before.queueing.is_repeated(&event.kind)).then_some("dead-lettered")
            }
            EventKind::PublishFailed { reason: PublishFailure::Nacked, .. } => Some("publish-nacked"),
            EventKind::PublishFailed { reason: PublishFailure::Returned, .. } => Some("publish-returned"),
            EventKind::MessagePublished { attempt: 1.., .. } => Some("retried"),
            EventKind::AlarmChanged { active: true, .. } => Some("alarm"),
            _ => None,
        }
    }
}

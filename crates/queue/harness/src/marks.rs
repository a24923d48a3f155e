//! Detects the marks of queue brokers.

use sorted::Map;
use state::ClusterState;
use trace::{DeadLetter, Event, EventKind, Name, PublishFailure};

/// The state that the detection needs.
#[derive(Default)]
pub struct QueueMarks {
    /// The latest leader of each queue, also after it has stopped.
    leaders: Map<Name, Name>,
    /// ActiveMQ's latest primary, also after it has stopped.
    primary: Option<Name>,
}

impl QueueMarks {
    /// The mark that `event` reaches. `before` is the cluster state before that event.
    #[inline(never)]
    pub fn observe(&mut self, event: &Event, before: &ClusterState) -> Option<&'static str> {
        let is_activemq = before.queueing.store.is_in_use();
        match event.kind {
            EventKind::PrimaryChanged { is_primary: true } => {
                self.primary.replace(event.node).is_some_and(|old| old != event.node).then_some("leader-changed")
            }
            EventKind::QueueLeaderStarted { .. } if is_activemq => None,
            EventKind::PublishFailed { reason: PublishFailure::Nacked, .. } if is_activemq => Some("send-rejected"),
            EventKind::AlarmChanged { active: true, .. } if is_activemq => Some("flow-control"),
            EventKind::DuplicateSuppressed { .. } => Some("duplicate-suppressed"),
            EventKind::StoreLockChanged { reason, .. } if reason.as_str() == "lease-expired" => Some("lock-lost"),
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

//! Detects ActiveMQ's marks.

use queue_harness::marks::{MarkDetector, QueueMarks};
use state::ClusterState;
use trace::{Event, EventKind, Name, PublishFailure};

/// Detects the marks of a store and its primary. Without the events of a store it detects only those of [`QueueMarks`].
#[derive(Default)]
pub struct ActiveMqMarks {
    /// The latest primary, also after it has stopped.
    primary: Option<Name>,
    queues: QueueMarks,
}

impl MarkDetector for ActiveMqMarks {
    fn mark(&mut self, event: &Event, before: &ClusterState) -> Option<&'static str> {
        let has_store = before.queueing.store.is_in_use();
        match event.kind {
            EventKind::PrimaryChanged { is_primary: true } => {
                self.primary.replace(event.node).is_some_and(|old| old != event.node).then_some("leader-changed")
            }
            EventKind::QueueLeaderStarted { .. } if has_store => None,
            EventKind::PublishFailed { reason: PublishFailure::Nacked, .. } if has_store => Some("send-rejected"),
            EventKind::AlarmChanged { active: true, .. } if has_store => Some("flow-control"),
            EventKind::DuplicateSuppressed { .. } => Some("duplicate-suppressed"),
            EventKind::StoreLockChanged { reason, .. } if reason.as_str() == "lease-expired" => Some("lock-lost"),
            _ => self.queues.mark(event, before),
        }
    }
}

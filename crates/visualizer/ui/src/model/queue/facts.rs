//! Classifies the events of queue brokers: class, severity, queue and message.

use oracle::MessageStep;
use trace::{DrainOutcome, Event, EventKind, Name, QuorumRole, RemovalReason, Settlement};

use crate::model::{Class, Severity};

/// Returns the class and severity of an event that matches [`trace::queue_events`].
pub fn classify(kind: &EventKind) -> (Class, Severity) {
    let class = match kind {
        EventKind::RaftRoleChanged { .. } | EventKind::RaftApplied { .. } => Class::Raft,
        EventKind::PeerStatusChanged { .. }
        | EventKind::AlarmChanged { .. }
        | EventKind::PrimaryChanged { .. }
        | EventKind::StoreLockChanged { .. }
        | EventKind::MinorityPauseChanged { .. } => Class::Node,
        kind if kind.is_client_event() => Class::Client,
        _ => Class::Queue,
    };
    (class, severity(kind))
}

fn severity(kind: &EventKind) -> Severity {
    use EventKind as K;
    match kind {
        K::PublishFailed { will_retry: false, .. }
        | K::QueueDrained { outcome: DrainOutcome::Unavailable, .. }
        | K::MessageRefused { is_dead_letter: true, .. }
        | K::MinorityPauseChanged { paused: true } => Severity::Error,
        K::RaftRoleChanged { role: QuorumRole::Follower | QuorumRole::Leader, .. } => Severity::Notice,
        K::MessageRemoved { reason: RemovalReason::Acked, .. } | K::RaftApplied { .. } | K::StoreWritten { .. } => {
            Severity::Trace
        }
        K::StoreLockChanged { reason, .. } if reason.as_str() == "lease-expired" => Severity::Warning,
        K::PublishFailed { .. }
        | K::PublisherBlocked { blocked: true }
        | K::MessageProcessed { succeeded: false, .. }
        | K::MessageSettled { outcome: Settlement::Requeue | Settlement::Reject, .. }
        | K::AmqpException { .. }
        | K::AmqpError { .. }
        | K::LimitReached { .. }
        | K::DuplicateSuppressed { .. }
        | K::MessageRequeued { .. }
        | K::MessageRemoved { .. }
        | K::MessageRefused { .. }
        | K::RaftRoleChanged { .. }
        | K::QueueLeaderStopped { .. }
        | K::PeerStatusChanged { reachable: false, .. }
        | K::AlarmChanged { active: true, .. } => Severity::Warning,
        K::PublisherBlocked { .. }
        | K::SubscriptionStarted { .. }
        | K::SubscriptionEnded { .. }
        | K::QueueDeclared { .. }
        | K::QueueDeleted { .. }
        | K::QueueLeaderStarted { .. }
        | K::QueueRecovered { .. }
        | K::PrimaryChanged { .. }
        | K::StoreLockChanged { .. }
        | K::PeerStatusChanged { .. }
        | K::AlarmChanged { .. }
        | K::MinorityPauseChanged { .. } => Severity::Notice,
        _ => Severity::Normal,
    }
}

/// The queue that an event names.
pub fn queue_of(kind: &EventKind) -> Option<Name> {
    use EventKind as K;
    match *kind {
        K::SubscriptionStarted { queue, .. }
        | K::SubscriptionEnded { queue, .. }
        | K::MessageReceived { queue, .. }
        | K::MessageProcessed { queue, .. }
        | K::MessageSettled { queue, .. }
        | K::MessageDrained { queue, .. }
        | K::QueueDrained { queue, .. }
        | K::QueueDeclared { queue, .. }
        | K::QueueDeleted { queue, .. }
        | K::QueueLeaderStarted { queue, .. }
        | K::QueueLeaderStopped { queue }
        | K::QueueRecovered { queue, .. }
        | K::ConsumerAdded { queue, .. }
        | K::ConsumerRemoved { queue, .. }
        | K::DuplicateSuppressed { queue, .. }
        | K::RaftRoleChanged { name: queue, group: 1.., .. }
        | K::RaftApplied { name: queue, group: 1.., .. } => Some(queue),
        K::MessageRefused { queue, reason, .. } => (reason.as_str() != "unroutable").then_some(queue),
        _ => state::queue_change(kind).map(|(queue, _)| queue),
    }
}

/// The id of the message that an event names.
pub fn message_in(event: &Event) -> Option<u64> {
    MessageStep::of(event).map(|(id, _)| id)
}

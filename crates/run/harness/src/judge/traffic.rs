//! Finds the events and conditions that the judge can skip. Most events are traffic, on which most conditions do not depend.

use plan::{Argument, Comparison, Condition, Unit};
use trace::{EventKind, RemovalReason};

/// Whether the event is a routine step of a frame, a record or a message, which adds nothing to the condition history, the digest
/// or the facts.
pub fn is_routine(kind: &EventKind) -> bool {
    use EventKind as K;
    matches!(
        kind,
        K::FrameSent(_)
            | K::FrameDelivered(_)
            | K::RecordSent { .. }
            | K::RecordAcked { .. }
            | K::RecordPolled { .. }
            | K::RecordProcessed { .. }
            | K::Served { .. }
            | K::ProduceAcked { .. }
            | K::Appended { leading: false, .. }
            | K::HighWatermarkMoved { .. }
            | K::MessagePublished { attempt: 0, .. }
            | K::MessageConfirmed { .. }
            | K::MessageSentUnconfirmed { .. }
            | K::MessageReceived { redelivered: false, .. }
            | K::MessageProcessed { succeeded: true, .. }
            | K::MessageSettled { .. }
            | K::MessageEnqueued { .. }
            | K::MessageAccepted { .. }
            | K::MessageAssigned { .. }
            | K::MessageRemoved { reason: RemovalReason::Acked, .. }
            | K::RaftApplied { .. }
            | K::StoreWritten { .. }
            | K::RaftFlushed { .. }
            | K::RaftStateHashed { .. }
            | K::StoreFlushed { .. }
    )
}

/// Condition functions whose value neither traffic nor time changes.
const TRAFFIC_INDEPENDENT: [&str; 14] = [
    "events",
    "consumers",
    "dead-letters",
    "redelivered",
    "in-sync",
    "isr",
    "leader-epoch",
    "generations",
    "members",
    "sessions",
    "reached",
    "done",
    "failed",
    "refused",
];

/// Whether traffic or time alone may change a condition's truth.
pub fn depends_on_traffic(condition: &Condition) -> bool {
    let depends = |Comparison { function, .. }: &Comparison| {
        // A queue's members are in sync by their progress, unlike the replicas of a partition.
        function.unit == Unit::Duration
            || function.argument == Argument::QueueOrCluster
            || !TRAFFIC_INDEPENDENT.contains(&function.name)
    };
    condition.comparisons().into_iter().any(depends)
}

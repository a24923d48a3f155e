//! Names the events of a queue broker as `events(KIND)` does.

use trace::{DeadLetter, Detector, EventKind, QuorumRole};

/// The event's kind in the system's catalogue, if it has one.
pub fn kind_of(kind: &EventKind) -> Option<&'static str> {
    use EventKind as K;
    Some(match kind {
        K::MessageEnqueued { .. } => "enqueue",
        K::MessageConfirmed { .. } | K::MessageSentUnconfirmed { .. } => "ack",
        K::MessageAssigned { .. } => "assign",
        K::MessageSettled { .. } => "settle",
        K::MessageRemoved { dead_letter: DeadLetter::No, .. } => "remove",
        K::MessageRemoved { .. } => "dead-letter",
        K::ConsumerAdded { .. } => "subscribe",
        K::ConsumerRemoved { .. } => "unsubscribe",
        K::RaftApplied { .. } => "apply",
        K::PeerStatusChanged { detector: Detector::Raft, reachable: false, .. } => "suspect",
        K::RaftRoleChanged { role: QuorumRole::Prospective, .. } => "pre-vote",
        K::RaftRoleChanged { role: QuorumRole::Candidate, .. } => "candidate",
        K::RaftRoleChanged { role: QuorumRole::Leader, .. } => "leader",
        K::PeerStatusChanged { detector: Detector::NetTick, reachable: false, .. } => "node-down",
        K::PeerStatusChanged { detector: Detector::NetTick, reachable: true, .. } => "node-up",
        K::QueueRecovered { .. } => "recover",
        K::QueueDeclared { .. } => "declare",
        K::QueueDeleted { .. } => "delete",
        K::StoreWritten { .. } => "store-write",
        K::StoreLockChanged { held: false, .. } => "unlock",
        K::StoreLockChanged { held: true, .. } => "lock",
        K::PrimaryChanged { is_primary: true } => "takeover",
        _ => return None,
    })
}

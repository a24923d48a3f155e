//! Classifies events by the conditions that they can affect. Most events are traffic, on which most conditions do not
//! depend.

use scenario::{Condition, Unit};
use trace::EventKind;

/// The values in conditions that an event can change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Change {
    Nothing,
    /// Record counts, the positions of readers and replicas, and durations.
    Traffic,
    Anything,
}

impl Change {
    pub fn of(kind: &EventKind) -> Change {
        use EventKind as K;
        match kind {
            K::FrameSent(_)
            | K::FrameDelivered(_)
            | K::FrameDropped(_)
            | K::FrameHeld(_)
            | K::ConnectionOpened { .. }
            | K::ConnectionClosed { .. }
            | K::ConnectFailed { .. }
            | K::ZabProposed { .. }
            | K::ZabDelivered { .. }
            | K::SessionView { .. }
            | K::Served { .. }
            | K::OffsetListed { .. }
            | K::Flushed { .. } => Change::Nothing,
            K::RecordSent { .. }
            | K::RecordAcked { .. }
            | K::RecordPolled { .. }
            | K::RecordProcessed { .. }
            | K::Appended { .. }
            | K::HighWatermarkMoved { .. }
            | K::ProduceAcked { .. }
            | K::OffsetCommitChecked { .. }
            | K::OffsetCommitted { .. }
            | K::CommitAcked { .. }
            | K::MetadataAppended { .. }
            | K::MetadataCommitted { .. } => Change::Traffic,
            K::PhaseBegan { .. }
            | K::RunEnded
            | K::NodeStarted { .. }
            | K::NodeStopped { .. }
            | K::NodePaused
            | K::NodeResumed
            | K::NodePanicked { .. }
            | K::UnsyncedLost { .. }
            | K::FaultBegan { .. }
            | K::FaultEnded { .. }
            | K::FaultWithoutEffect { .. }
            | K::ZabRoleChanged { .. }
            | K::ZabSynchronized { .. }
            | K::ZnodeChanged { .. }
            | K::SessionOpened { .. }
            | K::SessionEnded { .. }
            | K::SessionEstablished { .. }
            | K::SessionLost { .. }
            | K::WatchFired { .. }
            | K::QuorumRoleChanged { .. }
            | K::MetadataSnapshotLoaded { .. }
            | K::MetadataTruncated { .. }
            | K::BrokerFenced { .. }
            | K::BrokerUnfenced { .. }
            | K::TopicDeleted { .. }
            | K::ControllerElected { .. }
            | K::ControllerResigned { .. }
            | K::BrokerRegistered { .. }
            | K::PartitionCreated { .. }
            | K::ReplicasPlaced { .. }
            | K::LeadershipDecided { .. }
            | K::ControlApplied { .. }
            | K::ControlRefused { .. }
            | K::LogLoaded { .. }
            | K::EpochsLoaded { .. }
            | K::LogsClosed
            | K::BecameLeader { .. }
            | K::BecameFollower { .. }
            | K::ReplicaStopped { .. }
            | K::Deduplicated { .. }
            | K::Truncated { .. }
            | K::LogStartMoved { .. }
            | K::LogCleaned { .. }
            | K::IsrProposed { .. }
            | K::IsrChanged { .. }
            | K::IsrRefused { .. }
            | K::ProduceRefused { .. }
            | K::CoordinatorLoaded { .. }
            | K::CoordinatorUnloaded { .. }
            | K::GroupStateChanged { .. }
            | K::MemberJoined { .. }
            | K::MemberLeft { .. }
            | K::MemberSynced { .. }
            | K::MemberAssigned { .. }
            | K::OffsetCommitRefused { .. }
            | K::OffsetForgotten { .. }
            | K::OffsetServed { .. }
            | K::GroupJoined { .. }
            | K::PartitionsAssigned { .. }
            | K::PartitionsRevoked { .. }
            | K::CommitFailed { .. }
            | K::ProducerInitialized { .. }
            | K::ProducerFull { .. }
            | K::ProducerFreed { .. }
            | K::RecordFailed { .. }
            | K::RecordUnknown { .. }
            | K::PositionReset { .. }
            | K::RequestTimedOut { .. }
            | K::Mark { .. }
            | K::Did { .. }
            | K::NoteShown { .. }
            | K::Violation { .. }
            | K::TransactionStored { .. }
            | K::TransactionMarked { .. }
            | K::TransactionBegan { .. }
            | K::TransactionEnded { .. }
            | K::TransactionTimedOut { .. }
            | K::ClientFailed { .. }
            | K::FetchStopped { .. }
            | K::FatalError { .. }
            | trace::queue_events!() => Change::Anything,
        }
    }

    /// Whether a condition must be re-evaluated after this change.
    pub fn affects(self, depends_on_traffic: bool) -> bool {
        match self {
            Change::Nothing => false,
            Change::Traffic => depends_on_traffic,
            Change::Anything => true,
        }
    }
}

/// Whether the event is a routine step of a frame or a record, which adds nothing to the condition history, the digest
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
    )
}

/// Condition functions whose value neither traffic nor time changes.
const TRAFFIC_INDEPENDENT: [&str; 10] =
    ["in-sync", "isr", "leader-epoch", "generations", "members", "sessions", "reached", "done", "failed", "refused"];

/// Whether traffic or time alone may change a condition's truth.
pub fn depends_on_traffic(condition: &Condition) -> bool {
    let is_traffic_independent = |name| TRAFFIC_INDEPENDENT.contains(&name);
    condition
        .comparisons()
        .iter()
        .any(|it| it.function.unit == Unit::Duration || !is_traffic_independent(it.function.name))
}

//! Classifies events by the conditions that they can affect. Most events are traffic, on which most conditions do not
//! depend.

use scenario::{Argument, Comparison, Condition, Unit};
use trace::{EventKind, RemovalReason};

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
            | K::Flushed { .. }
            | trace::protocol_step_events!()
            | K::StoreWritten { .. }
            | K::MessageProcessed { .. }
            | K::MessageSettled { .. }
            | K::MessageDrained { .. }
            | K::MessageRefused { .. } => Change::Nothing,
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
            | K::MetadataCommitted { .. }
            | K::MessagePublished { attempt: 0, .. }
            | K::MessageConfirmed { .. }
            | K::MessageSentUnconfirmed { .. }
            | K::MessageReceived { redelivered: false, .. }
            | K::MessageEnqueued { .. }
            | K::MessageAssigned { .. }
            | K::MessageRequeued { .. }
            | K::MessageRemoved { reason: RemovalReason::Acked, .. }
            | K::DeadLetterReleased { .. }
            | K::RaftApplied { .. } => Change::Traffic,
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
            | trace::program_events!()
            | K::NoteShown { .. }
            | K::Violation { .. }
            | K::TransactionStored { .. }
            | K::TransactionMarked { .. }
            | K::TransactionBegan { .. }
            | K::TransactionEnded { .. }
            | K::TransactionTimedOut { .. }
            | K::ClientFailed { .. }
            | K::FetchStopped { .. }
            | K::GroupTypeChanged { .. }
            | K::TargetAssigned { .. }
            | K::MemberReconciled { .. }
            | K::SharePartitionLoaded { .. }
            | K::ShareRecordsAcquired { .. }
            | K::ShareRecordsSettled { .. }
            | K::ShareLocksRenewed { .. }
            | K::ShareStateStored { .. }
            | K::ShareRecordReceived { .. }
            | K::ShareRecordProcessed { .. }
            | K::ShareAcknowledged { .. }
            | K::ProcessingFailed { .. }
            | K::RecordAbandoned { .. }
            | K::MessageAbandoned { .. }
            | K::FatalError { .. }
            | K::MessagePublished { .. }
            | K::PublishFailed { .. }
            | K::PublisherBlocked { .. }
            | K::SubscriptionStarted { .. }
            | K::SubscriptionEnded { .. }
            | K::MessageReceived { .. }
            | K::QueueDrained { .. }
            | K::AmqpException { .. }
            | K::QueueDeclared { .. }
            | K::QueueDeleted { .. }
            | K::ExchangeChanged { .. }
            | K::BindingChanged { .. }
            | K::QueueLeaderStarted { .. }
            | K::QueueLeaderStopped { .. }
            | K::QueueRecovered { .. }
            | K::ConsumerAdded { .. }
            | K::ConsumerRemoved { .. }
            | K::MessageRemoved { .. }
            | K::RaftRoleChanged { .. }
            | K::PeerStatusChanged { .. }
            | K::AlarmChanged { .. }
            | K::MinorityPauseChanged { .. }
            | K::AmqpError { .. }
            | K::LimitReached { .. }
            | K::ClientDropped { .. }
            | K::StoreLockChanged { .. }
            | K::PrimaryChanged { .. }
            | K::DuplicateSuppressed { .. } => Change::Anything,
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
            | K::MessageProcessed { .. }
            | K::MessageSettled { .. }
            | K::MessageEnqueued { .. }
            | K::MessageAssigned { .. }
            | K::MessageRemoved { reason: RemovalReason::Acked, .. }
            | K::RaftApplied { .. }
            | K::StoreWritten { .. }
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

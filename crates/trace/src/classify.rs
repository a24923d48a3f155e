//! Classifies events by their partition and by the component that records them.
//!
//! The matches have no wildcard arm, so that a new kind of event does not compile until it is classified.

use crate::{EventKind, Partition};

/// The component that records a kind of event.
enum Source {
    Client,
    Coordinator,
    Other,
}

impl EventKind {
    /// Returns the event's `partition` field, if it has one. For `CoordinatorLoaded` and `CoordinatorUnloaded`, this is
    /// a partition of `__consumer_offsets`.
    pub fn partition(&self) -> Option<Partition> {
        use EventKind as K;
        match self {
            K::PartitionCreated { partition, .. }
            | K::ReplicasPlaced { partition, .. }
            | K::LeadershipDecided { partition, .. }
            | K::LogLoaded { partition, .. }
            | K::EpochsLoaded { partition, .. }
            | K::BecameLeader { partition, .. }
            | K::BecameFollower { partition, .. }
            | K::ReplicaStopped { partition, .. }
            | K::Appended { partition, .. }
            | K::Deduplicated { partition, .. }
            | K::Truncated { partition, .. }
            | K::LogStartMoved { partition, .. }
            | K::RetentionApplied { partition, .. }
            | K::LogCleaned { partition, .. }
            | K::Flushed { partition, .. }
            | K::HighWatermarkMoved { partition, .. }
            | K::IsrProposed { partition, .. }
            | K::IsrChanged { partition, .. }
            | K::IsrRefused { partition, .. }
            | K::ProduceAcked { partition, .. }
            | K::ProduceRefused { partition, .. }
            | K::Served { partition, .. }
            | K::OffsetListed { partition, .. }
            | K::CoordinatorLoaded { partition, .. }
            | K::CoordinatorUnloaded { partition, .. }
            | K::OffsetCommitted { partition, .. }
            | K::OffsetCommitRefused { partition, .. }
            | K::OffsetForgotten { partition, .. }
            | K::OffsetServed { partition, .. }
            | K::RecordSent { partition, .. }
            | K::ProducerFull { partition }
            | K::ProducerFreed { partition }
            | K::RecordAcked { partition, .. }
            | K::RecordFailed { partition, .. }
            | K::RecordUnknown { partition, .. }
            | K::RecordPolled { partition, .. }
            | K::RecordProcessed { partition, .. }
            | K::PositionReset { partition, .. }
            | K::CommitAcked { partition, .. }
            | K::CommitFailed { partition, .. }
            | K::FetchStopped { partition, .. }
            | K::SharePartitionLoaded { partition, .. }
            | K::ShareRecordsAcquired { partition, .. }
            | K::ShareRecordsSettled { partition, .. }
            | K::ShareLocksRenewed { partition, .. }
            | K::ShareStateStored { partition, .. }
            | K::ShareRecordReceived { partition, .. }
            | K::ShareRecordProcessed { partition, .. }
            | K::ShareAcknowledged { partition, .. }
            | K::ProcessingFailed { partition, .. }
            | K::RecordAbandoned { partition, .. }
            | K::EligibleReplicasStored { partition, .. }
            | K::MarkerEpochStored { partition, .. }
            | K::StableOffsetServed { partition, .. }
            | K::TransactionMarked { partition, .. } => Some(*partition),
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
            | K::ConnectionOpened { .. }
            | K::ConnectionClosed { .. }
            | K::ConnectFailed { .. }
            | K::FrameSent(_)
            | K::FrameDelivered(_)
            | K::FrameDropped(_)
            | K::FrameHeld(_)
            | K::ZabRoleChanged { .. }
            | K::ZabProposed { .. }
            | K::ZabDelivered { .. }
            | K::ZabSynchronized { .. }
            | K::ZnodeChanged { .. }
            | K::SessionOpened { .. }
            | K::SessionEnded { .. }
            | K::SessionEstablished { .. }
            | K::SessionLost { .. }
            | K::SessionView { .. }
            | K::WatchFired { .. }
            | K::QuorumRoleChanged { .. }
            | K::MetadataAppended { .. }
            | K::MetadataSnapshotLoaded { .. }
            | K::MetadataTruncated { .. }
            | K::MetadataCommitted { .. }
            | K::BrokerFenced { .. }
            | K::BrokerUnfenced { .. }
            | K::TopicDeleted { .. }
            | K::ControllerElected { .. }
            | K::ControllerResigned { .. }
            | K::BrokerRegistered { .. }
            | K::ControlApplied { .. }
            | K::ControlRefused { .. }
            | K::LogsClosed
            | K::GroupTypeChanged { .. }
            | K::TargetAssigned { .. }
            | K::MemberReconciled { .. }
            | K::GroupStateChanged { .. }
            | K::MemberJoined { .. }
            | K::MemberLeft { .. }
            | K::MemberSynced { .. }
            | K::MemberAssigned { .. }
            | K::OffsetCommitChecked { .. }
            | K::GroupJoined { .. }
            | K::PartitionsAssigned { .. }
            | K::PartitionsRevoked { .. }
            | K::ProducerInitialized { .. }
            | K::RequestTimedOut { .. }
            | K::Mark { .. }
            | K::Did { .. }
            | crate::program_events!()
            | K::NoteShown { .. }
            | K::Violation { .. }
            | K::TransactionStored { .. }
            | K::TransactionBegan { .. }
            | K::TransactionEnded { .. }
            | K::TransactionTimedOut { .. }
            | K::ClientDropped { .. }
            | K::ClientFailed { .. }
            | K::FatalError { .. }
            | K::VoterLoaded { .. }
            | K::VoteGranted { .. }
            | K::MetadataFlushed { .. }
            | K::MetadataSnapshotTaken { .. }
            | K::RegistrationStored { .. }
            | K::ControlledShutdownBegan { .. }
            | K::TopicIdApplied { .. }
            | K::TopicIdDeleted { .. }
            | K::TransactionVerified { .. }
            | K::OffsetsStaged { .. }
            | crate::queue_events!() => None,
        }
    }

    /// Returns whether only clients (producers and consumers) record this kind, so that the event's node is a client.
    #[inline]
    pub fn is_client_event(&self) -> bool {
        matches!(self.source(), Source::Client)
    }

    /// Returns whether a group coordinator or a transaction coordinator records this kind.
    #[inline]
    pub fn is_coordinator_event(&self) -> bool {
        matches!(self.source(), Source::Coordinator)
    }

    #[inline]
    fn source(&self) -> Source {
        use EventKind as K;
        match self {
            K::ProducerInitialized { .. }
            | K::RecordSent { .. }
            | K::ProducerFull { .. }
            | K::ProducerFreed { .. }
            | K::RecordAcked { .. }
            | K::RecordFailed { .. }
            | K::RecordUnknown { .. }
            | K::RecordPolled { .. }
            | K::RecordProcessed { .. }
            | K::PositionReset { .. }
            | K::GroupJoined { .. }
            | K::PartitionsAssigned { .. }
            | K::PartitionsRevoked { .. }
            | K::CommitAcked { .. }
            | K::CommitFailed { .. }
            | K::TransactionBegan { .. }
            | K::TransactionEnded { .. }
            | K::ClientFailed { .. }
            | K::FetchStopped { .. }
            | K::ShareRecordReceived { .. }
            | K::ShareRecordProcessed { .. }
            | K::ShareAcknowledged { .. }
            | K::ProcessingFailed { .. }
            | K::RecordAbandoned { .. }
            | crate::queue_client_events!() => Source::Client,
            K::CoordinatorLoaded { .. }
            | K::CoordinatorUnloaded { .. }
            | K::GroupTypeChanged { .. }
            | K::TargetAssigned { .. }
            | K::MemberReconciled { .. }
            | K::SharePartitionLoaded { .. }
            | K::ShareRecordsAcquired { .. }
            | K::ShareRecordsSettled { .. }
            | K::ShareLocksRenewed { .. }
            | K::ShareStateStored { .. }
            | K::GroupStateChanged { .. }
            | K::MemberJoined { .. }
            | K::MemberLeft { .. }
            | K::MemberSynced { .. }
            | K::MemberAssigned { .. }
            | K::OffsetCommitChecked { .. }
            | K::OffsetCommitted { .. }
            | K::OffsetCommitRefused { .. }
            | K::OffsetForgotten { .. }
            | K::OffsetServed { .. }
            | K::TransactionStored { .. }
            | K::OffsetsStaged { .. }
            | K::StableOffsetServed { .. }
            | K::TransactionTimedOut { .. } => Source::Coordinator,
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
            | K::ConnectionOpened { .. }
            | K::ConnectionClosed { .. }
            | K::ConnectFailed { .. }
            | K::FrameSent(_)
            | K::FrameDelivered(_)
            | K::FrameDropped(_)
            | K::FrameHeld(_)
            | K::ZabRoleChanged { .. }
            | K::ZabProposed { .. }
            | K::ZabDelivered { .. }
            | K::ZabSynchronized { .. }
            | K::ZnodeChanged { .. }
            | K::SessionOpened { .. }
            | K::SessionEnded { .. }
            | K::SessionEstablished { .. }
            | K::SessionLost { .. }
            | K::SessionView { .. }
            | K::WatchFired { .. }
            | K::QuorumRoleChanged { .. }
            | K::MetadataAppended { .. }
            | K::MetadataSnapshotLoaded { .. }
            | K::MetadataTruncated { .. }
            | K::MetadataCommitted { .. }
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
            | K::Appended { .. }
            | K::Deduplicated { .. }
            | K::Truncated { .. }
            | K::LogStartMoved { .. }
            | K::RetentionApplied { .. }
            | K::LogCleaned { .. }
            | K::Flushed { .. }
            | K::HighWatermarkMoved { .. }
            | K::IsrProposed { .. }
            | K::IsrChanged { .. }
            | K::IsrRefused { .. }
            | K::ProduceAcked { .. }
            | K::ProduceRefused { .. }
            | K::ClientDropped { .. }
            | K::Served { .. }
            | K::OffsetListed { .. }
            | K::RequestTimedOut { .. }
            | K::Mark { .. }
            | K::Did { .. }
            | crate::program_events!()
            | K::NoteShown { .. }
            | K::Violation { .. }
            | K::TransactionMarked { .. }
            | K::FatalError { .. }
            | K::VoterLoaded { .. }
            | K::VoteGranted { .. }
            | K::MetadataFlushed { .. }
            | K::MetadataSnapshotTaken { .. }
            | K::RegistrationStored { .. }
            | K::ControlledShutdownBegan { .. }
            | K::TopicIdApplied { .. }
            | K::TopicIdDeleted { .. }
            | K::TransactionVerified { .. }
            | K::EligibleReplicasStored { .. }
            | K::MarkerEpochStored { .. }
            | crate::queue_broker_events!() => Source::Other,
        }
    }
}

/// A pattern that matches every kind of event that only runs with programs or stubs have.
#[macro_export]
macro_rules! program_events {
    () => {
        $crate::EventKind::ProgramPrinted { .. }
            | $crate::EventKind::ProgramExited { .. }
            | $crate::EventKind::ProgramWarned { .. }
            | $crate::EventKind::ProgramFailed { .. }
            | $crate::EventKind::HttpRequested { .. }
    };
}

/// A pattern that matches the steps of Kafka's protocols that oracles check and stories omit.
#[macro_export]
macro_rules! protocol_step_events {
    () => {
        $crate::EventKind::VoterLoaded { .. }
            | $crate::EventKind::VoteGranted { .. }
            | $crate::EventKind::MetadataFlushed { .. }
            | $crate::EventKind::MetadataSnapshotTaken { .. }
            | $crate::EventKind::RegistrationStored { .. }
            | $crate::EventKind::ControlledShutdownBegan { .. }
            | $crate::EventKind::TopicIdApplied { .. }
            | $crate::EventKind::TopicIdDeleted { .. }
            | $crate::EventKind::TransactionVerified { .. }
            | $crate::EventKind::EligibleReplicasStored { .. }
            | $crate::EventKind::MarkerEpochStored { .. }
            | $crate::EventKind::RetentionApplied { .. }
            | $crate::EventKind::OffsetsStaged { .. }
            | $crate::EventKind::StableOffsetServed { .. }
    };
}

//! Patterns that sort every `EventKind` by the kind of broker that it belongs to.
//!
//! `describe` matches on these without a wildcard arm, so a new event kind does not compile until it is listed here and described.

/// Matches the events of Kafka's brokers, controllers, ZooKeeper and clients.
macro_rules! kafka_events {
    () => {
        trace::EventKind::ZabRoleChanged { .. }
            | trace::EventKind::ZabProposed { .. }
            | trace::EventKind::ZabDelivered { .. }
            | trace::EventKind::ZabSynchronized { .. }
            | trace::EventKind::ZnodeChanged { .. }
            | trace::EventKind::SessionOpened { .. }
            | trace::EventKind::SessionEnded { .. }
            | trace::EventKind::SessionEstablished { .. }
            | trace::EventKind::SessionLost { .. }
            | trace::EventKind::SessionView { .. }
            | trace::EventKind::WatchFired { .. }
            | trace::EventKind::QuorumRoleChanged { .. }
            | trace::EventKind::MetadataAppended { .. }
            | trace::EventKind::MetadataSnapshotLoaded { .. }
            | trace::EventKind::MetadataTruncated { .. }
            | trace::EventKind::MetadataCommitted { .. }
            | trace::EventKind::BrokerFenced { .. }
            | trace::EventKind::BrokerUnfenced { .. }
            | trace::EventKind::TopicDeleted { .. }
            | trace::EventKind::ControllerElected { .. }
            | trace::EventKind::ControllerResigned { .. }
            | trace::EventKind::BrokerRegistered { .. }
            | trace::EventKind::PartitionCreated { .. }
            | trace::EventKind::ReplicasPlaced { .. }
            | trace::EventKind::LeadershipDecided { .. }
            | trace::EventKind::ControlApplied { .. }
            | trace::EventKind::ControlRefused { .. }
            | trace::EventKind::LogLoaded { .. }
            | trace::EventKind::EpochsLoaded { .. }
            | trace::EventKind::LogsClosed
            | trace::EventKind::BecameLeader { .. }
            | trace::EventKind::BecameFollower { .. }
            | trace::EventKind::ReplicaStopped { .. }
            | trace::EventKind::Appended { .. }
            | trace::EventKind::Deduplicated { .. }
            | trace::EventKind::Truncated { .. }
            | trace::EventKind::LogStartMoved { .. }
            | trace::EventKind::LogCleaned { .. }
            | trace::EventKind::Flushed { .. }
            | trace::EventKind::HighWatermarkMoved { .. }
            | trace::EventKind::IsrProposed { .. }
            | trace::EventKind::IsrChanged { .. }
            | trace::EventKind::IsrRefused { .. }
            | trace::EventKind::ProduceAcked { .. }
            | trace::EventKind::ProduceRefused { .. }
            | trace::EventKind::ClientDropped { .. }
            | trace::EventKind::Served { .. }
            | trace::EventKind::OffsetListed { .. }
            | trace::EventKind::TransactionMarked { .. }
            | trace::EventKind::CoordinatorLoaded { .. }
            | trace::EventKind::CoordinatorUnloaded { .. }
            | trace::EventKind::GroupStateChanged { .. }
            | trace::EventKind::MemberJoined { .. }
            | trace::EventKind::MemberLeft { .. }
            | trace::EventKind::MemberSynced { .. }
            | trace::EventKind::MemberAssigned { .. }
            | trace::EventKind::OffsetCommitChecked { .. }
            | trace::EventKind::OffsetCommitted { .. }
            | trace::EventKind::OffsetCommitRefused { .. }
            | trace::EventKind::OffsetForgotten { .. }
            | trace::EventKind::OffsetServed { .. }
            | trace::EventKind::TransactionTimedOut { .. }
            | trace::EventKind::TransactionStored { .. }
            | trace::EventKind::GroupJoined { .. }
            | trace::EventKind::PartitionsAssigned { .. }
            | trace::EventKind::PartitionsRevoked { .. }
            | trace::EventKind::CommitAcked { .. }
            | trace::EventKind::CommitFailed { .. }
            | trace::EventKind::ProducerInitialized { .. }
            | trace::EventKind::RecordSent { .. }
            | trace::EventKind::ProducerFull { .. }
            | trace::EventKind::ProducerFreed { .. }
            | trace::EventKind::RecordAcked { .. }
            | trace::EventKind::RecordFailed { .. }
            | trace::EventKind::RecordUnknown { .. }
            | trace::EventKind::RecordPolled { .. }
            | trace::EventKind::RecordProcessed { .. }
            | trace::EventKind::PositionReset { .. }
            | trace::EventKind::TransactionBegan { .. }
            | trace::EventKind::TransactionEnded { .. }
            | trace::EventKind::ClientFailed { .. }
            | trace::EventKind::FetchStopped { .. }
            | trace::EventKind::GroupTypeChanged { .. }
            | trace::EventKind::TargetAssigned { .. }
            | trace::EventKind::MemberReconciled { .. }
            | trace::EventKind::SharePartitionLoaded { .. }
            | trace::EventKind::ShareRecordsAcquired { .. }
            | trace::EventKind::ShareRecordsSettled { .. }
            | trace::EventKind::ShareLocksRenewed { .. }
            | trace::EventKind::ShareStateStored { .. }
            | trace::EventKind::ShareRecordReceived { .. }
            | trace::EventKind::ShareRecordProcessed { .. }
            | trace::EventKind::ShareAcknowledged { .. }
            | trace::EventKind::ProcessingFailed { .. }
            | trace::EventKind::RecordAbandoned { .. }
            | trace::protocol_step_events!()
    };
}

/// Matches every event that [`kafka_events`] does not.
macro_rules! non_kafka_events {
    () => {
        trace::EventKind::PhaseBegan { .. }
            | trace::EventKind::RunEnded
            | trace::EventKind::NodeStarted { .. }
            | trace::EventKind::NodeStopped { .. }
            | trace::EventKind::NodePaused
            | trace::EventKind::NodeResumed
            | trace::EventKind::FatalError { .. }
            | trace::queue_events!()
            | trace::EventKind::NodePanicked { .. }
            | trace::EventKind::UnsyncedLost { .. }
            | trace::EventKind::FaultBegan { .. }
            | trace::EventKind::FaultEnded { .. }
            | trace::EventKind::FaultWithoutEffect { .. }
            | trace::EventKind::ConnectionOpened { .. }
            | trace::EventKind::ConnectionClosed { .. }
            | trace::EventKind::ConnectFailed { .. }
            | trace::EventKind::FrameSent(_)
            | trace::EventKind::FrameDelivered(_)
            | trace::EventKind::FrameDropped(_)
            | trace::EventKind::FrameHeld(_)
            | trace::EventKind::RequestTimedOut { .. }
            | trace::EventKind::Mark { .. }
            | trace::EventKind::Did { .. }
            | trace::program_events!()
            | trace::EventKind::NoteShown { .. }
            | trace::EventKind::Violation { .. }
    };
}

pub(crate) use {kafka_events, non_kafka_events};

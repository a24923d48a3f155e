//! Classifies events. Most events of a run are traffic (steps of a record or batch), of which an oracle gets only the
//! kinds that it subscribes to.

use trace::EventKind;

/// A step of a record or batch from producer to consumer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Traffic {
    /// A service passed the record to its producer.
    Sent,
    /// The send completed: acknowledged, failed, or with an unknown outcome.
    Resolved,
    /// A poll returned the record.
    Polled,
    /// A service processed the record.
    Processed,
    /// A replica appended the batch.
    Appended,
    /// A replica's high watermark moved.
    HighWatermarkMoved,
    /// A leader acknowledged the batch.
    ProduceAcked,
    /// A broker served the batch to a consumer.
    Served,
}

impl Traffic {
    /// All variants in declaration order, so that `traffic as usize` is an index into it.
    pub const ALL: [Traffic; 8] = [
        Traffic::Sent,
        Traffic::Resolved,
        Traffic::Polled,
        Traffic::Processed,
        Traffic::Appended,
        Traffic::HighWatermarkMoved,
        Traffic::ProduceAcked,
        Traffic::Served,
    ];

    /// The event's kind of traffic, if it is traffic.
    #[inline]
    pub fn of(kind: &EventKind) -> Option<Traffic> {
        match EventClass::of(kind) {
            EventClass::Traffic(traffic) => Some(traffic),
            EventClass::Rare | EventClass::Ignored => None,
        }
    }

    /// Whether the step happens at a client rather than at a broker.
    #[inline]
    pub fn is_client_side(self) -> bool {
        matches!(self, Traffic::Sent | Traffic::Resolved | Traffic::Polled | Traffic::Processed)
    }
}

/// Whether oracles get this kind of event. Most events are frames, which they do not get.
#[inline]
pub fn is_observed(kind: &EventKind) -> bool {
    !matches!(EventClass::of(kind), EventClass::Ignored)
}

/// Decides which oracles get an event.
enum EventClass {
    /// For the oracles that subscribe to this kind of traffic.
    Traffic(Traffic),
    /// For all oracles.
    Rare,
    /// Skipped by the judge.
    Ignored,
}

impl EventClass {
    /// Has no wildcard arm, so that a new kind of event does not compile until it is classified.
    #[inline(always)]
    fn of(kind: &EventKind) -> EventClass {
        match kind {
            EventKind::RecordSent { .. } => EventClass::Traffic(Traffic::Sent),
            EventKind::RecordAcked { .. } | EventKind::RecordFailed { .. } | EventKind::RecordUnknown { .. } => {
                EventClass::Traffic(Traffic::Resolved)
            }
            EventKind::RecordPolled { .. } => EventClass::Traffic(Traffic::Polled),
            EventKind::RecordProcessed { .. } => EventClass::Traffic(Traffic::Processed),
            EventKind::Appended { .. } => EventClass::Traffic(Traffic::Appended),
            EventKind::HighWatermarkMoved { .. } => EventClass::Traffic(Traffic::HighWatermarkMoved),
            EventKind::ProduceAcked { .. } => EventClass::Traffic(Traffic::ProduceAcked),
            EventKind::Served { .. } => EventClass::Traffic(Traffic::Served),
            EventKind::FrameSent(_)
            | EventKind::FrameDelivered(_)
            | EventKind::FrameDropped(_)
            | EventKind::FrameHeld(_)
            | EventKind::ConnectionClosed { .. }
            | EventKind::ConnectFailed { .. }
            | EventKind::RequestTimedOut { .. }
            | EventKind::WatchFired { .. }
            | EventKind::ZabProposed { .. }
            | EventKind::Mark { .. }
            | EventKind::Did { .. }
            | trace::program_events!()
            | EventKind::NoteShown { .. }
            | EventKind::Violation { .. } => EventClass::Ignored,
            EventKind::PhaseBegan { .. }
            | EventKind::ConnectionOpened { .. }
            | EventKind::RunEnded
            | EventKind::NodeStarted { .. }
            | EventKind::NodeStopped { .. }
            | EventKind::NodePaused
            | EventKind::NodeResumed
            | EventKind::NodePanicked { .. }
            | EventKind::UnsyncedLost { .. }
            | EventKind::FaultBegan { .. }
            | EventKind::FaultEnded { .. }
            | EventKind::FaultWithoutEffect { .. }
            | EventKind::ZabRoleChanged { .. }
            | EventKind::ZabDelivered { .. }
            | EventKind::ZabSynchronized { .. }
            | EventKind::ZnodeChanged { .. }
            | EventKind::SessionOpened { .. }
            | EventKind::SessionEnded { .. }
            | EventKind::SessionEstablished { .. }
            | EventKind::SessionLost { .. }
            | EventKind::SessionView { .. }
            | EventKind::QuorumRoleChanged { .. }
            | EventKind::MetadataAppended { .. }
            | EventKind::MetadataSnapshotLoaded { .. }
            | EventKind::MetadataTruncated { .. }
            | EventKind::MetadataCommitted { .. }
            | EventKind::BrokerFenced { .. }
            | EventKind::BrokerUnfenced { .. }
            | EventKind::TopicDeleted { .. }
            | EventKind::ControllerElected { .. }
            | EventKind::ControllerResigned { .. }
            | EventKind::BrokerRegistered { .. }
            | EventKind::PartitionCreated { .. }
            | EventKind::ReplicasPlaced { .. }
            | EventKind::LeadershipDecided { .. }
            | EventKind::ControlApplied { .. }
            | EventKind::ControlRefused { .. }
            | EventKind::LogLoaded { .. }
            | EventKind::EpochsLoaded { .. }
            | EventKind::LogsClosed
            | EventKind::BecameLeader { .. }
            | EventKind::BecameFollower { .. }
            | EventKind::ReplicaStopped { .. }
            | EventKind::Deduplicated { .. }
            | EventKind::Truncated { .. }
            | EventKind::LogStartMoved { .. }
            | EventKind::LogCleaned { .. }
            | EventKind::Flushed { .. }
            | EventKind::IsrProposed { .. }
            | EventKind::IsrChanged { .. }
            | EventKind::IsrRefused { .. }
            | EventKind::ProduceRefused { .. }
            | EventKind::OffsetListed { .. }
            | EventKind::CoordinatorLoaded { .. }
            | EventKind::CoordinatorUnloaded { .. }
            | EventKind::GroupStateChanged { .. }
            | EventKind::MemberJoined { .. }
            | EventKind::MemberLeft { .. }
            | EventKind::MemberSynced { .. }
            | EventKind::MemberAssigned { .. }
            | EventKind::OffsetCommitChecked { .. }
            | EventKind::OffsetCommitted { .. }
            | EventKind::OffsetCommitRefused { .. }
            | EventKind::OffsetForgotten { .. }
            | EventKind::OffsetServed { .. }
            | EventKind::GroupJoined { .. }
            | EventKind::PartitionsAssigned { .. }
            | EventKind::PartitionsRevoked { .. }
            | EventKind::CommitAcked { .. }
            | EventKind::CommitFailed { .. }
            | EventKind::ProducerInitialized { .. }
            | EventKind::ProducerFull { .. }
            | EventKind::ProducerFreed { .. }
            | EventKind::PositionReset { .. }
            | EventKind::TransactionStored { .. }
            | EventKind::TransactionMarked { .. }
            | EventKind::TransactionBegan { .. }
            | EventKind::TransactionEnded { .. }
            | EventKind::TransactionTimedOut { .. }
            | EventKind::ClientFailed { .. }
            | EventKind::FetchStopped { .. }
            | EventKind::GroupTypeChanged { .. }
            | EventKind::TargetAssigned { .. }
            | EventKind::MemberReconciled { .. }
            | EventKind::SharePartitionLoaded { .. }
            | EventKind::ShareRecordsAcquired { .. }
            | EventKind::ShareRecordsSettled { .. }
            | EventKind::ShareLocksRenewed { .. }
            | EventKind::ShareStateStored { .. }
            | EventKind::ShareRecordReceived { .. }
            | EventKind::ShareRecordProcessed { .. }
            | EventKind::ShareAcknowledged { .. }
            | EventKind::ProcessingFailed { .. }
            | EventKind::RecordAbandoned { .. }
            | EventKind::FatalError { .. }
            | EventKind::ClientDropped { .. }
            | trace::protocol_step_events!()
            | trace::queue_events!() => EventClass::Rare,
        }
    }
}

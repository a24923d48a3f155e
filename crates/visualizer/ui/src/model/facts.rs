//! Classifies an event by its kind alone: class, severity and offsets.

use trace::{EventKind, QuorumRole, StopReason, ZabRole};

/// A category of event kinds. Density columns count each class separately.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Class {
    /// Phases, notes, marks, violations.
    World,
    /// Faults.
    Fault,
    /// Processes.
    Node,
    /// Connections and frames.
    Network,
    /// ZooKeeper.
    Ensemble,
    /// The controller.
    Controller,
    /// Replicas.
    Replica,
    /// Group coordinators.
    Group,
    /// Producers and consumers.
    Client,
    /// Queues, exchanges and bindings.
    Queue,
    /// The Raft groups of a queue broker.
    Raft,
}

impl Class {
    /// The number of classes.
    pub const COUNT: usize = 11;

    /// All classes, in the order of [`Class::index`].
    pub const ALL: [Class; Class::COUNT] = [
        Class::World,
        Class::Fault,
        Class::Node,
        Class::Network,
        Class::Ensemble,
        Class::Controller,
        Class::Replica,
        Class::Group,
        Class::Client,
        Class::Queue,
        Class::Raft,
    ];

    /// The position in [`Class::ALL`].
    pub fn index(self) -> usize {
        self as usize
    }

    /// The display name, which `class:` in a search also matches.
    pub fn name(self) -> &'static str {
        match self {
            Class::World => "run",
            Class::Fault => "faults",
            Class::Node => "processes",
            Class::Network => "network",
            Class::Ensemble => "ZooKeeper",
            Class::Controller => "controller",
            Class::Replica => "replicas",
            Class::Group => "groups",
            Class::Client => "clients",
            Class::Queue => "queues",
            Class::Raft => "raft",
        }
    }
}

/// An event's importance for finding the cause of a failure.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Severity {
    /// Routine internal traffic.
    Trace,
    /// Normal work, such as sending and reading records.
    Normal,
    /// A change of role or phase.
    Notice,
    /// An abnormal but recoverable condition.
    Warning,
    /// Something broke or was lost.
    Error,
    /// An oracle found a violation.
    Violation,
}

impl Severity {
    /// All severities, lowest first.
    pub const ALL: [Severity; 6] =
        [Severity::Trace, Severity::Normal, Severity::Notice, Severity::Warning, Severity::Error, Severity::Violation];

    /// The display name, which `severity:` in a search also matches.
    pub fn name(self) -> &'static str {
        match self {
            Severity::Trace => "trace",
            Severity::Normal => "normal",
            Severity::Notice => "notice",
            Severity::Warning => "warning",
            Severity::Error => "error",
            Severity::Violation => "violation",
        }
    }
}

/// Returns the class and severity of an event. The match has no wildcard arm, so a new kind does not compile until it
/// is classified here.
pub fn classify(kind: &EventKind) -> (Class, Severity) {
    use EventKind as K;
    use Severity as S;
    match kind {
        K::PhaseBegan { .. } | K::RunEnded | K::Mark { .. } | K::NoteShown { .. } => (Class::World, S::Notice),
        K::Did { .. } => (Class::Client, S::Notice),
        K::ProgramPrinted { .. } | K::HttpRequested { .. } => (Class::Client, S::Normal),
        K::ProgramExited { was_requested: true, .. } => (Class::Node, S::Notice),
        K::ProgramWarned { .. } => (Class::Node, S::Warning),
        K::ProgramExited { .. } | K::ProgramFailed { .. } => (Class::Node, S::Error),
        K::Violation { .. } => (Class::World, S::Violation),
        K::FaultBegan { .. } => (Class::Fault, S::Error),
        K::FaultEnded { .. } => (Class::Fault, S::Notice),
        K::FaultWithoutEffect { .. } => (Class::Fault, S::Warning),
        K::NodeStarted { .. } | K::NodeResumed | K::NodeStopped { reason: StopReason::Exit } => {
            (Class::Node, S::Notice)
        }
        K::NodePaused => (Class::Node, S::Warning),
        trace::queue_events!() => super::queue::classify(kind),
        K::NodeStopped { .. } | K::NodePanicked { .. } | K::FatalError { .. } | K::UnsyncedLost { .. } => {
            (Class::Node, S::Error)
        }
        K::FrameSent(_) | K::FrameDelivered(_) => (Class::Network, S::Trace),
        K::ClientDropped { .. } => (Class::Network, S::Warning),
        K::ConnectionOpened { .. } | K::ConnectionClosed { .. } => (Class::Network, S::Normal),
        K::FrameDropped(_) | K::FrameHeld(_) | K::ConnectFailed { .. } => (Class::Network, S::Warning),
        K::ZabRoleChanged { role: ZabRole::Looking, .. } => (Class::Ensemble, S::Warning),
        K::ZabRoleChanged { .. } => (Class::Ensemble, S::Notice),
        K::SessionEnded { expired: true, .. } | K::SessionLost { .. } => (Class::Ensemble, S::Warning),
        K::SessionOpened { .. } | K::SessionEnded { .. } | K::SessionEstablished { .. } => (Class::Ensemble, S::Normal),
        K::ZabProposed { .. } | K::ZabDelivered { .. } | K::ZabSynchronized { .. } | K::SessionView { .. } => {
            (Class::Ensemble, S::Trace)
        }
        K::ZnodeChanged { .. } | K::WatchFired { .. } => (Class::Ensemble, S::Normal),
        K::QuorumRoleChanged { role: QuorumRole::Follower | QuorumRole::Leader, .. } => (Class::Ensemble, S::Notice),
        K::QuorumRoleChanged { .. } => (Class::Ensemble, S::Warning),
        K::MetadataAppended { .. }
        | K::MetadataSnapshotLoaded { .. }
        | K::MetadataTruncated { .. }
        | K::MetadataCommitted { .. } => (Class::Ensemble, S::Trace),
        trace::protocol_step_events!() => (Class::Controller, S::Trace),
        K::BrokerFenced { .. } => (Class::Controller, S::Warning),
        K::BrokerUnfenced { .. } | K::TopicDeleted { .. } => (Class::Controller, S::Notice),
        K::LeadershipDecided { unclean: true, .. } => (Class::Controller, S::Error),
        K::ControllerElected { .. } | K::LeadershipDecided { .. } => (Class::Controller, S::Notice),
        K::ControllerResigned { .. } | K::ControlRefused { .. } => (Class::Controller, S::Warning),
        K::BrokerRegistered { .. }
        | K::PartitionCreated { .. }
        | K::ReplicasPlaced { .. }
        | K::ControlApplied { .. } => (Class::Controller, S::Normal),
        K::BecameLeader { .. } | K::BecameFollower { .. } | K::IsrChanged { .. } => (Class::Replica, S::Notice),
        K::Truncated { .. } | K::IsrRefused { .. } | K::ProduceRefused { .. } => (Class::Replica, S::Warning),
        K::LogCleaned { .. } => (Class::Replica, S::Normal),
        K::RecordSent { .. } | K::RecordAcked { .. } | K::RecordPolled { .. } | K::RecordProcessed { .. } => {
            (Class::Client, S::Normal)
        }
        K::ProducerInitialized { .. }
        | K::ProducerFreed { .. }
        | K::GroupJoined { .. }
        | K::PartitionsAssigned { .. }
        | K::CommitAcked { .. } => (Class::Client, S::Normal),
        K::PartitionsRevoked { lost: false, .. } => (Class::Client, S::Normal),
        K::PartitionsRevoked { .. } | K::CommitFailed { .. } | K::ProducerFull { .. } => (Class::Client, S::Warning),
        K::GroupStateChanged { .. } | K::CoordinatorLoaded { .. } | K::CoordinatorUnloaded { .. } => {
            (Class::Group, S::Notice)
        }
        K::OffsetCommitRefused { .. } | K::MemberLeft { .. } | K::OffsetForgotten { .. } => (Class::Group, S::Warning),
        K::MemberJoined { .. }
        | K::MemberSynced { .. }
        | K::MemberAssigned { .. }
        | K::OffsetCommitChecked { .. }
        | K::OffsetCommitted { .. }
        | K::OffsetServed { .. }
        | K::TransactionStored { .. } => (Class::Group, S::Normal),
        K::TransactionMarked { .. } => (Class::Replica, S::Normal),
        K::TransactionBegan { .. } | K::TransactionEnded { committed: true, .. } => (Class::Client, S::Normal),
        K::TransactionEnded { .. } => (Class::Client, S::Warning),
        K::PositionReset { from: -1, .. } => (Class::Client, S::Normal),
        K::PositionReset { .. } | K::RequestTimedOut { .. } | K::RecordUnknown { .. } => (Class::Client, S::Warning),
        K::RecordFailed { .. } | K::ClientFailed { .. } | K::FetchStopped { .. } => (Class::Client, S::Error),
        K::TransactionTimedOut { .. } => (Class::Group, S::Warning),
        K::ShareRecordsSettled { outcome: trace::ShareOutcome::LockExpired, .. } => (Class::Group, S::Warning),
        K::ShareRecordsSettled { .. } if state::gives_up(kind) => (Class::Group, S::Warning),
        K::ShareRecordProcessed { succeeded: false, .. } => (Class::Client, S::Warning),
        K::ShareAcknowledged { error, .. } if !error.as_str().is_empty() => (Class::Client, S::Warning),
        K::GroupTypeChanged { .. }
        | K::TargetAssigned { .. }
        | K::MemberReconciled { .. }
        | K::SharePartitionLoaded { .. }
        | K::ShareRecordsAcquired { .. }
        | K::ShareRecordsSettled { .. }
        | K::ShareLocksRenewed { .. }
        | K::ShareStateStored { .. } => (Class::Group, S::Normal),
        K::ShareRecordReceived { .. } | K::ShareRecordProcessed { .. } | K::ShareAcknowledged { .. } => {
            (Class::Client, S::Normal)
        }
        K::ProcessingFailed { .. } | K::RecordAbandoned { .. } => (Class::Client, S::Warning),
        K::LogLoaded { .. }
        | K::EpochsLoaded { .. }
        | K::LogsClosed
        | K::ReplicaStopped { .. }
        | K::Appended { .. }
        | K::Deduplicated { .. }
        | K::LogStartMoved { .. }
        | K::Flushed { .. }
        | K::HighWatermarkMoved { .. }
        | K::IsrProposed { .. }
        | K::ProduceAcked { .. }
        | K::Served { .. }
        | K::OffsetListed { .. } => (Class::Replica, S::Trace),
    }
}

/// The half-open range of offsets that an event is about.
pub(crate) fn offsets_of(kind: &EventKind) -> Option<(i64, i64)> {
    use EventKind as K;
    let batch = |base: i64, records: u32| Some((base, base.saturating_add(i64::from(records))));
    match kind {
        K::Appended { base_offset, records, .. }
        | K::ProduceAcked { base_offset, records, .. }
        | K::Served { base_offset, records, .. } => batch(*base_offset, *records),
        K::Deduplicated { base_offset, .. } => batch(*base_offset, 1),
        K::RecordAcked { offset, .. } | K::RecordPolled { offset, .. } | K::RecordProcessed { offset, .. } => {
            batch(*offset, 1)
        }
        K::ShareRecordReceived { offset, .. } | K::ShareRecordProcessed { offset, .. } => batch(*offset, 1),
        K::ShareRecordsAcquired { first, last, .. }
        | K::ShareRecordsSettled { first, last, .. }
        | K::ShareLocksRenewed { first, last, .. }
        | K::ShareAcknowledged { first, last, .. } => Some((*first, last.saturating_add(1))),
        K::Truncated { to, from, .. } => Some((*to, *from)),
        K::OffsetListed { offset, .. } if *offset >= 0 => batch(*offset, 1),
        K::TransactionMarked { offset, .. } => batch(*offset, 1),
        K::PositionReset { to, .. } | K::LogStartMoved { to, .. } => batch(*to, 1),
        _ => None,
    }
}

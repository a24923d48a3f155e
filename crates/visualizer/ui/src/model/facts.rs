//! Classifies an event by its kind alone: class, severity and offsets.

pub use trace::Severity;
use trace::{EventKind, QuorumRole, ShareOutcome, StopReason, Subsystem, ZabRole};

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

/// Returns the class and severity of an event.
pub fn classify(kind: &EventKind) -> (Class, Severity) {
    (class(kind), severity(kind))
}

fn class(kind: &EventKind) -> Class {
    match kind {
        trace::protocol_step_events!() => Class::Controller,
        EventKind::RequestTimedOut { .. } => Class::Client,
        _ => match kind.subsystem() {
            Subsystem::Fault => Class::Fault,
            Subsystem::Node => Class::Node,
            Subsystem::Network => Class::Network,
            Subsystem::ZooKeeper | Subsystem::Quorum => Class::Ensemble,
            Subsystem::Controller => Class::Controller,
            Subsystem::Replica => Class::Replica,
            Subsystem::Coordinator => Class::Group,
            Subsystem::Client | Subsystem::Service => Class::Client,
            Subsystem::Queue => Class::Queue,
            Subsystem::Raft => Class::Raft,
            _ => Class::World,
        },
    }
}

/// The usual severity of the event's kind, unless its fields make it more or less important.
fn severity(kind: &EventKind) -> Severity {
    use EventKind as K;
    match kind {
        trace::queue_events!() => super::queue::severity(kind),
        K::LeadershipDecided { unclean: true, .. } => Severity::Error,
        K::ZabRoleChanged { role: ZabRole::Looking, .. }
        | K::SessionEnded { expired: true, .. }
        | K::ShareRecordsSettled { outcome: ShareOutcome::LockExpired, .. }
        | K::ShareRecordProcessed { succeeded: false, .. } => Severity::Warning,
        K::ShareRecordsSettled { .. } if state::gives_up(kind) => Severity::Warning,
        K::ShareAcknowledged { error, .. } if !error.as_str().is_empty() => Severity::Warning,
        K::ProgramExited { was_requested: true, .. }
        | K::NodeStopped { reason: StopReason::Exit }
        | K::QuorumRoleChanged { role: QuorumRole::Follower | QuorumRole::Leader, .. } => Severity::Notice,
        K::PartitionsRevoked { lost: false, .. }
        | K::TransactionEnded { committed: true, .. }
        | K::PositionReset { from: -1, .. } => Severity::Normal,
        _ => kind.usual_severity(),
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

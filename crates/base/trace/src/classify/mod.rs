//! Classifies events by their kind. `table.rs` has one row for each kind, and this file explains its columns.

use crate::{EventKind, RemovalReason};

/// Expands to `Some` of the field, or to `None` without one.
macro_rules! optional_field {
    () => {
        None
    };
    ($field:ident) => {
        Some(*$field)
    };
}

/// Generates a pattern for each section of the table, and a lookup for each column.
macro_rules! define_kinds {
    ($(
        $(#[$documentation:meta])*
        $pattern:ident {
            $($kind:ident $(($partition:ident))?: $subsystem:ident, $severity:ident, $impact:ident, $is_judged:literal;)*
        }
    )*) => {
        $(
            $(#[$documentation])*
            #[macro_export]
            macro_rules! $pattern {
                () => { $($crate::EventKind::$kind { .. })|* };
            }
        )*

        impl EventKind {
            /// Returns the event's `partition` field, if it has one. For `CoordinatorLoaded` and `CoordinatorUnloaded`,
            /// this is a partition of `__consumer_offsets`.
            pub fn partition(&self) -> Option<Partition> {
                match self {
                    $($(EventKind::$kind { $($partition,)? .. } => optional_field!($($partition)?),)*)*
                }
            }

            /// Returns the part of a run that this kind is about.
            #[inline]
            pub fn subsystem(&self) -> Subsystem {
                match self {
                    $($(EventKind::$kind { .. } => Subsystem::$subsystem,)*)*
                }
            }

            /// Returns the severity of this kind, whatever its fields say.
            #[inline]
            pub fn usual_severity(&self) -> Severity {
                match self {
                    $($(EventKind::$kind { .. } => Severity::$severity,)*)*
                }
            }

            #[inline(always)]
            pub(super) fn usual_impact(&self) -> Impact {
                match self {
                    $($(EventKind::$kind { .. } => Impact::$impact,)*)*
                }
            }

            /// Returns whether oracles get this kind. Most events are frames, which they do not get.
            #[inline]
            pub fn is_judged(&self) -> bool {
                match self {
                    $($(EventKind::$kind { .. } => $is_judged,)*)*
                }
            }
        }
    };
}

mod table;

/// A pattern that matches every kind of event that only runs on Kafka have.
#[macro_export]
macro_rules! kafka_events {
    () => {
        $crate::kafka_main_events!() | $crate::protocol_step_events!()
    };
}

/// A pattern that matches every kind of event that only runs on a queue broker have.
#[macro_export]
macro_rules! queue_events {
    () => {
        $crate::queue_client_events!() | $crate::queue_broker_events!()
    };
}

/// The part of a run that a kind of event is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Subsystem {
    /// Phases, marks, notes and violations.
    Run,
    /// The fault injector.
    Fault,
    /// A node's process, and its role or condition as a whole.
    Node,
    /// Connections, frames and requests.
    Network,
    /// A service, program or stub that reports its own work.
    Service,
    /// A producer or consumer. Only clients record these kinds.
    Client,
    /// ZooKeeper's ensemble and sessions.
    ZooKeeper,
    /// KRaft's metadata quorum, which brokers follow too.
    Quorum,
    /// Kafka's controller.
    Controller,
    /// The replica of a partition.
    Replica,
    /// A group coordinator or a transaction coordinator.
    Coordinator,
    /// Queues, exchanges and bindings.
    Queue,
    /// The Raft groups of a queue broker.
    Raft,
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

    /// The display name, which `severity:` in the app's search also matches.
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

/// The values in a scenario's conditions that an event can change. Most events are traffic, on which most conditions do
/// not depend.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Impact {
    /// No value.
    Nothing,
    /// Record counts, the positions of readers and replicas, and durations.
    Traffic,
    /// Any value.
    Anything,
}

impl Impact {
    /// Returns whether a condition must be re-evaluated after an event with this impact.
    #[inline]
    pub fn affects(self, depends_on_traffic: bool) -> bool {
        match self {
            Impact::Nothing => false,
            Impact::Traffic => depends_on_traffic,
            Impact::Anything => true,
        }
    }
}

impl EventKind {
    /// Returns whether only clients (producers and consumers) record this kind, so that the event's node is a client.
    #[inline]
    pub fn is_client_event(&self) -> bool {
        matches!(self.subsystem(), Subsystem::Client)
    }

    /// Returns whether a group coordinator or a transaction coordinator records this kind.
    #[inline]
    pub fn is_coordinator_event(&self) -> bool {
        matches!(self.subsystem(), Subsystem::Coordinator)
    }

    /// Returns the values in conditions that the event can change.
    #[inline]
    pub fn impact(&self) -> Impact {
        match self {
            // Retries, redeliveries and dead letters have counts of their own.
            EventKind::MessagePublished { attempt: 0, .. }
            | EventKind::MessageReceived { redelivered: false, .. }
            | EventKind::MessageRemoved { reason: RemovalReason::Acked, .. } => Impact::Traffic,
            _ => self.usual_impact(),
        }
    }
}

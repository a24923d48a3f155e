//! Folds events into a [`ClusterState`]. Phases, nodes, faults and violations are handled here, Kafka's events in [`crate::kafka`].

use sorted::Map;
use trace::{Event, EventId, EventKind, EventRange, Name, Partition, Phase, StopReason};

use crate::event_kinds::kafka_events;
use crate::kafka::{
    ClientState, ConsumerGroup, Delivered, MemberState, PartitionState, QuorumMember, SessionState, Transaction,
};
use crate::table::{Hints, Table};

/// A node's process.
#[derive(Clone, Debug, Default)]
pub struct NodeState {
    /// Whether it runs.
    pub up: bool,
    /// Whether it stands still.
    pub paused: bool,
    /// How often it was started before.
    pub incarnation: u32,
    /// Why it last ended.
    pub stopped: Option<StopReason>,
    /// The event that made it so: its last start, stop, pause or resumption.
    pub event: EventId,
}

/// A fault that has begun.
#[derive(Clone, Debug)]
pub struct FaultState {
    /// Its kind in the grammar.
    pub kind: Name,
    /// What it hit.
    pub target: Name,
    /// Its `FaultBegan`.
    pub event: EventId,
    /// When it began, ns.
    pub began: u64,
    /// When it was healed, ns.
    pub ended: Option<u64>,
}

/// All that one would want to see of a cluster at an instant.
#[derive(Clone, Debug, Default)]
pub struct ClusterState {
    /// Time of the last event, ns.
    pub at: u64,
    /// The last event.
    pub last: EventId,
    /// The phase, and since when.
    pub phase: Option<(Phase, u64)>,
    /// All nodes.
    pub nodes: Map<Name, NodeState>,
    /// All faults by id.
    pub faults: Map<Name, FaultState>,
    /// The ensemble.
    pub ensemble: Map<Name, MemberState>,
    /// The replicas of KRaft's metadata log.
    pub quorum: Map<Name, QuorumMember>,
    /// Live sessions.
    pub sessions: Map<u64, SessionState>,
    /// The last elected controller that did not resign, with its epoch.
    pub controller: Option<(Name, i32)>,
    /// Live registrations: broker id to owning session (0 with KRaft, where these are the brokers that are not fenced).
    pub registered: Map<i32, u64>,
    /// All partitions.
    pub partitions: Map<Partition, PartitionState>,
    /// All clients that sent or polled something, sorted.
    pub clients: Table<Name, ClientState>,
    pub(crate) hints: Hints,
    /// All consumer groups.
    pub groups: Map<Name, ConsumerGroup>,
    /// The last transaction of every `transactional.id`.
    pub transactions: Map<Name, Transaction>,
    /// Violations: the event and the oracle.
    pub violations: Vec<(EventId, Name)>,
    /// Up to where the ensemble's transactions were folded.
    pub(crate) delivered: Delivered,
}

impl ClusterState {
    /// Folds one event. Events must come in order.
    pub fn apply(&mut self, event: &Event) {
        self.apply_range(EventRange::of(event));
    }

    /// Folds the events of a range, as [`ClusterState::apply`] would one by one.
    #[inline]
    pub fn apply_range(&mut self, range: EventRange<'_>) {
        let event = range.first();
        self.at = event.at;
        self.last = range.last_id();
        match &event.kind {
            EventKind::FrameSent(_)
            | EventKind::FrameDelivered(_)
            | EventKind::Served { .. }
            | EventKind::ProduceAcked { .. } => {}
            EventKind::RecordSent { partition, .. }
            | EventKind::RecordAcked { partition, .. }
            | EventKind::RecordPolled { partition, .. }
            | EventKind::RecordProcessed { partition, .. } => self.apply_client(range, *partition),
            EventKind::Appended { .. } | EventKind::HighWatermarkMoved { .. } => self.apply_replica(event),
            _ => self.apply_rare(event),
        }
    }

    fn apply_rare(&mut self, event: &Event) {
        match &event.kind {
            EventKind::PhaseBegan { phase } => self.phase = Some((*phase, event.at)),
            EventKind::NodeStarted { .. }
            | EventKind::NodeStopped { .. }
            | EventKind::NodePaused
            | EventKind::NodeResumed => self.apply_node(event),
            EventKind::FaultBegan { fault, kind, target } => {
                let state = FaultState { kind: *kind, target: *target, event: event.id, began: event.at, ended: None };
                self.faults.insert(*fault, state);
            }
            EventKind::FaultEnded { fault } => {
                if let Some(state) = self.faults.get_mut(fault) {
                    state.ended = Some(event.at);
                }
            }
            EventKind::Violation { oracle, .. } => self.violations.push((event.id, *oracle)),
            kafka_events!() => self.apply_kafka(event),
            _ => {}
        }
    }

    fn apply_node(&mut self, event: &Event) {
        let node = self.nodes.entry(event.node).or_default();
        match &event.kind {
            EventKind::NodeStarted { incarnation } => {
                *node = NodeState { up: true, paused: false, incarnation: *incarnation, ..*node };
            }
            EventKind::NodeStopped { reason } => {
                *node = NodeState { up: false, paused: false, stopped: Some(*reason), ..*node };
            }
            EventKind::NodePaused => node.paused = true,
            EventKind::NodeResumed => node.paused = false,
            _ => {}
        }
        node.event = event.id;
        self.apply_kafka_node(event);
    }
}

//! Indexes the intervals and notable events of a run. `kafka/history.rs` fills in the fields for leaders, controllers,
//! ISRs and logs.

use std::collections::BTreeMap;

use figures::kafka::{LeaderSpan, LeaderTracker};
use state::{ClusterState, may_silence};
use trace::{Event, EventKind, Name, Partition, Phase, StopReason};

use super::Counted;
use super::kafka::history::{ControllerSpan, IsrStep, Removal};
use super::story::CaptionKind;

/// A period in which a node's process was down or paused.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Downtime {
    /// The index of the event at which the period starts.
    pub from: usize,
    /// The index of the event that ended the period. `None` if it lasts to the end of the trace.
    pub to: Option<usize>,
    /// The reason why the process stopped. `None` if it was only paused.
    pub reason: Option<StopReason>,
}

/// The intervals and notable events of a run. Events are given by index.
#[derive(Default)]
pub struct History {
    /// Each partition's leaders, sorted by start.
    pub leaders: BTreeMap<Partition, Vec<LeaderSpan>>,
    /// The active controllers, sorted by start.
    pub controllers: Vec<ControllerSpan>,
    /// Stored ISRs by partition, in order.
    pub isr: BTreeMap<Partition, Vec<IsrStep>>,
    /// Phases in order.
    pub phases: Vec<(usize, Phase)>,
    /// Downtimes by node, in order.
    pub downtimes: BTreeMap<Name, Vec<Downtime>>,
    /// The batches that replicas removed, in order.
    pub removals: Vec<Removal>,
    /// The events at which a partition's leader changed.
    pub leader_changes: Vec<u32>,
    /// The events that may have silenced a node, in order.
    pub silences: Vec<u32>,
    /// The offset ranges in which two replicas of a partition ever held different batches, as a map from start to end.
    /// A flaw can break the log matching property, so logs may agree again after their first difference.
    pub disagreements: BTreeMap<Partition, BTreeMap<i64, i64>>,
    /// The events that have a caption, in order.
    pub(crate) captioned: Vec<(u32, CaptionKind)>,
    /// The events of sends that were acknowledged, failed and ended with an unknown outcome, each in order.
    pub(crate) operations: [Vec<u32>; 3],
    /// The events at which a consumer group changed its state or its type, in order.
    pub(super) group_changes: Vec<u32>,
    leader_tracker: LeaderTracker,
}

impl History {
    /// Indexes an event. `before` is the state before it.
    pub fn push(&mut self, index: usize, event: &Event, before: &ClusterState) {
        self.push_notable(index, &event.kind);
        if may_silence(&event.kind) {
            self.silences.push(index as u32);
        }
        match &event.kind {
            EventKind::NodeStarted { .. } | EventKind::NodeResumed => self.end_downtime(event.node, index),
            EventKind::NodePaused => self.begin_downtime(event.node, index, None),
            EventKind::NodeStopped { reason } => {
                self.end_downtime(event.node, index);
                self.begin_downtime(event.node, index, Some(*reason));
            }
            _ => {}
        }
        self.leader_tracker.observe(&mut self.leaders, index, event);
        self.push_kafka(index, event, before);
    }

    fn push_notable(&mut self, index: usize, kind: &EventKind) {
        let index = index as u32;
        let caption = match kind {
            EventKind::PhaseBegan { phase } => {
                self.phases.push((index as usize, *phase));
                CaptionKind::Phase
            }
            EventKind::FaultBegan { .. } => CaptionKind::Fault,
            EventKind::FaultWithoutEffect { .. } => CaptionKind::Fault,
            EventKind::FaultEnded { .. } => CaptionKind::Healed,
            EventKind::NoteShown { .. } => CaptionKind::Note,
            EventKind::Violation { .. } => CaptionKind::Violation,
            _ => match Counted::of(kind) {
                Some(Counted::Acknowledged) => return self.operations[0].push(index),
                Some(Counted::Failed) => return self.operations[1].push(index),
                Some(Counted::Unknown) => return self.operations[2].push(index),
                _ => return,
            },
        };
        self.captioned.push((index, caption));
    }

    fn begin_downtime(&mut self, node: Name, from: usize, reason: Option<StopReason>) {
        self.downtimes.entry(node).or_default().push(Downtime { from, to: None, reason });
    }

    fn end_downtime(&mut self, node: Name, index: usize) {
        let open = self.downtimes.get_mut(&node).and_then(|spans| spans.last_mut()).filter(|last| last.to.is_none());
        if let Some(open) = open {
            open.to = Some(index);
        }
    }
}

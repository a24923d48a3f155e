//! Indexes the intervals and notable events of a run. `kafka/history.rs` fills in the fields for leaders, controllers,
//! ISRs and logs.

use std::collections::BTreeMap;

use state::{BatchState, ClusterState, may_silence};
use trace::{BrokerList, Event, EventKind, Name, Partition, Phase, StopReason, broker_id};

use super::story::CaptionKind;

/// A period in which a broker believed it led a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LeaderSpan {
    /// The broker id.
    pub broker: i32,
    /// The leader epoch.
    pub epoch: i32,
    /// The index of the event at which the period starts.
    pub from: usize,
    /// The index of the event that ended the period. `None` if it lasts to the end of the trace.
    pub to: Option<usize>,
}

/// A period in which a node believed it was the active controller.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ControllerSpan {
    /// The broker or controller.
    pub node: Name,
    /// The controller's epoch.
    pub epoch: i32,
    /// The index of the event at which the period starts.
    pub from: usize,
    /// The index of the event that ended the period. `None` if it lasts to the end of the trace.
    pub to: Option<usize>,
}

/// A change of a partition's stored ISR.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct IsrStep {
    /// The index of the event that stored the ISR.
    pub index: usize,
    /// The in-sync replicas.
    pub isr: BrokerList,
}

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

/// Batches that a replica removed from the end of its log.
#[derive(Clone, PartialEq, Debug)]
pub struct Removal {
    /// The index of the truncation, or of the log load that found fewer batches than before.
    pub index: usize,
    /// The topic and partition number.
    pub partition: Partition,
    /// The replica's broker.
    pub broker: i32,
    /// The log end offset before.
    pub from: i64,
    /// The log end offset after.
    pub to: i64,
    /// The removed batches, in offset order.
    pub batches: Vec<BatchState>,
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
    /// The starts and ends of faults, in order.
    pub faults: Vec<u32>,
    /// The events that may have silenced a node, in order.
    pub silences: Vec<u32>,
    /// The offset ranges in which two replicas of a partition ever held different batches, as a map from start to end.
    /// A flaw can break the log matching property, so logs may agree again after their first difference.
    pub disagreements: BTreeMap<Partition, BTreeMap<i64, i64>>,
    /// The events that have a caption, in order.
    pub(crate) captioned: Vec<(u32, CaptionKind)>,
    /// The `RecordAcked`, `RecordFailed` and `RecordUnknown` events, each in order.
    pub(crate) operations: [Vec<u32>; 3],
}

impl History {
    /// Indexes an event. `before` is the state before it.
    pub fn push(&mut self, index: usize, event: &Event, before: &ClusterState) {
        self.push_notable(index, &event.kind);
        if may_silence(&event.kind) {
            self.silences.push(index as u32);
        }
        match &event.kind {
            EventKind::BecameLeader { partition, leader_epoch, .. } => {
                let Some(broker) = broker_id(event.node) else { return };
                self.end_leadership(Some(*partition), broker, index);
                // If no event announced the controller's decision, the change first shows when the new leader takes
                // over.
                let old = before.partitions.get(partition).filter(|state| !state.isr.is_empty());
                if old.is_some_and(|old| *leader_epoch > old.leader_epoch && old.leader != Some(broker)) {
                    self.leader_changes.push(index as u32);
                }
                let span = LeaderSpan { broker, epoch: *leader_epoch, from: index, to: None };
                self.leaders.entry(*partition).or_default().push(span);
            }
            EventKind::BecameFollower { partition, .. } | EventKind::ReplicaStopped { partition, .. } => {
                if let Some(broker) = broker_id(event.node) {
                    self.end_leadership(Some(*partition), broker, index);
                }
            }
            EventKind::LeadershipDecided { partition, leader, isr, .. } => {
                let old = before.partitions.get(partition).and_then(|state| state.leader);
                let known = before.partitions.get(partition).is_some_and(|state| !state.isr.is_empty());
                if known && old != (*leader >= 0).then_some(*leader) {
                    self.leader_changes.push(index as u32);
                }
                self.push_isr(*partition, index, *isr);
            }
            EventKind::IsrChanged { partition, isr, leader_epoch, .. } => {
                let stored = before.partitions.get(partition).is_none_or(|state| state.leader_epoch == *leader_epoch);
                if stored {
                    self.push_isr(*partition, index, *isr);
                }
            }
            EventKind::NodeStarted { .. } | EventKind::NodeResumed => self.end_downtime(event.node, index),
            EventKind::NodePaused => self.begin_downtime(event.node, index, None),
            EventKind::ControllerElected { epoch } => {
                self.end_controller_term(event.node, index);
                let span = ControllerSpan { node: event.node, epoch: *epoch, from: index, to: None };
                self.controllers.push(span);
            }
            EventKind::ControllerResigned { .. } => self.end_controller_term(event.node, index),
            EventKind::NodeStopped { reason } => {
                self.end_controller_term(event.node, index);
                self.end_downtime(event.node, index);
                self.begin_downtime(event.node, index, Some(*reason));
                if let Some(broker) = broker_id(event.node) {
                    self.end_leadership(None, broker, index);
                }
            }
            EventKind::Appended { partition, base_offset, records, leader_epoch, crc, .. } => {
                let batch =
                    BatchState { base_offset: *base_offset, records: *records, leader_epoch: *leader_epoch, crc: *crc };
                self.check_agreement(event.node, *partition, &batch, before);
            }
            EventKind::Truncated { partition, to, .. } => self.push_removal(index, event.node, *partition, *to, before),
            EventKind::LogLoaded { partition, log_end, .. } => {
                self.push_removal(index, event.node, *partition, *log_end, before);
            }
            _ => {}
        }
    }

    fn push_notable(&mut self, index: usize, kind: &EventKind) {
        let index = index as u32;
        let caption = match kind {
            EventKind::PhaseBegan { phase } => {
                self.phases.push((index as usize, *phase));
                CaptionKind::Phase
            }
            EventKind::FaultBegan { .. } => {
                self.faults.push(index);
                CaptionKind::Fault
            }
            EventKind::FaultWithoutEffect { .. } => CaptionKind::Fault,
            EventKind::FaultEnded { .. } => {
                self.faults.push(index);
                CaptionKind::Healed
            }
            EventKind::NoteShown { .. } => CaptionKind::Note,
            EventKind::Violation { .. } => CaptionKind::Violation,
            EventKind::RecordAcked { .. } => return self.operations[0].push(index),
            EventKind::RecordFailed { .. } => return self.operations[1].push(index),
            EventKind::RecordUnknown { .. } => return self.operations[2].push(index),
            _ => return,
        };
        self.captioned.push((index, caption));
    }

    fn end_leadership(&mut self, partition: Option<Partition>, broker: i32, index: usize) {
        let wanted = |known: &Partition| partition.is_none_or(|partition| partition == *known);
        for (_, spans) in self.leaders.iter_mut().filter(|(known, _)| wanted(known)) {
            let open = spans.iter_mut().rev().find(|span| span.broker == broker).filter(|span| span.to.is_none());
            if let Some(span) = open {
                span.to = Some(index);
            }
        }
    }

    fn end_controller_term(&mut self, node: Name, index: usize) {
        let own = self.controllers.iter_mut().rev().find(|span| span.node == node);
        if let Some(span) = own.filter(|span| span.to.is_none()) {
            span.to = Some(index);
        }
    }

    fn push_isr(&mut self, partition: Partition, index: usize, isr: BrokerList) {
        let steps = self.isr.entry(partition).or_default();
        if steps.last().is_none_or(|last| last.isr != isr) {
            steps.push(IsrStep { index, isr });
        }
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

    /// Records a disagreement if an appended batch differs from another replica's batch at that offset.
    fn check_agreement(&mut self, node: Name, partition: Partition, batch: &BatchState, before: &ClusterState) {
        let replicas = before.partitions.get(&partition).into_iter().flat_map(|state| &state.replicas);
        let differs = replicas.filter(|(id, _)| broker_id(node) != Some(**id)).any(|(_, other)| {
            other.log_end > batch.base_offset
                && other.batch_at(batch.base_offset).is_some_and(|held| !held.is_same(batch))
        });
        if differs {
            let end = self.disagreements.entry(partition).or_default().entry(batch.base_offset).or_default();
            *end = (*end).max(batch.end());
        }
    }

    fn push_removal(&mut self, index: usize, node: Name, partition: Partition, to: i64, before: &ClusterState) {
        let Some(broker) = broker_id(node) else { return };
        let Some(replica) = before.partitions.get(&partition).and_then(|state| state.replicas.get(&broker)) else {
            return;
        };
        let batches: Vec<BatchState> = replica.batches.range(to, i64::MAX).copied().collect();
        if !batches.is_empty() {
            self.removals.push(Removal { index, partition, broker, from: replica.log_end, to, batches });
        }
    }
}

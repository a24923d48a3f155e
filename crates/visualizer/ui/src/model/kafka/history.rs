//! Fills in Kafka's part of the [`History`]: leader changes, controllers, ISRs, removed batches and diverged offsets.

use state::{BatchState, ClusterState};
use trace::{BrokerList, Event, EventKind, Name, Partition, broker_id};

use crate::model::History;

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

impl History {
    /// Indexes an event. `before` is the state before it.
    pub(in crate::model) fn push_kafka(&mut self, index: usize, event: &Event, before: &ClusterState) {
        match &event.kind {
            EventKind::BecameLeader { partition, leader_epoch, .. } => {
                let Some(broker) = broker_id(event.node) else { return };
                // If no event announced the controller's decision, the change first shows when the new leader takes
                // over.
                let old = before.partitions.get(partition).filter(|state| !state.isr.is_empty());
                if old.is_some_and(|old| *leader_epoch > old.leader_epoch && old.leader != Some(broker)) {
                    self.leader_changes.push(index as u32);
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
                let is_current_epoch =
                    before.partitions.get(partition).is_none_or(|state| state.leader_epoch == *leader_epoch);
                if is_current_epoch {
                    self.push_isr(*partition, index, *isr);
                }
            }
            EventKind::ControllerElected { epoch } => {
                self.end_controller_term(event.node, index);
                let span = ControllerSpan { node: event.node, epoch: *epoch, from: index, to: None };
                self.controllers.push(span);
            }
            EventKind::ControllerResigned { .. } | EventKind::NodeStopped { .. } => {
                self.end_controller_term(event.node, index)
            }
            EventKind::Appended { partition, base_offset, records, leader_epoch, crc, .. } => {
                let batch =
                    BatchState { base_offset: *base_offset, records: *records, leader_epoch: *leader_epoch, crc: *crc };
                self.check_agreement(event.node, *partition, &batch, before);
            }
            EventKind::GroupStateChanged { .. } | EventKind::GroupTypeChanged { .. } => {
                self.group_changes.push(index as u32);
            }
            EventKind::Truncated { partition, to, .. } => self.push_removal(index, event.node, *partition, *to, before),
            EventKind::LogLoaded { partition, log_end, .. } => {
                self.push_removal(index, event.node, *partition, *log_end, before);
            }
            _ => {}
        }
    }

    fn end_controller_term(&mut self, node: Name, index: usize) {
        let latest_term = self.controllers.iter_mut().rev().find(|span| span.node == node);
        if let Some(span) = latest_term.filter(|span| span.to.is_none()) {
            span.to = Some(index);
        }
    }

    fn push_isr(&mut self, partition: Partition, index: usize, isr: BrokerList) {
        let steps = self.isr.entry(partition).or_default();
        if steps.last().is_none_or(|last| last.isr != isr) {
            steps.push(IsrStep { index, isr });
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

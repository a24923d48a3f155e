//! Tracks the controller and its decisions about partitions: assignment, leader and ISR.

use sorted::Map;
use trace::{BrokerList, Event, EventId, EventKind, Name, broker_id, broker_name};

use super::ReplicaState;
use crate::{ClusterState, NodeState};

/// A partition, as the controller stored it, and its replicas, as they believe.
#[derive(Clone, Debug, Default)]
pub struct PartitionState {
    /// Its replicas, preferred leader first.
    pub assignment: BrokerList,
    /// The stored leader, if there is one.
    pub leader: Option<i32>,
    /// The stored leader epoch.
    pub leader_epoch: i32,
    /// The stored ISR.
    pub isr: BrokerList,
    /// Version of its state znode.
    pub partition_epoch: i32,
    /// Its replicas by broker id.
    pub replicas: Map<i32, ReplicaState>,
    /// The event that told the stored leader and ISR.
    pub event: EventId,
    /// Since when (ns) the stored leader is missing or its process is down.
    pub leaderless_since: Option<u64>,
    /// Whether it is deleted with its topic, and was not created again since.
    pub deleted: bool,
}

impl PartitionState {
    /// The replica that leads by the stored state.
    pub fn leading_replica(&self) -> Option<&ReplicaState> {
        self.replicas.get(&self.leader?)
    }

    /// Whether the partition is on other brokers than this one.
    pub(super) fn was_moved_off(&self, node: Name) -> bool {
        !self.assignment.is_empty() && broker_id(node).is_some_and(|id| !self.assignment.contains(id))
    }

    /// It is leaderless while no leader is stored or the stored one's process does not run.
    pub(super) fn note_leader(&mut self, is_led: bool, at: u64) {
        self.leaderless_since = if is_led { None } else { self.leaderless_since.or(Some(at)) };
    }
}

/// Whether the broker's process is up and not paused.
pub(super) fn runs(nodes: &Map<Name, NodeState>, broker: i32) -> bool {
    nodes.get(&broker_name(broker)).is_some_and(|node| node.up && !node.paused)
}

impl ClusterState {
    pub(super) fn apply_controller(&mut self, event: &Event) {
        match &event.kind {
            EventKind::ControllerElected { epoch } => self.controller = Some((event.node, *epoch)),
            EventKind::ControllerResigned { epoch } if self.controller == Some((event.node, *epoch)) => {
                self.controller = None;
            }
            EventKind::PartitionCreated { partition, replicas } => {
                let state = self.partitions.entry(*partition).or_default();
                state.assignment = *replicas;
                state.leaderless_since = Some(event.at);
                state.deleted = false;
            }
            EventKind::ReplicasPlaced { partition, replicas, .. } => {
                self.partitions.entry(*partition).or_default().assignment = *replicas;
            }
            EventKind::TopicDeleted { topic } => {
                let all = self.partitions.iter_mut().filter(|(partition, _)| partition.topic == *topic);
                all.for_each(|(_, state)| state.deleted = true);
            }
            // With ZooKeeper no one says that a topic is deleted. With KRaft this may be what is left of a former topic of that name.
            EventKind::ReplicaStopped { partition, deleted: true } if self.quorum.is_empty() => {
                let state = self.partitions.entry(*partition).or_default();
                state.deleted |= !state.was_moved_off(event.node);
            }
            EventKind::LeadershipDecided { partition, leader, leader_epoch, isr, partition_epoch, .. } => {
                let state = self.partitions.entry(*partition).or_default();
                state.leader = (*leader >= 0).then_some(*leader);
                state.leader_epoch = *leader_epoch;
                state.isr = *isr;
                state.partition_epoch = *partition_epoch;
                state.event = event.id;
                state.note_leader(state.leader.is_some_and(|id| runs(&self.nodes, id)), event.at);
            }
            // A decision whose controller lost its office before it heard that it was stored: nobody told it, and the leader obeys it.
            EventKind::BecameLeader { partition, leader_epoch, isr, partition_epoch, .. } => {
                let state = self.partitions.entry(*partition).or_default();
                if std::mem::take(&mut state.deleted) || *leader_epoch > state.leader_epoch {
                    state.leader = broker_id(event.node);
                    (state.leader_epoch, state.isr, state.partition_epoch) = (*leader_epoch, *isr, *partition_epoch);
                    state.event = event.id;
                    state.note_leader(state.leader.is_some_and(|id| runs(&self.nodes, id)), event.at);
                }
            }
            EventKind::IsrChanged { partition, isr, leader_epoch, partition_epoch } => {
                let state = self.partitions.entry(*partition).or_default();
                if state.leader_epoch == *leader_epoch {
                    state.isr = *isr;
                    state.partition_epoch = *partition_epoch;
                    state.event = event.id;
                }
                if let Some(replica) = broker_id(event.node).and_then(|id| state.replicas.get_mut(&id)) {
                    replica.isr = *isr;
                }
            }
            _ => {}
        }
    }
}

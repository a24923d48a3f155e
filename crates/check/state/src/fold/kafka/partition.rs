//! Tracks the controller and its decisions about partitions: assignment, leader and ISR.

use sorted::Map;
use trace::{BrokerList, Event, EventId, EventKind, Name, broker_id, broker_name};

use super::ReplicaState;
use crate::fold::{ClusterState, NodeState};

/// A partition as stored by the controller, and each replica's own view of it.
#[derive(Clone, Debug, Default)]
pub struct PartitionState {
    /// The assigned replicas, preferred leader first.
    pub assignment: BrokerList,
    /// The stored leader, if there is one.
    pub leader: Option<i32>,
    /// The stored leader epoch.
    pub leader_epoch: i32,
    /// The stored ISR.
    pub isr: BrokerList,
    /// The partition epoch. With ZooKeeper, the version of the partition's state znode.
    pub partition_epoch: i32,
    /// The state of each replica, by broker id.
    pub replicas: Map<i32, ReplicaState>,
    /// The event that last set the stored leader or ISR.
    pub event: EventId,
    /// The time in nanoseconds since which the partition has had no leader, or one that is down or paused.
    pub leaderless_since: Option<u64>,
    /// Whether the partition's topic was deleted and not recreated since.
    pub deleted: bool,
}

impl PartitionState {
    /// The replica on the stored leader.
    pub fn leading_replica(&self) -> Option<&ReplicaState> {
        self.replicas.get(&self.leader?)
    }

    /// Whether the partition is assigned only to brokers other than `node`.
    pub(crate) fn was_moved_off(&self, node: Name) -> bool {
        !self.assignment.is_empty() && broker_id(node).is_some_and(|id| !self.assignment.contains(id))
    }

    pub(super) fn update_leaderless_since(&mut self, has_live_leader: bool, at: u64) {
        self.leaderless_since = if has_live_leader { None } else { self.leaderless_since.or(Some(at)) };
    }
}

/// Whether the broker's process is up and not paused.
pub(super) fn is_running(nodes: &Map<Name, NodeState>, broker: i32) -> bool {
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
            // With ZooKeeper there is no `TopicDeleted` event, so the deletion is inferred. With KRaft, this replica
            // may be a leftover of an earlier topic with the same name.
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
                state.update_leaderless_since(state.leader.is_some_and(|id| is_running(&self.nodes, id)), event.at);
            }
            // A controller may be deposed before it learns that its decision was stored. Then there is no
            // `LeadershipDecided` event, and the decision first shows when the new leader acts on it.
            EventKind::BecameLeader { partition, leader_epoch, isr, partition_epoch, .. } => {
                let state = self.partitions.entry(*partition).or_default();
                if std::mem::take(&mut state.deleted) || *leader_epoch > state.leader_epoch {
                    state.leader = broker_id(event.node);
                    (state.leader_epoch, state.isr, state.partition_epoch) = (*leader_epoch, *isr, *partition_epoch);
                    state.event = event.id;
                    state.update_leaderless_since(state.leader.is_some_and(|id| is_running(&self.nodes, id)), event.at);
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

/// Whether a topic is `__consumer_offsets`, `__transaction_state` or `__share_group_state`.
pub fn is_internal(topic: Name) -> bool {
    matches!(topic.as_str(), "__consumer_offsets" | "__transaction_state" | "__share_group_state")
}

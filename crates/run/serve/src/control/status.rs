//! Converts the folded cluster state to the JSON types of `GET /v1/state`.

use state::ClusterState;

use super::api::{NodeState, PartitionState};
use crate::Node;

pub(super) fn node_states(cluster: &ClusterState, nodes: &[Node]) -> Vec<NodeState> {
    let node_state = |node: &Node| {
        let state = match cluster.nodes.get(&node.name()) {
            Some(it) if it.up && it.paused => "paused",
            Some(it) if it.up => "up",
            _ => "down",
        };
        NodeState { name: node.to_string(), state: state.to_owned() }
    };
    nodes.iter().map(node_state).collect()
}

/// The states of all partitions that are not deleted.
pub(super) fn partition_states(cluster: &ClusterState) -> Vec<PartitionState> {
    let current = cluster.partitions.iter().filter(|(_, it)| !it.deleted);
    let states = current.map(|(partition, it)| PartitionState {
        topic: partition.topic.to_string(),
        partition: partition.index,
        leader: it.leader,
        leader_epoch: it.leader_epoch,
        isr: it.isr.iter().collect(),
        replicas: it.assignment.iter().collect(),
    });
    states.collect()
}

/// The number of partitions of a topic; 0 if the topic does not exist.
pub(super) fn partition_count(cluster: &ClusterState, topic: &str) -> usize {
    cluster.partitions.iter().filter(|(partition, it)| partition.topic.as_str() == topic && !it.deleted).count()
}

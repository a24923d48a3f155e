//! Finds the obstacle that keeps a producer or a reader of Kafka waiting at one instant.

use state::{ClusterState, ReplicaRole};
use trace::{Name, Partition, broker_id, broker_name};

use crate::model::{Awaited, Channel, Condition, Model, Wait, service_of};

pub(super) fn obstacle(model: &Model, state: &ClusterState, service: Name, wait: &Wait) -> Option<String> {
    let of_partition = || of_partition(model, state, wait.partition);
    if wait.awaited == Awaited::Records {
        of_reader(model, state, service, wait.partition)
            .or_else(of_partition)
            .or_else(|| of_stale_leader(model, state, service, wait.partition))
    } else {
        of_partition()
    }
}

/// A reader whose last records came from a broker that has lost the leadership without learning of it.
fn of_stale_leader(model: &Model, state: &ClusterState, service: Name, partition: Partition) -> Option<String> {
    let (known, index) = (state.partitions.get(&partition)?, model.index_at(state.at));
    for node in state.clients.keys().filter(|node| service_of(**node) == Some(service)) {
        let Some(route) = model.traffic().reads.get(&(*node, Channel::Partition(partition))) else { continue };
        let Some(via) = route.via.at(index).filter(|_| route.is_open.at(index) == Some(true)) else { continue };
        let Some(id) = broker_id(via.broker).filter(|id| known.leader != Some(*id)) else { continue };
        if known.replicas.get(&id).is_some_and(|replica| replica.role == ReplicaRole::Leader) {
            return Some(format!("{node} last read from {}, which still thinks that it leads", via.broker));
        }
    }
    None
}

/// The reason why no record of a partition is committed.
fn of_partition(model: &Model, state: &ClusterState, partition: Partition) -> Option<String> {
    let channel = model.channels(state).into_iter().find(|it| it.channel == Channel::Partition(partition))?;
    let has_leader_obstacle = channel.leader.is_none_or(|leader| state.obstacle_of_node(leader).is_some());
    if has_leader_obstacle || channel.has(Condition::BelowMinimum) {
        return Some(state.obstacle_of_partition(partition, channel.minimum)?.words);
    }
    let follower =
        state.partitions.get(&partition)?.isr.iter().find_map(|id| state.obstacle_of_node(broker_name(id)))?;
    Some(format!("{}, and is still in the ISR of {partition}", follower.words))
}

fn of_reader(model: &Model, state: &ClusterState, service: Name, partition: Partition) -> Option<String> {
    let readers = model.services().readers.iter().filter(|(_, reader)| reader.service == service);
    for (name, _) in readers {
        let Some(group) = state.groups.get(name) else {
            match state.obstacle_of_node(*name) {
                Some(obstacle) => return Some(obstacle.words),
                None => continue,
            }
        };
        let owner = group.members.values().find(|member| member.assigned.contains(&partition));
        let Some(owner) = owner.map(|member| member.client) else {
            return Some(state.obstacle_of_reader(*name, partition)?.words);
        };
        if let Some(obstacle) = state.obstacle_of_node(owner) {
            return Some(format!("{}, and owns {partition}", obstacle.words));
        }
        if model.activity().busy_at(owner, state.at).is_some() {
            return Some(format!("{owner}, which owns {partition}, is busy with earlier records"));
        }
        if crate::layout::members::is_rebalancing(group.state) {
            return Some(state.obstacle_of_group(*name)?.words);
        }
    }
    None
}

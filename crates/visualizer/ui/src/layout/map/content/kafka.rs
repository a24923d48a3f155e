//! Describes Kafka's replicas and controller for the map.

use state::{ClusterState, ReplicaRole};
use trace::{BrokerList, Name, Partition, broker_id};

use super::chips::NOT_CREATED;
use super::{Channel, ChipRole, Context, counted};
use crate::layout::{grouped, is_controller};

/// The role of a client that represents a group outside the trace. It stays on the map after its last member has left.
pub(super) fn group_role(state: &ClusterState, group: Name) -> Option<String> {
    let group = state.groups.get(&group)?;
    Some(if group.size == 0 { "no members".into() } else { counted(group.size as usize, "member") })
}

pub fn node_role(state: &ClusterState, node: Name) -> Option<String> {
    match is_controller(state, node) {
        true if broker_id(node).is_some() => Some("controller".into()),
        true => Some("active".into()),
        false => (state.zookeeper_leader() == Some(node)).then(|| "leader".into()),
    }
}

/// The role of a running broker's replica.
pub(super) fn role(context: &Context, broker: Name, partition: Partition) -> (ChipRole, &'static str) {
    let (Some(stored), Some(id)) = (context.state.partitions.get(&partition), broker_id(broker)) else {
        return (ChipRole::Offline, NOT_CREATED);
    };
    let replica = stored.replicas.get(&id);
    let is_elected = stored.leader == Some(id);
    match replica.map(|replica| replica.role) {
        _ if stored.deleted => (ChipRole::Offline, "deleted"),
        Some(ReplicaRole::Leader) if is_elected => (ChipRole::Leader, "leader"),
        Some(ReplicaRole::Leader) => (ChipRole::StaleLeader, "thinks it leads"),
        // A trace that lacks its beginning has appends, but no decision of the controller.
        Some(_) if stored.isr.is_empty() && context.model.header().dropped > 0 => {
            match context.last_leader(Channel::Partition(partition), context.query.event) == Some(broker) {
                true => (ChipRole::Leader, "leader"),
                false => (ChipRole::Follower, "follower"),
            }
        }
        _ if !stored.assignment.is_empty() && !stored.assignment.contains(id) => (ChipRole::Offline, "no replica"),
        None | Some(ReplicaRole::Offline) if context.model.header().dropped == 0 => (ChipRole::Offline, "not serving"),
        _ if is_elected => (ChipRole::Follower, "elected"),
        _ if stored.isr.contains(id) => (ChipRole::Follower, "in sync"),
        _ => (ChipRole::Behind, "behind"),
    }
}

pub(super) fn log_end(state: &ClusterState, broker: Name, partition: Partition) -> Option<i64> {
    let stored = state.partitions.get(&partition).filter(|stored| !stored.deleted)?;
    Some(stored.replicas.get(&broker_id(broker)?)?.log_end)
}

/// The figure of a replica's chip, and the lines of its tooltip.
pub(super) fn describe(context: &Context, broker: Name, partition: Partition) -> (String, Vec<String>) {
    let offset = |offset: i64| grouped(offset.max(0) as u64);
    let stored = context.state.partitions.get(&partition).filter(|stored| !stored.deleted);
    let Some((stored, replica)) = stored.and_then(|it| Some((it, it.replicas.get(&broker_id(broker)?)?))) else {
        return Default::default();
    };
    let list = |ids: BrokerList| ids.sorted().iter().map(|id| id.to_string()).collect::<Vec<_>>().join(", ");
    let mut facts = vec![
        format!("end offset: {}", offset(replica.log_end)),
        format!("high watermark: {}", offset(replica.high_watermark)),
    ];
    if !stored.isr.is_empty() {
        facts.extend([format!("in sync: {}", list(stored.isr)), format!("leader epoch: {}", replica.leader_epoch)]);
    }
    (offset(replica.log_end), facts)
}

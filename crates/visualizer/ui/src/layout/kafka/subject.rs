//! Describes a selected partition, consumer group or broker for the inspector.

use state::{ClusterState, is_internal};
use trace::{Name, Partition, broker_id, broker_name};

use crate::layout::subject::{fact, format_list, trouble};
use crate::layout::{Subject, grouped, is_controller};
use crate::model::Model;
use crate::model::wording::kafka::group_state as state_name;

/// Lists whether a node is the controller, the partitions that it leads, and those whose ISR lacks it.
pub fn broker_facts(state: &ClusterState, node: Name) -> Vec<(String, String)> {
    let mut facts = Vec::new();
    if is_controller(state, node) {
        facts.push(fact("role", "the controller"));
    }
    if let Some(id) = broker_id(node) {
        let user_partitions = state
            .partitions
            .iter()
            .filter(|(partition, partition_state)| !is_internal(partition.topic) && !partition_state.deleted);
        let leads = user_partitions
            .clone()
            .filter(|(_, partition_state)| partition_state.leader == Some(id))
            .map(|(partition, _)| partition);
        facts.push(fact("leads", format_list(leads)));
        let missing = user_partitions.filter(|(_, partition_state)| {
            partition_state.assignment.contains(id) && !partition_state.isr.contains(id)
        });
        facts.push(fact("out of sync", format_list(missing.map(|(partition, _)| partition))));
    }
    facts
}

pub fn describe_partition(model: &Model, state: &ClusterState, partition: Partition) -> Subject {
    let title = format!("partition {partition}");
    let Some(health) = model.health(state, partition) else {
        return Subject { title, facts: vec![fact("leader", "does not exist at this time")], ..Subject::default() };
    };
    let mut facts = Vec::new();
    if let Some(stored) = state.partitions.get(&partition) {
        let leader = stored.leader.filter(|_| stored.leaderless_since.is_none()).map(broker_name);
        facts.extend([
            fact("leader", leader.map_or(health.leader, |leader| leader.to_string())),
            fact("leader epoch", stored.leader_epoch.to_string()),
            fact("replicas", format_list(stored.assignment.sorted().iter())),
            fact("in sync", format_list(stored.isr.sorted().iter())),
        ]);
    }
    for reader in health.readers {
        let lag = grouped(reader.lag.unsigned_abs());
        facts.push((format!("group {}", reader.group), format!("{}, lag {lag}", reader.owner)));
    }
    let event = trouble(model, state.obstacle_of_partition(partition, 0)).and_then(|(_, event)| event);
    Subject { title, trouble: health.because.map(|because| (because, event)), facts }
}

pub fn describe_group(model: &Model, state: &ClusterState, group: Name) -> Subject {
    let share = state.share_groups.get(&group);
    let title = format!("{}group {group}", if share.is_some() { "share " } else { "" });
    let Some(group_state) = state.groups.get(&group) else {
        return Subject { title, facts: vec![fact("members", "none yet")], ..Subject::default() };
    };
    let mut facts = vec![
        fact("state", format!("{}, generation {}", state_name(group_state.state), group_state.generation)),
        fact("coordinator", group_state.coordinator.as_str()),
    ];
    if let Some(share) = share {
        facts.extend([
            fact("ready", grouped(state.share_ready(share))),
            fact("unacknowledged", grouped(share.unacked())),
            fact("consumers", format_list(group_state.members.values().map(|member| member.client))),
        ]);
        let totals = [
            ("accepted", share.accepted),
            ("redelivered", share.redelivered),
            ("expired locks", share.expired_locks),
            ("rejected", share.rejected),
            ("given up", share.given_up),
        ];
        facts
            .extend(totals.into_iter().filter(|(_, count)| *count > 0).map(|(name, count)| fact(name, grouped(count))));
    }
    for member in group_state.members.values() {
        let verb = if share.is_some() { "reads" } else { "owns" };
        let down = state.obstacle_of_node(member.client).map_or(String::new(), |it| format!(" ({})", it.words));
        facts.push((member.client.to_string(), format!("{verb} {}{down}", member.describe_assignment())));
    }
    Subject { title, trouble: trouble(model, state.obstacle_of_group(group)), facts }
}

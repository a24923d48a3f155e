//! Remedies for the racks of nodes and of replicas.

use std::collections::{BTreeMap, BTreeSet};

use deployment::Sourced;
use deployment::kafka::{Cluster, Node, Role, Topic};

use super::draft::{Draft, by_hand};
use super::rollout::{self, BOOTSTRAP, MIGRATION};
use super::{Context, REPLICAS};
use crate::Rollout;
use crate::kafka::effective::{self, brokers};
use crate::kafka::text::{count, names};
use crate::subject::Remedy;

const GOAL: &str = "replicas in different racks";

/// For brokers or voters in too few racks.
pub(super) fn few_racks(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let cluster = context.cluster;
    let origin = &brokers(cluster).next()?.rack.as_ref()?.origin;
    let broker_racks = sizes(brokers(cluster)).len();
    let voters = || cluster.nodes.iter().filter(|node| node.role.stores_metadata());
    let has_majority =
        voters().count() >= REPLICAS as usize && sizes(voters()).values().any(|size| 2 * size >= voters().count());
    let title = if broker_racks < context.brokers().min(REPLICAS) as usize {
        format!("With {}, one rack has most or all replicas of a partition", count(broker_racks, "rack"))
    } else if has_majority {
        "One rack has so many controllers or ZooKeeper nodes that the others are no majority".to_owned()
    } else {
        return None;
    };
    let mut spread_cluster = cluster.clone();
    spread(&mut spread_cluster);
    // Another name in `broker.rack` would pass the assessment without moving the node, so no edit is automatic.
    let moves = cluster.nodes.iter().zip(&spread_cluster.nodes).filter_map(|(node, moved)| {
        let (old, new) = node.rack.as_ref().zip(moved.rack.as_ref()).filter(|(old, new)| old.value != new.value)?;
        let text = match effective::is_msk(cluster) {
            true => format!("use subnets in {REPLICAS} zones, with the same number of brokers in each"),
            false => format!("run {} in the rack or zone {}", node.name, new.value),
        };
        by_hand([&old.origin, &node.origin], text)
    });
    Draft::new(context, "racks", origin)
        .change(format!("the nodes of each role in {REPLICAS} racks"), moves, spread)
        .finish(move_nodes(cluster), title, "kafka.server:type=ReplicaManager,name=UnderMinIsrPartitionCount above 0")
}

fn move_nodes(cluster: &Cluster) -> Rollout {
    if effective::is_msk(cluster) {
        let reason = "The subnets of an MSK cluster cannot change: Terraform would delete the cluster with all topics.";
        return Rollout::NewCluster { reason: format!("{reason} {MIGRATION}") };
    }
    let moves = [
        "Move one node with its data to its new rack, and give it that rack's name in broker.rack. A controller or a \
         member of ZooKeeper must keep its id and its address."
            .to_owned(),
        format!(
            "Wait until `kafka-topics {BOOTSTRAP} --describe --under-replicated-partitions` lists nothing, and go on \
             with the next node."
        ),
    ];
    let reassignment = rollout::reassign(cluster, "all topics, including the internal ones,", GOAL, REPLICAS);
    Rollout::Procedure { steps: moves.into_iter().chain(reassignment).collect() }
}

/// For replicas that were assigned without regard to racks.
pub(super) fn replica_placement(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let cluster = context.cluster;
    let rack_of: BTreeMap<u32, &String> =
        brokers(cluster).filter_map(|node| Some((node.id?, &node.rack.as_ref()?.value))).collect();
    let available = sizes(brokers(cluster)).len();
    let shares_rack = |replicas: &Vec<u32>| {
        let racks: BTreeSet<_> = replicas.iter().map(|id| rack_of.get(id)).collect();
        racks.len() < replicas.len().min(available)
    };
    let is_misplaced = |topic: &&Topic| topic.assignment.iter().any(shares_rack);
    let topic = Some(context.topic).filter(is_misplaced)?;
    let topics: Vec<&Topic> = cluster.topics.iter().filter(is_misplaced).collect();
    let edits =
        topics.iter().filter_map(|it| by_hand([&it.origin], format!("give each partition of {} {GOAL}", it.name)));
    Draft::new(context, "replica-placement", &topic.origin)
        .change("the replicas of each partition in different racks".to_owned(), edits, clear_assignments)
        .finish(
            Rollout::Procedure { steps: rollout::reassign(cluster, &names(&topics), GOAL, topic.replication.value) },
            "Replicas of one partition share a rack",
            "kafka.controller:type=KafkaController,name=OfflinePartitionsCount above 0",
        )
}

/// The number of nodes in each rack.
fn sizes<'a>(nodes: impl Iterator<Item = &'a Node>) -> BTreeMap<&'a str, usize> {
    let mut sizes = BTreeMap::new();
    nodes.filter_map(|node| node.rack.as_ref()).for_each(|rack| *sizes.entry(rack.value.as_str()).or_default() += 1);
    sizes
}

/// Distributes the voters, and then the other brokers, in turn over at least [`REPLICAS`] racks.
fn spread(cluster: &mut Cluster) {
    let mut racks: Vec<String> = sizes(cluster.nodes.iter()).into_keys().map(str::to_owned).collect();
    racks.extend((racks.len() + 1..=REPLICAS as usize).map(|number| format!("new-rack-{number}")));
    let mut placed: Vec<(bool, &mut Sourced<String>)> =
        cluster.nodes.iter_mut().filter_map(|node| Some((node.role == Role::Broker, node.rack.as_mut()?))).collect();
    placed.sort_by_key(|(is_only_broker, _)| *is_only_broker);
    placed.into_iter().zip(racks.iter().cycle()).for_each(|((_, rack), name)| rack.value.clone_from(name));
    clear_assignments(cluster);
}

fn clear_assignments(cluster: &mut Cluster) {
    cluster.topics.iter_mut().for_each(|topic| topic.assignment.clear());
}

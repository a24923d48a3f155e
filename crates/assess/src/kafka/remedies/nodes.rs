//! Remedies for the number of nodes, their storage and their racks.

use std::collections::{BTreeMap, BTreeSet};

use deployment::kafka::{Cluster, Node, Role, Storage};
use deployment::{Edit, EditKind, Sourced};

use super::draft::Draft;
use super::replication::grow_cluster;
use super::{Context, REPLICAS};
use crate::kafka::effective::brokers;
use crate::kafka::text::{count, list};
use crate::subject::Remedy;

const OFFLINE_PARTITIONS: &str = "kafka.controller:type=KafkaController,name=OfflinePartitionsCount above 0";

pub(super) fn one_broker(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let only = brokers(context.cluster).next().filter(|_| context.brokers() == 1)?;
    grow_cluster(Draft::new(context, "brokers", &only.origin), context).finish(
        "The cluster has one broker, so each record has one copy",
        "kafka.controller:type=KafkaController,name=ActiveBrokerCount below 3",
    )
}

pub(super) fn add_brokers<'a>(draft: Draft<'a>, context: &Context<'a>) -> Draft<'a> {
    let edit = count_edit(context.cluster, Role::is_broker);
    draft.change(format!("{REPLICAS} brokers"), edit, |cluster| add_nodes(cluster, Role::is_broker))
}

pub(super) fn few_controllers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let voters: Vec<&Node> = context.cluster.nodes.iter().filter(|node| node.role.stores_metadata()).collect();
    let last = voters.last().filter(|_| voters.len() < REPLICAS as usize)?;
    let (rule, noun, metric) = match last.role {
        Role::ZooKeeper => (
            "zookeepers",
            "ZooKeeper node",
            "kafka.server:type=SessionExpireListener,name=ZooKeeperDisconnectsPerSec above 0",
        ),
        _ => (
            "controllers",
            "controller",
            "kafka.controller:type=KafkaController,name=ActiveControllerCount with a sum other than 1",
        ),
    };
    let (summary, draft) = (count(REPLICAS, noun), Draft::new(context, rule, &last.origin));
    let draft = match last.role {
        Role::Combined if context.brokers() >= REPLICAS => draft.change(summary, None, promote_brokers),
        _ => draft.change(summary, count_edit(context.cluster, Role::stores_metadata), |cluster| {
            add_nodes(cluster, Role::stores_metadata);
        }),
    };
    draft.finish(format!("A quorum of {} tolerates no failure", count(voters.len(), noun)), metric)
}

/// The edit that raises the number of nodes with a role to [`REPLICAS`].
fn count_edit(cluster: &Cluster, has_role: fn(Role) -> bool) -> Option<Edit> {
    let nodes: Vec<&Node> = cluster.nodes.iter().filter(|node| has_role(node.role)).collect();
    let site = nodes.last()?.count_site.as_ref()?;
    let elsewhere = nodes.iter().filter(|node| node.count_site.as_ref().is_some_and(|other| other != site)).count();
    // An instruction, such as to copy a service, is about the whole cluster and not about one pool.
    let elsewhere = if site.kind == EditKind::Instruction { 0 } else { elsewhere };
    Some(site.edit("replicas", &(REPLICAS as usize).saturating_sub(elsewhere).to_string()))
}

/// Copies the last node with a role until there are [`REPLICAS`]. Each copy is in a new rack, if there are racks.
fn add_nodes(cluster: &mut Cluster, has_role: fn(Role) -> bool) {
    let nodes: Vec<&Node> = cluster.nodes.iter().filter(|node| has_role(node.role)).collect();
    let Some(model) = nodes.last().map(|node| (*node).clone()) else { return };
    let highest_id = cluster.nodes.iter().filter_map(|node| node.id).max().unwrap_or_default();
    for (added, number) in (1..).zip(nodes.len() + 1..=REPLICAS as usize) {
        cluster.nodes.push(Node {
            name: format!("new-{}-{number}", if model.role.is_broker() { "broker" } else { "voter" }),
            id: model.id.map(|_| highest_id.saturating_add(added)),
            rack: model.rack.clone().map(|rack| rack.map(|_| format!("new-rack-{number}"))),
            ..model.clone()
        });
    }
}

/// Makes brokers controllers too, until there are [`REPLICAS`] controllers.
fn promote_brokers(cluster: &mut Cluster) {
    let missing =
        (REPLICAS as usize).saturating_sub(cluster.nodes.iter().filter(|it| it.role.stores_metadata()).count());
    let candidates = cluster.nodes.iter_mut().filter(|node| node.role == Role::Broker);
    candidates.take(missing).for_each(|node| node.role = Role::Combined);
}

/// For a failure that erases a pod or the memory, and keeps a container.
pub(super) fn volatile_storage(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let is_volatile = |node: &Node| matches!(node.storage.value, Storage::Pod | Storage::Memory);
    context.cluster.nodes.iter().any(is_volatile).then(|| storage(context))?
}

pub(super) fn storage(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let all = &context.cluster.nodes;
    let nodes: Vec<&Node> = all.iter().filter(|node| node.storage.value != Storage::Persistent).collect();
    let first = nodes.first()?;
    let owners = list(&nodes.iter().map(|node| &node.name).collect::<Vec<_>>());
    let place = match first.storage.value {
        Storage::Memory => "in memory",
        Storage::Pod => "in storage that ends with the pod",
        Storage::AnonymousVolume => "in an anonymous volume, which `docker compose down` loses",
        Storage::Container | Storage::Persistent => "in the container, without a volume",
    };
    let edits = nodes.iter().filter_map(|node| Some(node.storage.site.as_ref()?.edit("", "")));
    Draft::new(context, "storage", &first.storage.origin)
        .change(format!("persistent storage for {owners}"), edits, |cluster| {
            cluster.nodes.iter_mut().for_each(|node| node.storage.value = Storage::Persistent);
        })
        .caveat("The change replaces each node: copy its data first, or change one node at a time.")
        .finish(
            format!("The data of {owners} is {place}"),
            "kafka.log:type=Log,name=LogEndOffset,topic=*,partition=* falls after a restart",
        )
}

/// For brokers or voters in too few racks, and for replicas that were assigned without regard to racks.
pub(super) fn racks(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let Context { cluster, topic, .. } = context;
    let origin = &brokers(cluster).next()?.rack.as_ref()?.origin;
    let broker_racks = sizes(brokers(cluster));
    let voters = || cluster.nodes.iter().filter(|node| node.role.stores_metadata());
    let has_majority =
        voters().count() >= REPLICAS as usize && sizes(voters()).values().any(|size| 2 * size >= voters().count());
    let has_few_racks = broker_racks.len() < context.brokers().min(REPLICAS) as usize;
    if has_few_racks || has_majority {
        let title = match has_few_racks {
            true => {
                format!("With {}, one rack has most or all replicas of a partition", count(broker_racks.len(), "rack"))
            }
            false => "One rack has so many controllers or ZooKeeper nodes that the others are no majority".to_owned(),
        };
        let mut spread_cluster = (*cluster).clone();
        spread(&mut spread_cluster);
        let moved = cluster.nodes.iter().zip(&spread_cluster.nodes).filter_map(|(old, new)| {
            let (old, new) = (old.rack.as_ref()?, new.rack.as_ref()?);
            Some(old.site.as_ref().filter(|_| old.value != new.value)?.edit("broker.rack", &new.value))
        });
        return Draft::new(context, "racks", origin)
            .change(format!("the nodes of each role in {REPLICAS} racks"), moved, spread)
            .caveat("The nodes must really be in separate racks or zones, and existing topics need a reassignment.")
            .finish(title, "kafka.server:type=ReplicaManager,name=UnderMinIsrPartitionCount above 0");
    }
    let rack_of: BTreeMap<u32, &String> =
        brokers(cluster).filter_map(|node| Some((node.id?, &node.rack.as_ref()?.value))).collect();
    let shares_rack = |replicas: &Vec<u32>| {
        let racks: BTreeSet<_> = replicas.iter().map(|id| rack_of.get(id)).collect();
        racks.len() < replicas.len().min(broker_racks.len())
    };
    topic.assignment.iter().any(shares_rack).then_some(())?;
    Draft::new(context, "replica-placement", &topic.origin)
        .change("the replicas of each partition in different racks".to_owned(), None, clear_assignments)
        .caveat("Move the replicas with kafka-reassign-partitions.")
        .finish("Replicas of one partition share a rack", OFFLINE_PARTITIONS)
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

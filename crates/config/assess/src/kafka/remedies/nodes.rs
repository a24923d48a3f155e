//! Remedies for the number of brokers, controllers and members of ZooKeeper.

use std::collections::BTreeSet;

use deployment::kafka::{Cluster, Node, Role};
use deployment::{Edit, EditKind};

use super::draft::{Draft, by_hand};
use super::replication::replicate_internal;
use super::rollout::{self, BOOTSTRAP, MIGRATION};
use super::settings::{Target, with_same_replication};
use super::{Context, REPLICAS, SAFE_MIN_ISR, metrics};
use crate::Rollout;
use crate::kafka::effective::{self, DEFAULT_REPLICATION, MIN_ISR, OFFSETS, TRANSACTIONS, brokers, is_at_least};
use crate::kafka::text::count;
use crate::subject::Remedy;

pub(super) fn one_broker(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let only = brokers(context.cluster).next().filter(|_| context.brokers() == 1)?;
    let (draft, rollout) = grow_cluster(Draft::new(context, "brokers", &only.origin), context);
    let title = "The cluster has one broker, so each record has one copy";
    draft.finish(rollout, title, metrics::few_brokers(context.cluster))
}

/// Two brokers can have a second copy of each record, or tolerate a failure, but not both.
pub(super) fn two_brokers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let first = brokers(context.cluster).next().filter(|_| context.brokers() == 2)?;
    let (draft, rollout) = grow_cluster(Draft::new(context, "brokers", &first.origin), context);
    let title = "Two brokers cannot keep two copies of a record while one of them is down";
    draft.finish(rollout, title, metrics::at_min_isr(context.cluster))
}

/// Adds brokers, and gives all topics the replicas and the minimum ISR for which there were too few.
pub(super) fn grow_cluster<'a>(mut draft: Draft<'a>, context: &Context<'a>) -> (Draft<'a>, Rollout) {
    let cluster = context.cluster;
    let total = REPLICAS.next_multiple_of(fixed_zones(cluster).len().max(1) as u32);
    let adds_voters = brokers(cluster).last().is_some_and(|model| model.role == Role::Combined);
    let summary = format!("{total} brokers{}", if adds_voters { " that are controllers too" } else { "" });
    let edit = count_edit(cluster, Role::is_broker, total, &summary);
    draft = draft.change(summary, edit, move |cluster| add_nodes(cluster, Role::is_broker, total));
    let topics = context.all_topics().filter(|topic| topic.replication.value < REPLICAS).collect();
    draft = draft.set_replication(&with_same_replication(cluster, topics), REPLICAS);
    draft = draft.set_on_brokers(DEFAULT_REPLICATION, Target::AtLeast(REPLICAS.into()));
    draft = [OFFSETS, TRANSACTIONS].iter().fold(draft, |draft, internal| replicate_internal(draft, internal, REPLICAS));
    draft = draft.set_on_brokers(MIN_ISR, Target::AtLeast(SAFE_MIN_ISR));
    if adds_voters {
        let reason = format!(
            "The new nodes are controllers too. {} Nodes with only the broker role can be added at any time: reassign \
             all topics to them before you raise {MIN_ISR}.",
            new_voters(cluster)
        );
        return (draft, Rollout::NewCluster { reason });
    }
    let start = format!(
        "Deploy only the new brokers, without the other changes, and wait until `kafka-broker-api-versions {BOOTSTRAP}` \
         lists them."
    );
    let topics = format!("all topics, including {} and {},", OFFSETS.name, TRANSACTIONS.name);
    (draft, rollout::deploy_after([vec![start], rollout::add_replicas(cluster, &topics, REPLICAS)].concat()))
}

/// A quorum of combined nodes grows with the brokers, so it has no remedy of its own while they are few.
pub(super) fn few_controllers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let cluster = context.cluster;
    let voters: Vec<&Node> = cluster.nodes.iter().filter(|node| node.role.stores_metadata()).collect();
    let last = voters.last().filter(|_| voters.len() < REPLICAS as usize)?;
    let (rule, noun, rollout, metric) = match last.role {
        Role::Combined if context.brokers() < REPLICAS => return None,
        Role::ZooKeeper => (
            "zookeepers",
            "ZooKeeper node",
            grow_zookeeper(),
            "kafka.server:type=SessionExpireListener,name=ZooKeeperDisconnectsPerSec above 0",
        ),
        _ => (
            "controllers",
            "controller",
            Rollout::NewCluster { reason: new_voters(cluster) },
            "kafka.controller:type=KafkaController,name=ActiveControllerCount with a sum other than 1",
        ),
    };
    let (summary, draft) = (count(REPLICAS, noun), Draft::new(context, rule, &last.origin));
    let draft = if last.role == Role::Combined {
        let text = format!("give {REPLICAS} brokers the controller role, and list them as voters on every node");
        draft.change(summary, by_hand([&last.origin], text), promote_brokers)
    } else {
        let edit = count_edit(cluster, Role::stores_metadata, REPLICAS, &summary);
        draft.change(summary, edit, |cluster| add_nodes(cluster, Role::stores_metadata, REPLICAS))
    };
    draft.finish(rollout, format!("A quorum of {} tolerates no failure", count(voters.len(), noun)), metric)
}

/// The reason why a running KRaft cluster cannot take more voters from its files, and the ways that it has instead. The
/// files do not show whether a quorum is dynamic, because that was decided when its storage was formatted.
fn new_voters(cluster: &Cluster) -> String {
    let mut reason = format!(
        "Do not add voters to a running cluster this way: new voters have an empty log, and can elect a leader that \
         erases all topics. {MIGRATION}"
    );
    if !is_at_least(cluster, [3, 9]) {
        return reason + " A quorum can grow only from Kafka 3.9 (KIP-853).";
    }
    reason += &format!(
        " A dynamic quorum (KIP-853), which Strimzi does not support, can grow instead: if `kafka-features {BOOTSTRAP} \
         describe` shows kraft.version at level 1, format one new controller with `kafka-storage format \
         --no-initial-controllers`, start it, wait until it has caught up, and run `kafka-metadata-quorum {BOOTSTRAP} \
         --command-config FILE add-controller` with its configuration; then add the next."
    );
    if is_at_least(cluster, [4, 1]) {
        reason += &format!(
            " A static quorum becomes dynamic with `kafka-features {BOOTSTRAP} upgrade --feature kraft.version=1`, after \
             which controller.quorum.bootstrap.servers replaces controller.quorum.voters."
        );
    }
    reason
}

/// ZooKeeper's guide to reconfiguration warns that several joining servers can form a quorum of their own.
fn grow_zookeeper() -> Rollout {
    let steps = [
        "Back up the directories dataDir and dataLogDir of ZooKeeper.",
        "Add only one server, because two empty servers can form a quorum without the cluster's metadata: list it with \
         the present ones on every server, start it, and restart the others in turn. Strimzi does this by itself.",
        "Wait until `echo srvr | nc HOST 2181` shows a leader or a follower on each server, and add the next one in the \
         same way.",
        "List all servers in zookeeper.connect, and restart the brokers in turn.",
    ];
    Rollout::Procedure { steps: steps.map(str::to_owned).into() }
}

/// The edit that raises the number of nodes with a role to `total`.
fn count_edit(cluster: &Cluster, has_role: fn(Role) -> bool, total: u32, summary: &str) -> Option<Edit> {
    let nodes: Vec<&Node> = cluster.nodes.iter().filter(|node| has_role(node.role)).collect();
    let Some(site) = &nodes.last()?.count_site else {
        return by_hand(nodes.iter().map(|node| &node.origin), format!("run {summary}"));
    };
    let elsewhere = nodes.iter().filter(|node| node.count_site.as_ref().is_some_and(|other| other != site)).count();
    // An instruction, such as to copy a service, is about the whole cluster and not about one pool.
    let elsewhere = if site.kind == EditKind::Instruction { 0 } else { elsewhere };
    Some(site.edit("replicas", &(total as usize).saturating_sub(elsewhere).to_string()))
}

/// The zones of a cluster of Amazon MSK, which cannot get another and has as many brokers in each. Else none.
fn fixed_zones(cluster: &Cluster) -> Vec<String> {
    let racks = brokers(cluster).filter(|_| effective::is_msk(cluster)).filter_map(|node| node.rack.as_ref());
    racks.map(|rack| rack.value.clone()).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Copies the last node with a role until there are `total`. If there are racks, each copy is in one without that role.
fn add_nodes(cluster: &mut Cluster, has_role: fn(Role) -> bool, total: u32) {
    let Some(last) = cluster.nodes.iter().rposition(|node| has_role(node.role)) else { return };
    let (model, zones) = (cluster.nodes[last].clone(), fixed_zones(cluster));
    let present = cluster.nodes.iter().filter(|node| has_role(node.role)).count();
    let highest_id = cluster.nodes.iter().filter_map(|node| node.id).max().unwrap_or_default();
    let racks = |is_same: bool| {
        let nodes = cluster.nodes.iter().filter(|node| has_role(node.role) == is_same);
        nodes.filter_map(|node| Some(node.rack.as_ref()?.value.clone())).collect::<BTreeSet<_>>()
    };
    let mut free = (&racks(false) - &racks(true)).into_iter();
    let copy = |(added, index): (u32, usize)| {
        let rack = zones.iter().cycle().nth(index).cloned().or_else(|| free.next());
        let rack = rack.unwrap_or_else(|| format!("new-rack-{}", index + 1));
        Node {
            name: format!("new-{}-{}", if model.role.is_broker() { "broker" } else { "voter" }, index + 1),
            id: model.id.map(|_| highest_id.saturating_add(added)),
            rack: model.rack.clone().map(|old| old.map(|_| rack)),
            ..model.clone()
        }
    };
    cluster.nodes.splice(last + 1..last + 1, (1..).zip(present..total as usize).map(copy));
}

/// Makes brokers controllers too, until there are [`REPLICAS`] controllers.
fn promote_brokers(cluster: &mut Cluster) {
    let missing =
        (REPLICAS as usize).saturating_sub(cluster.nodes.iter().filter(|it| it.role.stores_metadata()).count());
    let candidates = cluster.nodes.iter_mut().filter(|node| node.role == Role::Broker);
    candidates.take(missing).for_each(|node| node.role = Role::Combined);
}

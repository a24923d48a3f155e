//! Chooses the nodes that are simulated, and places replicas on them.

use std::collections::{BTreeMap, BTreeSet};

use deployment::kafka::{Node, Role, Topic};

use super::shape::{Brokers, replication};
use super::workload::Workload;

/// The number of brokers to which a larger cluster is reduced, unless its topics or its racks need more.
const BROKERS: usize = 6;
/// The number of partitions of a topic without a described assignment.
pub(super) const PARTITIONS: usize = 3;

/// The simulated nodes. A node is named by its index in the cluster.
pub(super) struct Layout<'a> {
    pub all: &'a Brokers<'a>,
    /// broker-1, broker-2 and so on. Those that are controllers too come first.
    pub brokers: Vec<usize>,
    /// The controllers, or the members of ZooKeeper.
    pub metadata: Vec<usize>,
    /// Whether the scenario has `controllers = "combined"`. Otherwise a combined node is two nodes that fail together.
    pub is_combined: bool,
}

impl<'a> Layout<'a> {
    pub fn new(all: &'a Brokers<'a>, workloads: &[Workload]) -> Layout<'a> {
        let nodes = &all.cluster.nodes;
        let metadata: Vec<usize> = (0..nodes.len()).filter(|node| nodes[*node].role.stores_metadata()).collect();
        let internal = all.cluster.topics.iter().filter(|topic| topic.name.starts_with("__"));
        let topics: Vec<&Topic> = workloads.iter().map(|workload| &workload.topic).chain(internal).collect();
        let mut chosen: BTreeSet<usize> = topics.iter().flat_map(|topic| weakest(all, topic)).flatten().collect();
        let replicas = ["offsets.topic.replication.factor", "transaction.state.log.replication.factor"];
        let replicas = replicas.map(|name| usize::try_from(all.least(name)).unwrap_or_default());
        let count = topics.iter().map(|topic| replication(topic)).chain(replicas).fold(BROKERS, usize::max);
        let (mut kinds, mut racks) = (BTreeSet::new(), BTreeSet::new());
        for (position, node) in alternate_racks(all, all.kinds.keys().copied()).into_iter().enumerate() {
            let is_new = [kinds.insert(all.kinds[&node]), racks.insert(all.rack(node))].contains(&true);
            if position < count || is_new || nodes[node].role == Role::Combined {
                chosen.insert(node);
            }
        }
        let mut brokers: Vec<usize> = chosen.into_iter().collect();
        brokers.sort_by_key(|node| nodes[*node].role != Role::Combined);
        let is_combined = brokers[..brokers.len().min(3)] == metadata;
        Layout { all, brokers, metadata, is_combined }
    }

    pub fn node(&self, node: usize) -> &'a Node {
        &self.all.cluster.nodes[node]
    }

    pub fn has_zookeeper(&self) -> bool {
        self.metadata.iter().any(|node| self.node(*node).role == Role::ZooKeeper)
    }

    /// All simulated nodes, brokers first.
    pub fn nodes(&self) -> Vec<usize> {
        let dedicated = self.metadata.iter().filter(|node| !self.node(**node).role.is_broker());
        self.brokers.iter().chain(dedicated).copied().collect()
    }

    /// The id of a broker in the scenario.
    pub fn broker_id(&self, node: usize) -> Option<usize> {
        self.brokers.iter().position(|broker| *broker == node).map(|position| position + 1)
    }

    /// The name of a node's rack in the scenario. Racks are numbered in the order of their first nodes.
    pub fn rack_id(&self, node: usize) -> Option<String> {
        let mut known = BTreeSet::new();
        let mut racks = self.nodes().into_iter().filter_map(|it| self.all.rack(it)).filter(|rack| known.insert(*rack));
        racks.position(|rack| Some(rack) == self.all.rack(node)).map(|position| format!("rack-{}", position + 1))
    }

    /// The names that the nodes have in the scenario.
    pub fn processes(&self, nodes: &[usize]) -> Vec<String> {
        let prefix = if self.has_zookeeper() { "zk" } else { "controller" };
        let of_node = |node: &usize| {
            let metadata = self.metadata.iter().position(|it| it == node).filter(|_| !self.is_combined);
            [self.broker_id(*node).map(|id| format!("broker-{id}")), metadata.map(|it| format!("{prefix}-{}", it + 1))]
        };
        nodes.iter().flat_map(of_node).flatten().collect()
    }

    /// The brokers whose failures may differ: one of each kind, and the leader of each weakest described partition.
    pub fn distinct_brokers(&self, workloads: &[Workload]) -> Vec<usize> {
        let internal = self.all.cluster.topics.iter().filter(|topic| topic.name.starts_with("__"));
        let topics = workloads.iter().map(|workload| &workload.topic).chain(internal);
        let leaders = topics.flat_map(|topic| weakest(self.all, topic)).map(|replicas| replicas[0]);
        let mut chosen: BTreeSet<usize> = leaders.collect();
        let mut kinds: BTreeSet<usize> = chosen.iter().map(|node| self.all.kinds[node]).collect();
        chosen.extend(self.brokers.iter().filter(|node| kinds.insert(self.all.kinds[node])));
        self.brokers.iter().copied().filter(|node| chosen.contains(node)).collect()
    }

    /// The replicas of each simulated partition of a topic. If possible, `focus` leads the first and follows others.
    pub fn place_topic(&self, topic: &Topic, focus: usize) -> Vec<Vec<usize>> {
        let mut described = self.all.assignment(topic);
        if described.is_empty() {
            return self.place(replication(topic), focus);
        }
        described.retain(|replicas| replicas.iter().all(|node| self.brokers.contains(node)));
        let mut partitions: Vec<Vec<usize>> = described.iter().find(|it| it[0] == focus).cloned().into_iter().collect();
        let followed = described.iter().find(|replicas| replicas[1..].contains(&focus)).cloned();
        for replicas in weakest(self.all, topic).into_iter().chain(followed) {
            if !partitions.contains(&replicas) {
                partitions.push(replicas);
            }
        }
        partitions
    }

    /// Spreads partitions over racks and brokers as Kafka does. `focus` leads the first.
    pub fn place(&self, replication: usize, focus: usize) -> Vec<Vec<usize>> {
        let mut order = alternate_racks(self.all, self.brokers.iter().copied());
        let position = order.iter().position(|node| *node == focus).unwrap_or_default();
        order.rotate_left(position);
        let partition = |_| {
            let replicas = alternate_racks(self.all, order.iter().copied()).into_iter().take(replication).collect();
            order.rotate_right(1);
            replicas
        };
        (0..PARTITIONS.min(self.brokers.len())).map(partition).collect()
    }
}

/// The described partitions with the fewest replicas, and with the fewest outside one rack.
fn weakest(all: &Brokers<'_>, topic: &Topic) -> Vec<Vec<usize>> {
    let assignment = all.assignment(topic);
    let most_crowded = assignment.iter().min_by_key(|replicas| all.outside_one_rack(replicas));
    assignment.first().into_iter().chain(most_crowded).cloned().collect()
}

/// Orders brokers so that the first of each rack comes before the second of any.
fn alternate_racks(all: &Brokers<'_>, brokers: impl Iterator<Item = usize>) -> Vec<usize> {
    let mut counts = BTreeMap::new();
    let rank = |node| (*counts.entry(all.rack(node)).and_modify(|count| *count += 1).or_insert(0), node);
    let mut ranked: Vec<(usize, usize)> = brokers.map(rank).collect();
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, node)| node).collect()
}

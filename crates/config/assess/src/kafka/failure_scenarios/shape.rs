//! Reduces a topic to the properties that can change a result.

use std::collections::{BTreeMap, BTreeSet};

use deployment::kafka::{Cluster, Node, Topic};
use plan::{Config, Scope};

use super::consumer_faults::WEEKEND_MS;
use super::settings::{config, config_line};

/// The topic settings that decide whether a write survives the failure of a node.
pub(super) const DURABILITY: [&str; 3] = ["min.insync.replicas", "unclean.leader.election.enable", "flush.messages"];

/// Prefixes of broker settings that scenarios leave out or set themselves.
const REPLACED: [&str; 16] = [
    "default.replication.factor",
    "num.partitions",
    "inter.broker.protocol.version",
    "log.dirs",
    "log.retention.",
    "log.roll.",
    "log.segment.",
    "log.cleanup.",
    "log.cleaner.",
    "log.flush.interval.ms",
    "log.flush.scheduler.",
    "offsets.retention.",
    "offsets.topic.",
    "transaction.state.log.num.partitions",
    "transaction.state.log.replication.factor",
    "eligible.leader.replicas.version",
];

/// The settings of a broker that scenarios take over.
pub(super) fn broker_config(node: &Node) -> Config {
    config(&node.settings, Scope::Broker, |name| !REPLACED.iter().any(|prefix| name.starts_with(prefix)))
}

/// The properties of a topic that can change a result while its consumers run.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Shape {
    pub replication: usize,
    /// The effective values of [`DURABILITY`], for each distinct configuration of a broker.
    durability: Vec<[String; 3]>,
    /// For a described assignment: the fewest replicas that outlive a rack, and the kinds of the brokers.
    placement: Option<(usize, BTreeSet<usize>)>,
}

/// The brokers of a cluster, indexed for looking at many topics.
pub(super) struct Brokers<'a> {
    pub cluster: &'a Cluster,
    /// The kind of each broker, by index into the nodes. Brokers of one kind have the same role, storage and settings.
    pub kinds: BTreeMap<usize, usize>,
    /// The distinct configurations, with all settings.
    pub configs: Vec<Config>,
    by_id: BTreeMap<u32, usize>,
}

impl<'a> Brokers<'a> {
    pub fn new(cluster: &'a Cluster) -> Brokers<'a> {
        let (mut kinds, mut by_id) = (BTreeMap::new(), BTreeMap::new());
        let (mut known_kinds, mut configs) = (BTreeMap::new(), BTreeMap::new());
        for (index, node) in cluster.nodes.iter().enumerate().filter(|(_, node)| node.role.is_broker()) {
            let key = (node.role as u8, node.storage.value as u8, config_line(&broker_config(node)));
            let next = known_kinds.len();
            kinds.insert(index, *known_kinds.entry(key).or_insert(next));
            by_id.extend(node.id.map(|id| (id, index)));
            let all = config(&node.settings, Scope::Broker, |name| name != "log.dirs");
            configs.insert(config_line(&all), all);
        }
        Brokers { cluster, kinds, configs: configs.into_values().collect(), by_id }
    }

    /// The rack of a node, by its index.
    pub fn rack(&self, node: usize) -> Option<&'a str> {
        self.cluster.nodes[node].rack.as_ref().map(|rack| rack.value.as_str())
    }

    /// The smallest value of a numeric setting on any broker.
    pub fn least(&self, name: &str) -> i64 {
        self.configs.iter().map(|config| config.integer(name)).min().unwrap_or_default()
    }

    /// The described replicas as indexes into the nodes, weakest partition first. Empty if a broker is unknown.
    pub fn assignment(&self, topic: &Topic) -> Vec<Vec<usize>> {
        let replicas = |ids: &Vec<u32>| {
            let nodes: Vec<usize> = ids.iter().map(|id| self.by_id.get(id).copied()).collect::<Option<_>>()?;
            (!nodes.is_empty() && nodes.iter().collect::<BTreeSet<_>>().len() == nodes.len()).then_some(nodes)
        };
        let mut partitions = topic.assignment.iter().map(replicas).collect::<Option<Vec<_>>>().unwrap_or_default();
        partitions.sort_by_cached_key(|replicas| (replicas.len(), self.outside_one_rack(replicas)));
        partitions
    }

    /// The number of replicas that are left if the rack with most of them fails.
    pub fn outside_one_rack(&self, replicas: &[usize]) -> usize {
        let outside = |node: &usize| replicas.iter().filter(|other| self.rack(**other) != self.rack(*node)).count();
        replicas.iter().map(outside).min().unwrap_or_default()
    }

    pub fn shape(&self, topic: &Topic) -> Shape {
        let own = config(&topic.settings, Scope::Topic, |name| DURABILITY.contains(&name));
        let effective = |broker| {
            let merged = own.over_broker(broker);
            DURABILITY.map(|name| merged.value(name).to_string())
        };
        let assignment = self.assignment(topic);
        let kinds = assignment.iter().flatten().map(|node| self.kinds[node]).collect();
        let survivors = assignment.iter().map(|replicas| self.outside_one_rack(replicas)).min();
        Shape {
            replication: replication(topic),
            durability: self.configs.iter().map(effective).collect(),
            placement: survivors.map(|survivors| (survivors, kinds)),
        }
    }

    /// The topic's settings on each distinct broker that deletes its old records.
    fn deleting(&self, topic: &Topic) -> impl Iterator<Item = (Config, &Config)> {
        let own = config(&topic.settings, Scope::Topic, |_| true);
        let merged = self.configs.iter().map(move |broker| (own.over_broker(broker), broker));
        merged.filter(|(topic, _)| topic.text("cleanup.policy").is_some_and(|policy| policy.contains("delete")))
    }

    /// The topic's retention in milliseconds, if it is shorter than a weekend.
    pub fn short_retention(&self, topic: &Topic) -> Option<u64> {
        let millis = |(topic, broker): (Config, &Config)| {
            let millis = if topic.gives("retention.ms") {
                topic.integer("retention.ms")
            } else if broker.gives("log.retention.minutes") {
                broker.integer("log.retention.minutes").saturating_mul(60_000)
            } else {
                broker.integer("log.retention.hours").saturating_mul(3_600_000)
            };
            u64::try_from(millis).ok()
        };
        self.deleting(topic).filter_map(millis).min().filter(|millis| *millis < WEEKEND_MS)
    }
}

/// The number of replicas of the topic's weakest partition.
pub(super) fn replication(topic: &Topic) -> usize {
    topic.assignment.iter().map(Vec::len).min().unwrap_or(topic.replication.value as usize).max(1)
}

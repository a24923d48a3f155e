//! Defines the plan: a scenario that is resolved for one seed.

pub(crate) mod allowances;
pub(crate) mod bounds;
pub(crate) mod catalogue;
mod cluster;
pub(crate) mod dns;
mod draws;
pub(crate) mod encoders;
mod endpoints;
pub mod events;
pub(crate) mod expressions;
pub(crate) mod grammar;
pub(crate) mod learning;
pub(crate) mod nodes;
pub(crate) mod origin;
pub mod patterns;
pub mod placeholders;
mod security;
mod services;
pub(crate) mod system;
pub(crate) mod terms;
mod timing;
pub(crate) mod undisturbed;
mod unused;
mod zones;

use std::collections::BTreeMap;

use self::origin::Origin;
use crate::keys::declare_keys;
use crate::tables::flow::matching::Aggregate;
use crate::{
    Cluster, Consumer, Core, Disk, Expect, Fault, FaultKind, FlowEnd, Network, Note, Phases, Producer, Reseed, Topic,
};

/// The schema version of scenarios and plans that this crate reads.
pub const SCHEMA: u32 = 1;

declare_keys! {
    /// A resolved scenario: what the simulator runs. Same grammar as a scenario, with `seed`.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Plan {
        /// The brokers, with their topics or queues; `None` for a run of programs alone.
        pub cluster: Option<Cluster>,
        /// The original broker that runs in place of the built-in one, if any.
        pub original: crate::Original,
        /// The accounts on the brokers, in file order. With any, programs must log in.
        pub users: Vec<crate::User>,
        /// The entries of `[[secret]]`, each with its value if that is available.
        pub secrets: Vec<crate::Secret>,
        /// The services that write.
        pub producers: Vec<Producer>,
        /// The services that read, including processors.
        pub consumers: Vec<Consumer>,
        /// The programs that are neither producers nor consumers.
        pub services: Vec<crate::Service>,
        /// The HTTP servers that programs can call.
        pub stubs: Vec<crate::Stub>,
        /// The real servers that programs can use, such as databases.
        pub servers: Vec<crate::Server>,
        /// The built-in clients that send HTTP requests.
        pub callers: Vec<crate::Caller>,
        /// The topics or queues that the scenario names and leaves to its programs to create, sorted by name.
        pub undeclared: Vec<String>,
        /// The default properties of links.
        pub network: Network = Network::blank(),
        /// The default properties of disks.
        pub disk: Disk = Disk::blank(),
        /// The duration of each phase, and the timing of inputs and programs.
        pub phases: Phases = Phases::blank(),
        /// The faults, in file order.
        pub faults: Vec<Fault>,
        /// The points at which random streams restart from another seed, in time order.
        pub reseeds: Vec<Reseed>,
        /// The author's comments for the story.
        pub notes: Vec<Note>,
        /// The expectations by which the run passes or fails.
        pub expect: Expect = Expect::blank(),
        /// The changes that `--without-flaws` applies: path to value, as TOML.
        pub control: BTreeMap<String, String>,
        /// The positions of the parts in their file.
        pub origin: Origin,
    }

    /// The top-level keys.
    pub mod root {
        /// The version of this grammar; always 1.
        SCHEMA("schema", example = "1"): u64, without_cluster;
        /// The scenario's name: letters, digits, `.`, `_` and `-`.
        NAME("name", example = r#""mail""#): String, required, without_cluster => name;
        /// The purpose of the scenario, in one sentence.
        INTENT("intent", example = r#""No acked order is lost.""#): String, required, without_cluster => intent;
        /// Rare but legal paths that this run takes often.
        BUGGIFY("buggify", example = r#"["client/fetches-little"]"#): Vec<String> = Vec::new() => buggify;
        /// In a plan: the seed of all randomness. A file with a seed is a plan, in which all faults and settings are
        /// already drawn.
        SEED("seed", example = "1"): u64, without_cluster => seed;
        /// In a plan: the seed for the order in which ready tasks run.
        SCHEDULE_SEED("schedule_seed", example = "1"): u64, without_cluster => schedule_seed;
        /// In a plan of `odradek new --learn`: the run lists all messages and rows, and goes on if a service fails. With "start"
        /// it sends no inputs, and with "other-random-numbers" the programs draw other numbers than with "inputs".
        LEARNING("learning", example = r#""inputs""#): Option<crate::Learning> = None, without_cluster => learning;
    }
}

impl Plan {
    /// Whether the plan has programs or callers, which must show that they work again after the faults.
    pub fn has_application(&self) -> bool {
        self.has_programs() || !self.callers.is_empty()
    }

    /// The names of the callers and the built-in producers.
    pub fn input_sources(&self) -> impl Iterator<Item = &String> {
        let producers = self.producers.iter().filter(|it| it.program.is_none()).map(|it| &it.name);
        producers.chain(self.callers.iter().map(|caller| &caller.name))
    }

    /// The rates of the callers and the built-in producers.
    pub fn input_rates(&self) -> impl Iterator<Item = crate::Rate> {
        let producers = self.producers.iter().filter(|producer| producer.program.is_none());
        producers.map(|producer| producer.rate).chain(self.callers.iter().map(|caller| caller.rate))
    }

    /// Whether a later input may correct an aggregate of a flow: a last value, or a sum over rows, which may be computed again.
    pub fn has_repairable_aggregate(&self) -> bool {
        let is_query = |end: &FlowEnd| matches!(end, FlowEnd::Facts(name) if self.servers.iter().any(|server| server.queries.contains_key(name)));
        self.expect.flows.iter().any(|flow| {
            flow.aggregates().any(|(_, aggregate)| matches!(aggregate, Aggregate::Last(_)) || is_query(&flow.from))
        })
    }

    /// Removes the faults, the timing of the inputs that is written for them, and the marks and violations that they should cause.
    pub fn remove_faults(&mut self) {
        (self.faults, self.reseeds, self.notes, self.buggify) = Default::default();
        self.set_bursts(&[]);
        (self.control, self.expect.sometimes, self.expect.violation) = Default::default();
        self.phases = Phases {
            core: Core::All,
            programs_start: None,
            inputs_start: None,
            inputs_pause: None,
            inputs_resume: None,
            inputs_stop: None,
            warmups: None,
            ..self.phases.clone()
        };
    }

    /// The first release of the original, then those of the faults' `upgrade_to`, in the order of the faults' ids.
    pub fn original_releases(&self) -> impl Iterator<Item = &String> {
        let upgrades = self.faults.iter().filter_map(|fault| Some((&fault.id, fault.upgrade_to.as_ref()?)));
        self.original.release.iter().chain(BTreeMap::from_iter(upgrades).into_values())
    }

    /// The value of `original.topic_config`: the [`Topic::original_config`] of each topic that has one, by name.
    pub fn original_topic_configs(&self) -> BTreeMap<String, BTreeMap<String, String>> {
        let topics = self.topics().iter().filter(|topic| !topic.original_config.is_empty());
        topics.map(|topic| (topic.name.clone(), topic.original_config.clone())).collect()
    }

    /// Whether a fault creates this topic, which then does not exist at the start.
    pub fn is_created_by_a_fault(&self, topic: &str) -> bool {
        self.faults
            .iter()
            .any(|fault| matches!(&fault.kind, FaultKind::CreateTopic { topic: created } if created == topic))
    }

    /// Whether the machines have limited network cards or disks, which a run can exhaust without a fault.
    pub fn has_limited_machines(&self) -> bool {
        self.network.card.is_some() || self.disk.size.is_some() || self.disk.bandwidth.is_some()
    }

    /// Whether the latencies bound each frame and each write, unless a fault acts on it. Deadlines for recoveries need that.
    pub fn has_bounded_delays(&self) -> bool {
        // A dropped connection and a cached address outlast their fault.
        let drops_connections = self.faults.iter().any(|fault| {
            matches!(fault.kind, FaultKind::DropIdle { .. }) || fault.kind.restart_steps().changes_routes()
        });
        self.network.bandwidth.is_none()
            && self.network.loss.0 == 0
            && !self.has_limited_machines()
            && !drops_connections
    }

    /// The brokers that a fault adds, which do not run at the start.
    pub fn added_brokers(&self) -> impl Iterator<Item = &str> {
        self.faults.iter().filter_map(|fault| match &fault.kind {
            FaultKind::AddBroker { node: crate::Selector::Node(added) } => Some(added.as_str()),
            _ => None,
        })
    }

    /// The topic as declared, followed by its state after each `set-config` or `reassign` fault on it.
    pub fn versions<'a>(&'a self, topic: &'a Topic) -> impl Iterator<Item = Topic> + 'a {
        let topic_faults = self.faults.iter().filter(|fault| fault.kind.operated_topic() == Some(&topic.name));
        let changed = topic_faults.filter_map(|fault| match &fault.kind {
            FaultKind::SetConfig { config, .. } => Some(Topic { config: config.over(&topic.config), ..topic.clone() }),
            FaultKind::Reassign { replicas, .. } => Some(Topic { replication: replicas.len() as u32, ..topic.clone() }),
            _ => None,
        });
        std::iter::once(topic.clone()).chain(changed)
    }

    /// The topic's final number of partitions if every `add-partitions` fault succeeds.
    pub fn max_partitions(&self, topic: &Topic) -> u32 {
        let partition_counts = self.faults.iter().filter_map(|fault| match &fault.kind {
            FaultKind::AddPartitions { topic: target, partitions } if *target == topic.name => Some(*partitions),
            _ => None,
        });
        partition_counts.fold(topic.partitions, u32::max)
    }

    /// The slugs of the oracles that judge the run, in the order of the system's catalogue. Every oracle judges a
    /// cluster, so a plan without one has none.
    pub fn oracles(&self) -> Vec<&'static str> {
        self.expect.oracles_among(if self.has_cluster() { self.system().catalogue().oracles } else { &[] })
    }
}

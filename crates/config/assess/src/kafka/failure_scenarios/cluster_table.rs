//! Writes `[cluster]` and the internal topics.

use std::collections::BTreeMap;
use std::fmt::Write;

use deployment::kafka::{Cluster, OF_CONTROLLERS, Role};
use plan::{Config, OFFSETS_TOPIC, Scope, TRANSACTIONS_TOPIC, Value};

use super::Setup;
use super::consumer_faults::WEEKEND_MS;
use super::layout::Layout;
use super::script::Script;
use super::settings::{config, config_line, entries, filter, quote_all};
use super::shape::{DURABILITY, broker_config, replication};
use super::timing::WRITEBACK;
use crate::kafka::effective::{ELR, MIN_ISR, has_zookeeper};
use crate::{Error, Failure};

const VERSION: &str = "inter.broker.protocol.version";

/// An internal topic, with the prefix of its settings.
type Internal = (&'static str, &'static str);
const OFFSETS: Internal = (OFFSETS_TOPIC, "offsets.topic");
const TRANSACTIONS: Internal = (TRANSACTIONS_TOPIC, "transaction.state.log");

/// The settings that all brokers share, with those of the metadata nodes and the version.
pub(super) fn shared_config(layout: &Layout<'_>) -> Result<Config, Error> {
    let brokers: Vec<Config> = layout.brokers.iter().map(|node| broker_config(layout.node(*node))).collect();
    let is_shared = |name: &str, value: &Value| brokers.iter().all(|it| it.gives(name) && it.value(name) == *value);
    let node = layout.node(layout.metadata[0]);
    let of_metadata = match node.role {
        Role::ZooKeeper => config(&node.settings, Scope::ZooKeeper, |_| true),
        _ => config(&node.settings, Scope::Broker, |name| OF_CONTROLLERS.iter().any(|it| name.starts_with(it))),
    };
    let mut shared = of_metadata.over(&filter(&brokers[0], Scope::Cluster, is_shared));
    let modelled = modelled_version(layout.all.cluster)?;
    let has_elr = !layout.has_zookeeper() && modelled.to_string().starts_with('4');
    if let Some(broker) = layout.all.configs.iter().find(|broker| has_elr && broker.gives(ELR)) {
        shared.set(ELR, broker.value(ELR));
    }
    shared.set(VERSION, modelled);
    Ok(shared)
}

fn modelled_version(cluster: &Cluster) -> Result<Value, Error> {
    match plan::kafka::setting(Scope::Broker, VERSION).map(|it| it.read(&cluster.version.value)) {
        Some(Ok(Some(modelled))) => Ok(modelled),
        _ => Err(Error::Unsupported(format!("{}: the version of Kafka is not known", cluster.version.origin))),
    }
}

/// A `[cluster]` with only the mode and the version, which decide the protocols that clients may use.
pub(super) fn minimal_cluster_table(cluster: &Cluster) -> Result<String, Error> {
    let metadata = if has_zookeeper(cluster) { "zookeepers" } else { "controllers" };
    let mut config = Config::new(Scope::Cluster);
    config.set(VERSION, modelled_version(cluster)?);
    Ok(format!("[cluster]\nbrokers = 3\n{metadata} = 1\n{}", config_line(&config)))
}

impl Setup<'_> {
    pub(super) fn offsets_replication(&self) -> usize {
        self.internal_replication(OFFSETS)
    }

    /// The broker that creates an internal topic decides its replication, so the smallest value counts.
    fn internal_replication(&self, (name, prefix): Internal) -> usize {
        let described = self.layout.all.cluster.topics.iter().find(|topic| topic.name == name);
        let configured = self.layout.all.least(&format!("{prefix}.replication.factor"));
        described.map_or(usize::try_from(configured).unwrap_or(1), replication)
    }

    fn internal_topics(&self) -> Vec<Internal> {
        let has_transactions = self.workloads.iter().any(|workload| workload.clients.is_transactional);
        [OFFSETS].into_iter().chain(has_transactions.then_some(TRANSACTIONS)).collect()
    }

    /// `[cluster]`, with the brokers that have a rack or settings of their own.
    pub(super) fn cluster_table(&self, script: &Script) -> String {
        let layout = &self.layout;
        let mut shared = self.shared.clone();
        // With eligible leader replicas the controller's value counts, and a dedicated one has only the shared settings.
        shared.set(MIN_ISR, broker_config(layout.node(script.focus)).value(MIN_ISR));
        let mut text = String::new();
        self.add_own_settings(&mut shared);
        let metadata = match (layout.has_zookeeper(), layout.is_combined) {
            (true, _) => format!("zookeepers = {}", layout.metadata.len()),
            (false, true) => "controllers = \"combined\"".into(),
            (false, false) => format!("controllers = {}", layout.metadata.len()),
        };
        let _ = writeln!(text, "[cluster]\nbrokers = {}\n{metadata}\n\n[cluster.config]", layout.brokers.len());
        text += &entries(&shared).map(|entry| entry + "\n").collect::<String>();
        for (position, node) in layout.brokers.iter().enumerate() {
            let differs = |name: &str, value: &Value| !shared.gives(name) || shared.value(name) != *value;
            let mut own = broker_config(layout.node(*node));
            own.set(MIN_ISR, own.value(MIN_ISR));
            let own = config_line(&filter(&own, Scope::Broker, differs));
            let rack = layout.rack_id(*node).map(|rack| format!("rack = \"{rack}\"\n")).unwrap_or_default();
            if !own.is_empty() || !rack.is_empty() {
                let _ = write!(text, "\n[[cluster.broker]]\nid = {}\n{rack}{own}", position + 1);
            }
        }
        text
    }

    /// `[network]`, with the zones of the dedicated metadata nodes. Those without a rack are in a zone that never fails.
    pub(super) fn zones_table(&self) -> String {
        let layout = &self.layout;
        let mut zones: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for node in layout.metadata.iter().filter(|_| !layout.is_combined) {
            let zone = layout.rack_id(*node).unwrap_or_else(|| "no-rack".into());
            // A node with both roles has its broker first.
            zones.entry(zone).or_default().extend(layout.processes(&[*node]).pop());
        }
        let lines: String =
            zones.iter().map(|(zone, nodes)| format!("zones.{zone} = {}\n", quote_all(nodes))).collect();
        if lines.is_empty() { lines } else { format!("\n[network]\n{lines}") }
    }

    /// Adds the settings that stand for the operating system, for the reduced internal topics and for shortened times.
    fn add_own_settings(&self, config: &mut Config) {
        let mut set = |name: &str, value: u64| config.set(name, Value::Integer(value.try_into().unwrap_or(i64::MAX)));
        // The simulated disk writes nothing unless it is synced.
        set("log.flush.scheduler.interval.ms", WRITEBACK * 1000);
        set("log.flush.interval.ms", 1000);
        for topic @ (_, prefix) in self.internal_topics() {
            set(&format!("{prefix}.num.partitions"), 1);
            set(&format!("{prefix}.replication.factor"), self.internal_replication(topic) as u64);
        }
        if self.failure == Failure::Weekend {
            set("log.retention.check.interval.ms", 1000);
            let minutes = u64::try_from(self.layout.all.least("offsets.retention.minutes")).unwrap_or_default();
            if minutes.saturating_mul(60_000) < WEEKEND_MS {
                set("offsets.retention.minutes", 1);
                set("offsets.retention.check.interval.ms", 1000);
            }
        }
    }

    /// The internal topics, with one partition each. One that has too many replicas is left to the brokers, which fail to
    /// create it.
    pub(super) fn internal_topic_tables(&self, script: &Script) -> String {
        let layout = &self.layout;
        let table = |internal @ (name, _): Internal| {
            let replication = self.internal_replication(internal);
            let (partitions, settings) = match layout.all.cluster.topics.iter().find(|topic| topic.name == name) {
                Some(topic) => (
                    layout.place_topic(topic, script.focus),
                    config(&topic.settings, Scope::Topic, |name| DURABILITY.contains(&name)),
                ),
                None => (layout.place(replication, script.focus), Config::new(Scope::Topic)),
            };
            (replication <= layout.brokers.len())
                .then(|| format!("\n{}", self.topic_table(name, &partitions[..1], &settings)))
        };
        self.internal_topics().into_iter().filter_map(table).collect()
    }
}

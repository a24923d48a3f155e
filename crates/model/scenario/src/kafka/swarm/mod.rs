//! Lists the families of settings that `[chaos] swarm` draws in a Kafka cluster.

mod clients;
mod counters;
mod settle;
mod snapshots;
mod thresholds;
mod timeouts;
mod topology;

use crate::chaos::swarm::{Step, THRESHOLDS};
use crate::{Config, Consumer, Duration, Plan};

/// The family with which a scenario may leave out its numbers of nodes.
pub(crate) const TOPOLOGY: &str = "topology";
const CLIENTS: &str = "clients";
const TIMEOUTS: &str = "timeouts";

/// A group's protocol decides which timeouts it has, and a client's timeouts decide which libraries accept them.
pub(crate) static STEPS: &[Step] = &[
    Step::new(TOPOLOGY, "nodes", topology::draw_nodes),
    Step::new(TOPOLOGY, "layout", topology::draw_layout),
    Step::new(CLIENTS, "producers", clients::draw_producers),
    Step::new(CLIENTS, "protocols", clients::draw_protocols),
    Step::new(CLIENTS, "consumers", clients::draw_consumers),
    Step::new(TIMEOUTS, "cluster", timeouts::draw_cluster),
    Step::new(TIMEOUTS, "clients", timeouts::draw_clients),
    Step::new(TIMEOUTS, "expirations", timeouts::draw_expirations),
    Step::new(CLIENTS, "libraries", clients::draw_libraries),
    Step::new(TOPOLOGY, "transactions", clients::allow_late_end_txn).in_every_seed(),
    Step::new(CLIENTS, "transactions", clients::allow_late_end_txn).in_every_seed(),
    Step::new("snapshots", "all", snapshots::draw),
    Step::new("counters", "all", counters::draw),
    Step::new(THRESHOLDS, "settings", thresholds::draw),
    Step::new(TIMEOUTS, "settle", settle::derive).in_every_seed(),
];

/// The path of a setting of the cluster.
fn cluster(setting: &str) -> String {
    format!("cluster.config.{setting}")
}

/// The settings of a built-in producer or consumer, and their path.
struct ClientConfig<'a> {
    /// The path of the service's table.
    service: String,
    /// The key of the settings in that table.
    key: &'static str,
    config: &'a Config,
}

impl ClientConfig<'_> {
    fn path(&self, setting: &str) -> String {
        format!("{}.{}.{setting}", self.service, self.key)
    }
}

/// A built-in producer, or that of a processor.
struct Writer<'a> {
    settings: ClientConfig<'a>,
    is_transactional: bool,
    is_processor: bool,
    /// The time between two records, and the records of a transaction. Zero for a processor, which follows its input.
    interval: Duration,
    transaction_size: u32,
}

fn writers(plan: &Plan) -> Vec<Writer<'_>> {
    let producers = plan.producers.iter().filter(|it| it.direct.is_none() && plan.program(&it.name).is_none());
    let producers = producers.map(|it| Writer {
        settings: ClientConfig { service: format!("producer.{}", it.name), key: "config", config: &it.config },
        is_transactional: it.transactions.is_some(),
        is_processor: false,
        interval: it.rate.interval(),
        transaction_size: it.transactions.as_ref().map_or(0, |it| it.records),
    });
    let processors = readers(plan).filter_map(|(consumer, input)| {
        let output = consumer.output.as_ref()?;
        let settings = ClientConfig { service: input.service, key: "producer", config: &output.config };
        Some(Writer {
            settings,
            is_transactional: output.exactly_once,
            is_processor: true,
            interval: Duration::ZERO,
            transaction_size: 0,
        })
    });
    producers.chain(processors).collect()
}

/// The built-in consumers and processors.
fn readers(plan: &Plan) -> impl Iterator<Item = (&Consumer, ClientConfig<'_>)> {
    plan.consumers.iter().filter(|it| plan.program(&it.name).is_none()).map(|it| {
        let (table, key) = if it.output.is_some() { ("processor", "consumer") } else { ("consumer", "config") };
        (it, ClientConfig { service: format!("{table}.{}", it.name), key, config: &it.config })
    })
}

/// The built-in members of consumer groups, without those of share groups.
fn members(plan: &Plan) -> impl Iterator<Item = (&Consumer, ClientConfig<'_>)> {
    readers(plan).filter(|(it, _)| it.group.is_some() && plan.share_group(&it.name).is_none())
}

fn is_kraft(plan: &Plan) -> bool {
    plan.cluster.controllers > 0
}

fn has_groups(plan: &Plan) -> bool {
    !plan.programs.is_empty() || plan.consumers.iter().any(|it| it.group.is_some())
}

fn has_transactions(plan: &Plan) -> bool {
    writers(plan).iter().any(|it| it.is_transactional)
}

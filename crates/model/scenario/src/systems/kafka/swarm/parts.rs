//! Finds the parts of a plan whose settings the steps draw, with the paths of those settings.

use plan::{Config, Consumer, Duration, Plan};

/// The path of a setting of the cluster.
pub(super) fn cluster(setting: &str) -> String {
    format!("cluster.config.{setting}")
}

/// The settings of a built-in producer or consumer, and their path.
pub(super) struct ClientConfig<'a> {
    /// The path of the service's table.
    pub(super) service: String,
    /// The key of the settings in that table.
    pub(super) key: &'static str,
    pub(super) config: &'a Config,
}

impl ClientConfig<'_> {
    pub(super) fn path(&self, setting: &str) -> String {
        format!("{}.{}.{setting}", self.service, self.key)
    }
}

/// A built-in producer, or that of a processor.
pub(super) struct Writer<'a> {
    pub(super) settings: ClientConfig<'a>,
    pub(super) is_transactional: bool,
    pub(super) is_processor: bool,
    /// The time between two records, and the records of a transaction. Zero for a processor, which follows its input.
    pub(super) interval: Duration,
    pub(super) transaction_size: u32,
}

pub(super) fn writers(plan: &Plan) -> Vec<Writer<'_>> {
    let producers = plan.producers.iter().filter(|it| it.direct.is_none() && it.program.is_none());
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
pub(super) fn readers(plan: &Plan) -> impl Iterator<Item = (&Consumer, ClientConfig<'_>)> {
    plan.consumers.iter().filter(|it| it.program.is_none()).map(|it| {
        let (table, key) = if it.output.is_some() { ("processor", "consumer") } else { ("consumer", "config") };
        (it, ClientConfig { service: format!("{table}.{}", it.name), key, config: &it.config })
    })
}

/// The built-in members of consumer groups, without those of share groups.
pub(super) fn members(plan: &Plan) -> impl Iterator<Item = (&Consumer, ClientConfig<'_>)> {
    readers(plan).filter(|(it, _)| it.group.is_some() && it.share_group().is_none())
}

pub(super) fn is_kraft(plan: &Plan) -> bool {
    plan.quorum().controllers > 0
}

pub(super) fn has_groups(plan: &Plan) -> bool {
    plan.has_programs() || plan.consumers.iter().any(|it| it.group.is_some())
}

pub(super) fn has_transactions(plan: &Plan) -> bool {
    writers(plan).iter().any(|it| it.is_transactional)
}

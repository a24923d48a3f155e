//! Finds the value of a setting that takes effect, with its origin.

use deployment::kafka::{Client, Cluster, Node, Platform, Role, Topic};
use deployment::{Settings, Sourced};
use plan::{ClientLibrary, OFFSETS_TOPIC, Scope, TRANSACTIONS_TOPIC};

/// The number of replicas, brokers, controllers and racks of a well-configured cluster.
pub(super) const REPLICAS: u32 = 3;
/// The minimum ISR of a well-configured cluster.
pub(super) const SAFE_MIN_ISR: i64 = 2;

pub(super) const DEFAULT_REPLICATION: &str = "default.replication.factor";
pub(super) const TRANSACTION_MIN_ISR: &str = "transaction.state.log.min.isr";
pub(super) const RETENTION_BYTES: &str = "retention.bytes";
pub(super) const BROKER_RETENTION_BYTES: &str = "log.retention.bytes";
pub(super) const ELR: &str = "eligible.leader.replicas.version";
pub(super) const MIN_ISR: &str = "min.insync.replicas";
pub(super) const UNCLEAN_ELECTION: &str = "unclean.leader.election.enable";

/// A topic that the brokers create for themselves.
pub(super) struct InternalTopic {
    pub name: &'static str,
    /// The setting that gives the replication factor.
    pub setting: &'static str,
}

pub(super) const OFFSETS: InternalTopic =
    InternalTopic { name: OFFSETS_TOPIC, setting: "offsets.topic.replication.factor" };
pub(super) const TRANSACTIONS: InternalTopic =
    InternalTopic { name: TRANSACTIONS_TOPIC, setting: "transaction.state.log.replication.factor" };

/// The brokers' settings of the retention time, in the order of their precedence, with their units in milliseconds.
const RETENTION_SETTINGS: [(&str, i64); 3] =
    [("log.retention.ms", 1), ("log.retention.minutes", 60_000), ("log.retention.hours", 3_600_000)];

/// The defaults of librdkafka that differ from Java's, among the settings that are described or changed here.
const LIBRDKAFKA_DEFAULTS: [(&str, &str); 4] = [
    ("enable.idempotence", "false"),
    ("batch.size", "1000000"),
    ("delivery.timeout.ms", "300000"),
    ("request.timeout.ms", "60000"),
];

pub(super) fn brokers(cluster: &Cluster) -> impl Iterator<Item = &Node> {
    cluster.nodes.iter().filter(|node| node.role.is_broker())
}

pub(super) fn has_zookeeper(cluster: &Cluster) -> bool {
    cluster.nodes.iter().any(|node| node.role == Role::ZooKeeper)
}

/// Whether the cluster runs this major and minor version of Kafka, or a later one.
pub(super) fn is_at_least(cluster: &Cluster, version: [u32; 2]) -> bool {
    cluster.version.value.split('.').map_while(|number| number.parse::<u32>().ok()).ge(version)
}

/// Whether the controller tracks eligible leader replicas (KIP-966), as it does in new clusters since Kafka 4.1.
pub(super) fn has_elr(cluster: &Cluster) -> bool {
    match brokers(cluster).find_map(|node| node.settings.value(ELR)) {
        Some(level) => level != "0" && is_at_least(cluster, [4, 0]),
        None => is_at_least(cluster, [4, 1]),
    }
}

pub(super) fn is_msk(cluster: &Cluster) -> bool {
    cluster.platform == Some(Platform::Msk)
}

pub(super) fn is_strimzi(cluster: &Cluster) -> bool {
    cluster.platform == Some(Platform::Strimzi)
}

pub(super) fn is_internal(topic: &Topic) -> bool {
    [OFFSETS_TOPIC, TRANSACTIONS_TOPIC].contains(&topic.name.as_str())
}

/// The value of a setting, or Kafka's default.
pub(super) fn setting(settings: &Settings, scope: Scope, name: &str) -> Sourced<String> {
    settings.get(name).cloned().unwrap_or_else(|| {
        let default = plan::kafka::setting(scope, name).map(|setting| setting.default.value().to_string());
        Sourced::default_of(default.unwrap_or_default(), "Kafka")
    })
}

/// Parses a number. The settings of a [`Cluster`] are valid.
pub(super) fn number(entry: Sourced<String>) -> Sourced<i64> {
    entry.map(|text| text.parse().unwrap_or_default())
}

/// The lowest of the brokers' values of a numeric setting.
pub(super) fn lowest(cluster: &Cluster, name: &str) -> Sourced<i64> {
    let values = brokers(cluster).map(|node| number(setting(&node.settings, Scope::Broker, name)));
    values.min_by_key(|entry| entry.value).expect("a cluster has a broker")
}

/// The values of a topic's setting: its own, or else that of each broker, which has the same name.
pub(super) fn topic_values(cluster: &Cluster, topic: &Topic, name: &str) -> Vec<Sourced<String>> {
    match topic.settings.get(name) {
        Some(own) => vec![own.clone()],
        None => brokers(cluster).map(|node| setting(&node.settings, Scope::Broker, name)).collect(),
    }
}

/// The replication factor of an internal topic: as a file describes the topic, or else as the brokers would create it.
pub(super) fn internal_replication(cluster: &Cluster, internal: &InternalTopic) -> Sourced<i64> {
    match cluster.topics.iter().find(|topic| topic.name == internal.name) {
        Some(topic) => topic.replication.clone().map(i64::from),
        None => lowest(cluster, internal.setting),
    }
}

/// The brokers' setting that gives a topic its replication factor if no line does.
pub(super) fn replication_setting(topic: &Topic) -> &'static str {
    let internal = [OFFSETS, TRANSACTIONS].into_iter().find(|internal| internal.name == topic.name);
    internal.map_or(DEFAULT_REPLICATION, |internal| internal.setting)
}

/// Whether a topic has its replication factor from a broker's [`replication_setting`].
pub(super) fn inherits_replication(cluster: &Cluster, topic: &Topic) -> bool {
    let (name, Sourced { origin, site, .. }) = (replication_setting(topic), &topic.replication);
    brokers(cluster).any(|node| {
        setting(&node.settings, Scope::Broker, name).origin == *origin
            && node.settings.edit(name, "") == site.as_ref().map(|site| site.edit(name, ""))
    })
}

/// The minimum ISR of the transaction log: as a file describes the topic, or else as the brokers would create it.
pub(super) fn transaction_min_isr(cluster: &Cluster) -> Sourced<i64> {
    let described = cluster.topics.iter().find(|topic| topic.name == TRANSACTIONS.name);
    let own = described.and_then(|topic| topic.settings.get(MIN_ISR));
    own.cloned().map_or_else(|| lowest(cluster, TRANSACTION_MIN_ISR), number)
}

/// The smallest size in bytes above which a broker deletes the oldest records of one of the topic's partitions.
pub(super) fn retention_bytes(cluster: &Cluster, topic: &Topic) -> Option<Sourced<i64>> {
    let limits = brokers(cluster).filter_map(|node| {
        let get = |own, inherited| topic.settings.get(own).or(node.settings.get(inherited));
        let deletes = get("cleanup.policy", "log.cleanup.policy").is_none_or(|policy| policy.value.contains("delete"));
        get(RETENTION_BYTES, BROKER_RETENTION_BYTES).filter(|_| deletes).cloned().map(number)
    });
    limits.filter(|limit| limit.value >= 0).min_by_key(|limit| limit.value)
}

/// The name of the setting that gives a broker's retention time, and its unit in milliseconds.
pub(super) fn retention_setting(node: &Node) -> (&'static str, i64) {
    let given = RETENTION_SETTINGS.into_iter().find(|(name, _)| node.settings.get(name).is_some());
    given.unwrap_or(RETENTION_SETTINGS[2])
}

/// A broker's retention time in milliseconds; negative for no limit.
pub(super) fn retention(node: &Node) -> Sourced<i64> {
    let (name, unit) = retention_setting(node);
    number(setting(&node.settings, Scope::Broker, name)).map(|value| value.saturating_mul(unit))
}

/// The value of a client's setting, or the default of its library.
pub(super) fn client_setting(client: &Client, scope: Scope, name: &str) -> Sourced<String> {
    let is_librdkafka = client.library.value == ClientLibrary::Librdkafka;
    match LIBRDKAFKA_DEFAULTS.into_iter().find(|(known, _)| *known == name) {
        Some((_, value)) if is_librdkafka && client.settings.get(name).is_none() => {
            Sourced::default_of(value.to_owned(), "librdkafka")
        }
        _ => setting(&client.settings, scope, name),
    }
}

pub(super) fn is_transactional(producer: &Client) -> bool {
    producer.settings.get("transactional.id").is_some()
}

/// Whether a producer is idempotent. Java's producer turns idempotence off for a conflicting setting, which is then the
/// origin.
pub(super) fn idempotence(producer: &Client) -> Sourced<bool> {
    if let Some(given) = producer.settings.get("enable.idempotence") {
        return given.clone().map(|value| value == "true");
    }
    if let Some(id) = producer.settings.get("transactional.id") {
        return id.clone().map(|_| true);
    }
    let value = |name| client_setting(producer, Scope::Producer, name);
    let default = value("enable.idempotence").map(|value| value == "true");
    let conflicts = [
        value("acks").map(|acks| acks != "all"),
        number(value("retries")).map(|retries| retries == 0),
        number(value("max.in.flight.requests.per.connection")).map(|requests| requests > 5),
    ];
    let conflict = conflicts.into_iter().find(|conflict| conflict.value && default.value);
    conflict.map_or(default, |conflict| conflict.map(|_| false))
}

//! Translates librdkafka's settings and defaults to the Java client's names, which Odradek's client uses.

use std::collections::BTreeMap;

use super::error::{KafkaError, KafkaResult, RDKafkaConfRes};

/// One setting per line: name, client type, default (`-` for none). From CONFIGURATION.md of librdkafka 2.16.
const PROPERTIES: &str = include_str!("settings.tsv");

/// The type of client that is being configured.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Producer,
    Consumer,
    Admin,
}

/// Pairs of librdkafka's name and Java's name, for the settings of all clients.
const COMMON_NAMES: &[(&str, &str)] = &[
    ("socket.timeout.ms", "request.timeout.ms"),
    ("request.timeout.ms", "request.timeout.ms"),
    ("retry.backoff.ms", "retry.backoff.ms"),
    ("retry.backoff.max.ms", "retry.backoff.max.ms"),
    ("reconnect.backoff.ms", "reconnect.backoff.ms"),
    ("reconnect.backoff.max.ms", "reconnect.backoff.max.ms"),
    ("socket.connection.setup.timeout.ms", "socket.connection.setup.timeout.ms"),
    ("topic.metadata.refresh.interval.ms", "metadata.max.age.ms"),
    ("metadata.recovery.strategy", "metadata.recovery.strategy"),
    ("allow.auto.create.topics", "allow.auto.create.topics"),
];

const PRODUCER_NAMES: &[(&str, &str)] = &[
    ("acks", "acks"),
    ("request.required.acks", "acks"),
    ("enable.idempotence", "enable.idempotence"),
    ("linger.ms", "linger.ms"),
    ("queue.buffering.max.ms", "linger.ms"),
    ("batch.size", "batch.size"),
    ("message.timeout.ms", "delivery.timeout.ms"),
    ("delivery.timeout.ms", "delivery.timeout.ms"),
    ("message.send.max.retries", "retries"),
    ("retries", "retries"),
    ("message.max.bytes", "max.request.size"),
    ("max.in.flight.requests.per.connection", "max.in.flight.requests.per.connection"),
    ("max.in.flight", "max.in.flight.requests.per.connection"),
    ("partitioner", "partitioner"),
    ("transactional.id", "transactional.id"),
    ("transaction.timeout.ms", "transaction.timeout.ms"),
];

const CONSUMER_NAMES: &[(&str, &str)] = &[
    ("group.id", "group.id"),
    ("group.instance.id", "group.instance.id"),
    ("session.timeout.ms", "session.timeout.ms"),
    ("heartbeat.interval.ms", "heartbeat.interval.ms"),
    ("max.poll.interval.ms", "max.poll.interval.ms"),
    ("partition.assignment.strategy", "partition.assignment.strategy"),
    ("auto.offset.reset", "auto.offset.reset"),
    ("isolation.level", "isolation.level"),
    ("fetch.wait.max.ms", "fetch.max.wait.ms"),
    ("fetch.min.bytes", "fetch.min.bytes"),
    ("fetch.max.bytes", "fetch.max.bytes"),
    ("max.partition.fetch.bytes", "max.partition.fetch.bytes"),
    ("fetch.message.max.bytes", "max.partition.fetch.bytes"),
    ("client.rack", "client.rack"),
];

/// Defaults under Java's names. They override or complete those translated from `PROPERTIES`.
const COMMON_DEFAULTS: &[(&str, &str)] = &[("request.timeout.ms", "60000")];
const PRODUCER_DEFAULTS: &[(&str, &str)] =
    &[("buffer.memory", "1073741824"), ("retries", "2147483647"), ("max.request.size", "1000000")];
const CONSUMER_DEFAULTS: &[(&str, &str)] = &[("enable.auto.commit", "false")];

/// librdkafka's default for a setting, if it has one.
pub(super) fn default_value(name: &str) -> Option<&'static str> {
    let found = PROPERTIES.lines().map(|line| line.split('\t').collect::<Vec<_>>()).find(|fields| fields[0] == name)?;
    Some(found[2]).filter(|default| *default != "-")
}

/// Rejects a name that librdkafka does not know.
pub(super) fn check_name(name: &str, value: &str) -> KafkaResult<()> {
    let is_known = PROPERTIES.lines().any(|line| line.split('\t').next() == Some(name));
    let unknown = || {
        let reason = format!("No such configuration property: \"{name}\"");
        KafkaError::ClientConfig(RDKafkaConfRes::RD_KAFKA_CONF_UNKNOWN, reason, name.to_owned(), value.to_owned())
    };
    if is_known { Ok(()) } else { Err(unknown()) }
}

/// Translates the given settings, and librdkafka's defaults for the rest, to Java's names and values.
///
/// # Errors
/// If a name is unknown to librdkafka.
pub(super) fn to_java_settings(
    user_settings: &BTreeMap<String, String>,
    role: Role,
) -> KafkaResult<BTreeMap<String, String>> {
    user_settings.iter().try_for_each(|(name, value)| check_name(name, value))?;
    let (role_names, defaults): (&[_], &[_]) = match role {
        Role::Producer => (PRODUCER_NAMES, PRODUCER_DEFAULTS),
        Role::Consumer => (CONSUMER_NAMES, CONSUMER_DEFAULTS),
        Role::Admin => (&[], &[]),
    };
    let mut settings: BTreeMap<String, String> = BTreeMap::new();
    let names = || COMMON_NAMES.iter().chain(role_names);
    for (name, java) in names() {
        if let Some(default) = default_value(name) {
            settings.entry((*java).to_owned()).or_insert_with(|| to_java_value(java, default));
        }
    }
    settings
        .extend(COMMON_DEFAULTS.iter().chain(defaults).map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    for (name, java) in names() {
        if let Some(value) = user_settings.get(*name) {
            settings.insert((*java).to_owned(), to_java_value(java, value));
        }
    }
    // librdkafka lets a record time out before its request does, so shorten the request timeout to fit.
    let millis = |name: &str| settings.get(name).and_then(|value| value.parse::<u64>().ok()).unwrap_or(0);
    let remaining = millis("delivery.timeout.ms").saturating_sub(millis("linger.ms"));
    if role == Role::Producer && remaining < millis("request.timeout.ms") {
        settings.insert("request.timeout.ms".to_owned(), remaining.max(1).to_string());
    }
    if settings.get("transactional.id").is_some_and(|id| !id.is_empty()) {
        settings.insert("enable.idempotence".to_owned(), "true".to_owned());
    }
    // As in librdkafka, enabling idempotence lowers the default limit of in-flight requests to 5.
    if settings.get("enable.idempotence").is_some_and(|value| value == "true") {
        let in_flight = "max.in.flight.requests.per.connection";
        if !user_settings.contains_key(in_flight) && !user_settings.contains_key("max.in.flight") {
            settings.insert(in_flight.to_owned(), "5".to_owned());
        }
    }
    Ok(settings)
}

/// Translates a librdkafka value for the Java setting `java`.
fn to_java_value(java: &str, value: &str) -> String {
    let value = value.trim();
    let java_value = match (java, value) {
        ("auto.offset.reset", "smallest" | "beginning") => "earliest",
        ("auto.offset.reset", "largest" | "end") => "latest",
        ("auto.offset.reset", "error") => "none",
        ("enable.idempotence" | "allow.auto.create.topics", "1") => "true",
        ("enable.idempotence" | "allow.auto.create.topics", "0") => "false",
        // Round down, since only whole milliseconds are supported.
        ("linger.ms", value) => value.split('.').next().unwrap_or(value),
        (_, value) => value,
    };
    java_value.to_owned()
}

#[cfg(test)]
mod tests {
    use ::client::{Acks, ConsumerConfig, OffsetReset, ProducerConfig};

    use super::*;

    fn user_settings(settings: &[(&str, &str)]) -> BTreeMap<String, String> {
        settings.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn a_client_without_settings_has_librdkafkas_defaults() {
        let producer = to_java_settings(&user_settings(&[]), Role::Producer).expect("cannot translate the settings");
        let producer = ProducerConfig::from_settings(&producer).expect("the client rejected the settings");
        assert_eq!((producer.acks, producer.enable_idempotence), (Acks::All, false));
        assert_eq!((producer.linger.as_millis(), producer.delivery_timeout.as_secs()), (5, 300));
        let consumer = to_java_settings(&user_settings(&[("group.id", "mail")]), Role::Consumer)
            .expect("cannot translate the settings");
        let consumer = ConsumerConfig::from_settings(&consumer).expect("the client rejected the settings");
        assert_eq!(consumer.auto_offset_reset, OffsetReset::Latest);
        assert_eq!(consumer.group.expect("no group settings").session_timeout.as_secs(), 45);
    }

    #[test]
    fn librdkafka_names_are_translated_and_unknown_names_are_rejected() {
        let settings =
            [("request.required.acks", "1"), ("message.timeout.ms", "90000"), ("enable.idempotence", "false")];
        let producer =
            to_java_settings(&user_settings(&settings), Role::Producer).expect("cannot translate the settings");
        let producer = ProducerConfig::from_settings(&producer).expect("the client rejected the settings");
        assert_eq!((producer.acks, producer.delivery_timeout.as_secs()), (Acks::Leader, 90));
        let error = to_java_settings(&user_settings(&[("acks.of.all", "1")]), Role::Producer)
            .expect_err("an unknown name must be rejected");
        assert!(error.to_string().contains("No such configuration property"), "{error}");
    }
}

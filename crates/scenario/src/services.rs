//! The keys of `[[producer]]` and `[[consumer]]`, for `odradek explain services`. The other tables are in `grammar.rs`.

use crate::grammar::Key;

/// A key of a service's table.
pub type ServiceKey = Key;

const fn producer(name: &'static str, example: &'static str, meaning: &'static str) -> Key {
    Key { table: "producer", name, meaning, example }
}

const fn consumer(name: &'static str, example: &'static str, meaning: &'static str) -> Key {
    Key { table: "consumer", name, meaning, example }
}

/// The keys of producers and consumers, in the usual order of a scenario file.
#[rustfmt::skip] // one row per line
pub static SERVICE_KEYS: &[ServiceKey] = &[
    producer("name", "\"order-service\"", "The service's name. Its nodes are NAME-0, NAME-1 and so on."),
    producer("count", "2", "The number of nodes; default: 1."),
    producer("topic", "\"orders\"", "The topic to write to."),
    producer("direct", "\"mail-service\"", "The consumer to call directly for each record, without a broker."),
    producer("rate", "\"20/s\"", "The rate at which each node sends records."),
    producer("delay", "\"10s\"", "The time for which each node waits before its first record, so that consumers that start at `latest` miss none; default: 0s."),
    producer("keys", "16", "The number of distinct keys; default: 64."),
    producer("key", "\"member-{k}\"", "The template of a key."),
    producer("value", "\"100B\"", "The size of a value, as an alternative to `template` or `fields`; default: 100B."),
    producer("template", "\"order {n} of {key}\"", "The template of a value."),
    producer("fields", "{ to = \"{key}@example.org\" }", "A JSON value with these fields, such as those of an email."),
    producer("transaction", "10", "The number of records per transaction; default: no transactions."),
    producer("aborts", "\"10%\"", "The share of transactions that the producer aborts on purpose; default: none."),
    producer("resends", "true", "Whether the service sends a record again after Kafka's producer reported it as failed, as many services do; default: false."),
    producer("client", "\"librdkafka\"", "The client library: `java`, the default, `java-3`, `java-4` or `librdkafka`. It decides the behaviour, and the defaults of settings that `config` omits."),
    producer("config", "{ acks = \"all\" }", "Settings of Kafka's producer."),
    consumer("name", "\"mail-service\"", "The service's name. Its nodes are NAME-0, NAME-1 and so on."),
    consumer("count", "2", "The number of nodes; default: 1."),
    consumer("group", "\"mail\"", "The consumer group whose members share the partitions. Without one, each node reads all partitions."),
    consumer("topics", "[\"orders\"]", "The topics to read."),
    consumer("pattern", "\"orders.*\"", "The subscription pattern of a group member. Also matches topics that are created later."),
    consumer("process", "\"2ms\"", "The processing time of one record."),
    consumer("commit", "\"after-processing\"", "The point at which a group member commits: `after-processing`, `before-processing` or `auto` (see scenarios/commit-modes.toml)."),
    consumer("restart", "\"5s\"", "The delay before a process that exited, such as a fenced static member, is restarted."),
    consumer("client", "\"librdkafka\"", "The client library: `java`, the default, `java-3`, `java-4` or `librdkafka`. It decides the behaviour, and the defaults of settings that `config` omits."),
    consumer("config", "{ auto.offset.reset = \"earliest\" }", "Settings of Kafka's consumer."),
];

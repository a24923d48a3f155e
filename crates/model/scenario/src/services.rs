//! The keys of `[[producer]]` and `[[consumer]]`, for `odradek explain services`. The other tables are in `grammar.rs`.

use crate::grammar::Key;

pub(crate) const BURSTS: &str = "In addition to `rate`, each node sends `count` at once, as fast as its client takes them. `at` counts from the start of chaos, as for a fault; default: 0s.";
pub(crate) const FAILS: &str = "The records on which processing fails: a share such as \"5%\", drawn for each attempt, or the numbers of records that always fail. Each producer node counts from 0.";
pub(crate) const FAILS_FOR: &str = "The time for which a record keeps failing after its first failure, or \"ever\". With this key, a share in `fails` is drawn once for each record.";
pub(crate) const RETRIES: &str =
    "The number of further attempts in place, during which later records wait; default: 0.";
pub(crate) const BACKOFF: &str =
    "The pause before each attempt in place; default: 0s, and 1s with on_failure = \"retry\".";
pub(crate) const RETRY_TOPICS: &str = "The topics to which a record is copied in turn after its attempts in place. The service reads each, and tries the record again after the `delay`.";
pub(crate) const RETRY_QUEUES: &str = "The queues to which a message is copied in turn after its attempts in place. The service reads each, and tries the message again after the `delay`.";
pub(crate) const DEAD_LETTER: &str = "With on_failure = \"dead-letter\", which is then the default: the topic or queue to which the service copies the record.";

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
    producer("bursts", "[{ at = \"5s\", count = 1000 }]", BURSTS),
    producer("delay", "\"10s\"", "The time for which each node waits before its first record, so that consumers that start at `latest` miss none; default: 0s."),
    producer("keys", "16", "The number of distinct keys, or 0 for records without a key; default: 64."),
    producer("key", "\"member-{k}\"", "The template of a key."),
    producer("value", "\"100B\"", "The size of a value, as an alternative to `template` or `fields`; default: 100B."),
    producer("template", "\"order {n} of {key}\"", "The template of a value."),
    producer("fields", "{ to = \"{key}@example.org\" }", "A JSON value with these fields: templates, numbers, booleans, lists and tables."),
    producer("samples", "\"orders.jsonl\"", crate::input::keys::SAMPLES),
    producer("format", "\"avro\"", crate::input::keys::FORMAT),
    producer("schema", "\"order.avsc\"", crate::input::keys::SCHEMA),
    producer("key_format", "\"long\"", "The encoding of a key: `text`, the default, `hex`, `base64`, or `int` or `long` as Java's serializers write them. With the last two, `key` defaults to `{k}`."),
    producer("headers", "{ type = \"OrderPlaced\" }", "The headers of each record. The values are templates."),
    producer("tombstones", "\"10%\"", "The share of records that have no value, and so delete their key in a compacted topic; default: none."),
    producer("timestamp_age", "\"10d\"", "The age of each record's timestamp when it is sent, as in a replay of old events. Retention counts from the timestamp; default: 0s."),
    producer("transaction", "10", "The number of records per transaction; default: no transactions."),
    producer("aborts", "\"10%\"", "The share of transactions that the producer aborts on purpose; default: none."),
    producer("resends", "true", "Whether the service sends a record again after Kafka's producer reported it as failed, as many services do; default: false."),
    producer("client", "\"librdkafka\"", "The client library: `java`, the default, `java-3`, `java-4` or `librdkafka`. It decides the behaviour, and the defaults of settings that `config` omits."),
    producer("config", "{ acks = \"all\" }", "Settings of Kafka's producer."),
    consumer("name", "\"mail-service\"", "The service's name. Its nodes are NAME-0, NAME-1 and so on."),
    consumer("count", "2", "The number of nodes; default: 1. It may be 0 if an `add-member` fault starts one later."),
    consumer("group", "\"mail\"", "The consumer group whose members share the partitions. Without one, each node reads all partitions."),
    consumer("share_group", "\"jobs\"", "Instead of `group`: the share group whose members share the records, as the consumers of a queue do (KIP-932). Needs `controllers`."),
    consumer("topics", "[\"orders\"]", "The topics to read."),
    consumer("pattern", "\"orders.*\"", "The subscription pattern of a group member. Also matches topics that are created later."),
    consumer("regex", "\"orders|refunds\"", "Instead of `pattern`, with the consumer protocol: a regular expression that the coordinator matches against whole topic names."),
    consumer("process", "\"2ms\"", "The processing time of one record."),
    consumer("commit", "\"after-processing\"", "The point at which a group member commits: `after-processing`, `before-processing` or `auto` (see scenarios/commit-modes.toml). A share consumer acknowledges `after-processing`, or with `auto` in its next fetch."),
    consumer("commit_offset", "\"last-record\"", "The offset that the service commits: \"position\", the default, or \"last-record\", the offset after its last record. The latter leaves a lag of 1 before a transaction marker."),
    consumer("renew_every", "\"10s\"", "In a share group: the interval at which the service renews the locks of the records that it has not finished; default: never."),
    consumer("fails", "[17, 40]", FAILS),
    consumer("fails_for", "\"20s\"", FAILS_FOR),
    consumer("retries", "2", RETRIES),
    consumer("backoff", "\"1s\"", BACKOFF),
    consumer("retry_topics", "[{ topic = \"mail.retry\", delay = \"10s\" }]", RETRY_TOPICS),
    consumer("on_failure", "\"skip\"", "The reaction once all retries have failed: \"crash\", the default; \"skip\"; \"retry\" in place for ever; \"dead-letter\"; or \"spring\", which is 9 retries and then \"skip\", as in Spring Kafka's DefaultErrorHandler. A share consumer also has \"requeue\", its default, and \"reject\"."),
    consumer("dead_letter", "\"mail.dlt\"", DEAD_LETTER),
    consumer("restart", "\"5s\"", "The delay before a process that exited, such as a fenced static member, is restarted; default: never, and 1s with on_failure = \"crash\"."),
    consumer("client", "\"librdkafka\"", "The client library: `java`, the default, `java-3`, `java-4` or `librdkafka`. It decides the behaviour, and the defaults of settings that `config` omits."),
    consumer("config", "{ auto.offset.reset = \"earliest\" }", "Settings of Kafka's consumer."),
];

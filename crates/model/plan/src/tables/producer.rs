//! The table `[[producer]]`. A queue broker has its further keys in `queue/publisher.rs`.

use indexmap::IndexMap;

use super::input::{Format, Input};
use super::queue::publisher;
use crate::keys::{Custom, declare_keys};
use crate::{ActiveMqClient, Burst, Config, Duration, Program, Publisher, Rate, Ratio, Scope, Size};

declare_keys! {
    /// A service that writes records.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Producer {
        /// The service's name. Its nodes are `NAME-0`, `NAME-1` and so on.
        pub name: String,
        /// The number of nodes.
        pub count: u32,
        /// The user's program that runs in place of the built-in client.
        pub program: Option<Program>,
        /// The topic to write to, or the queue or exchange. With `direct`, the name of the called service.
        pub topic: String => kafka_destination::TOPIC,
        /// The content of the values.
        pub payload: Payload = Payload::Bytes(workload::VALUE.default_value()),
        /// The typed fields, samples, formats and properties, if there are any.
        pub input: Option<Input>,
        /// `None` if the producer is not transactional.
        pub transactions: Option<Transactions>,
        /// Whether the service sends a record again after Kafka's producer reported it as failed.
        pub resends: bool => kafka::RESENDS | publisher::keys::RESENDS,
        /// The way in which it publishes to a queue broker; `None` on Kafka.
        pub publisher: Option<Publisher>,
        /// The client library on ActiveMQ.
        pub activemq_client: ActiveMqClient,
    }

    /// The place to which a producer of Kafka writes.
    pub mod kafka_destination {
        /// The topic to write to. With `*`, each matching topic gets a producer NAME-TOPIC, and a share of `rate`.
        TOPIC("topic", example = r#""orders""#): String = String::new(), for_programs;
        /// The consumer to call directly for each record, without a broker.
        DIRECT("direct", example = r#""mail-service""#): Option<String> = None => direct;
    }

    /// The records that a producer sends, on any kind of broker.
    pub mod workload {
        /// The rate at which each node sends records, or bytes of their values, as in "2MB/s".
        RATE("rate", example = r#""20/s""#): Rate = Rate::LOWEST, always => rate;
        /// In addition to `rate`, each node sends `count` at once, as fast as its client takes them. `at` counts from
        /// the start of chaos, as for a fault; default: 0s.
        BURSTS("bursts", example = r#"[{ at = "5s", count = 1000 }]"#): Vec<Burst> = Vec::new() => bursts;
        /// The number of distinct keys, or 0 for records without a key; default: 64.
        KEYS("keys", example = "16"): u32 = 64, always => keys;
        /// The template of a key.
        KEY("key", example = r#""member-{k}""#): String => key;
        /// The size of a value, as an alternative to `template` or `fields`; default: 100B, and 1kB with a `rate` in bytes.
        VALUE("value", example = r#""100B""#): Size = Size(100), always;
        /// The template of a value.
        TEMPLATE("template", example = r#""order {n} of {key}""#): String;
        /// A JSON value with these fields: templates, numbers, booleans, lists and tables.
        FIELDS("fields", example = r#"{ to = "{key}@example.org" }"#): Custom;
        /// A file with one JSON value on each line, which the nodes send in turn. `fields` replaces fields in each. A
        /// plan has the content, as `{ text = "..." }`.
        SAMPLES("samples", example = r#""orders.jsonl""#): Custom;
        /// Instead of `template`: lists of messages about one thing each, which every node sends in turn. A message has the
        /// template `value`, and may have `key`, `headers` and `properties`. `{n}`, `{uuid}` and `{cycle:...}` change with each list.
        HISTORIES("histories", example = r#"[[{ value = "created o-{n}" }, { value = "paid o-{n}" }]]"#): Custom;
        /// The encoding of the value: `text`, the default; `hex` or `base64` for the bytes that `template` spells;
        /// `int` or `long`, big-endian; `avro` or `protobuf` in Confluent's wire format; `plain-protobuf`.
        FORMAT("format", example = r#""avro""#): Format = Format::Text;
        /// For Avro and Protobuf: the schema's file. `{ file = "shop.proto", message = "Order" }` chooses another
        /// message than the first. A plan has `text` in place of `file`.
        SCHEMA("schema", example = r#""order.avsc""#): Custom;
    }

    /// The further keys that only Kafka has.
    pub mod kafka {
        /// The time for which each node waits before its first record, so that consumers that start at `latest` miss
        /// none; default: 0s.
        DELAY("delay", example = r#""10s""#): Option<Duration> = None, delay => delay;
        /// The encoding of a key: `text`, the default, `hex`, `base64`, or `int` or `long` as Java's serializers write
        /// them. With the last two, `key` defaults to `{k}`.
        KEY_FORMAT("key_format", example = r#""long""#): Format = Format::Text;
        /// The headers of each record. The values are templates.
        HEADERS("headers", example = r#"{ type = "OrderPlaced" }"#): Custom;
        /// The share of records that have no value, and so delete their key in a compacted topic; default: none.
        TOMBSTONES("tombstones", example = r#""10%""#): Option<Ratio> = None => tombstones;
        /// The age of each record's timestamp when it is sent, as in a replay of old events. Retention counts from the
        /// timestamp; default: 0s.
        TIMESTAMP_AGE("timestamp_age", example = r#""10d""#): Option<Duration> = None => timestamp_age;
        /// The number of records per transaction; default: no transactions.
        TRANSACTION("transaction", example = "10"): u32;
        /// The share of transactions that the producer aborts on purpose; default: none.
        ABORTS("aborts", example = r#""10%""#): Ratio = Ratio(0), always;
        /// Whether the service sends a record again after Kafka's producer reported it as failed, as many services do;
        /// default: false.
        RESENDS("resends", example = "true"): bool = false;
        /// Settings of Kafka's producer.
        CONFIG("config", example = r#"{ acks = "all" }"#): Config = Config::new(Scope::Producer) => config;
    }
}

declare_keys! {
    /// The transaction pattern of a producer.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub struct Transactions {
        /// The number of records per transaction.
        pub records: u32 => kafka::TRANSACTION,
        /// The share of transactions that the producer aborts on purpose.
        pub aborted: Ratio = Ratio(0) => kafka::ABORTS,
    }
}

/// The content of a producer's values. In templates, `{n}` is the record's number at its node (from 0), `{key}` its
/// key, `{k}` the key's number and `{client}` the node's name.
#[derive(Clone, Debug, PartialEq)]
pub enum Payload {
    /// Filler of this size.
    Bytes(Size),
    /// A string template.
    Template(String),
    /// A JSON object whose values are string templates.
    Fields(IndexMap<String, String>),
}

impl Producer {
    /// The number of records in all bursts of one node.
    pub fn burst_records(&self) -> u64 {
        self.bursts.iter().map(|burst| u64::from(burst.count)).sum()
    }

    /// Whether the producer is idempotent; see [`is_idempotent`].
    pub fn idempotent(&self) -> bool {
        is_idempotent(&self.config)
    }
}

/// Whether a producer with these settings is idempotent. As in Kafka, conflicting settings disable idempotence unless
/// it is enabled explicitly.
pub fn is_idempotent(config: &Config) -> bool {
    let is_compatible = config.text("acks").as_deref() == Some("all")
        && config.integer("max.in.flight.requests.per.connection") <= 5
        && config.integer("retries") > 0;
    config.boolean("enable.idempotence") && (is_compatible || config.gives("enable.idempotence"))
}

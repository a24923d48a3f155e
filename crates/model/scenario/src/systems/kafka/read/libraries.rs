//! Reads `client`, and applies the defaults of that library.

use plan::keys::Choice;
use plan::settings::{Fallback, Scope};
use plan::tables::kafka::client::keys;
use plan::tables::kafka::groups::has_consumer_protocol;
use plan::{ClientLibrary, Config, Value};

use crate::read::reader::Reader;
use crate::table::Table;
use crate::table::values::one_of;

type Defaults = &'static [(&'static str, Fallback)];

/// Java 3.x does not rebootstrap by default, whichever brokers it talks to.
const JAVA_3: Defaults = &[("metadata.recovery.strategy", Fallback::Text("none"))];
/// The defaults that Kafka 4.0 changed (KIP-1030, KIP-1102). The catalogue of settings has those of 3.x.
const JAVA_4: Defaults = &[("metadata.recovery.strategy", Fallback::Text("rebootstrap"))];
const JAVA_4_PRODUCER: Defaults = &[("linger.ms", Fallback::Integer(5))];

/// From librdkafka's CONFIGURATION.md (2.x), under Java's names: `request.timeout.ms` is its `socket.timeout.ms`, `delivery.timeout.ms` its
/// `message.timeout.ms`, `buffer.memory` its `queue.buffering.max.kbytes`.
const LIBRDKAFKA: Defaults = &[
    ("request.timeout.ms", Fallback::Integer(60_000)),
    ("reconnect.backoff.ms", Fallback::Integer(100)),
    ("reconnect.backoff.max.ms", Fallback::Integer(10_000)),
    ("socket.connection.setup.timeout.ms", Fallback::Integer(30_000)),
    ("metadata.recovery.strategy", Fallback::Text("rebootstrap")),
];
const LIBRDKAFKA_PRODUCER: Defaults = &[
    ("enable.idempotence", Fallback::Boolean(false)),
    ("max.in.flight.requests.per.connection", Fallback::Integer(1_000_000)),
    ("partitioner", Fallback::Text("consistent_random")),
    ("linger.ms", Fallback::Integer(5)),
    ("delivery.timeout.ms", Fallback::Integer(300_000)),
    ("batch.size", Fallback::Integer(1_000_000)),
    ("max.request.size", Fallback::Integer(1_000_000)),
    ("buffer.memory", Fallback::Integer(1 << 30)),
];
const LIBRDKAFKA_CLASSIC: Defaults = &[("partition.assignment.strategy", Fallback::Text("range,roundrobin"))];
const LIBRDKAFKA_CONSUMER: Defaults = &[
    ("isolation.level", Fallback::Text("read_committed")),
    ("allow.auto.create.topics", Fallback::Boolean(false)),
    ("check.crcs", Fallback::Boolean(false)),
];

/// Reads `client`.
pub(crate) fn library(reader: &mut Reader, table: &mut Table<'_>) -> ClientLibrary {
    let entry = table.entry(keys::CLIENT);
    let given =
        entry.and_then(|entry| one_of(&entry.item, "client library", &ClientLibrary::choices(), &mut reader.report));
    given.unwrap_or(keys::CLIENT.default_value())
}

/// Records the library in `config`, and fills in its defaults for unset settings. Applying it again changes nothing, so
/// a plan reads back as it was written.
pub(crate) fn apply_library(library: ClientLibrary, config: &mut Config, transactional: bool) {
    config.set_library(library);
    let is_producer = config.scope() == Scope::Producer;
    match library {
        ClientLibrary::Java => {}
        ClientLibrary::Java3 => fill_in(config, &[JAVA_3]),
        ClientLibrary::Java4 if is_producer => fill_in(config, &[JAVA_4, JAVA_4_PRODUCER]),
        ClientLibrary::Java4 => fill_in(config, &[JAVA_4]),
        ClientLibrary::Librdkafka if is_producer => {
            derive_defaults(config, transactional);
            fill_in(config, &[LIBRDKAFKA, LIBRDKAFKA_PRODUCER]);
            shorten_request_timeout(config);
        }
        ClientLibrary::Librdkafka if has_consumer_protocol(config) => {
            fill_in(config, &[LIBRDKAFKA, LIBRDKAFKA_CONSUMER]);
        }
        ClientLibrary::Librdkafka => fill_in(config, &[LIBRDKAFKA, LIBRDKAFKA_CONSUMER, LIBRDKAFKA_CLASSIC]),
    }
}

fn fill_in(config: &mut Config, defaults: &[Defaults]) {
    for (name, default) in defaults.iter().copied().flatten() {
        set_default(config, name, default.value());
    }
}

fn set_default(config: &mut Config, name: &str, value: Value) {
    if !config.gives(name) {
        config.set(name, value);
    }
}

/// In librdkafka, transactions imply idempotence and limit the timeouts, and idempotence limits the requests in flight
/// (`rd_kafka_conf_finalize`).
fn derive_defaults(config: &mut Config, transactional: bool) {
    const IDEMPOTENCE: &str = "enable.idempotence";
    if transactional {
        let timeout = config.integer("transaction.timeout.ms");
        set_default(config, IDEMPOTENCE, Value::Boolean(true));
        set_default(config, "delivery.timeout.ms", Value::Integer(timeout));
        set_default(config, "request.timeout.ms", Value::Integer((timeout - 100).max(900)));
    }
    if config.gives(IDEMPOTENCE) && config.boolean(IDEMPOTENCE) {
        set_default(config, "max.in.flight.requests.per.connection", Value::Integer(5));
    }
}

/// Java's producer rejects a delivery timeout below the request timeout. librdkafka instead times the request out with
/// its records.
fn shorten_request_timeout(config: &mut Config) {
    let max_request_timeout = config.integer("delivery.timeout.ms") - config.integer("linger.ms");
    if (1..config.integer("request.timeout.ms")).contains(&max_request_timeout) {
        config.set("request.timeout.ms", Value::Integer(max_request_timeout));
    }
}

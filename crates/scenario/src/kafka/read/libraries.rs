//! Applies the defaults of a client library. `client = "librdkafka"` selects the library that underlies most clients in
//! Python, Go, C#, Node and Rust.

use crate::diagnostic::unknown;
use crate::read::Reader;
use crate::settings::{Fallback, Scope};
use crate::table::{Spanned, Table};
use crate::{Config, Value};

/// The Java client. The catalogue of settings has its defaults.
const JAVA: &str = "java";
const LIBRDKAFKA: &str = "librdkafka";

/// From librdkafka's CONFIGURATION.md (2.x), under Java's names: `request.timeout.ms` is its `socket.timeout.ms`, `delivery.timeout.ms` its
/// `message.timeout.ms`, `buffer.memory` its `queue.buffering.max.kbytes`.
const COMMON_DEFAULTS: &[(&str, Fallback)] = &[
    ("request.timeout.ms", Fallback::Integer(60_000)),
    ("reconnect.backoff.ms", Fallback::Integer(100)),
    ("reconnect.backoff.max.ms", Fallback::Integer(10_000)),
    ("socket.connection.setup.timeout.ms", Fallback::Integer(30_000)),
    ("metadata.recovery.strategy", Fallback::Text("rebootstrap")),
];
const PRODUCER_DEFAULTS: &[(&str, Fallback)] = &[
    ("enable.idempotence", Fallback::Boolean(false)),
    ("max.in.flight.requests.per.connection", Fallback::Integer(1_000_000)),
    ("partitioner", Fallback::Text("consistent_random")),
    ("linger.ms", Fallback::Integer(5)),
    ("delivery.timeout.ms", Fallback::Integer(300_000)),
    ("batch.size", Fallback::Integer(1_000_000)),
    ("max.request.size", Fallback::Integer(1_000_000)),
    ("buffer.memory", Fallback::Integer(1 << 30)),
];
const CONSUMER_DEFAULTS: &[(&str, Fallback)] = &[("partition.assignment.strategy", Fallback::Text("range,roundrobin"))];

/// Reads `client`, and fills in that library's defaults for unset settings.
pub(crate) fn apply_library_defaults(
    reader: &mut Reader,
    table: &mut Table<'_>,
    config: &mut Config,
    transactional: bool,
) {
    let Some(Spanned { value, span }) = table.optional::<Spanned<String>>("client", &mut reader.report) else { return };
    match value.as_str() {
        JAVA => {}
        LIBRDKAFKA => {
            if config.scope() == Scope::Producer {
                derive_defaults(config, transactional);
            }
            let scope_defaults = if config.scope() == Scope::Producer { PRODUCER_DEFAULTS } else { CONSUMER_DEFAULTS };
            for (name, default) in
                COMMON_DEFAULTS.iter().chain(scope_defaults).filter(|(name, _)| !config.gives(name)).collect::<Vec<_>>()
            {
                config.set(name, default.value());
            }
            if config.scope() == Scope::Producer {
                shorten_request_timeout(config);
            }
        }
        _ => reader.report.error(span, unknown("client library", &value, [JAVA, LIBRDKAFKA].into_iter())),
    }
}

/// In librdkafka, transactions imply idempotence, and idempotence limits the requests in flight.
fn derive_defaults(config: &mut Config, transactional: bool) {
    const IDEMPOTENCE: &str = "enable.idempotence";
    const IN_FLIGHT: &str = "max.in.flight.requests.per.connection";
    if transactional && !config.gives(IDEMPOTENCE) {
        config.set(IDEMPOTENCE, Value::Boolean(true));
    }
    if config.gives(IDEMPOTENCE) && config.boolean(IDEMPOTENCE) && !config.gives(IN_FLIGHT) {
        config.set(IN_FLIGHT, Value::Integer(5));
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

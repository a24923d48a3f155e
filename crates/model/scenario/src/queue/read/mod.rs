//! Reads the sections that the scenarios of all queue brokers have.

pub(crate) mod clients;
pub(crate) mod topology;

use std::collections::BTreeMap;

use crate::original::settings::{self, Owner};
use crate::read::Reader;
use crate::read::cluster::{check_broker_override, flaws, nodes, restart};
use crate::read::config::config;
use crate::read::faults::one_of;
use crate::settings::Scope;
use crate::table::{Spanned, Table};
use crate::{BrokerOverride, Cluster, Problem, Selector, limits};

/// Whether `[chaos] swarm` draws the number of brokers.
pub(crate) fn draws_topology(root: &mut Table<'_>) -> bool {
    crate::read::effective::has_family(root.entry("chaos").map(|entry| &entry.item), super::swarm::TOPOLOGY)
}

/// Reads the keys of `[cluster]` that every queue broker has, and finishes the table.
///
/// `default_brokers` applies if `[chaos] swarm` draws the topology, and the seed keeps the defaults.
pub(crate) fn cluster(reader: &mut Reader, mut table: Table<'_>, default_brokers: Option<u32>) -> Cluster {
    table.entry("system"); // already read by `read::cluster::system`
    let brokers = nodes(reader, &mut table, "brokers", default_brokers.is_none()).or(default_brokers).unwrap_or(3);
    reader.names.brokers = brokers;
    let mut cluster = Cluster {
        brokers,
        zookeepers: 0,
        controllers: 0,
        combined: false,
        flaws: flaws(reader, &mut table, false),
        config: settings::config(reader, &mut table, Owner::Cluster),
        restart: restart(reader, &mut table, Cluster::RESTART),
        overrides: Vec::new(),
    };
    crate::program::read::endpoints::cluster_aliases(reader, &mut table);
    crate::security::tls(reader, &mut table);
    reader.record_config_locations("cluster", &table, "config", &cluster.config);
    for mut broker in table.tables("broker", &mut reader.report) {
        let id = broker.required::<Spanned<u32>>("id", &mut reader.report);
        let config = config(&mut broker, "config", Scope::Broker, &mut reader.report);
        broker.finish(&mut reader.report);
        if let Some(id) =
            id.filter(|id| reader.report.check(id.span, check_broker_override(&cluster, id.value)).is_some())
        {
            cluster.overrides.push(BrokerOverride { id: id.value, rack: None, config });
        }
    }
    table.finish(&mut reader.report);
    cluster
}

/// Checks that a `hold` fault has brokers in `from` if, and only if, clients have no part in its API.
pub(crate) fn check_senders(api: &str, is_internal: bool, from: &Selector) -> Result<(), Problem> {
    let mut from_broker = false;
    from.walk(&mut |part| from_broker |= part.names_brokers());
    match (is_internal, from_broker) {
        (true, false) => Err(Problem::with_help(format!("clients have no part in {api}"), "write brokers in `from`")),
        (false, true) => Err(Problem::with_help(
            "`from` of a `hold` must be clients",
            "write the clients in `from` and the brokers in `to`; response = true selects the frames that brokers send",
        )),
        _ => Ok(()),
    }
}

/// Checks that a text fits AMQP's short string.
pub(crate) fn check_short_string(key: &str, text: &str) -> Result<(), Problem> {
    match text.len() <= limits::ROUTING_KEY_BYTES {
        true => Ok(()),
        false => Err(Problem::new(format!("`{key}` must have at most {} bytes", limits::ROUTING_KEY_BYTES))),
    }
}

/// Reads one of `names`. Returns the default if the key is missing or invalid.
pub(crate) fn choice<T: Copy + Default>(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &'static str,
    names: &[(&str, T)],
) -> T {
    let kind = format!("value for `{key}`");
    table.entry(key).and_then(|entry| one_of(&entry.item, &kind, names, &mut reader.report)).unwrap_or_default()
}

/// Reads `headers`, which must fit the smallest frame together with the other properties of a message.
pub(crate) fn headers(reader: &mut Reader, table: &mut Table<'_>) -> BTreeMap<String, String> {
    /// A header's two lengths and its type.
    const OVERHEAD_BYTES: usize = 6;
    let headers: BTreeMap<String, String> = table.optional("headers", &mut reader.report).unwrap_or_default();
    let size = |(name, value): (&String, &String)| name.len() + with_largest_key(value).len() + OVERHEAD_BYTES;
    let problem = if headers.iter().map(size).sum::<usize>() > limits::HEADER_BYTES {
        format!("`headers` must have at most {} bytes in all", limits::HEADER_BYTES)
    } else if headers.keys().any(|name| name.len() > limits::ROUTING_KEY_BYTES) {
        format!("the name of a header must have at most {} bytes", limits::ROUTING_KEY_BYTES)
    } else {
        return headers;
    };
    reader.report.error(table.value_span("headers"), Problem::new(problem));
    headers
}

/// The longest text that a template can give.
fn with_largest_key(template: &str) -> String {
    template.replace("{k}", &u32::MAX.to_string())
}

/// Reports an error unless a producer has exactly one of two keys. A program may have neither.
pub(crate) fn require_destination(reader: &mut Reader, table: &Table<'_>, keys: [&str; 2]) {
    if !table.is_program() || table.has("routing_key") || keys.iter().any(|key| table.has(key)) {
        require_one_of(reader, table, keys, "[[producer]]");
    }
}

/// Reports an error unless the table has exactly one of two keys.
pub(crate) fn require_one_of(reader: &mut Reader, table: &Table<'_>, [first, second]: [&str; 2], header: &str) {
    match (table.has(first), table.has(second)) {
        (true, true) => {
            let problem = Problem::new(format!("`{first}` and `{second}` are mutually exclusive"));
            reader.report.error(table.key_span(second), problem);
        }
        (false, false) => {
            reader.report.error(table.span, Problem::new(format!("`{first}` or `{second}` is missing in {header}")));
        }
        _ => {}
    }
}

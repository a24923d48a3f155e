//! Reads the sections that the scenarios of all queue brokers have.

pub(crate) mod clients;
pub(crate) mod topology;

use std::collections::BTreeMap;

use plan::keys::{Section, TypedKey};
use plan::settings::Scope;
use plan::tables::cluster::{broker, keys, machines};
use plan::tables::queue::publisher::rabbitmq_destination;
use plan::{BrokerOverride, Machines, Problem, Selector, limits};

use crate::read::cluster::{aliases_and_fields, check_broker_override, flaws, nodes, restart};
use crate::read::config::config;
use crate::read::original::settings::{self, Owner};
use crate::read::reader::Reader;
use crate::table::Table;

/// Whether `[chaos] swarm` draws the number of brokers.
pub(crate) fn draws_topology(root: &mut Table<'_>) -> bool {
    crate::read::swarm::has_family(root.entry("chaos").map(|entry| &entry.item), super::swarm::TOPOLOGY)
}

/// Reads the keys of `[cluster]` that every queue broker has, and finishes the table.
///
/// `default_brokers` applies if `[chaos] swarm` draws the topology, and the seed keeps the defaults.
pub(crate) fn cluster(reader: &mut Reader, mut table: Table<'_>, default_brokers: Option<u32>) -> Machines {
    table.entry(machines::SYSTEM); // already read by `read::cluster::system`
    let brokers =
        nodes(reader, &mut table, machines::BROKERS, default_brokers.is_none()).or(default_brokers).unwrap_or(3);
    reader.names.brokers = brokers;
    let mut cluster = Machines {
        brokers,

        flaws: flaws(reader, &mut table, false),
        config: settings::config(reader, &mut table, keys::CONFIG, Owner::Cluster),
        restart: restart(reader, &mut table, keys::RESTART, Machines::RESTART),
        ..Machines::blank()
    };
    aliases_and_fields(reader, &mut table, &mut cluster);
    reader.record_config_locations("cluster", &table, keys::CONFIG, &cluster.config);
    for mut broker in table.tables(keys::BROKER, &mut reader.report) {
        let id = broker.required_spanned(broker::ID, &mut reader.report);
        let config = config(&mut broker, broker::CONFIG, Scope::Broker, &mut reader.report);
        let own: BrokerOverride = broker.section(&mut reader.report);
        broker.finish(&mut reader.report);
        if let Some(id) =
            id.filter(|id| reader.report.check(id.span, check_broker_override(&cluster, id.value)).is_some())
        {
            cluster.overrides.push(BrokerOverride { id: id.value, config, ..own });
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

/// Reads `headers`, which must fit the smallest frame together with the other properties of a message.
pub(crate) fn headers(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &TypedKey<BTreeMap<String, String>>,
) -> BTreeMap<String, String> {
    /// A header's two lengths and its type.
    const OVERHEAD_BYTES: usize = 6;
    let headers = table.value(key, &mut reader.report);
    let size = |(name, value): (&String, &String)| name.len() + with_largest_key(value).len() + OVERHEAD_BYTES;
    let problem = if headers.iter().map(size).sum::<usize>() > limits::HEADER_BYTES {
        format!("`headers` must have at most {} bytes in all", limits::HEADER_BYTES)
    } else if headers.keys().any(|name| name.len() > limits::ROUTING_KEY_BYTES) {
        format!("the name of a header must have at most {} bytes", limits::ROUTING_KEY_BYTES)
    } else {
        return headers;
    };
    reader.report.error(table.value_span(key), Problem::new(problem));
    headers
}

/// The longest text that a template can give.
fn with_largest_key(template: &str) -> String {
    template.replace("{k}", &u32::MAX.to_string())
}

/// Reports an error unless a producer has exactly one of two keys. A program may have neither.
pub(crate) fn require_destination(reader: &mut Reader, table: &Table<'_>, keys: [&'static str; 2]) {
    if !table.is_program() || table.has(rabbitmq_destination::ROUTING_KEY) || keys.iter().any(|key| table.has(*key)) {
        require_one_of(reader, table, keys, "[[producer]]");
    }
}

/// Reports an error unless the table has exactly one of two keys.
pub(crate) fn require_one_of(reader: &mut Reader, table: &Table<'_>, [first, second]: [&'static str; 2], header: &str) {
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

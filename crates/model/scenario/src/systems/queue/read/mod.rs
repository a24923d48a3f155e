//! Reads the sections that the scenarios of all queue brokers have.

pub(crate) mod clients;
pub(crate) mod topology;

use std::collections::BTreeMap;

use plan::tables::cluster::{broker, keys};
use plan::tables::queue::publisher::rabbitmq_destination;
use plan::{BrokerOverride, Machines, Problem, Selector, limits};

use crate::read::cluster::{check_broker_override, check_flaws, machines};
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
    let mut cluster = machines(reader, &mut table, default_brokers);
    check_flaws(reader, &table, &cluster.flaws, false);
    for mut own_table in table.tables(keys::BROKER, &mut reader.report) {
        let own: BrokerOverride = reader.section(&mut own_table);
        if let Some(id) = own_table.given(broker::ID, &own.id)
            && reader.report.check(id.span, check_broker_override(&cluster, own.id)).is_some()
        {
            cluster.overrides.push(own);
        }
        own_table.finish(&mut reader.report);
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

/// Checks that `headers` fit the smallest frame together with the other properties of a message.
pub(crate) fn check_headers(headers: &BTreeMap<String, String>) -> Result<(), Problem> {
    /// A header's two lengths and its type.
    const OVERHEAD_BYTES: usize = 6;
    let size = |(name, value): (&String, &String)| name.len() + with_largest_key(value).len() + OVERHEAD_BYTES;
    if headers.iter().map(size).sum::<usize>() > limits::HEADER_BYTES {
        Err(Problem::new(format!("`headers` must have at most {} bytes in all", limits::HEADER_BYTES)))
    } else if headers.keys().any(|name| name.len() > limits::ROUTING_KEY_BYTES) {
        Err(Problem::new(format!("the name of a header must have at most {} bytes", limits::ROUTING_KEY_BYTES)))
    } else {
        Ok(())
    }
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

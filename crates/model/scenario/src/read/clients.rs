//! Reads the keys that all services have.

use plan::keys::TypedKey;
use plan::tables::producer::workload;
use plan::tables::service::keys;
use plan::{Duration, Problem, Producer, Program, Rate, limits};

use super::reader::Reader;
use crate::names::rules::{check_name, check_selectable};
use crate::table::Table;
use crate::table::values::Spanned;

/// The rate in the entry of a program, whose real rate is unknown. The lowest rate adds nothing to estimates of volume.
const PROGRAM_RATE: Rate = Rate { count: 1, per: Duration::from_secs(3_600) };

/// The keys that producers, consumers and services share.
pub(crate) struct Client {
    pub(crate) name: String,
    pub(crate) count: u32,
    pub(crate) program: Option<Program>,
}

/// Reads a client's name, its node count and its program, and declares the client.
pub(crate) fn client(reader: &mut Reader, table: &mut Table<'_>) -> Client {
    let given = table.required_spanned(keys::NAME, &mut reader.report);
    let count = table.spanned(keys::COUNT, &mut reader.report);
    // A consumer may start without nodes if `add-member` faults give it some.
    let least = u32::from(given.as_ref().is_none_or(|name| !reader.names.added_nodes.contains_key(&name.value)));
    if let Some(count) = count.as_ref().filter(|count| !(least..=limits::CLIENT_NODES).contains(&count.value)) {
        reader.report.error(count.span, Problem::new(format!("`count` must be from 1 to {}", limits::CLIENT_NODES)));
    }
    let count = count.map_or(keys::COUNT.default_value(), |count| count.value.min(limits::CLIENT_NODES));
    let name = given.map(|name| declare_client(reader, name, count)).unwrap_or_default();
    let program = crate::read::program::program(reader, table, &name, count);
    Client { name, count, program }
}

pub(crate) fn declare_client(
    reader: &mut Reader,
    Spanned { value: name, span }: Spanned<String>,
    count: u32,
) -> String {
    reader.report.check(span, check_name(&name));
    reader.report.check(span, check_selectable(reader.names.dialect, &name));
    let added_nodes = reader.names.added_nodes.get(&name).copied().unwrap_or(0);
    if reader.names.clients.insert(name.clone(), count + added_nodes).is_some() {
        reader.report.error(span, Problem::new(format!("duplicate client `{name}`")));
    } else if reader.names.stubs.contains(&name) {
        reader.report.error(span, Problem::new(format!("`{name}` is the name of a stub too")));
    }
    name
}

pub(crate) fn check_topic(reader: &mut Reader, topic: &Spanned<String>) {
    let known = reader.names.check_topic(&topic.value);
    reader.report.check(topic.span, known);
}

pub(crate) fn topics(reader: &mut Reader, table: &mut Table<'_>, key: &TypedKey<Vec<String>>) -> Vec<String> {
    let topics = table.required_elements(key, &mut reader.report);
    if topics.as_ref().is_some_and(Vec::is_empty) {
        reader.report.error(table.value_span(key), Problem::new(format!("`{key}` must name at least one topic")));
    }
    let topics = topics.unwrap_or_default();
    topics.iter().for_each(|name| check_topic(reader, name));
    topics.into_iter().map(|topic| topic.value).collect()
}

/// Reads the records that a producer sends, on any kind of broker. The producer has no destination yet.
pub(crate) fn workload(reader: &mut Reader, table: &mut Table<'_>, client: Client) -> Producer {
    let Client { name, count, program } = client;
    let rate = rate(reader, table, &name).unwrap_or(PROGRAM_RATE);
    let bursts = super::bursts::read(reader, table, workload::BURSTS);
    let mut producer: Producer = table.section(&mut reader.report);
    let key = super::input::key(reader, table, &mut producer.input);
    reader.record_location(format!("producer.{name}.value"), table.value_span(workload::VALUE));
    let payload = super::input::value(reader, table, &mut producer.input);
    if producer.keys == 0 {
        reader.report.check(table.value_span(workload::KEYS), reader.dialect.check_keyless(table, &payload));
    }
    Producer { name, count, program, rate, bursts, key, payload, ..producer }
}

fn rate(reader: &mut Reader, table: &mut Table<'_>, producer: &str) -> Option<Rate> {
    let rate = if table.is_program() {
        table.optional(workload::RATE, &mut reader.report).or(Some(PROGRAM_RATE))
    } else {
        table.required(workload::RATE, &mut reader.report)
    };
    let span = table.value_span(workload::RATE);
    reader.record_location(format!("producer.{producer}.rate"), span);
    if rate.is_some_and(|rate| rate.count / (rate.per.millis() / 1_000) > limits::RATE) {
        reader.report.error(span, Problem::new(format!("`rate` must be at most {}/s", limits::RATE)));
    }
    rate
}

//! Reads the keys that all services have.

use plan::keys::TypedKey;
use plan::tables::producer::workload;
use plan::tables::service::keys;
use plan::{Problem, Producer, Program, Rate, Service, limits};

use super::reader::Reader;
use crate::names::rules::{check_name, check_selectable};
use crate::table::Table;
use crate::table::values::Spanned;

/// The keys that producers, consumers and services share.
pub(crate) struct Client {
    pub(crate) name: String,
    pub(crate) count: u32,
    pub(crate) program: Option<Program>,
}

/// Reads a client's name, its node count and its program, and declares the client.
pub(crate) fn client(reader: &mut Reader, table: &mut Table<'_>) -> Client {
    let Service { name, count, .. } = reader.section(table);
    // A consumer may start without nodes if `add-member` faults give it some.
    let least = u32::from(!reader.names.added_nodes.contains_key(&name));
    if !(least..=limits::CLIENT_NODES).contains(&count) {
        let problem = Problem::new(format!("`count` must be from 1 to {}", limits::CLIENT_NODES));
        reader.report.error(table.value_span(keys::COUNT), problem);
    }
    let count = count.min(limits::CLIENT_NODES);
    if let Some(name) = table.given(keys::NAME, &name) {
        declare_client(reader, &name, count);
    }
    let program = crate::read::program::program(reader, table, &name, count);
    Client { name, count, program }
}

pub(crate) fn declare_client(reader: &mut Reader, name: &Spanned<String>, count: u32) {
    let Spanned { value: name, span } = name.clone();
    reader.report.check(span, check_name(&name));
    reader.report.check(span, check_selectable(reader.names.dialect, &name));
    let added_nodes = reader.names.added_nodes.get(&name).copied().unwrap_or(0);
    if reader.names.clients.insert(name.clone(), count + added_nodes).is_some() {
        reader.report.error(span, Problem::new(format!("duplicate client `{name}`")));
    } else if reader.names.stubs.contains(&name) {
        reader.report.error(span, Problem::new(format!("`{name}` is the name of a stub too")));
    }
}

pub(crate) fn check_topic(reader: &mut Reader, topic: &Spanned<String>) {
    let known = reader.names.check_topic(&topic.value);
    reader.report.check(topic.span, known);
}

/// Checks the topics that a consumer lists under `key`.
pub(crate) fn check_topics(reader: &mut Reader, table: &Table<'_>, key: &TypedKey<Vec<String>>, topics: &[String]) {
    if table.gives(key) && topics.is_empty() {
        reader.report.error(table.value_span(key), Problem::new(format!("`{key}` must name at least one topic")));
    }
    for topic in table.given_elements(key, topics) {
        check_topic(reader, &topic);
    }
}

/// Reads a producer's fields and the records that it sends, on any kind of broker. Its destination is not checked yet.
pub(crate) fn workload(reader: &mut Reader, table: &mut Table<'_>, client: Client) -> Producer {
    let Client { name, count, program } = client;
    let mut producer = Producer { name, count, program, ..reader.section(table) };
    check_rate(reader, table, &producer.name, producer.rate);
    super::input::complete_key(reader, table, &mut producer);
    reader.record_location(format!("producer.{}.value", producer.name), table.value_span(workload::VALUE));
    producer.payload = super::input::value(reader, table, &mut producer.input);
    if producer.keys == 0 {
        reader.report.check(table.value_span(workload::KEYS), reader.dialect.check_keyless(table, &producer.payload));
    }
    producer
}

fn check_rate(reader: &mut Reader, table: &mut Table<'_>, producer: &str, rate: Rate) {
    // The real rate of a program is unknown. The key's default, the lowest rate, adds nothing to estimates of volume.
    if !table.is_program() {
        table.require_key(workload::RATE, &mut reader.report);
    }
    let span = table.value_span(workload::RATE);
    reader.record_location(format!("producer.{producer}.rate"), span);
    if rate.count / (rate.per.millis() / 1_000) > limits::RATE {
        reader.report.error(span, Problem::new(format!("`rate` must be at most {}/s", limits::RATE)));
    }
}

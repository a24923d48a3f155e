//! Reads what a producer sends beside its keys and values: headers, properties and the type of a JMS message.

use std::collections::BTreeMap;

use plan::diagnostic::unknown;
use plan::input::{Format, HistoryPosition, Input, Placeholders};
use plan::tables::producer::{kafka, workload};
use plan::tables::queue::publisher;
use plan::{IDENTITY_HEADER, Problem};

use super::varies_by_record;
use crate::read::placeholders::check_placeholders;
use crate::read::reader::Reader;
use crate::syntax::span::Span;
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::Read;

/// Reads the `headers` of a Kafka producer.
pub(crate) fn kafka_headers(reader: &mut Reader, table: &mut Table<'_>, input: &mut Option<Input>) {
    let headers = templates(table, kafka::HEADERS.name(), check_header, &mut reader.report);
    if !headers.is_empty() {
        input.get_or_insert_default().headers = headers;
    }
}

pub(super) fn check_header(name: &str) -> Result<(), Problem> {
    if [IDENTITY_HEADER, HistoryPosition::HEADER].contains(&name) {
        return Err(Problem::new(format!("the header `{name}` is reserved for a record's origin")));
    }
    Ok(())
}

pub(super) fn check_property(name: &str, names: &[&str]) -> Result<(), Problem> {
    match name {
        _ if names.contains(&name) => Ok(()),
        "message_id" => {
            Err(Problem::with_help("`message_id` identifies a message for the oracles", "use `correlation_id`"))
        }
        _ => Err(unknown("property", name, names.iter().copied())),
    }
}

/// Checks the template of one of a queue producer's `headers`.
pub(crate) fn check_queue_header(reader: &mut Reader, input: &mut Option<Input>, template: &str, span: Span) {
    check_placeholders(template, span, &[&["k"][..], &Placeholders::NAMES].concat(), &mut reader.report);
    if varies_by_record(template) {
        input.get_or_insert_default();
    }
}

/// Reads `properties`, which may have these names.
pub(crate) fn properties(reader: &mut Reader, table: &mut Table<'_>, input: &mut Option<Input>, names: &[&str]) {
    let key = publisher::keys::PROPERTIES.name();
    let properties = templates(table, key, |name| check_property(name, names), &mut reader.report);
    let messages = input.iter().flat_map(|input| input.histories.iter().flatten());
    for name in messages.flat_map(|message| message.properties.keys()) {
        reader.report.check(table.value_span(workload::HISTORIES), check_property(name, names));
    }
    if !properties.is_empty() {
        input.get_or_insert_default().properties = properties;
    }
}

/// Reads `message_type`, after the producer's `format`.
pub(crate) fn message_type(reader: &mut Reader, table: &mut Table<'_>, input: &mut Option<Input>) {
    let is_text =
        table.one_of(publisher::activemq::MESSAGE_TYPE, &[("bytes", false), ("text", true)], &mut reader.report);
    if is_text == Some(true) {
        let input = input.get_or_insert_default();
        input.is_text_message = true;
        if input.format != Format::Text {
            let message = format!("a text message cannot have format = \"{}\"", input.format.name());
            reader.report.error(table.value_span(publisher::activemq::MESSAGE_TYPE), Problem::new(message));
        }
    }
}

pub(super) fn templates(
    table: &mut Table<'_>,
    key: &'static str,
    check_name: impl Fn(&str) -> Result<(), Problem>,
    report: &mut Report,
) -> BTreeMap<String, String> {
    let table = table.entry(key).and_then(|entry| Table::open(&entry.item, format!("`{key}`"), report));
    let templates = table.iter().flat_map(Table::all).filter_map(|entry| {
        report.check(entry.span, check_name(&entry.key))?;
        let template = String::read(&entry.item, report)?;
        check_placeholders(&template, entry.item.span, &Placeholders::NAMES_WITH_KEY, report);
        Some((entry.key.clone(), template))
    });
    templates.collect()
}

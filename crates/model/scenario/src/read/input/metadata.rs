//! Reads what a producer sends beside its keys and values: headers, properties and the type of a JMS message.

use std::collections::BTreeMap;

use plan::diagnostic::unknown;
use plan::input::{Format, Input, Placeholders};
use plan::keys::{Custom, TypedKey};
use plan::tables::producer::kafka;
use plan::tables::queue::publisher;
use plan::{IDENTITY_HEADER, Problem};

use super::varies_by_record;
use crate::read::placeholders::check_placeholders;
use crate::read::reader::Reader;
use crate::syntax::span::Span;
use crate::table::Table;
use crate::table::values::Read;

/// Reads the `headers` of a Kafka producer.
pub(crate) fn kafka_headers(reader: &mut Reader, table: &mut Table<'_>, input: &mut Option<Input>) {
    let headers = templates(reader, table, kafka::HEADERS, |name| match name {
        IDENTITY_HEADER => Err(Problem::new(format!("the header `{name}` is reserved for a record's origin"))),
        _ => Ok(()),
    });
    if !headers.is_empty() {
        input.get_or_insert_default().headers = headers;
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
    let properties = templates(reader, table, publisher::keys::PROPERTIES, |name| match name {
        _ if names.contains(&name) => Ok(()),
        "message_id" => {
            Err(Problem::with_help("`message_id` identifies a message for the oracles", "use `correlation_id`"))
        }
        _ => Err(unknown("property", name, names.iter().copied())),
    });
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

fn templates(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &TypedKey<Custom>,
    check_name: impl Fn(&str) -> Result<(), Problem>,
) -> BTreeMap<String, String> {
    let report = &mut reader.report;
    let table = table.entry(key).and_then(|entry| Table::open(&entry.item, format!("`{key}`"), report));
    let templates = table.iter().flat_map(Table::all).filter_map(|entry| {
        report.check(entry.span, check_name(&entry.key))?;
        let template = String::read(&entry.item, report)?;
        check_placeholders(&template, entry.item.span, &Placeholders::NAMES_WITH_KEY, report);
        Some((entry.key.clone(), template))
    });
    templates.collect()
}

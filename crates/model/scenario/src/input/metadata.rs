//! Reads what a producer sends beside its keys and values: headers, properties and the type of a JMS message.

use std::collections::BTreeMap;

use plan::IDENTITY_HEADER;
use plan::input::{Format, Placeholders};

use super::{input_of, varies_by_record};
use crate::Problem;
use crate::diagnostic::unknown;
use crate::queue::read::choice;
use crate::read::Reader;
use crate::read::clients::check_placeholders;
use crate::report::Span;
use crate::table::{Read, Table};

/// Reads the `headers` of a Kafka producer.
pub(crate) fn kafka_headers(reader: &mut Reader, table: &mut Table<'_>, producer: &str) {
    let headers = templates(reader, table, "headers", |name| match name {
        IDENTITY_HEADER => Err(Problem::new(format!("the header `{name}` is reserved for a record's origin"))),
        _ => Ok(()),
    });
    if !headers.is_empty() {
        input_of(reader, producer).headers = headers;
    }
}

/// Checks the template of one of a queue producer's `headers`.
pub(crate) fn check_queue_header(reader: &mut Reader, producer: &str, template: &str, span: Span) {
    check_placeholders(template, span, &[&["k"][..], &Placeholders::NAMES].concat(), &mut reader.report);
    if varies_by_record(template) {
        input_of(reader, producer);
    }
}

/// Reads `properties`, which may have these names.
pub(crate) fn properties(reader: &mut Reader, table: &mut Table<'_>, producer: &str, names: &[&str]) {
    let properties = templates(reader, table, "properties", |name| match name {
        _ if names.contains(&name) => Ok(()),
        "message_id" => {
            Err(Problem::with_help("`message_id` identifies a message for the oracles", "use `correlation_id`"))
        }
        _ => Err(unknown("property", name, names.iter().copied())),
    });
    if !properties.is_empty() {
        input_of(reader, producer).properties = properties;
    }
}

/// Reads `message_type`, after the producer's `format`.
pub(crate) fn message_type(reader: &mut Reader, table: &mut Table<'_>, producer: &str) {
    if choice(reader, table, "message_type", &[("bytes", false), ("text", true)]) {
        let input = input_of(reader, producer);
        input.is_text_message = true;
        if input.format != Format::Text {
            let message = format!("a text message cannot have format = \"{}\"", input.format.name());
            reader.report.error(table.value_span("message_type"), Problem::new(message));
        }
    }
}

fn templates(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &'static str,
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

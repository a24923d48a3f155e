//! Reads the `histories` of a producer.

use plan::Problem;
use plan::input::{HistoryMessage, Placeholders};
use plan::tables::producer::{kafka, workload};
use plan::tables::queue::publisher;

use super::metadata::{check_header, templates};
use crate::read::placeholders::check_placeholders;
use crate::syntax::document::{Item, Node};
use crate::table::Table;
use crate::table::report::Report;

/// Empty without the key. The names of properties are checked with those of the producer.
pub(super) fn histories(producer: &mut Table<'_>, report: &mut Report) -> Vec<Vec<HistoryMessage>> {
    let Some(entry) = producer.entry(workload::HISTORIES) else { return Vec::new() };
    let has_keys = producer.declaration(report.system, kafka::KEY_FORMAT.name()).is_some();
    let mut histories = Vec::new();
    for history in elements(&entry.item, report) {
        let messages = elements(history, report);
        histories.push(messages.iter().filter_map(|item| message(item, has_keys, report)).collect());
    }
    histories
}

fn elements<'d>(list: &'d Item, report: &mut Report) -> &'d [Item] {
    if let Node::Array(items) = &list.node
        && !items.is_empty()
    {
        return items;
    }
    let help = r#"write for example histories = [[{ value = "created o-{n}" }, { value = "paid o-{n}" }]]"#;
    report.error(list.span, Problem::with_help("`histories` needs lists of messages, and none may be empty", help));
    &[]
}

/// A broker has either keys or properties.
fn message(item: &Item, has_keys: bool, report: &mut Report) -> Option<HistoryMessage> {
    let mut table = Table::open(item, "a message of `histories`", report)?;
    let mut message = HistoryMessage::default();
    let value = table.required::<String>("value", report);
    message.headers = templates(&mut table, kafka::HEADERS.name(), check_header, report);
    if has_keys {
        message.key = table.optional::<String>("key", report);
    } else {
        message.properties = templates(&mut table, publisher::keys::PROPERTIES.name(), |_| Ok(()), report);
    }
    if let Some(key) = &message.key {
        check_placeholders(key, table.value_span("key"), &Placeholders::NAMES, report);
    }
    if let Some(value) = &value {
        check_placeholders(value, table.value_span("value"), &Placeholders::NAMES_WITH_KEY, report);
    }
    table.finish(report);
    message.value = value?;
    Some(message)
}

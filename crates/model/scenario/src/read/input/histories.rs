//! Reads the `histories` of a producer.

use plan::Problem;
use plan::input::{HistoryMessage, Placeholders};
use plan::tables::producer::{kafka, workload};
use plan::tables::queue::publisher::{self, rabbitmq_destination};

use super::metadata::{check_header, templates};
use crate::read::placeholders::check_placeholders;
use crate::syntax::document::{Item, Node};
use crate::table::Table;
use crate::table::report::Report;

/// The limit of a short string in AMQP 0-9-1.
const MAX_ROUTING_KEY_BYTES: usize = 255;

/// The meaning of a message's `key`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum KeyKind {
    /// The template of a Kafka record's key. Such a record has no properties.
    Record,
    /// The routing key with which the message is published to the producer's exchange.
    Routing,
    None,
}

/// Empty without the key. The names of properties are checked with those of the producer.
pub(super) fn histories(producer: &mut Table<'_>, report: &mut Report) -> Vec<Vec<HistoryMessage>> {
    let Some(entry) = producer.entry(workload::HISTORIES) else { return Vec::new() };
    let kind = if producer.declaration(report.system, kafka::KEY_FORMAT.name()).is_some() {
        KeyKind::Record
    } else if producer.has(rabbitmq_destination::EXCHANGE) {
        KeyKind::Routing
    } else {
        KeyKind::None
    };
    let mut histories = Vec::new();
    for history in elements(&entry.item, report) {
        let messages = elements(history, report);
        histories.push(messages.iter().filter_map(|item| message(item, kind, report)).collect());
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

fn message(item: &Item, kind: KeyKind, report: &mut Report) -> Option<HistoryMessage> {
    let mut table = Table::open(item, "a message of `histories`", report)?;
    let mut message = HistoryMessage::default();
    let value = table.required::<String>("value", report);
    message.headers = templates(&mut table, kafka::HEADERS.name(), check_header, report);
    if kind != KeyKind::None {
        message.key = table.optional::<String>("key", report);
    }
    if kind != KeyKind::Record {
        message.properties = templates(&mut table, publisher::keys::PROPERTIES.name(), |_| Ok(()), report);
    }
    if let Some(key) = &message.key {
        let span = table.value_span("key");
        if kind == KeyKind::Record {
            check_placeholders(key, span, &Placeholders::NAMES, report);
        } else if key.len() > MAX_ROUTING_KEY_BYTES || key.contains('{') {
            let problem =
                format!("a routing key in `histories` has at most {MAX_ROUTING_KEY_BYTES} bytes, and no `{{`");
            report.error(span, Problem::new(problem));
        }
    }
    if let Some(value) = &value {
        check_placeholders(value, table.value_span("value"), &Placeholders::NAMES_WITH_KEY, report);
    }
    table.finish(report);
    message.value = value?;
    Some(message)
}

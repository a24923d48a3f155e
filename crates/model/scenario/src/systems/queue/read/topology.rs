//! Reads `[[queue]]`, `[[exchange]]` and `[[binding]]`.

use std::collections::BTreeMap;

use plan::tables::queue::routing::STANDARD_EXCHANGES;
use plan::tables::queue::topology::{binding, exchange, queue, rabbitmq_queue};
use plan::{Binding, Exchange, ExchangeType, Problem, Queue, limits};

use super::{check_headers, check_short_string, require_one_of};
use crate::read::reader::Reader;
use crate::table::Table;
use crate::table::values::Spanned;

/// Reads and checks the keys of `[[queue]]` that depend on the kind of broker.
pub(crate) type QueueReader<'a> = dyn Fn(&mut Reader, &mut Table<'_>, &mut Queue) + 'a;

/// The tables under `key`, up to the limit on their number.
pub(crate) fn tables<'d>(reader: &mut Reader, root: &mut Table<'d>, key: &'static str) -> Vec<Table<'d>> {
    let plural = key.strip_suffix('y').map_or_else(|| format!("{key}s"), |stem| format!("{stem}ies"));
    root.limited_tables(key, &plural, limits::QUEUES, &mut reader.report)
}

fn check_declared_name(reader: &mut Reader, name: &Spanned<String>) {
    reader.report.check(name.span, reader.names.dialect.check_destination_name(&name.value));
    if let Some((vhost, local)) = reader.names.split_vhost(&name.value) {
        let message = format!("`{}` stands for `{local}` in the virtual host `{vhost}`", name.value);
        let help =
            "the tables belong to the default virtual host: declare it in `definitions`, or let a program declare it";
        reader.report.error(name.span, Problem::with_help(message, help));
    }
    if name.value.starts_with("amq.") {
        let help = "choose another name; the standard exchanges such as amq.topic need no declaration";
        reader.report.error(name.span, Problem::with_help("the prefix `amq.` is reserved for the broker", help));
    }
}

pub(crate) fn exchanges(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Exchange> {
    let (mut exchanges, mut alternates) = (Vec::new(), Vec::new());
    for mut table in tables(reader, root, "exchange") {
        let exchange: Exchange = reader.section(&mut table);
        let name = table.given(exchange::NAME, &exchange.name);
        if let Some(alternate) = &exchange.alternate {
            alternates.push(Spanned { value: alternate.clone(), span: table.value_span(exchange::ALTERNATE) });
        }
        table.finish(&mut reader.report);
        let Some(name) = name else { continue };
        check_declared_name(reader, &name);
        if reader.names.exchanges.insert(name.value, exchange.exchange_type).is_some() {
            reader.report.error(name.span, Problem::new(format!("duplicate exchange `{}`", exchange.name)));
        }
        exchanges.push(exchange);
    }
    reader.names.exchanges.extend(STANDARD_EXCHANGES.map(|(name, exchange_type)| (name.to_owned(), exchange_type)));
    for alternate in alternates {
        reader.report.check(alternate.span, reader.names.check_exchange(&alternate.value));
    }
    exchanges
}

pub(crate) fn queues(reader: &mut Reader, root: &mut Table<'_>, read_rest: &QueueReader<'_>) -> Vec<Queue> {
    let mut queues = Vec::new();
    for mut table in tables(reader, root, "queue") {
        let mut queue = queue(reader, &mut table);
        if let Some(name) = table.given(queue::NAME, &queue.name) {
            check_declared_name(reader, &name);
            if !reader.names.queues.insert(name.value) {
                reader.report.error(name.span, Problem::new(format!("duplicate queue `{}`", queue.name)));
            }
        }
        read_rest(reader, &mut table, &mut queue);
        table.finish(&mut reader.report);
        queues.push(queue);
    }
    queues
}

/// The keys with which the help for an unknown key of a queue begins.
const QUEUE_KEYS_FIRST_IN_HELP: &[&str] = &[
    rabbitmq_queue::TYPE.name(),
    rabbitmq_queue::AUTO_DELETE.name(),
    rabbitmq_queue::EXCLUSIVE.name(),
    rabbitmq_queue::DURABLE.name(),
    rabbitmq_queue::OWNER.name(),
];

fn queue(reader: &mut Reader, table: &mut Table<'_>) -> Queue {
    table.list_first(QUEUE_KEYS_FIRST_IN_HELP);
    let mut queue: Queue = reader.section(table);
    reader.record_location(format!("queue.{}", queue.name), table.span);
    if !table.gives(rabbitmq_queue::DURABLE) {
        queue.durable = !queue.exclusive;
    }
    let report = &mut reader.report;
    report.check(table.value_span(rabbitmq_queue::LEADER), reader.names.check_broker(queue.leader));
    if queue.exclusive && !table.has(rabbitmq_queue::OWNER) {
        let help = "write owner = \"CONSUMER\", the consumer whose connection the queue belongs to";
        report.error(
            table.value_span(rabbitmq_queue::EXCLUSIVE),
            Problem::with_help("an exclusive queue needs an `owner`", help),
        );
    }
    if table.has(rabbitmq_queue::OWNER) && table.has(rabbitmq_queue::LEADER) {
        let help =
            "the owner declares the queue through the broker that it is connected to: write `brokers` in [[consumer]]";
        report.error(
            table.key_span(rabbitmq_queue::LEADER),
            Problem::with_help("`owner` and `leader` are mutually exclusive", help),
        );
    }
    if queue.owner.is_some() {
        reader.names.owner_spans.insert(queue.name.clone(), table.value_span(rabbitmq_queue::OWNER));
    }
    queue
}

pub(crate) fn bindings(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Binding> {
    let mut bindings = Vec::new();
    for mut table in tables(reader, root, "binding") {
        match binding(reader, &mut table) {
            Some(binding) if bindings.contains(&binding) => {
                reader.report.error(table.span, Problem::new("duplicate binding"));
            }
            binding => bindings.extend(binding),
        }
        table.finish(&mut reader.report);
    }
    bindings
}

fn check_binding_headers(headers: &BTreeMap<String, String>, exchange_type: ExchangeType) -> Result<(), Problem> {
    if !headers.is_empty() && exchange_type != ExchangeType::Headers {
        let help = "leave them out, or write type = \"headers\" in [[exchange]]";
        return Err(Problem::with_help(format!("a {} exchange ignores `headers`", exchange_type.name()), help));
    }
    if let Some(mode) = headers.get("x-match").filter(|mode| !matches!(mode.as_str(), "all" | "any")) {
        return Err(Problem::new(format!("`x-match` must be \"all\" or \"any\", not `{mode}`")));
    }
    match headers.keys().find(|name| name.starts_with("x-") && *name != "x-match") {
        Some(name) => Err(Problem::with_help(
            format!("a headers exchange does not compare `{name}`"),
            "choose a name that does not begin with `x-`",
        )),
        None => Ok(()),
    }
}

fn binding(reader: &mut Reader, table: &mut Table<'_>) -> Option<Binding> {
    let fields: Binding = reader.section(table);
    let (names, report) = (&reader.names, &mut reader.report);
    let exchange = table.given(binding::EXCHANGE, &fields.exchange);
    let exchange_type = exchange.as_ref().and_then(|it| report.check(it.span, names.check_exchange(&it.value)));
    let queue = table.spanned(binding::QUEUE, report);
    if let Some(queue) = &queue {
        report.check(queue.span, names.check_queue(&queue.value));
    }
    let to_exchange = table.spanned(binding::TO_EXCHANGE, report);
    if let Some(destination) = &to_exchange {
        report.check(destination.span, names.check_exchange(&destination.value));
    }
    report.check(table.value_span(binding::ROUTING_KEY), check_short_string("routing_key", &fields.routing_key));
    require_one_of(reader, table, [binding::QUEUE.name(), binding::TO_EXCHANGE.name()], "[[binding]]");
    table.check(binding::HEADERS, check_headers(&fields.headers), &mut reader.report);
    if let Some(exchange_type) = exchange_type {
        reader.report.check(table.value_span(binding::HEADERS), check_binding_headers(&fields.headers, exchange_type));
    }
    exchange?;
    Some(Binding { to_exchange: queue.is_none(), destination: queue.or(to_exchange)?.value, ..fields })
}

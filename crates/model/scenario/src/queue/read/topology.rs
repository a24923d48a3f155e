//! Reads `[[queue]]`, `[[exchange]]` and `[[binding]]`.

use std::collections::BTreeMap;

use super::{check_short_string, choice, headers, require_one_of};
use crate::queue::routing::STANDARD_EXCHANGES;
use crate::read::Reader;
use crate::read::clients::check_name;
use crate::table::{Spanned, Table};
use crate::{Binding, Exchange, ExchangeType, Problem, Queue, QueueType, limits};

/// Reads and checks the keys of `[[queue]]` that depend on the kind of broker.
pub(crate) type QueueReader<'a> = dyn Fn(&mut Reader, &mut Table<'_>, &mut Queue) + 'a;

/// The tables under `key`, up to the limit on their number.
pub(crate) fn tables<'d>(reader: &mut Reader, root: &mut Table<'d>, key: &'static str) -> Vec<Table<'d>> {
    let mut tables = root.tables(key, &mut reader.report);
    if let Some(first) = tables.get(limits::QUEUES) {
        let plural = key.strip_suffix('y').map_or_else(|| format!("{key}s"), |stem| format!("{stem}ies"));
        let message = format!("there are {} {plural}, and the limit is {}", tables.len(), limits::QUEUES);
        reader.report.error(first.span, Problem::new(message));
    }
    tables.truncate(limits::QUEUES);
    tables
}

fn name(reader: &mut Reader, table: &mut Table<'_>, check: fn(&str) -> Result<(), Problem>) -> Option<Spanned<String>> {
    let name = table.required::<Spanned<String>>("name", &mut reader.report)?;
    reader.report.check(name.span, check(&name.value));
    if name.value.starts_with("amq.") {
        let help = "choose another name; the standard exchanges such as amq.topic need no declaration";
        reader.report.error(name.span, Problem::with_help("the prefix `amq.` is reserved for the broker", help));
    }
    Some(name)
}

/// AMQP permits colons, and MassTransit names its exchanges `Namespace:Type`.
fn check_exchange_name(name: &str) -> Result<(), Problem> {
    check_name(&name.replace(':', "_")).map_err(|_| {
        let max = limits::NAME_LENGTH;
        Problem::new(format!(
            "invalid name `{name}`: use letters, digits, `.`, `:`, `_` and `-`, at most {max} characters"
        ))
    })
}

pub(crate) fn exchanges(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Exchange> {
    let (mut exchanges, mut alternates) = (Vec::new(), Vec::new());
    for mut table in tables(reader, root, "exchange") {
        let name = name(reader, &mut table, check_exchange_name);
        let exchange_type = choice(reader, &mut table, "type", ExchangeType::ALL);
        let alternate = table.optional::<Spanned<String>>("alternate", &mut reader.report);
        table.finish(&mut reader.report);
        alternates.extend(alternate.clone());
        let Some(Spanned { value: name, span }) = name else { continue };
        if reader.names.exchanges.insert(name.clone(), exchange_type).is_some() {
            reader.report.error(span, Problem::new(format!("duplicate exchange `{name}`")));
        }
        exchanges.push(Exchange { name, exchange_type, alternate: alternate.map(|it| it.value) });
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
        let name = name(reader, &mut table, check_name);
        if let Some(name) = name.as_ref().filter(|name| !reader.names.queues.insert(name.value.clone())) {
            reader.report.error(name.span, Problem::new(format!("duplicate queue `{}`", name.value)));
        }
        let mut queue = queue(reader, &mut table, name.map(|name| name.value).unwrap_or_default());
        read_rest(reader, &mut table, &mut queue);
        table.finish(&mut reader.report);
        queues.push(queue);
    }
    queues
}

fn queue(reader: &mut Reader, table: &mut Table<'_>, name: String) -> Queue {
    reader.record_location(format!("queue.{name}"), table.span);
    let queue_type = choice(reader, table, "type", &QueueType::NAMES);
    let report = &mut reader.report;
    let exclusive = table.optional("exclusive", report).unwrap_or(false);
    let durable = table.optional("durable", report).unwrap_or(!exclusive);
    let auto_delete = table.optional("auto_delete", report).unwrap_or(false);
    let owner = table.optional::<Spanned<String>>("owner", report);
    let leader = table.optional("leader", report).unwrap_or(1);
    report.check(table.value_span("leader"), reader.names.check_broker(leader));
    if exclusive && !table.has("owner") {
        let help = "write owner = \"CONSUMER\", the consumer whose connection the queue belongs to";
        report.error(table.value_span("exclusive"), Problem::with_help("an exclusive queue needs an `owner`", help));
    }
    if table.has("owner") && table.has("leader") {
        let help =
            "the owner declares the queue through the broker that it is connected to: write `brokers` in [[consumer]]";
        report.error(table.key_span("leader"), Problem::with_help("`owner` and `leader` are mutually exclusive", help));
    }
    if let Some(owner) = &owner {
        reader.names.owner_spans.insert(name.clone(), owner.span);
    }
    let owner = owner.map(|owner| owner.value);
    Queue { name, queue_type, durable, auto_delete, exclusive, owner, leader, arguments: BTreeMap::new() }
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

fn binding(reader: &mut Reader, table: &mut Table<'_>) -> Option<Binding> {
    let (names, report) = (&reader.names, &mut reader.report);
    let exchange = table.required::<Spanned<String>>("exchange", report);
    let exchange_type = exchange.as_ref().and_then(|it| report.check(it.span, names.check_exchange(&it.value)));
    let queue = table.optional::<Spanned<String>>("queue", report);
    if let Some(queue) = &queue {
        report.check(queue.span, names.check_queue(&queue.value));
    }
    let to_exchange = table.optional::<Spanned<String>>("to_exchange", report);
    if let Some(destination) = &to_exchange {
        report.check(destination.span, names.check_exchange(&destination.value));
    }
    let routing_key: String = table.optional("routing_key", report).unwrap_or_default();
    report.check(table.value_span("routing_key"), check_short_string("routing_key", &routing_key));
    require_one_of(reader, table, ["queue", "to_exchange"], "[[binding]]");
    let headers = headers(reader, table);
    if let Some(exchange_type) = exchange_type {
        reader.report.check(table.value_span("headers"), check_binding_headers(&headers, exchange_type));
    }
    Some(Binding {
        exchange: exchange?.value,
        to_exchange: queue.is_none(),
        destination: queue.or(to_exchange)?.value,
        routing_key,
        headers,
    })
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

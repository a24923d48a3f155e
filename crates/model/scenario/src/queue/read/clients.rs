//! Reads the producers and consumers of a queue broker.

use super::{check_short_string, choice, headers, require_destination, with_largest_key};
use crate::document::{Item, Node};
use crate::read::clients::{Workload, check_placeholders, client, workload};
use crate::read::cluster::restart;
use crate::read::{Reader, failures};
use crate::report::Report;
use crate::settings::Scope;
use crate::table::{Read, Spanned, Table, report_wrong_type};
use crate::{
    Ack, Commit, Config, Consumer, Duration, Failures, Problem, Producer, Publisher, Queue, Queueing, Ratio,
    Subscriber, limits,
};

/// The properties of a message in AMQP 0-9-1 that a producer may set.
const PROPERTIES: [&str; 6] = ["content_type", "content_encoding", "type", "reply_to", "correlation_id", "app_id"];
const DEFAULT_PREFETCH: u16 = 10;
pub(crate) const SECOND: Duration = Duration::from_secs(1);
pub(crate) const MILLISECOND: Duration = Duration::from_millis(1);
/// AMQP sends the heartbeat timeout as 16 bits of seconds.
pub(crate) const MAX_HEARTBEAT: Duration = Duration::from_secs(u16::MAX as u64);

/// Reads `[[producer]]` and `[[consumer]]`, and adds their options to `queueing`.
pub(crate) fn services(
    reader: &mut Reader,
    root: &mut Table<'_>,
    queueing: &mut Queueing,
) -> (Vec<Producer>, Vec<Consumer>) {
    let tables = root.tables("producer", &mut reader.report);
    let (producers, publishers) = tables.into_iter().filter_map(|table| producer(reader, table)).unzip();
    let tables = root.tables("consumer", &mut reader.report);
    let (consumers, subscribers): (Vec<_>, _) = tables.into_iter().map(|table| consumer(reader, table)).unzip();
    (queueing.publishers, queueing.subscribers) = (publishers, subscribers);
    for queue in &queueing.queues {
        if let (Some(owner), Some(span)) = (&queue.owner, reader.names.owner_spans.get(&queue.name)) {
            let result = check_owner(reader, queue, owner, &consumers);
            reader.report.check(*span, result);
        }
    }
    (producers, consumers)
}

fn producer(reader: &mut Reader, mut table: Table<'_>) -> Option<(Producer, Publisher)> {
    let (name, count) = client(reader, &mut table);
    let (exchange, routing_key) = destination(reader, &mut table, &name);
    let workload = workload(reader, &mut table, &name);
    let mut switch = |key| table.optional(key, &mut reader.report).unwrap_or(true);
    let [confirms, persistent, mandatory, resends] =
        ["confirms", "persistent", "mandatory", "resends"].map(&mut switch);
    crate::input::properties(reader, &mut table, &name, &PROPERTIES);
    let headers = headers(reader, &mut table);
    for (header, value) in &headers {
        crate::input::check_queue_header(reader, &name, value, table.value_span("headers"));
        if header == "CC" || header == "BCC" {
            let message = format!("the header `{header}` lists further routing keys, which is not supported");
            reader.report.error(table.value_span("headers"), Problem::with_help(message, "add a [[binding]] instead"));
        }
    }
    let publisher = Publisher {
        name: name.clone(),
        exchange,
        routing_key,
        confirms,
        persistent,
        mandatory,
        headers,
        priority: integer(reader, &mut table, "priority", (0, u8::MAX.into())).map(|it| it as u8),
        expiration: time(reader, &mut table, "expiration", MILLISECOND, limits::TIME_TO_LIVE),
        brokers: brokers(reader, &mut table),
        heartbeat: time(reader, &mut table, "heartbeat", SECOND, MAX_HEARTBEAT),
    };
    table.finish(&mut reader.report);
    Some((finish_producer(&publisher, count, workload?, resends), publisher))
}

pub(crate) fn finish_producer(publisher: &Publisher, count: u32, workload: Workload, resends: bool) -> Producer {
    let Workload { rate, keys, key, payload } = workload;
    let topic = if publisher.exchange.is_empty() { &publisher.routing_key } else { &publisher.exchange }.clone();
    let (name, config) = (publisher.name.clone(), Config::new(Scope::Producer));
    Producer { name, count, topic, direct: None, rate, keys, key, payload, transactions: None, resends, config }
}

/// Reads a producer's exchange and routing key.
fn destination(reader: &mut Reader, table: &mut Table<'_>, producer: &str) -> (String, String) {
    // Kafka's key gets an error of its own, which names these two.
    if !table.has("topic") {
        require_destination(reader, table, ["queue", "exchange"]);
    }
    let key = ["routing_key", "exchange"].into_iter().find(|key| table.has(key)).unwrap_or("queue");
    reader.record_location(format!("producer.{producer}"), table.value_span(key));
    let (names, report) = (&reader.names, &mut reader.report);
    let queue = table.optional::<Spanned<String>>("queue", report);
    let exchange = table.optional::<Spanned<String>>("exchange", report);
    let routing_key: String = table.optional("routing_key", report).unwrap_or_default();
    if let Some(queue) = queue {
        report.check(queue.span, names.check_any_queue(&queue.value));
        if table.has("routing_key") && !table.has("exchange") {
            let help = "with `queue`, the routing key is the queue's name";
            report.error(table.key_span("routing_key"), Problem::with_help("`routing_key` requires `exchange`", help));
        }
        return (String::new(), queue.value);
    }
    let Some(exchange) = exchange else { return Default::default() };
    // A program may declare the exchange. Until then, the producer's channel is closed and it tries again.
    if !names.has_programs || exchange.value.is_empty() {
        report.check(exchange.span, names.check_exchange(&exchange.value));
    }
    let span = table.value_span("routing_key");
    check_placeholders(&routing_key, span, &["k"], report);
    report.check(span, check_short_string("routing_key", &with_largest_key(&routing_key)));
    (exchange.value, routing_key)
}

/// Reads a consumer's name and node count, and declares the consumer.
pub(crate) fn start_consumer(reader: &mut Reader, table: &mut Table<'_>) -> (String, u32) {
    let (name, count) = client(reader, table);
    reader.names.members.insert(name.clone());
    reader.record_location(format!("consumer.{name}"), table.span);
    for key in ["fails", "on_failure"].into_iter().filter(|key| table.has(key)) {
        reader.record_location(format!("consumer.{name}.{key}"), table.value_span(key));
    }
    (name, count)
}

fn consumer(reader: &mut Reader, mut table: Table<'_>) -> (Consumer, Subscriber) {
    let (name, count) = start_consumer(reader, &mut table);
    let topics = queues(reader, &mut table);
    let (fails, on_failure) = failures::of_queues(reader, &mut table, &name, &topics);
    let subscriber = Subscriber {
        name: name.clone(),
        prefetch: integer(reader, &mut table, "prefetch", (0, u16::MAX.into()))
            .map_or(DEFAULT_PREFETCH, |it| it as u16),
        ack: choice(reader, &mut table, "ack", &Ack::NAMES),
        fails,
        on_failure,
        priority: integer(reader, &mut table, "priority", (i32::MIN.into(), i32::MAX.into())).map(|it| it as i32),
        brokers: brokers(reader, &mut table),
        heartbeat: time(reader, &mut table, "heartbeat", SECOND, MAX_HEARTBEAT),
    };
    (finish_consumer(reader, table, name, count, topics), subscriber)
}

/// Reads `process` and `restart`, and finishes the table.
pub(crate) fn finish_consumer(
    reader: &mut Reader,
    mut table: Table<'_>,
    name: String,
    count: u32,
    topics: Vec<String>,
) -> Consumer {
    let restart = reader.program(&name).map(|it| it.restart).or_else(|| restart(reader, &mut table, Consumer::RESTART));
    let consumer = Consumer {
        name,
        count,
        group: None,
        topics,
        pattern: None,
        process: table.optional("process", &mut reader.report).unwrap_or_default(),
        commit: Commit::None,
        restart,
        output: None,
        config: Config::new(Scope::Consumer),
    };
    table.finish(&mut reader.report);
    consumer
}

pub(crate) fn queues(reader: &mut Reader, table: &mut Table<'_>) -> Vec<String> {
    // Kafka's key gets an error of its own, which names this one. A program may declare its queues itself.
    let given: Option<Vec<Spanned<String>>> = match table.has("topics") || table.is_program() {
        true => table.optional("queues", &mut reader.report),
        false => table.required("queues", &mut reader.report),
    };
    if given.as_ref().is_some_and(Vec::is_empty) {
        reader.report.error(table.value_span("queues"), Problem::new("`queues` must name at least one queue"));
    }
    let mut queues = Vec::new();
    for Spanned { value: queue, span } in given.unwrap_or_default() {
        if queues.contains(&queue) {
            reader.report.error(span, Problem::new(format!("duplicate queue `{queue}`")));
            continue;
        }
        let result = reader.names.check_declared_queue(&queue, "write `topics` instead of `queues`");
        let result = if table.is_program() { reader.names.or_undeclared(&queue, result) } else { result };
        queues.extend(reader.report.check(span, result).map(|()| queue));
    }
    queues
}

/// Checks that the owner consumes from the queue, and that no other connection needs an exclusive queue.
fn check_owner(reader: &Reader, queue: &Queue, owner: &str, consumers: &[Consumer]) -> Result<(), Problem> {
    reader.names.check_consumer(owner)?;
    let name = &queue.name;
    let readers = || consumers.iter().filter(|consumer| consumer.topics.contains(name));
    if !readers().any(|consumer| consumer.name == owner) {
        let help = format!("add \"{name}\" to its `queues`");
        return Err(Problem::with_help(format!("`{owner}` does not consume from `{name}`"), help));
    }
    let nodes: u64 = readers().filter_map(|it| reader.names.clients.get(&it.name)).map(|it| u64::from(*it)).sum();
    if queue.exclusive && nodes > 1 {
        let message = format!("`{name}` is exclusive to one connection, and {nodes} nodes consume from it");
        return Err(Problem::with_help(message, "give each node a [[consumer]] and a [[queue]] of its own"));
    }
    Ok(())
}

pub(crate) fn brokers(reader: &mut Reader, table: &mut Table<'_>) -> Vec<u32> {
    let Some(given) = table.optional::<Vec<Spanned<u32>>>("brokers", &mut reader.report) else { return Vec::new() };
    if given.is_empty() {
        let problem = Problem::with_help("the list of brokers is empty", "list broker ids, such as [2, 3, 1]");
        reader.report.error(table.value_span("brokers"), problem);
    }
    let mut ids = Vec::new();
    for Spanned { value: id, span } in given {
        if ids.contains(&id) {
            reader.report.error(span, Problem::new(format!("duplicate broker {id}")));
        } else if reader.report.check(span, reader.names.check_broker(id)).is_some() {
            ids.push(id);
        }
    }
    ids
}

pub(crate) fn integer(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &'static str,
    (min, max): (i64, i64),
) -> Option<i64> {
    let item = &table.entry(key)?.item;
    let result = match item.node {
        Node::Integer(number) if (min..=max).contains(&number) => Ok(number),
        _ => Err(Problem::new(format!("`{key}` must be a whole number from {min} to {max}"))),
    };
    reader.report.check(item.span, result)
}

/// Reads a duration that is a multiple of `unit`, or a number of such units.
pub(crate) fn time(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &'static str,
    unit: Duration,
    max: Duration,
) -> Option<Duration> {
    let item = &table.entry(key)?.item;
    let time = match item.node {
        Node::Integer(_) => Duration::from_nanos(u64::read(item, &mut reader.report)?.saturating_mul(unit.nanos())),
        _ => Duration::read(item, &mut reader.report)?,
    };
    let problem = || Problem::new(format!("`{key}` must be a multiple of {unit}, and at most {max}"));
    let is_valid = time <= max && time.nanos().is_multiple_of(unit.nanos());
    reader.report.check(item.span, is_valid.then_some(time).ok_or_else(problem))
}

impl Read for Failures {
    const EXPECTED: &'static str = "a share such as \"5%\", or a list of message numbers such as [17, 40]";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let failures = match &item.node {
            Node::Text(_) => Failures::Share(Ratio::read(item, report)?),
            Node::Array(_) => Failures::Messages(Vec::read(item, report)?),
            _ => {
                report_wrong_type(item, &format!("expected {}", Self::EXPECTED), report);
                return None;
            }
        };
        let is_empty = failures == Failures::Share(Ratio(0)) || failures == Failures::Messages(Vec::new());
        Some(if is_empty { Failures::Never } else { failures })
    }
}

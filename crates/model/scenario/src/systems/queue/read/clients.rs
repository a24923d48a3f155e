//! Reads the producers and consumers of a queue broker.

use plan::tables::failures::keys;
use plan::tables::queue::publisher::{self, rabbitmq_destination};
use plan::tables::queue::{connection, subscriber};
use plan::{Consumer, Problem, Producer, Publisher, Queue, Queueing, Subscriber};

use super::{check_headers, check_short_string, require_destination, with_largest_key};
use crate::read::clients::{Client, client, workload};
use crate::read::placeholders::check_placeholders;
use crate::read::reader::Reader;
use crate::read::{failures, input};
use crate::table::Table;
use crate::table::values::Spanned;

/// The properties of a message in AMQP 0-9-1 that a producer may set.
const PROPERTIES: [&str; 6] = ["content_type", "content_encoding", "type", "reply_to", "correlation_id", "app_id"];

/// Reads `[[producer]]` and `[[consumer]]`.
pub(crate) fn services(
    reader: &mut Reader,
    root: &mut Table<'_>,
    queueing: &Queueing,
) -> (Vec<Producer>, Vec<Consumer>) {
    let tables = root.tables("producer", &mut reader.report);
    let producers = tables.into_iter().map(|table| producer(reader, table)).collect();
    let tables = root.tables("consumer", &mut reader.report);
    let consumers: Vec<Consumer> = tables.into_iter().map(|table| consumer(reader, table)).collect();
    for queue in &queueing.queues {
        if let (Some(owner), Some(span)) = (&queue.owner, reader.names.owner_spans.get(&queue.name)) {
            let result = check_owner(reader, queue, owner, &consumers);
            reader.report.check(*span, result);
        }
    }
    (producers, consumers)
}

fn producer(reader: &mut Reader, mut table: Table<'_>) -> Producer {
    let client = client(reader, &mut table);
    let (exchange, routing_key) = destination(reader, &mut table, &client.name);
    let mut producer = workload(reader, &mut table, client);
    let publisher = Publisher { exchange, routing_key, ..reader.section(&mut table) };
    input::properties(reader, &mut table, &mut producer.input, &PROPERTIES);
    let span = table.value_span(publisher::keys::HEADERS);
    reader.report.check(span, check_headers(&publisher.headers));
    for (header, value) in &publisher.headers {
        input::check_queue_header(reader, &mut producer.input, value, span);
        if header == "CC" || header == "BCC" {
            let message = format!("the header `{header}` lists further routing keys, which is not supported");
            reader.report.error(span, Problem::with_help(message, "add a [[binding]] instead"));
        }
    }
    check_brokers(reader, &table, &publisher.brokers);
    table.finish(&mut reader.report);
    finish_producer(producer, publisher)
}

/// Gives a producer its publisher, and the destination of that.
pub(crate) fn finish_producer(producer: Producer, publisher: Publisher) -> Producer {
    let topic = if publisher.exchange.is_empty() { &publisher.routing_key } else { &publisher.exchange };
    Producer { topic: topic.clone(), publisher: Some(publisher), ..producer }
}

/// Reads a producer's exchange and routing key.
fn destination(reader: &mut Reader, table: &mut Table<'_>, producer: &str) -> (String, String) {
    // Kafka's key gets an error of its own, which names these two.
    if !table.has("topic") {
        require_destination(reader, table, [rabbitmq_destination::QUEUE.name(), rabbitmq_destination::EXCHANGE.name()]);
    }
    let key = [rabbitmq_destination::ROUTING_KEY, rabbitmq_destination::EXCHANGE]
        .into_iter()
        .find(|key| table.has(*key))
        .unwrap_or(rabbitmq_destination::QUEUE);
    reader.record_location(format!("producer.{producer}"), table.value_span(key));
    let (names, report) = (&reader.names, &mut reader.report);
    let queue = table.spanned(rabbitmq_destination::QUEUE, report);
    let exchange = table.spanned(rabbitmq_destination::EXCHANGE, report);
    let routing_key = table.value(rabbitmq_destination::ROUTING_KEY, report);
    if let Some(queue) = queue {
        report.check(queue.span, names.check_any_queue(&queue.value));
        if table.has(rabbitmq_destination::ROUTING_KEY) && !table.has(rabbitmq_destination::EXCHANGE) {
            let help = "with `queue`, the routing key is the queue's name";
            report.error(
                table.key_span(rabbitmq_destination::ROUTING_KEY),
                Problem::with_help("`routing_key` requires `exchange`", help),
            );
        }
        return (String::new(), queue.value);
    }
    let Some(exchange) = exchange else { return Default::default() };
    // A program may declare the exchange. Until then, the producer's channel is closed and it tries again.
    if !names.has_programs || exchange.value.is_empty() {
        report.check(exchange.span, names.check_exchange(&exchange.value));
    }
    let span = table.value_span(rabbitmq_destination::ROUTING_KEY);
    check_placeholders(&routing_key, span, &["k"], report);
    report.check(span, check_short_string("routing_key", &with_largest_key(&routing_key)));
    (exchange.value, routing_key)
}

/// Reads a consumer's own fields, and declares the consumer.
pub(crate) fn start_consumer(reader: &mut Reader, table: &mut Table<'_>) -> Consumer {
    let Client { name, count, program } = client(reader, table);
    reader.names.members.insert(name.clone());
    reader.record_location(format!("consumer.{name}"), table.span);
    for key in [keys::FAILS.name(), keys::ON_FAILURE.name()].into_iter().filter(|key| table.has(*key)) {
        reader.record_location(format!("consumer.{name}.{key}"), table.value_span(key));
    }
    let mut consumer: Consumer = reader.section(table);
    if let Some(program) = &program {
        consumer.restart = Some(program.restart);
    }
    let topics = queues(reader, table, &consumer.topics);
    Consumer { name, count, program, topics, ..consumer }
}

fn consumer(reader: &mut Reader, mut table: Table<'_>) -> Consumer {
    let mut consumer = start_consumer(reader, &mut table);
    // Kafka's key gets an error of its own, which names this one. A program may declare its queues itself.
    if !table.has("topics") && !table.is_program() {
        table.require_key(subscriber::source::QUEUES, &mut reader.report);
    }
    consumer.failures = failures::of_queues(reader, &mut table, &consumer.topics);
    consumer.subscriber = Some(subscriber_of(reader, &mut table));
    table.finish(&mut reader.report);
    consumer
}

pub(crate) fn subscriber_of(reader: &mut Reader, table: &mut Table<'_>) -> Subscriber {
    let subscriber: Subscriber = reader.section(table);
    check_brokers(reader, table, &subscriber.brokers);
    subscriber
}

/// Returns the valid ones of a consumer's queues.
fn queues(reader: &mut Reader, table: &Table<'_>, listed: &[String]) -> Vec<String> {
    if table.gives(subscriber::source::QUEUES) && listed.is_empty() {
        reader
            .report
            .error(table.value_span(subscriber::source::QUEUES), Problem::new("`queues` must name at least one queue"));
    }
    let mut queues = Vec::new();
    for Spanned { value: queue, span } in table.given_elements(subscriber::source::QUEUES, listed) {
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

pub(crate) fn check_brokers(reader: &mut Reader, table: &Table<'_>, brokers: &[u32]) {
    if table.gives(connection::keys::BROKERS) && brokers.is_empty() {
        let problem = Problem::with_help("the list of brokers is empty", "list broker ids, such as [2, 3, 1]");
        reader.report.error(table.value_span(connection::keys::BROKERS), problem);
    }
    let mut ids = Vec::new();
    for Spanned { value: id, span } in table.given_elements(connection::keys::BROKERS, brokers) {
        if ids.contains(&id) {
            reader.report.error(span, Problem::new(format!("duplicate broker {id}")));
        } else if reader.report.check(span, reader.names.check_broker(id)).is_some() {
            ids.push(id);
        }
    }
}

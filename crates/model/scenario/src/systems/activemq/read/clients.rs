//! Reads the producers and consumers of an ActiveMQ scenario.

use std::collections::BTreeMap;

use plan::input::Input;
use plan::tables::activemq::clients;
use plan::tables::activemq::subscriptions::subscription_name;
use plan::tables::failures::keys;
use plan::tables::queue::connection;
use plan::tables::queue::publisher::{self, activemq_destination};
use plan::tables::queue::subscriber::{self, activemq_source};
use plan::{
    Ack, ActiveMqClient, Consumer, FailurePolicy, MessageSelector, Problem, Producer, Publisher, Reaction, Receiver,
    RedeliveryPolicy, Subscriber, limits,
};

use crate::read::clients::{client, workload};
use crate::read::reader::Reader;
use crate::read::{failures, input};
use crate::systems::queue::read::clients::{
    brokers, finish_consumer, finish_producer, queues, start_consumer, subscriber_fields,
};
use crate::systems::queue::read::{headers, require_destination, require_one_of};
use crate::table::Table;
use crate::table::values::Spanned;

/// The properties of a message in AMQP 1.0 that a producer may set. `type` is the subject, which JMS calls `JMSType`.
const PROPERTIES: [&str; 5] = ["content_type", "content_encoding", "type", "reply_to", "correlation_id"];

/// Reads `[[producer]]` and `[[consumer]]`.
pub(super) fn services(reader: &mut Reader, root: &mut Table<'_>) -> (Vec<Producer>, Vec<Consumer>) {
    let tables = root.tables("producer", &mut reader.report);
    let producers = tables.into_iter().map(|table| producer(reader, table)).collect();
    let tables = root.tables("consumer", &mut reader.report);
    (producers, tables.into_iter().map(|table| consumer(reader, table)).collect())
}

fn producer(reader: &mut Reader, mut table: Table<'_>) -> Producer {
    let client = client(reader, &mut table);
    let library = client_library(reader, &mut table);
    let (exchange, routing_key) = destination(reader, &mut table, &client.name);
    let mut producer = workload(reader, &mut table, client);
    input::properties(reader, &mut table, &mut producer.input, &PROPERTIES);
    input::message_type(reader, &mut table, &mut producer.input);
    let fields: Publisher = table.section(&mut reader.report);
    let resends = table.value(publisher::keys::RESENDS, &mut reader.report);
    let publisher = Publisher {
        exchange,
        routing_key,
        // The Java client sends non-persistent messages asynchronously.
        confirms: fields.persistent || library != ActiveMqClient::Jms,
        mandatory: false,
        headers: properties(reader, &mut table, &mut producer.input),
        expiration: table.optional(publisher::activemq::EXPIRATION, &mut reader.report),
        brokers: brokers(reader, &mut table),
        heartbeat: table.optional(connection::keys::HEARTBEAT, &mut reader.report),
        ..fields
    };
    if publisher.expiration.is_some_and(|time| time.nanos() == 0) {
        let problem = Problem::with_help("a time to live of 0 means no expiry", "leave `expiration` out");
        reader.report.error(table.value_span(publisher::activemq::EXPIRATION), problem);
    }
    table.finish(&mut reader.report);
    Producer { activemq_client: library, ..finish_producer(producer, publisher, resends) }
}

/// Reads `client` and `transacted`.
fn client_library(reader: &mut Reader, table: &mut Table<'_>) -> ActiveMqClient {
    let is_transacted = table.value(clients::keys::TRANSACTED, &mut reader.report);
    let names = ActiveMqClient::all(is_transacted).map(|client| (client.name(), client));
    let client = table.one_of(clients::keys::CLIENT, &names, &mut reader.report).unwrap_or_default();
    if is_transacted && !client.is_native() {
        let problem = Problem::with_help("this client has no transactions", "write client = \"openwire\" or \"stomp\"");
        reader.report.error(table.value_span(clients::keys::TRANSACTED), problem);
    }
    client
}

/// Reads a producer's queue or topic, as the exchange and the routing key of its [`Publisher`].
fn destination(reader: &mut Reader, table: &mut Table<'_>, producer: &str) -> (String, String) {
    // RabbitMQ's key gets an error of its own, which names these two.
    if !table.has("exchange") {
        require_destination(reader, table, [activemq_destination::QUEUE.name(), activemq_destination::TOPIC.name()]);
    }
    let key =
        if table.has(activemq_destination::TOPIC) { activemq_destination::TOPIC } else { activemq_destination::QUEUE };
    reader.record_location(format!("producer.{producer}"), table.value_span(key));
    let (names, report) = (&reader.names, &mut reader.report);
    let [queue, topic] =
        [activemq_destination::QUEUE, activemq_destination::TOPIC].map(|key| table.spanned(key, report));
    match (queue, topic) {
        (Some(queue), _) => {
            report.check(queue.span, names.check_declared_queue(&queue.value, "write `topic` instead of `queue`"));
            (String::new(), queue.value)
        }
        (None, Some(topic)) => {
            report.check(topic.span, names.check_declared_topic(&topic.value, "write `queue` instead of `topic`"));
            (topic.value, String::new())
        }
        (None, None) => Default::default(),
    }
}

/// Reads `headers`, which become the application properties of each message.
fn properties(reader: &mut Reader, table: &mut Table<'_>, input: &mut Option<Input>) -> BTreeMap<String, String> {
    let (headers, span) =
        (headers(reader, table, publisher::keys::HEADERS), table.value_span(publisher::keys::HEADERS));
    for (name, value) in &headers {
        crate::read::input::check_queue_header(reader, input, value, span);
        if name.starts_with("JMS") || name.starts_with("AMQ_") {
            let help = "choose a name that does not begin with `JMS` or `AMQ_`; \
                        only a program can use message groups, and scheduled delivery is not simulated";
            reader.report.error(span, Problem::with_help(format!("the header `{name}` is reserved"), help));
        }
    }
    headers
}

fn consumer(reader: &mut Reader, mut table: Table<'_>) -> Consumer {
    let client = start_consumer(reader, &mut table);
    let library = client_library(reader, &mut table);
    if table.has(subscriber::source::QUEUES) || !table.is_program() {
        require_one_of(
            reader,
            &table,
            [subscriber::source::QUEUES.name(), activemq_source::TOPICS.name()],
            "[[consumer]]",
        );
    }
    let queues = table.entry(subscriber::source::QUEUES).map(|_| queues(reader, &mut table)).unwrap_or_default();
    let receiver = Receiver {
        topics: topics(reader, &mut table, &client.name),
        durable: table.value(activemq_source::DURABLE, &mut reader.report),
        selector: selector(reader, &mut table, &client.name),
        redelivery: redelivery_policy(reader, &mut table),
    };
    let prefetch = table.optional(subscriber::activemq::PREFETCH, &mut reader.report);
    let failures = failures::of_queues(reader, &mut table, &queues);
    let subscriber = Subscriber {
        prefetch: prefetch.unwrap_or(receiver.default_prefetch(library)),
        ..subscriber_fields(reader, &mut table)
    };
    report_conflicts(reader, &table, library, &subscriber, &failures);
    report_native_conflicts(reader, &table, library, &subscriber, &receiver);
    Consumer {
        topics: queues,
        failures,
        subscriber: Some(subscriber),
        activemq_client: library,
        receiver: Some(receiver),
        ..finish_consumer(reader, table, client)
    }
}

/// Reads a consumer's topics, and declares the subscriptions of its nodes.
fn topics(reader: &mut Reader, table: &mut Table<'_>, consumer: &str) -> Vec<String> {
    let Some(given) = table.elements(activemq_source::TOPICS, &mut reader.report) else { return Vec::new() };
    if given.is_empty() {
        reader
            .report
            .error(table.value_span(activemq_source::TOPICS), Problem::new("`topics` must name at least one topic"));
    }
    let mut topics = Vec::new();
    for Spanned { value: topic, span } in given {
        let result = match topics.contains(&topic) {
            true => Err(Problem::new(format!("duplicate topic `{topic}`"))),
            false => reader.names.check_declared_topic(&topic, "write `queues` instead of `topics`"),
        };
        topics.extend(reader.report.check(span, result).map(|()| topic));
    }
    let nodes = reader.names.clients.get(consumer).copied().unwrap_or(0);
    if reader.names.subscriptions.len() + nodes as usize * topics.len() > limits::QUEUES {
        let message = format!("there are more than {} subscriptions, one for each node and topic", limits::QUEUES);
        reader.report.error(table.value_span(activemq_source::TOPICS), Problem::with_help(message, "lower `count`"));
        return Vec::new();
    }
    for node in (0..nodes).map(|index| format!("{consumer}-{index}")) {
        reader.names.subscriptions.extend(topics.iter().map(|topic| subscription_name(&node, topic)));
    }
    topics
}

fn selector(reader: &mut Reader, table: &mut Table<'_>, consumer: &str) -> Option<MessageSelector> {
    let Spanned { value: text, span } = table.spanned(activemq_source::SELECTOR, &mut reader.report)?;
    reader.record_location(format!("consumer.{consumer}.selector"), span);
    // In JMS, the empty selector admits every message.
    (!text.trim().is_empty()).then(|| reader.report.check(span, MessageSelector::parse(&text)))?
}

fn redelivery_policy(reader: &mut Reader, table: &mut Table<'_>) -> RedeliveryPolicy {
    let limit = table.value(subscriber::activemq::MAX_REDELIVERIES, &mut reader.report);
    RedeliveryPolicy {
        max_redeliveries: u32::try_from(limit).ok(),
        delay: table.value(subscriber::activemq::REDELIVERY_DELAY, &mut reader.report),
    }
}

/// Reports the keys that the consumer's client or source does not have.
fn report_conflicts(
    reader: &mut Reader,
    table: &Table<'_>,
    client: ActiveMqClient,
    subscriber: &Subscriber,
    failures: &FailurePolicy,
) {
    let mut report = |span, message: &str, help| reader.report.error(span, Problem::with_help(message, help));
    if table.has(activemq_source::DURABLE) && table.has(subscriber::source::QUEUES) {
        let help = "leave it out: a queue always keeps its messages while its consumers are away";
        report(table.key_span(activemq_source::DURABLE), "`durable` requires `topics`", help);
    }
    if client != ActiveMqClient::Jms {
        for key in [subscriber::activemq::MAX_REDELIVERIES.name(), subscriber::activemq::REDELIVERY_DELAY.name()]
            .into_iter()
            .filter(|key| table.has(*key))
        {
            let help = "the redelivery policy is a part of the Java client; the other clients have no limit";
            report(table.key_span(key), &format!("`{key}` requires client = \"jms\""), help);
        }
        return;
    }
    if subscriber.ack == Ack::Auto {
        let help = "write \"after-processing\", which is what AUTO_ACKNOWLEDGE does with a listener";
        report(table.value_span(subscriber::keys::ACK), "a JMS client acknowledges every message itself", help);
    }
    if failures.on_failure == Reaction::Reject {
        let help = "write on_failure = \"requeue\" and max_redeliveries = 0, which sends it to ActiveMQ.DLQ at once";
        report(table.value_span(keys::ON_FAILURE), "a JMS client cannot reject a message", help);
    }
}

fn report_native_conflicts(
    reader: &mut Reader,
    table: &Table<'_>,
    client: ActiveMqClient,
    subscriber: &Subscriber,
    receiver: &Receiver,
) {
    let mut report =
        |key, message: &str, help| reader.report.error(table.value_span(key), Problem::with_help(message, help));
    let is_openwire = matches!(client, ActiveMqClient::OpenWire { .. });
    if subscriber.ack == Ack::Auto && (is_openwire || client.is_transacted()) {
        report(
            subscriber::keys::ACK.name(),
            "this client acknowledges every message itself",
            "write \"after-processing\" or \"before-processing\"",
        );
    }
    if !receiver.durable && is_openwire {
        report(
            activemq_source::DURABLE.name(),
            "the built-in client of OpenWire has only durable subscriptions",
            "write client = \"jms\" or \"stomp\"",
        );
    }
}

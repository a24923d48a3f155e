//! Reads the producers and consumers of an ActiveMQ scenario.

use std::collections::BTreeMap;

use plan::input::Input;
use plan::keys::TypedKey;
use plan::tables::activemq::clients;
use plan::tables::activemq::subscriptions::subscription_name;
use plan::tables::failures::keys;
use plan::tables::queue::publisher::{self, activemq_destination};
use plan::tables::queue::subscriber::{self, activemq_source};
use plan::{
    Ack, ActiveMqClient, Consumer, FailurePolicy, MessageSelector, Problem, Producer, Publisher, Reaction, Receiver,
    RedeliveryPolicy, Subscriber, limits,
};

use crate::read::clients::{client, workload};
use crate::read::fields::ReadKey;
use crate::read::reader::Reader;
use crate::read::{failures, input};
use crate::syntax::document::Item;
use crate::systems::queue::read::clients::{check_brokers, finish_producer, start_consumer, subscriber_of};
use crate::systems::queue::read::{check_headers, require_destination, require_one_of};
use crate::table::Table;
use crate::table::values::{Read, Spanned};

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
    let mut publisher = Publisher { exchange, routing_key, mandatory: false, ..reader.section(&mut table) };
    // The Java client sends non-persistent messages asynchronously.
    publisher.confirms = publisher.persistent || library != ActiveMqClient::Jms;
    check_properties(reader, &table, &publisher.headers, &mut producer.input);
    check_brokers(reader, &table, &publisher.brokers);
    if publisher.expiration.is_some_and(|time| time.nanos() == 0) {
        let problem = Problem::with_help("a time to live of 0 means no expiry", "leave `expiration` out");
        reader.report.error(table.value_span(publisher::activemq::EXPIRATION), problem);
    }
    table.finish(&mut reader.report);
    Producer { activemq_client: library, ..finish_producer(producer, publisher) }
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

/// Checks `headers`, which become the application properties of each message.
fn check_properties(
    reader: &mut Reader,
    table: &Table<'_>,
    headers: &BTreeMap<String, String>,
    input: &mut Option<Input>,
) {
    let span = table.value_span(publisher::keys::HEADERS);
    reader.report.check(span, check_headers(headers));
    for (name, value) in headers {
        crate::read::input::check_queue_header(reader, input, value, span);
        if name.starts_with("JMS") || name.starts_with("AMQ_") {
            let help = "choose a name that does not begin with `JMS` or `AMQ_`; \
                        only a program can use message groups, and scheduled delivery is not simulated";
            reader.report.error(span, Problem::with_help(format!("the header `{name}` is reserved"), help));
        }
    }
}

fn consumer(reader: &mut Reader, mut table: Table<'_>) -> Consumer {
    let mut consumer = start_consumer(reader, &mut table);
    let library = client_library(reader, &mut table);
    if table.has(subscriber::source::QUEUES) || !table.is_program() {
        require_one_of(
            reader,
            &table,
            [subscriber::source::QUEUES.name(), activemq_source::TOPICS.name()],
            "[[consumer]]",
        );
    }
    let mut receiver = Receiver { redelivery: redelivery_policy(reader, &mut table), ..reader.section(&mut table) };
    receiver.topics = topics(reader, &table, &consumer.name, &receiver.topics);
    if table.gives(activemq_source::SELECTOR) {
        reader.record_location(
            format!("consumer.{}.selector", consumer.name),
            table.value_span(activemq_source::SELECTOR),
        );
    }
    let mut subscriber = subscriber_of(reader, &mut table);
    if !table.gives(subscriber::activemq::PREFETCH) {
        subscriber.prefetch = receiver.default_prefetch(library);
    }
    consumer.failures = failures::of_queues(reader, &mut table, &consumer.topics);
    report_conflicts(reader, &table, library, &subscriber, &consumer.failures);
    report_native_conflicts(reader, &table, library, &subscriber, &receiver);
    table.finish(&mut reader.report);
    Consumer { subscriber: Some(subscriber), activemq_client: library, receiver: Some(receiver), ..consumer }
}

/// Returns the valid ones of a consumer's topics, and declares the subscriptions of its nodes.
fn topics(reader: &mut Reader, table: &Table<'_>, consumer: &str, listed: &[String]) -> Vec<String> {
    if !table.gives(activemq_source::TOPICS) {
        return Vec::new();
    }
    let given = table.given_elements(activemq_source::TOPICS, listed);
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

impl ReadKey for Option<MessageSelector> {
    fn read_key(reader: &mut Reader, _: &mut Table<'_>, _: &TypedKey<Self>, item: &Item) -> Option<Self> {
        let text = String::read(item, &mut reader.report)?;
        // In JMS, the empty selector admits every message.
        if text.trim().is_empty() {
            return Some(None);
        }
        reader.report.check(item.span, MessageSelector::parse(&text)).map(Some)
    }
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

//! Writes the queues, topics and services of a plan for ActiveMQ.

use crate::keys::Writer;
use crate::systems::queue::write::{write_connection, write_processing};
use crate::tables::activemq::{clients, subscriptions};
use crate::tables::producer::workload;
use crate::tables::queue::{publisher, subscriber, topology};
use crate::values::toml::text;
use crate::write::{program, service};
use crate::{ActiveMqClient, Consumer, Plan, Producer};

/// Writes everything that follows `[cluster]` and precedes `[network]`.
pub(crate) fn deployment(out: &mut Writer, plan: &Plan) {
    for queue in plan.queueing().declared_queues() {
        out.header("queue");
        out.key(topology::queue::NAME, &queue.name);
        out.fields(queue);
    }
    for topic in &plan.queueing().exchanges {
        out.header("topic");
        out.key(subscriptions::topic::NAME, &topic.name);
    }
    for producer in &plan.producers {
        write_producer(out, producer);
        service::write_bursts(out, workload::BURSTS, &producer.bursts);
    }
    for consumer in &plan.consumers {
        write_consumer(out, consumer);
    }
}

fn write_producer(out: &mut Writer, producer: &Producer) {
    let publisher = producer.publisher.as_ref().expect("every producer has a publisher");
    service::begin(out, "producer", &producer.name, producer.count);
    if !publisher.exchange.is_empty() {
        out.key(publisher::activemq_destination::TOPIC, &producer.topic);
    } else if !producer.topic.is_empty() {
        out.key(publisher::activemq_destination::QUEUE, &producer.topic);
    }
    if let Some(program) = &producer.program {
        return program::write(out, program);
    }
    write_client(out, producer.activemq_client);
    service::write_workload(out, producer);
    out.fields(producer);
    out.fields(publisher);
    out.key(publisher::keys::RESENDS, &producer.resends);
    out.key(publisher::keys::HEADERS, &publisher.headers);
    out.optional(publisher::activemq::EXPIRATION, publisher.expiration.as_ref());
    write_connection(out, &publisher.brokers, publisher.heartbeat);
}

fn write_client(out: &mut Writer, client: ActiveMqClient) {
    out.literal(clients::keys::CLIENT, text(client.name()));
    if client.is_native() {
        out.key(clients::keys::TRANSACTED, &client.is_transacted());
    }
}

fn write_consumer(out: &mut Writer, consumer: &Consumer) {
    let subscriber = consumer.subscriber.as_ref().expect("every consumer has a subscriber");
    let receiver = consumer.receiver.as_ref().expect("every consumer has a receiver");
    let program = &consumer.program;
    service::begin(out, "consumer", &consumer.name, consumer.count);
    if receiver.topics.is_empty() {
        out.key(subscriber::source::QUEUES, &consumer.topics);
    } else {
        out.key(subscriber::activemq_source::TOPICS, &receiver.topics);
        out.key(subscriber::activemq_source::DURABLE, &receiver.durable);
    }
    if program.is_none() {
        write_client(out, consumer.activemq_client);
    }
    out.literal(
        subscriber::activemq_source::SELECTOR,
        receiver.selector.as_ref().map(|selector| text(selector.text())),
    );
    if let Some(program) = program {
        return program::write(out, program);
    }
    out.key(subscriber::activemq::PREFETCH, &subscriber.prefetch);
    write_processing(out, consumer, subscriber);
    if consumer.activemq_client == ActiveMqClient::Jms {
        let limit = receiver.redelivery.max_redeliveries.map_or(-1, i64::from);
        out.literal(subscriber::activemq::MAX_REDELIVERIES, limit.to_string());
        out.key(subscriber::activemq::REDELIVERY_DELAY, &receiver.redelivery.delay);
    }
    write_connection(out, &subscriber.brokers, subscriber.heartbeat);
}

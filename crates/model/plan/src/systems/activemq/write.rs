//! Writes the queues, topics and services of a plan for ActiveMQ.

use crate::keys::{ToToml, Writer};
use crate::systems::queue::write::write_processing;
use crate::tables::activemq::clients;
use crate::tables::producer::workload;
use crate::tables::queue::{publisher, subscriber};
use crate::values::toml::text;
use crate::write::{program, service};
use crate::{ActiveMqClient, Consumer, MessageSelector, Plan, Producer};

/// Writes everything that follows `[cluster]` and precedes `[network]`.
pub(crate) fn deployment(out: &mut Writer, plan: &Plan) {
    out.tables("queue", plan.queueing().declared_queues());
    out.tables("topic", &plan.queueing().exchanges);
    for producer in &plan.producers {
        write_producer(out, producer);
        out.keys(producer, &[workload::BURSTS]);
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
    out.keys(publisher, &[publisher::keys::PERSISTENT]);
    out.fields_except(producer, &[workload::BURSTS]);
    out.fields(publisher);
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
        out.keys(consumer, &[subscriber::source::QUEUES]);
        out.omit(subscriber::activemq_source::DURABLE);
    } else {
        out.keys(receiver, &[subscriber::activemq_source::TOPICS, subscriber::activemq_source::DURABLE]);
        out.omit(subscriber::source::QUEUES);
    }
    if program.is_none() {
        write_client(out, consumer.activemq_client);
    }
    out.fields(receiver);
    if let Some(program) = program {
        return program::write(out, program);
    }
    out.keys(subscriber, &[subscriber::activemq::PREFETCH]);
    write_processing(out, consumer, subscriber);
    if consumer.activemq_client == ActiveMqClient::Jms {
        let limit = receiver.redelivery.max_redeliveries.map_or(-1, i64::from);
        out.literal(subscriber::activemq::MAX_REDELIVERIES, limit.to_string());
        out.key(subscriber::activemq::REDELIVERY_DELAY, &receiver.redelivery.delay);
    }
    out.fields(subscriber);
}

impl ToToml for MessageSelector {
    fn to_toml(&self) -> String {
        text(self.text())
    }
}

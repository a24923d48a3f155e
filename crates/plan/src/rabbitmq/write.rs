//! Serializes the queues, routes and services of a plan for RabbitMQ as TOML.

use crate::queue::write::{connection, headers, processing, table};
use crate::write::{Writer, quoted, string_array, text};
use crate::{Binding, Consumer, Plan, Producer, Publisher, Queue, Subscriber, Value};

pub(super) fn cluster_keys(out: &mut Writer, plan: &Plan) {
    out.key("version", text(&plan.queueing.version));
}

/// Writes everything that follows `[cluster]` and precedes `[network]`.
pub(super) fn deployment(out: &mut Writer, plan: &Plan) {
    let queueing = &plan.queueing;
    for exchange in &queueing.exchanges {
        out.header("[[exchange]]");
        out.key("name", text(&exchange.name));
        out.key("type", text(exchange.exchange_type.name()));
        out.optional("alternate", exchange.alternate.as_deref().map(text));
    }
    for it in &queueing.queues {
        queue(out, it);
        out.optional("provisional", plan.provisional_queues.contains(&it.name).then_some(true));
    }
    queueing.bindings.iter().for_each(|it| binding(out, it));
    for it in &plan.producers {
        producer(out, plan, it, queueing.publisher(&it.name).expect("every producer has a publisher"));
        crate::bursts::write(out, plan.bursts_of(&it.name));
    }
    for it in &plan.consumers {
        consumer(out, plan, it, queueing.subscriber(&it.name).expect("every consumer has a subscriber"));
    }
}

fn queue(out: &mut Writer, queue: &Queue) {
    out.header("[[queue]]");
    out.key("name", text(&queue.name));
    out.key("type", text(queue.queue_type.name()));
    out.key("durable", queue.durable);
    out.optional("auto_delete", queue.auto_delete.then_some(true));
    out.optional("exclusive", queue.exclusive.then_some(true));
    match &queue.owner {
        Some(owner) => out.key("owner", text(owner)),
        None => out.key("leader", queue.leader),
    }
    let argument = |(name, value): (&String, &Value)| match value {
        Value::Text(value) => format!("{name} = {}", text(value)),
        other => format!("{name} = {other}"),
    };
    table(out, "arguments", &queue.arguments.iter().map(argument).collect::<Vec<_>>());
}

fn binding(out: &mut Writer, binding: &Binding) {
    out.header("[[binding]]");
    out.key("exchange", text(&binding.exchange));
    out.key(if binding.to_exchange { "to_exchange" } else { "queue" }, text(&binding.destination));
    out.key("routing_key", text(&binding.routing_key));
    headers(out, &binding.headers);
}

fn producer(out: &mut Writer, plan: &Plan, producer: &Producer, publisher: &Publisher) {
    out.header("[[producer]]");
    out.key("name", text(&producer.name));
    out.key("count", producer.count);
    if publisher.exchange.is_empty() {
        out.key("queue", text(&publisher.routing_key));
    } else {
        out.key("exchange", text(&publisher.exchange));
        out.key("routing_key", text(&publisher.routing_key));
    }
    if let Some(program) = plan.program(&producer.name) {
        return out.program(program);
    }
    out.workload(producer, plan.inputs.get(&producer.name));
    out.key("confirms", publisher.confirms);
    out.key("persistent", publisher.persistent);
    out.key("mandatory", publisher.mandatory);
    out.key("resends", producer.resends);
    headers(out, &publisher.headers);
    out.optional("priority", publisher.priority);
    out.optional("expiration", publisher.expiration.map(quoted));
    connection(out, &publisher.brokers, publisher.heartbeat);
}

fn consumer(out: &mut Writer, plan: &Plan, consumer: &Consumer, subscriber: &Subscriber) {
    out.header("[[consumer]]");
    out.key("name", text(&consumer.name));
    out.key("count", consumer.count);
    out.optional("queues", (!consumer.topics.is_empty()).then(|| string_array(&consumer.topics)));
    if let Some(program) = plan.program(&consumer.name) {
        return out.program(program);
    }
    processing(out, plan, consumer, subscriber);
    out.optional("priority", subscriber.priority);
    connection(out, &subscriber.brokers, subscriber.heartbeat);
}

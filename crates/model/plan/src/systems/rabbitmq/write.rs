//! Writes the queues, routes and services of a plan for RabbitMQ.

use rabbitmq_definitions::{Definitions, Policy, PolicyKind, VirtualHostEntry, table_to_json};

use crate::keys::{ToToml, Writer};
use crate::systems::queue::write::{write_connection, write_processing};
use crate::tables::cluster;
use crate::tables::producer::workload;
use crate::tables::queue::topology::{binding, exchange, queue, rabbitmq_queue};
use crate::tables::queue::{publisher, subscriber};
use crate::tables::rabbitmq::policy;
use crate::values::toml::{table_unless_empty, text};
use crate::write::{program, service};
use crate::{Binding, Consumer, Plan, Producer, Queue};

pub(super) fn cluster_keys(out: &mut Writer, plan: &Plan) {
    out.key(cluster::rabbitmq::VERSION, &plan.queueing().version);
    // The policies have tables of their own.
    let mut file = Definitions::clone(&plan.definitions().content);
    file.policies.clear();
    file.operator_policies.clear();
    let vhosts = file.vhosts.iter().map(|vhost| VirtualHostEntry::new(&vhost.name)).collect();
    let only_names = Definitions { vhosts, ..Definitions::default() };
    if file != only_names {
        out.literal(cluster::rabbitmq::DEFINITIONS, format!("{{ text = {} }}", text(&file.to_json().to_string())));
    } else if !file.vhosts.is_empty() {
        out.key(cluster::rabbitmq::VHOSTS, &file.vhosts.into_iter().map(|vhost| vhost.name).collect());
    }
}

/// Writes everything that follows `[cluster]` and precedes `[network]`.
pub(super) fn deployment(out: &mut Writer, plan: &Plan) {
    for kind in PolicyKind::ALL {
        for policy in plan.definitions().content.policies(kind) {
            write_policy(out, kind, policy);
        }
    }
    let queueing = &plan.declared_topology();
    for exchange in &queueing.exchanges {
        out.header("exchange");
        out.key(exchange::NAME, &exchange.name);
        out.fields(exchange);
    }
    for queue in &queueing.queues {
        write_queue(out, queue);
    }
    for binding in &queueing.bindings {
        write_binding(out, binding);
    }
    for producer in &plan.producers {
        write_producer(out, producer);
        service::write_bursts(out, workload::BURSTS, &producer.bursts);
    }
    for consumer in &plan.consumers {
        write_consumer(out, consumer);
    }
}

fn write_policy(out: &mut Writer, kind: PolicyKind, policy: &Policy) {
    out.header("policy");
    out.key(policy::keys::NAME, &policy.name);
    out.key(policy::keys::VHOST, &policy.vhost);
    out.key(policy::keys::OPERATOR, &(kind == PolicyKind::Operator));
    out.literal(policy::keys::PATTERN, text(policy.pattern.as_str()));
    out.literal(policy::keys::APPLY_TO, text(policy.apply_to.name()));
    out.literal(policy::keys::PRIORITY, policy.priority.to_string());
    let definition = table_to_json(&policy.definition);
    let entries = definition.as_object().into_iter().flatten();
    let entries = entries.map(|(name, value)| format!("{name} = {}", json_to_toml(value)));
    out.literal(policy::keys::DEFINITION, table_unless_empty(entries));
}

fn json_to_toml(json: &serde_json::Value) -> String {
    match json {
        serde_json::Value::String(string) => text(string),
        serde_json::Value::Array(items) => {
            format!("[{}]", items.iter().map(json_to_toml).collect::<Vec<_>>().join(", "))
        }
        number => number.to_string(),
    }
}

fn write_queue(out: &mut Writer, queue: &Queue) {
    out.header("queue");
    out.key(queue::NAME, &queue.name);
    out.key(rabbitmq_queue::TYPE, &queue.queue_type);
    out.key(rabbitmq_queue::DURABLE, &queue.durable);
    out.key(rabbitmq_queue::AUTO_DELETE, &queue.auto_delete);
    out.key(rabbitmq_queue::EXCLUSIVE, &queue.exclusive);
    match &queue.owner {
        Some(owner) => {
            out.key(rabbitmq_queue::OWNER, owner);
            out.omit(rabbitmq_queue::LEADER);
        }
        None => out.key(rabbitmq_queue::LEADER, &queue.leader),
    }
    let arguments = queue.arguments.iter().map(|(name, value)| format!("{name} = {}", value.to_toml()));
    out.literal(rabbitmq_queue::ARGUMENTS, table_unless_empty(arguments));
    out.fields(queue);
}

fn write_binding(out: &mut Writer, binding: &Binding) {
    let destination_key = if binding.to_exchange { binding::TO_EXCHANGE } else { binding::QUEUE };
    out.header("binding");
    out.key(binding::EXCHANGE, &binding.exchange);
    out.key(destination_key, &binding.destination);
    out.fields(binding);
    out.key(binding::HEADERS, &binding.headers);
}

fn write_producer(out: &mut Writer, producer: &Producer) {
    let publisher = producer.publisher.as_ref().expect("every producer has a publisher");
    service::begin(out, "producer", &producer.name, producer.count);
    if !publisher.exchange.is_empty() {
        out.key(publisher::rabbitmq_destination::EXCHANGE, &publisher.exchange);
        out.key(publisher::rabbitmq_destination::ROUTING_KEY, &publisher.routing_key);
    } else if !publisher.routing_key.is_empty() {
        out.key(publisher::rabbitmq_destination::QUEUE, &publisher.routing_key);
    }
    if let Some(program) = &producer.program {
        return program::write(out, program);
    }
    service::write_workload(out, producer);
    out.fields(producer);
    out.key(publisher::rabbitmq::CONFIRMS, &publisher.confirms);
    out.key(publisher::keys::PERSISTENT, &publisher.persistent);
    out.key(publisher::rabbitmq::MANDATORY, &publisher.mandatory);
    out.key(publisher::keys::RESENDS, &producer.resends);
    out.key(publisher::keys::HEADERS, &publisher.headers);
    out.fields(publisher);
    out.optional(publisher::rabbitmq::EXPIRATION, publisher.expiration.as_ref());
    write_connection(out, &publisher.brokers, publisher.heartbeat);
}

fn write_consumer(out: &mut Writer, consumer: &Consumer) {
    let subscriber = consumer.subscriber.as_ref().expect("every consumer has a subscriber");
    service::begin(out, "consumer", &consumer.name, consumer.count);
    out.key(subscriber::source::QUEUES, &consumer.topics);
    if let Some(program) = &consumer.program {
        return program::write(out, program);
    }
    out.key(subscriber::rabbitmq::PREFETCH, &subscriber.prefetch);
    write_processing(out, consumer, subscriber);
    write_connection(out, &subscriber.brokers, subscriber.heartbeat);
}

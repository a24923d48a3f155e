//! Writes the queues, routes and services of a plan for RabbitMQ.

use rabbitmq_definitions::{Definitions, Policy, PolicyKind, VirtualHostEntry, table_to_json};

use crate::keys::{ToToml, Writer};
use crate::systems::queue::write::write_processing;
use crate::tables::cluster;
use crate::tables::producer::workload;
use crate::tables::queue::topology::{binding, exchange, rabbitmq_queue};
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
        out.keys(exchange, &[exchange::NAME]);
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
        out.keys(producer, &[workload::BURSTS]);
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
    if queue.owner.is_some() {
        out.omit(rabbitmq_queue::LEADER);
    }
    out.fields_except(queue, &[rabbitmq_queue::OWNER, rabbitmq_queue::PROVISIONAL]);
    out.keys(queue, &[rabbitmq_queue::OWNER]);
    let arguments = queue.arguments.iter().map(|(name, value)| format!("{name} = {}", value.to_toml()));
    out.literal(rabbitmq_queue::ARGUMENTS, table_unless_empty(arguments));
    out.fields(queue);
}

fn write_binding(out: &mut Writer, binding: &Binding) {
    let destination_key = if binding.to_exchange { binding::TO_EXCHANGE } else { binding::QUEUE };
    out.header("binding");
    out.keys(binding, &[binding::EXCHANGE]);
    out.key(destination_key, &binding.destination);
    out.fields(binding);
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
    out.keys(publisher, &[publisher::rabbitmq::CONFIRMS, publisher::keys::PERSISTENT, publisher::rabbitmq::MANDATORY]);
    out.fields_except(producer, &[workload::BURSTS]);
    out.fields(publisher);
}

fn write_consumer(out: &mut Writer, consumer: &Consumer) {
    let subscriber = consumer.subscriber.as_ref().expect("every consumer has a subscriber");
    service::begin(out, "consumer", &consumer.name, consumer.count);
    out.keys(consumer, &[subscriber::source::QUEUES]);
    if let Some(program) = &consumer.program {
        return program::write(out, program);
    }
    out.keys(subscriber, &[subscriber::rabbitmq::PREFETCH]);
    write_processing(out, consumer, subscriber);
    out.fields(subscriber);
}

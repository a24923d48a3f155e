//! Serializes the queues, routes and services of a plan for RabbitMQ as TOML.

use rabbitmq_definitions::{Definitions, Policy, PolicyKind, VirtualHostEntry, table_to_json};

use crate::queue::write::{connection, headers, processing, table};
use crate::write::{Writer, quoted, string_array, text};
use crate::{Binding, Consumer, Plan, Producer, Publisher, Queue, Subscriber, Value};

pub(super) fn cluster_keys(out: &mut Writer, plan: &Plan) {
    out.key("version", text(&plan.queueing.version));
    let mut file = Definitions::clone(&plan.definitions.content);
    (file.policies, file.operator_policies) = Default::default();
    let mut only_names = Definitions::default();
    only_names.vhosts = file.vhosts.iter().map(|vhost| VirtualHostEntry::new(&vhost.name)).collect();
    if file != only_names {
        out.key("definitions", format!("{{ text = {} }}", text(&file.to_json().to_string())));
    } else if !file.vhosts.is_empty() {
        out.key("vhosts", string_array(&file.vhosts.into_iter().map(|vhost| vhost.name).collect::<Vec<_>>()));
    }
}

fn policy(out: &mut Writer, kind: PolicyKind, policy: &Policy) {
    fn value(json: &serde_json::Value) -> String {
        match json {
            serde_json::Value::String(string) => text(string),
            serde_json::Value::Array(items) => format!("[{}]", items.iter().map(value).collect::<Vec<_>>().join(", ")),
            number => number.to_string(),
        }
    }
    out.header("[[policy]]");
    out.key("name", text(&policy.name));
    out.key("vhost", text(&policy.vhost));
    out.optional("operator", (kind == PolicyKind::Operator).then_some(true));
    out.key("pattern", text(policy.pattern.as_str()));
    out.key("apply_to", text(policy.apply_to.name()));
    out.key("priority", policy.priority);
    let definition = table_to_json(&policy.definition);
    let entries = definition.as_object().into_iter().flatten().map(|(key, it)| format!("{key} = {}", value(it)));
    table(out, "definition", &entries.collect::<Vec<_>>());
}

/// Writes everything that follows `[cluster]` and precedes `[network]`.
pub(super) fn deployment(out: &mut Writer, plan: &Plan) {
    for kind in PolicyKind::ALL {
        plan.definitions.content.policies(kind).iter().for_each(|it| policy(out, kind, it));
    }
    let queueing = &plan.declared_topology();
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
        out.optional("queue", (!publisher.routing_key.is_empty()).then(|| text(&publisher.routing_key)));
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

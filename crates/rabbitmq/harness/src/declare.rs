//! Converts a scenario's exchanges, queues and bindings to AMQP methods.

use std::collections::BTreeMap;

use plan::{Binding, Exchange, Queue, QueueType, Queueing, Value};
use rabbitmq_client::{AMQPValue, FieldTable, Method, request};

pub fn exchange(exchange: &Exchange) -> Method {
    let mut arguments = FieldTable::default();
    if let Some(alternate) = &exchange.alternate {
        arguments.insert("alternate-exchange".into(), text(alternate));
    }
    request::declare_exchange(&exchange.name, exchange.exchange_type.name(), arguments)
}

/// The declaration of a queue, followed by those of the bindings to it.
pub fn queue_with_bindings(queue: &Queue, queueing: &Queueing) -> Vec<Method> {
    let mut arguments = FieldTable::default();
    // A policy of the brokers makes a classic queue mirrored.
    let queue_type = if queue.queue_type == QueueType::Quorum { "quorum" } else { "classic" };
    arguments.insert("x-queue-type".into(), text(queue_type));
    for (name, value) in &queue.arguments {
        let value = match value {
            Value::Integer(number) => AMQPValue::LongLongInt(*number),
            Value::Boolean(flag) => AMQPValue::Boolean(*flag),
            other => text(&other.to_string()),
        };
        arguments.insert(name.as_str().into(), value);
    }
    let declaration = Method::QueueDeclare {
        ticket: 0,
        queue: queue.name.as_str().into(),
        passive: false,
        durable: queue.durable,
        exclusive: queue.exclusive,
        auto_delete: queue.auto_delete,
        nowait: false,
        arguments,
    };
    let bindings = queueing.bindings.iter().filter(|it| !it.to_exchange && it.destination == queue.name);
    std::iter::once(declaration).chain(bindings.map(binding)).collect()
}

pub fn binding(binding: &Binding) -> Method {
    let bind = if binding.to_exchange { request::bind_exchange } else { request::bind_queue };
    bind(&binding.destination, &binding.exchange, &binding.routing_key, text_table(&binding.headers))
}

pub fn text_table(entries: &BTreeMap<String, String>) -> FieldTable {
    entries.iter().map(|(name, value)| (name.as_str().into(), text(value))).collect::<BTreeMap<_, _>>().into()
}

fn text(text: &str) -> AMQPValue {
    AMQPValue::LongString(text.into())
}

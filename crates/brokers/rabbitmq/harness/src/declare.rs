//! Converts a scenario's exchanges, queues and bindings to AMQP methods.

use std::collections::BTreeMap;

use plan::{Binding, Exchange, Queue, Queueing};
use rabbitmq_client::{AMQPValue, FieldTable, Method, request};
use rabbitmq_definitions::Definitions;

pub fn exchange(exchange: &Exchange) -> Method {
    let mut arguments = FieldTable::default();
    if let Some(alternate) = &exchange.alternate {
        arguments.insert("alternate-exchange".into(), text(alternate));
    }
    request::declare_exchange(&exchange.name, exchange.exchange_type.name(), arguments)
}

/// The declaration of a queue, followed by those of the bindings to it. Both are from [`plan::Plan::declared_topology`].
pub fn queue_with_bindings(queue: &Queue, queueing: &Queueing) -> Vec<Method> {
    let mut arguments = queue.argument_table();
    arguments.insert("x-queue-type".into(), text(queue.kind().name()));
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

/// The declarations of a file's exchanges, queues and bindings, each with its description and its virtual host.
pub fn definitions(definitions: &Definitions) -> Vec<(String, &str, Method)> {
    let exchanges = definitions.exchanges.iter().map(|it| {
        let mut method = request::declare_exchange(&it.name, &it.exchange_type, it.arguments.clone());
        if let Method::ExchangeDeclare { durable, auto_delete, internal, .. } = &mut method {
            (*durable, *auto_delete, *internal) = (it.durable, it.auto_delete, it.internal);
        }
        (it.to_string(), it.vhost.as_str(), method)
    });
    let queues = definitions.queues.iter().map(|it| {
        let method = Method::QueueDeclare {
            ticket: 0,
            queue: it.name.as_str().into(),
            passive: false,
            durable: it.durable,
            exclusive: false,
            auto_delete: it.auto_delete,
            nowait: false,
            arguments: it.arguments.clone(),
        };
        (it.to_string(), it.vhost.as_str(), method)
    });
    let bindings = definitions.bindings.iter().map(|it| {
        let bind = if it.to_exchange { request::bind_exchange } else { request::bind_queue };
        (it.to_string(), it.vhost.as_str(), bind(&it.destination, &it.source, &it.routing_key, it.arguments.clone()))
    });
    exchanges.chain(queues).chain(bindings).collect()
}

pub fn text_table(entries: &BTreeMap<String, String>) -> FieldTable {
    entries.iter().map(|(name, value)| (name.as_str().into(), text(value))).collect::<BTreeMap<_, _>>().into()
}

fn text(text: &str) -> AMQPValue {
    AMQPValue::LongString(text.into())
}

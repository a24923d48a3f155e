//! The bindings, and the keys by which a path tells those between the same two ends apart.

use amqp::v091::{FieldTable, Method};
use percent_encoding::percent_decode_str;
use rabbitmq_definitions::table_to_json;
use rabbitmq_metadata::{Binding, Destination};
use serde_json::{Value, json};
use strings::percent_encode;

use crate::Response;
use crate::body::{short, table, text};
use crate::call::{ADMINISTRATORS, Call, Handled};
use crate::view::Vhost;

pub fn list(call: &Call) -> Handled {
    let mut items = Vec::new();
    for vhost in call.listed_vhosts(ADMINISTRATORS)? {
        items.extend(between_ends(call, vhost).iter().map(|binding| describe(vhost, binding)));
    }
    call.list(items)
}

pub fn get(call: &Call) -> Handled {
    let (vhost, binding) = find(call)?;
    call.object(describe(vhost, &binding))
}

pub fn post(call: &Call) -> Handled {
    let (vhost, body) = (call.target_vhost()?, call.body(&[])?);
    let to = destination(call).expect("the route names a destination");
    let (key, arguments) = (text(&body["routing_key"])?, table(&body, "arguments")?);
    let location = format!("{}/{}", percent_encode(to.name()), percent_encode(properties_key(key, &arguments)));
    let (ticket, source, name, routing_key) = (0, short(call.segment("source"))?, short(to.name())?, short(key)?);
    let method = match to {
        Destination::Queue(_) => {
            Method::QueueBind { ticket, queue: name, exchange: source, routing_key, nowait: false, arguments }
        }
        Destination::Exchange(_) => {
            Method::ExchangeBind { ticket, destination: name, source, routing_key, nowait: false, arguments }
        }
    };
    call.send(vhost, method, Response::empty(201).with_header("Location", location))
}

pub fn delete(call: &Call) -> Handled {
    let (vhost, Binding { source, destination: to, routing_key, arguments, .. }) = find(call)?;
    let (ticket, source, name, routing_key) = (0, short(&source)?, short(to.name())?, short(&routing_key)?);
    let method = match to {
        Destination::Queue(_) => Method::QueueUnbind { ticket, queue: name, exchange: source, routing_key, arguments },
        Destination::Exchange(_) => {
            Method::ExchangeUnbind { ticket, destination: name, source, routing_key, nowait: false, arguments }
        }
    };
    call.send(vhost, method, Response::empty(204))
}

fn destination(call: &Call) -> Option<Destination> {
    let queue = call.optional("to_queue").map(|name| Destination::Queue(name.into()));
    queue.or_else(|| call.optional("to_exchange").map(|name| Destination::Exchange(name.into())))
}

/// The bindings with the ends that the path names, those of the default exchange included.
fn between_ends(call: &Call, vhost: Vhost) -> Vec<Binding> {
    let implicit = vhost.stored.queues().map(|queue| Binding {
        vhost: queue.vhost.clone(),
        source: String::new(),
        destination: Destination::Queue(queue.name.clone()),
        routing_key: queue.name.clone(),
        arguments: FieldTable::default(),
    });
    let (source, to) = (call.optional("source"), destination(call));
    let mut bindings: Vec<_> = implicit.chain(vhost.stored.bindings().cloned()).collect();
    bindings
        .retain(|it| source.is_none_or(|name| name == it.source) && to.as_ref().is_none_or(|to| *to == it.destination));
    bindings
        .sort_by(|left, right| (&left.source, left.destination.name()).cmp(&(&right.source, right.destination.name())));
    bindings
}

/// A client may leave the routing key in a `properties_key` unescaped, so the keys are compared in their decoded parts.
fn find<'a>(call: &Call<'a>) -> Result<(Vhost<'a>, Binding), Response> {
    let parts = |key: &str| -> Vec<Vec<u8>> {
        key.replace('+', " ").split('~').map(|part| percent_decode_str(part).collect()).collect()
    };
    let (vhost, wanted) = (call.vhost()?, parts(call.segment("key")));
    let is_wanted = |binding: &Binding| parts(&properties_key(&binding.routing_key, &binding.arguments)) == wanted;
    Ok((vhost, between_ends(call, vhost).into_iter().find(is_wanted).ok_or_else(Response::missing)?))
}

/// The escaped routing key, and after a `~` a hash of the arguments. RabbitMQ's hash is Erlang's, and this one is FNV-1a.
fn properties_key(routing_key: &str, arguments: &FieldTable) -> String {
    let key = percent_encode(routing_key).replace("%20", "+").replace('~', "%7E");
    if arguments.inner().is_empty() {
        return if key.is_empty() { "~".into() } else { key };
    }
    format!("{key}~{:08x}", strings::fnv::hash32(table_to_json(arguments).to_string().bytes()))
}

fn describe(vhost: Vhost, binding: &Binding) -> Value {
    json!({
        "vhost": vhost.name,
        "source": binding.source,
        "destination": binding.destination.name(),
        "destination_type": if matches!(binding.destination, Destination::Queue(_)) { "queue" } else { "exchange" },
        "routing_key": binding.routing_key,
        "arguments": table_to_json(&binding.arguments),
        "properties_key": properties_key(&binding.routing_key, &binding.arguments),
    })
}

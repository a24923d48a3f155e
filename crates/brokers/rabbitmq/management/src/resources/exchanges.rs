//! The exchanges.

use amqp::v091::Method;
use rabbitmq_definitions::table_to_json;
use rabbitmq_metadata::Exchange;
use serde_json::{Value, json};

use crate::Response;
use crate::body::{flag, short, table, text};
use crate::call::{ADMINISTRATORS, Call, Handled};
use crate::view::Vhost;

pub fn list(call: &Call) -> Handled {
    let vhosts = call.listed_vhosts(ADMINISTRATORS)?;
    call.list(vhosts.iter().flat_map(|vhost| vhost.stored.exchanges().map(|it| describe(*vhost, it))).collect())
}

pub fn get(call: &Call) -> Handled {
    let (vhost, exchange) = find(call)?;
    call.object(describe(vhost, exchange))
}

pub fn put(call: &Call) -> Handled {
    let (vhost, name, body) = (call.target_vhost()?, call.segment("exchange"), call.body(&[])?);
    let method = Method::ExchangeDeclare {
        ticket: 0,
        exchange: short(name)?,
        exchange_type: short(body.get("type").map_or(Ok("direct"), text)?)?,
        passive: false,
        durable: flag(&body["durable"])?,
        auto_delete: flag(&body["auto_delete"])?,
        internal: flag(&body["internal"])?,
        nowait: false,
        arguments: table(&body, "arguments")?,
    };
    call.send(vhost, method, Response::stored(vhost.stored.exchange(name).is_some()))
}

pub fn delete(call: &Call) -> Handled {
    let ((vhost, exchange), if_unused) = (find(call)?, call.is_set("if-unused"));
    let method = Method::ExchangeDelete { ticket: 0, exchange: short(&exchange.name)?, if_unused, nowait: false };
    call.send(vhost, method, Response::empty(204))
}

pub fn find<'a>(call: &Call<'a>) -> Result<(Vhost<'a>, &'a Exchange), Response> {
    let vhost = call.vhost()?;
    Ok((vhost, vhost.stored.exchange(call.segment("exchange")).ok_or_else(Response::missing)?))
}

fn describe(vhost: Vhost, exchange: &Exchange) -> Value {
    let mut object = json!({
        "name": exchange.name,
        "vhost": vhost.name,
        "type": exchange.kind.name(),
        "durable": exchange.durable,
        "auto_delete": exchange.auto_delete,
        "internal": exchange.internal,
        "arguments": table_to_json(&exchange.arguments),
    });
    if let Some(policy) = vhost.stored.exchange_policy(&exchange.name) {
        object["policy"] = policy.name.as_str().into();
    }
    object
}

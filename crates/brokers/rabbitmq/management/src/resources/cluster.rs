//! The overview and the nodes.

use serde_json::{Value, json};

use super::queues::{add_message_counts, sum_counts};
use crate::call::{Call, Handled, MONITORS};
use crate::view::node_name;
use crate::{Action, NodeStatus, Ports, Response};

/// The name that the node also announces to AMQP clients.
const CLUSTER_NAME: &str = "odradek";
const EXCHANGE_TYPES: [&str; 4] = ["direct", "fanout", "headers", "topic"];

/// The protocols of the node's listeners for clients, each with its port.
pub fn listeners(Ports { amqp, management, tls }: Ports) -> [(&'static str, u16); 2] {
    if tls { [("amqp/ssl", amqp), ("https", management)] } else { [("amqp", amqp), ("http", management)] }
}

pub fn overview(call: &Call) -> Handled {
    let Some(statistics) = call.view.statistics else { return Ok(Action::CollectStatistics) };
    let (view, vhosts, node) = (call.view, call.visible_vhosts(MONITORS), node_name(call.view.id));
    let counts = sum_counts(statistics, &vhosts);
    let mut queue_totals = json!({});
    counts.iter().for_each(|counts| add_message_counts(&mut queue_totals, counts));
    let listener = |(protocol, port)| json!({"node": node, "protocol": protocol, "port": port, "tls": view.ports.tls});
    call.object(json!({
        "product_name": "RabbitMQ",
        "product_version": view.release(),
        "rabbitmq_version": view.release(),
        "management_version": view.release(),
        "erlang_version": "",
        "erlang_full_version": concat!("Odradek ", env!("CARGO_PKG_VERSION")),
        "cluster_name": CLUSTER_NAME,
        "node": node,
        "default_queue_type": view.default_queue_type.name(),
        "rates_mode": "none",
        "statistics_db_event_queue": 0,
        "exchange_types": EXCHANGE_TYPES.map(|name| json!({"name": name, "enabled": true})),
        "listeners": listeners(view.ports).map(listener),
        "contexts": [],
        "message_stats": {},
        "queue_totals": queue_totals,
        "object_totals": {
            "connections": statistics.connections,
            "channels": statistics.channels,
            "consumers": counts.unwrap_or_default().consumers,
            "exchanges": vhosts.iter().map(|vhost| vhost.stored.exchanges().count()).sum::<usize>(),
            "queues": vhosts.iter().map(|vhost| vhost.stored.queues().count()).sum::<usize>(),
        },
    }))
}

pub fn name(call: &Call) -> Handled {
    call.object(json!({"name": CLUSTER_NAME}))
}

pub fn version(call: &Call) -> Handled {
    call.object(call.view.release().into())
}

pub fn nodes(call: &Call) -> Handled {
    call.list(call.view.nodes.iter().map(describe).collect())
}

pub fn node(call: &Call) -> Handled {
    let node = call.view.nodes.iter().find(|node| node_name(node.id) == call.segment("node"));
    call.object(describe(node.ok_or_else(Response::missing)?))
}

fn describe(node: &NodeStatus) -> Value {
    json!({
        "name": node_name(node.id),
        "type": "disc",
        "running": node.is_running,
        "being_drained": false,
        "mem_alarm": node.has_memory_alarm,
        "disk_free_alarm": node.has_disk_alarm,
    })
}

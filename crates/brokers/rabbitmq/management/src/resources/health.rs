//! The health checks.

use rabbitmq_definitions::Version;
use rabbitmq_metadata::{NodeId, QueueKind};
use serde_json::{Value, json};

use super::cluster::listeners;
use crate::call::{Call, Handled};
use crate::session::Job;
use crate::view::node_name;
use crate::{NodeStatus, Response};

/// Passes a check that holds for every node that accepts requests.
pub fn ok(call: &Call) -> Handled {
    call.object(json!({"status": "ok"}))
}

fn failed(reason: &str, mut details: Value) -> Handled {
    (details["status"], details["reason"]) = ("failed".into(), reason.into());
    Err(Response::json(503, details))
}

/// As in RabbitMQ 4, the test only opens a channel.
pub fn aliveness(call: &Call) -> Handled {
    call.connect(call.vhost()?, Job::Call(None, Response::json(200, json!({"status": "ok"}))))
}

pub fn alarms(call: &Call) -> Handled {
    check_alarms(call, "in the cluster", &|_| true)
}

pub fn local_alarms(call: &Call) -> Handled {
    check_alarms(call, "on the node", &|node| node.id == call.view.id)
}

fn check_alarms(call: &Call, place: &str, is_checked: &dyn Fn(&NodeStatus) -> bool) -> Handled {
    let mut alarms = Vec::new();
    for node in call.view.nodes.iter().filter(|node| is_checked(node)) {
        let raised = [("disk", node.has_disk_alarm), ("memory", node.has_memory_alarm)].into_iter().filter(|it| it.1);
        alarms.extend(raised.map(|(resource, _)| json!({"node": node_name(node.id), "resource": resource})));
    }
    if alarms.is_empty() {
        ok(call)
    } else {
        failed(&format!("There are alarms in effect {place}"), json!({"alarms": alarms}))
    }
}

pub fn quorum_critical(call: &Call) -> Handled {
    let view = call.view;
    if view.nodes.len() == 1 {
        return call.object(json!({"status": "ok", "reason": "single node cluster"}));
    }
    let is_critical = |members: &[NodeId]| {
        members.contains(&view.id) && members.iter().filter(|id| view.is_running(**id)).count() <= members.len() / 2 + 1
    };
    let mut critical = Vec::new();
    for vhost in view.vhosts() {
        for queue in vhost.stored.queues().filter(|it| it.kind == QueueKind::Quorum && is_critical(&it.members)) {
            let readable = format!("queue '{}' in vhost '{}'", queue.name, vhost.name);
            critical.push(
                json!({"name": queue.name, "readable_name": readable, "virtual_host": vhost.name, "type": "quorum"}),
            );
        }
    }
    if view.version != Version::V3_10 && is_critical(&view.nodes.iter().map(|node| node.id).collect::<Vec<_>>()) {
        let name = "rabbitmq_metadata";
        critical
            .push(json!({"name": name, "readable_name": name, "virtual_host": "(not applicable)", "type": "process"}));
    }
    if critical.is_empty() {
        return ok(call);
    }
    let reason = "There are quorum queues that would lose their quorum if the target node is shut down";
    failed(reason, json!({"queues": critical}))
}

pub fn port_listener(call: &Call) -> Handled {
    let port: u16 = call.segment("port").parse().map_err(|_| Response::bad_request("Invalid port"))?;
    let ports = listeners(call.view.ports).map(|(_, port)| port);
    if ports.contains(&port) {
        return call.object(json!({"status": "ok", "port": port}));
    }
    failed("No active listener", json!({"missing": port, "ports": ports}))
}

pub fn protocol_listener(call: &Call) -> Handled {
    let [(amqp, _), (http, _)] = listeners(call.view.ports);
    let (active, requested) = ([amqp, "clustering", http], call.segment("protocols").to_lowercase());
    let missing: Vec<_> = requested.split(',').map(normalize).filter(|name| !active.contains(name)).collect();
    if missing.is_empty() {
        return call.object(json!({"status": "ok", "protocols": active}));
    }
    failed("No active listener", json!({"missing": missing, "protocols": active}))
}

fn normalize(protocol: &str) -> &str {
    match protocol {
        "amqp091" | "amqp0.9.1" | "amqp0-9-1" | "amqp0_9_1" | "amqp10" | "amqp1.0" | "amqp1-0" | "amqp1_0" => "amqp",
        "amqps" => "amqp/ssl",
        "http1" | "http1.1" | "http_api" | "management" | "management_ui" | "ui" => "http",
        "cli" | "distribution" => "clustering",
        other => other,
    }
}

//! The virtual hosts.

use rabbitmq_definitions::Kind;
use rabbitmq_metadata::{Command, Permission};
use serde_json::{Map, Value, json};

use super::queues::{add_message_counts, sum_counts};
use crate::body::{short, text};
use crate::call::{Call, Handled, MONITORS};
use crate::view::{Vhost, node_name};
use crate::{Action, NodeStatus, Response, Statistics, View};

pub fn list(call: &Call) -> Handled {
    let Some(statistics) = call.view.statistics else { return Ok(Action::CollectStatistics) };
    call.list(call.visible_vhosts(MONITORS).into_iter().map(|vhost| describe(call.view, statistics, vhost)).collect())
}

pub fn get(call: &Call) -> Handled {
    let vhost = call.vhost()?;
    let Some(statistics) = call.view.statistics else { return Ok(Action::CollectStatistics) };
    call.object(describe(call.view, statistics, vhost))
}

/// As in RabbitMQ, the user who adds a virtual host gets every permission in it.
pub fn put(call: &Call) -> Handled {
    let (name, body, user) = (short(call.segment("vhost"))?, call.body(&[])?, &call.user.name);
    let vhost = call.view.stored_name(name.as_str()).ok_or_else(root_not_served)?;
    let (existed, mut commands) = (call.vhost().is_ok(), vec![Command::AddVirtualHost(vhost.into())]);
    if !existed && !call.view.accounts.may_open(user, vhost) {
        commands.push(Command::SetPermission(Permission::full(user, vhost)));
    }
    match text(&body["default_queue_type"])? {
        "" | "undefined" => {}
        "stream" => return Err(Response::not_served("streams")),
        name => {
            let kind = Kind::parse(name).ok_or_else(|| Response::bad_request("invalid_queue_type"))?;
            commands.push(Command::SetDefaultQueueKind { vhost: vhost.into(), kind: Some(kind.into()) });
        }
    }
    let ignored = ["description", "tags", "tracing", "protected_from_deletion"];
    Ok(Action::Change(commands, Response::stored(existed).ignoring(&body, &ignored, &format!("vhost '{name}'"))))
}

pub fn root_not_served() -> Response {
    Response::not_served("adding the virtual host `/` while `default_vhost` is another one")
}

pub fn delete(call: &Call) -> Handled {
    Ok(Action::Change(vec![Command::DeleteVirtualHost(call.vhost()?.stored.name().into())], Response::empty(204)))
}

fn describe(view: &View, statistics: &Statistics, vhost: Vhost) -> Value {
    let state = |node: &NodeStatus| (node_name(node.id), json!(if node.is_running { "running" } else { "nodedown" }));
    let queue_type = vhost.stored.default_queue_kind().map_or(view.default_queue_type, Kind::from).name();
    let mut object = json!({
        "name": vhost.name,
        "description": "",
        "tags": [],
        "default_queue_type": queue_type,
        "metadata": {"description": "", "tags": [], "default_queue_type": queue_type},
        "tracing": false,
        "cluster_state": view.nodes.iter().map(state).collect::<Map<_, _>>(),
    });
    sum_counts(statistics, &[vhost]).iter().for_each(|counts| add_message_counts(&mut object, counts));
    object
}

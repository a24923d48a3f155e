//! The queues, with their counts.

use amqp::v091::Method;
use rabbitmq_definitions::{Kind, Version, table_to_json};
use rabbitmq_metadata::{NodeId, Queue, QueueKind};
use serde_json::{Value, json};

use crate::body::{flag, short, table, text};
use crate::call::{ADMINISTRATORS, Call, Handled};
use crate::view::{Vhost, node_name};
use crate::{Action, QueueCounts, Response, Statistics, View};

pub fn list(call: &Call) -> Handled {
    let vhosts = call.listed_vhosts(ADMINISTRATORS)?;
    let Some(statistics) = call.view.statistics else { return Ok(Action::CollectStatistics) };
    let queues = vhosts.iter().flat_map(|vhost| vhost.stored.queues().map(move |queue| (*vhost, queue)));
    call.list(queues.map(|(vhost, queue)| describe(call.view, statistics, vhost, queue)).collect())
}

pub fn get(call: &Call) -> Handled {
    let (vhost, queue) = find(call)?;
    let Some(statistics) = call.view.statistics else { return Ok(Action::CollectStatistics) };
    call.object(describe(call.view, statistics, vhost, queue))
}

pub fn put(call: &Call) -> Handled {
    let (vhost, name, body) = (call.target_vhost()?, call.segment("queue"), call.body(&[])?);
    if !["", &node_name(call.view.id)].contains(&text(&body["node"])?) {
        return Err(Response::not_served("a `node` other than the one that gets the request"));
    }
    let method = Method::QueueDeclare {
        ticket: 0,
        queue: short(name)?,
        passive: false,
        // As in RabbitMQ, no connection owns the queue.
        durable: flag(&body["durable"])? && !flag(&body["exclusive"])?,
        exclusive: false,
        auto_delete: flag(&body["auto_delete"])?,
        nowait: false,
        arguments: table(&body, "arguments")?,
    };
    call.send(vhost, method, Response::stored(vhost.stored.queue(name).is_some()))
}

pub fn delete(call: &Call) -> Handled {
    let ((vhost, queue), [if_unused, if_empty]) = (find(call)?, ["if-unused", "if-empty"].map(|it| call.is_set(it)));
    let method = Method::QueueDelete { ticket: 0, queue: short(&queue.name)?, if_unused, if_empty, nowait: false };
    call.send(vhost, method, Response::empty(204))
}

pub fn purge(call: &Call) -> Handled {
    let (vhost, queue) = find(call)?;
    call.send(vhost, Method::QueuePurge { ticket: 0, queue: short(&queue.name)?, nowait: false }, Response::empty(204))
}

pub fn find<'a>(call: &Call<'a>) -> Result<(Vhost<'a>, &'a Queue), Response> {
    let vhost = call.vhost()?;
    Ok((vhost, vhost.stored.queue(call.segment("queue")).ok_or_else(Response::missing)?))
}

/// A queue whose leader has not responded is `down`, and has no counts.
fn describe(view: &View, statistics: &Statistics, vhost: Vhost, queue: &Queue) -> Value {
    let (counts, kind) = (statistics.queues.get(&queue.id), Kind::from(queue.kind).name());
    let (leader, policies) = (counts.map(|it| it.leader), vhost.stored.queue_policies(queue, view.version));
    let mut object = json!({
        "name": queue.name,
        "vhost": vhost.name,
        "type": kind,
        "durable": queue.durable,
        "auto_delete": queue.auto_delete,
        "exclusive": queue.owner.is_some(),
        "arguments": table_to_json(&queue.arguments),
        "node": node_name(leader.unwrap_or(queue.home())),
        "state": if counts.is_some() { "running" } else { "down" },
        "policy": policies.policy.map(|policy| &policy.name),
        "operator_policy": policies.operator_policy.map(|policy| &policy.name),
        "effective_policy_definition": table_to_json(&policies.definition()),
    });
    if view.version != Version::V3_10 {
        object["arguments"]["x-queue-type"] = kind.into();
    }
    if queue.kind == QueueKind::Quorum {
        let names = |is_listed: &dyn Fn(NodeId) -> bool| {
            queue.members.iter().filter(|id| is_listed(**id)).map(|id| node_name(*id)).collect()
        };
        (object["members"], object["online"]) = (names(&|_| true), names(&|id| view.is_running(id)));
        object["leader"] = leader.map(node_name).into();
    }
    if let Some(counts) = counts {
        object["consumers"] = counts.consumers.into();
        add_message_counts(&mut object, counts);
    }
    object
}

/// The counts of all running queues of these virtual hosts; `None` if there is no such queue.
pub fn sum_counts(statistics: &Statistics, vhosts: &[Vhost]) -> Option<QueueCounts> {
    let all = vhosts.iter().flat_map(|vhost| vhost.stored.queues()).filter_map(|it| statistics.queues.get(&it.id));
    all.copied().reduce(|sum, next| QueueCounts {
        ready: sum.ready.saturating_add(next.ready),
        unacknowledged: sum.unacknowledged.saturating_add(next.unacknowledged),
        dead_letters: sum.dead_letters.saturating_add(next.dead_letters),
        consumers: sum.consumers.saturating_add(next.consumers),
        ..sum
    })
}

pub fn add_message_counts(object: &mut Value, counts: &QueueCounts) {
    let all = [counts.ready, counts.unacknowledged, counts.dead_letters].map(u64::from);
    object["messages"] = all.iter().sum::<u64>().into();
    object["messages_ready"] = counts.ready.into();
    object["messages_unacknowledged"] = counts.unacknowledged.into();
}

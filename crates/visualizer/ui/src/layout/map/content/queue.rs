//! Describes the queues, exchanges and publishers of a queue broker for the map.

use plan::ExchangeType;
use state::ClusterState;
use trace::{Name, QueueType, QuorumRole, broker_id};

use super::chips::NOT_CREATED;
use super::{ChipRole, Context, Exchange};
use crate::layout::grouped;
use crate::model::Model;

/// The trouble of a publisher whose connection an alarm blocks.
pub fn blocked_publisher(state: &ClusterState, node: Name) -> Option<String> {
    state.queueing.publishers.get(&node)?.is_blocked_by_alarm.then(|| "blocked by an alarm".to_owned())
}

/// The exchanges or topics that have a binding or a publisher. `kind` names an exchange's type, which is `None` if the
/// plan does not declare the exchange.
pub fn exchanges(model: &Model, kind: fn(Option<ExchangeType>) -> &'static str) -> Vec<Exchange> {
    let topology = &model.last_state().queueing.router.topology;
    let is_used = |name: &str| {
        topology.bindings.iter().any(|it| it.exchange == name || (it.to_exchange && it.destination == name))
            || model.traffic().publishes.keys().any(|(_, exchange)| exchange.as_str() == name)
    };
    let declared = topology
        .exchanges
        .iter()
        .filter(|it| !it.name.is_empty() && is_used(&it.name))
        .map(|it| Exchange { name: Name::new(&it.name), kind: kind(Some(it.exchange_type)).into() });
    let mut exchanges: Vec<Exchange> = declared.collect();
    // Predeclared exchanges, such as `amq.topic`, have no declaration.
    let bound = topology.bindings.iter().filter(|it| !it.exchange.is_empty()).map(|it| Name::new(&it.exchange));
    for name in bound.chain(model.traffic().publishes.keys().map(|(_, exchange)| *exchange)) {
        if exchanges.iter().all(|known| known.name != name) {
            exchanges.push(Exchange { name, kind: kind(None).into() });
        }
    }
    exchanges
}

/// The role of a running broker in a queue.
pub(super) fn role(context: &Context, broker: Name, name: Name) -> (ChipRole, &'static str) {
    let cluster = &context.state.queueing;
    let queue = cluster.queues.get(&name).filter(|it| it.queue_type.is_some() || it.leader.is_some());
    let Some(queue) = queue else { return (ChipRole::Offline, NOT_CREATED) };
    let serves = queue.serving.contains(&broker);
    let group = cluster.raft.get(&queue.index);
    match queue.queue_type {
        _ if queue.deleted => (ChipRole::Offline, "deleted"),
        _ if cluster.brokers.get(&broker).is_some_and(|it| it.is_paused_as_minority) => (ChipRole::Offline, "paused"),
        Some(QueueType::Shared) => match serves {
            true if cluster.store.lock_holder == Some(broker) => (ChipRole::Leader, "primary"),
            true => (ChipRole::StaleLeader, "lost the lock"),
            false => (ChipRole::Follower, "standby"),
        },
        Some(QueueType::Classic) if serves => (ChipRole::Leader, "only copy"),
        _ if queue.leader == Some(broker) => (ChipRole::Leader, "leader"),
        _ if serves => (ChipRole::StaleLeader, "thinks it leads"),
        _ if !broker_id(broker).is_some_and(|id| queue.members.contains(id)) => (ChipRole::Offline, "no replica"),
        Some(QueueType::Classic) | None => (ChipRole::Offline, "not serving"),
        Some(QueueType::Mirrored) => (ChipRole::Follower, "mirror"),
        Some(QueueType::Quorum) => match group.and_then(|group| Some((group, group.members.get(&broker)?.role))) {
            None => (ChipRole::Offline, "not serving"),
            Some((group, _)) if !group.is_in_sync(broker, context.query.time) => (ChipRole::Behind, "behind"),
            Some((_, QuorumRole::Prospective | QuorumRole::Candidate)) => (ChipRole::Follower, "candidate"),
            Some(_) => (ChipRole::Follower, "in sync"),
        },
    }
}

/// The figure of a queue's chip, and the lines of its tooltip. Only a broker that serves the queue reports its messages.
pub(super) fn describe(context: &Context, broker: Name, name: Name, role: ChipRole) -> (String, Vec<String>) {
    let Some(queue) = context.state.queueing.queues.get(&name) else { return Default::default() };
    let kind = queue.queue_type.map(|queue_type| match queue_type {
        QueueType::Shared => context.state.destination_kind(name).to_owned(),
        other => format!("{other} queue"),
    });
    let mut facts: Vec<String> = kind.into_iter().collect();
    // Without Raft, each side of a split brain has its own messages.
    let copy = match (queue.copies.get(&Some(broker)), role) {
        (Some(own), ChipRole::Leader | ChipRole::StaleLeader) => Some(own),
        (None, ChipRole::Leader) => queue.copy(),
        _ => return (String::new(), facts),
    };
    let (ready, unacked) = copy.map_or((0, 0), |copy| (copy.ready, copy.unacked.len() as u64));
    facts.extend([
        format!("ready: {}", grouped(ready)),
        format!("delivered, not acknowledged: {}", grouped(unacked)),
        format!("consumers: {}", queue.consumers.len()),
    ]);
    (format!("{} ready", grouped(ready)), facts)
}

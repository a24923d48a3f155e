//! Describes RabbitMQ's nodes and queues for the map and the inspector.

use state::{ClusterState, QueueState};
use trace::{Name, broker_id};

use crate::layout::MemberRole;
use crate::layout::map::content::queue::blocked_publisher;
use crate::layout::queue::table::members;
use crate::layout::subject::{fact, format_list};

pub(super) fn node_role(state: &ClusterState, node: Name) -> Option<String> {
    (state.metadata_leader() == Some(node)).then(|| "metadata leader".to_owned())
}

pub(super) fn node_trouble(state: &ClusterState, node: Name) -> Option<String> {
    blocked_publisher(state, node).or_else(|| {
        let view = state.queueing.brokers.get(&node)?;
        let alarm = view.alarms.iter().next().map(|resource| format!("{resource} alarm"));
        view.is_paused_as_minority.then(|| "paused as a minority".to_owned()).or(alarm)
    })
}

/// Lists a broker's roles and problems, or the queues that a client consumes.
pub(super) fn node_facts(state: &ClusterState, node: Name) -> Vec<(String, String)> {
    let queues = |has: &dyn Fn(&QueueState) -> bool| -> Vec<Name> {
        state.queueing.queues.iter().filter(|(_, queue)| has(queue)).map(|(name, _)| *name).collect()
    };
    let with_role = |role| queues(&|queue| members(state, queue).contains(&(node, role)));
    let view = state.queueing.brokers.get(&node);
    let mut unreachable: Vec<Name> = view.iter().flat_map(|view| &view.unreachable).map(|(peer, _)| *peer).collect();
    unreachable.dedup();
    let mut facts = Vec::new();
    facts.extend((state.metadata_leader() == Some(node)).then(|| fact("role", "the metadata leader")));
    facts.extend(broker_id(node).map(|_| fact("leads", format_list(with_role(MemberRole::Leader).iter()))));
    for (name, list) in [
        ("also leads", with_role(MemberRole::RivalLeader)),
        ("follows", with_role(MemberRole::Follower)),
        ("considers down", unreachable),
        ("consumes", queues(&|queue| queue.consumers.values().any(|consumer| consumer.client == node))),
    ] {
        facts.extend((!list.is_empty()).then(|| fact(name, format_list(list.iter()))));
    }
    facts.extend(warnings(state, node).into_iter().map(|warning| fact("problem", warning)));
    let is_blocked = state.queueing.publishers.get(&node).is_some_and(|it| it.is_blocked_by_alarm);
    facts.extend(is_blocked.then(|| fact("connection", "blocked by an alarm")));
    facts
}

/// A broker's alarms, and whether it has paused itself.
fn warnings(state: &ClusterState, broker: Name) -> Vec<String> {
    let Some(view) = state.queueing.brokers.get(&broker) else { return Vec::new() };
    let alarms = view.alarms.iter().map(|resource| format!("{resource} alarm"));
    alarms.chain(view.is_paused_as_minority.then(|| "paused as a minority".to_owned())).collect()
}

/// The type and the durability of a queue.
pub(super) fn queue_facts(queue: &QueueState) -> Vec<(String, String)> {
    let durability = if queue.durable { "durable" } else { "transient" };
    queue.queue_type.iter().map(|it| fact("type", format!("{it}, {durability}"))).collect()
}

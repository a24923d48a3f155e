//! Describes ActiveMQ's nodes and queues for the map and the inspector.

use state::{ClusterState, limit_name};
use trace::Name;

use crate::layout::map::content::queue::blocked_publisher;
use crate::layout::subject::{fact, format_list};

pub(super) fn node_role(state: &ClusterState, node: Name) -> Option<String> {
    let store = &state.queueing.store;
    if store.node == Some(node) {
        return Some(store.lock_holder.map_or("lock: free".into(), |holder| format!("lock: {holder}")));
    }
    state.broker_role(node).map(|_| if store.primaries.contains(&node) { "primary" } else { "standby" }.to_owned())
}

pub(super) fn node_trouble(state: &ClusterState, node: Name) -> Option<String> {
    let store = &state.queueing.store;
    if store.primaries.contains(&node) && store.lock_holder != Some(node) {
        return Some("lost the lock".into());
    }
    blocked_publisher(state, node).or_else(|| limits(state, node).next())
}

/// Lists the role of a broker or of the store, or the queues that a client consumes.
pub(super) fn node_facts(state: &ClusterState, node: Name) -> Vec<(String, String)> {
    let store = &state.queueing.store;
    let mut facts: Vec<_> = state.broker_role(node).map(|role| fact("role", role)).into_iter().collect();
    if store.node == Some(node) {
        facts.extend([fact("role", "the shared store"), fact("lock held by", format_list(store.lock_holder.iter()))]);
    }
    facts.extend((store.lock_holder == Some(node)).then(|| fact("holds", "the store's lock")));
    facts.extend(limits(state, node).map(|limit| fact("problem", limit)));
    let consumed = state.queueing.queues.iter().filter(|(_, it)| it.consumers.values().any(|it| it.client == node));
    let consumed: Vec<Name> = consumed.map(|(name, _)| *name).collect();
    facts.extend((!consumed.is_empty()).then(|| fact("consumes", format_list(consumed.iter()))));
    facts
}

/// The limits that a broker has reached.
fn limits(state: &ClusterState, broker: Name) -> impl Iterator<Item = String> {
    let resources = state.queueing.brokers.get(&broker).into_iter().flat_map(|view| &view.alarms);
    resources.map(|resource| format!("at its {}", limit_name(*resource)))
}

/// The topic whose messages a queue gets.
pub(super) fn queue_facts(state: &ClusterState, queue: Name) -> Vec<(String, String)> {
    state.topic_of(queue).iter().map(|topic| fact("topic", *topic)).collect()
}

//! Recognises RabbitMQ's events, and answers questions about its replicated queues. Its state is in [`crate::queue`].

use trace::{EventId, EventKind, Name, QueueType, broker_name};

use crate::dialect::Dialect;
use crate::queue::{FieldLabels, QueueBroker, QueueState};
use crate::{ClusterState, Obstacle};

pub(crate) static DIALECT: Dialect = Dialect { is_own_event, describe: crate::describe };

pub(crate) static BROKER: QueueBroker = QueueBroker {
    labels: FieldLabels { confirmed: "confirmed", exchanges: "exchanges", bindings: "bindings", alarms: "alarms" },
    replicates_changes: true,
    is_in_sync,
    obstacle,
    record_change: |changes, event, state| changes.queues.observe(event, state),
    roles: |changes, target, state| (!state.queueing.queues.is_empty()).then(|| changes.queues.roles(target)),
};

fn is_own_event(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::QueueDeclared { queue_type: QueueType::Classic | QueueType::Quorum | QueueType::Mirrored, .. }
    )
}

/// Mirrors report no progress, so a mirror counts as in sync if it runs and does not serve the queue itself.
fn is_in_sync(state: &ClusterState, queue: &QueueState, now: u64) -> bool {
    let group = state.queueing.raft.get(&queue.index);
    let is_in_sync = |node: Name| {
        let has_caught_up = match queue.queue_type {
            Some(QueueType::Quorum) => group.is_some_and(|group| group.is_in_sync(node, now)),
            _ => true,
        };
        has_caught_up && state.nodes.get(&node).is_some_and(|node| node.up && !node.paused)
    };
    queue.leader.is_some() && queue.serving.len() == 1 && queue.members.iter().map(broker_name).all(is_in_sync)
}

fn obstacle(state: &ClusterState, name: Name) -> Option<Obstacle> {
    let Some(queue) = state.queue(name.as_str()) else {
        let event = state.queueing.queues.get(&name).map_or(EventId::ROOT, |queue| queue.event);
        return Some(Obstacle::new(event, format!("queue {name} does not exist")));
    };
    let problems: Vec<Obstacle> =
        queue.members.iter().filter_map(|id| state.obstacle_of_node(broker_name(id))).collect();
    let event = problems.iter().map(|problem| problem.event).max().unwrap_or(queue.event);
    let reasons = problems.iter().map(|problem| problem.words.as_str()).collect::<Vec<_>>().join(", ");
    let Some(leader) = queue.leader else {
        let separator = if problems.is_empty() { "" } else { ": " };
        return Some(Obstacle::new(event, format!("queue {name} has no leader{separator}{reasons}")));
    };
    if let Some((event, problem)) = state.node_problem(leader) {
        return Some(Obstacle::new(event, format!("{leader}, which leads queue {name}, {problem}")));
    }
    let mut alarms = state.queueing.brokers.iter().filter_map(|(node, view)| Some((node, view.alarms.iter().next()?)));
    if let Some((node, resource)) = alarms.next() {
        return Some(Obstacle::new(event, format!("{node} has a {resource} alarm, which blocks all publishers")));
    }
    let lack = if problems.len() * 2 >= queue.members.len() { "a majority" } else { "a member" };
    (!problems.is_empty()).then(|| Obstacle::new(event, format!("queue {name} lacks {lack}: {reasons}")))
}

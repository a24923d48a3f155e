//! Answers the selectors and conditions that need more than one queue's own state, and finds the reason why a queue is
//! unavailable.

use trace::{EventId, Name, QueueType, broker_name};

use super::QueueState;
use crate::{ClusterState, Obstacle};

impl ClusterState {
    /// The queue with this name, if it is declared and not deleted.
    pub fn queue(&self, name: &str) -> Option<&QueueState> {
        self.queueing.queues.get(&Name::known(name)?).filter(|queue| queue.queue_type.is_some() && !queue.deleted)
    }

    /// The leader of a queue broker's metadata store.
    pub fn metadata_leader(&self) -> Option<Name> {
        self.queueing.raft.get(&0)?.leader()
    }

    /// Whether the queue has a leader, and all its members run and have caught up at `now`.
    ///
    /// Mirrors report no progress, so a mirror counts as in sync if it runs and does not serve the queue itself.
    pub fn is_queue_in_sync(&self, queue: &QueueState, now: u64) -> bool {
        if self.queueing.store.is_in_use() {
            return self.is_store_in_sync();
        }
        let group = self.queueing.raft.get(&queue.index);
        let is_in_sync = |node: Name| {
            let has_caught_up = match queue.queue_type {
                Some(QueueType::Quorum) => group.is_some_and(|group| group.is_in_sync(node, now)),
                _ => true,
            };
            has_caught_up && self.nodes.get(&node).is_some_and(|node| node.up && !node.paused)
        };
        queue.leader.is_some() && queue.serving.len() == 1 && queue.members.iter().map(broker_name).all(is_in_sync)
    }

    /// The most serious reason why a queue cannot confirm or deliver messages, or lacks a member.
    pub fn obstacle_of_queue(&self, name: Name) -> Option<Obstacle> {
        if self.queueing.store.is_in_use() {
            return self.obstacle_of_primary();
        }
        let Some(queue) = self.queue(name.as_str()) else {
            let event = self.queueing.queues.get(&name).map_or(EventId::ROOT, |queue| queue.event);
            return Some(Obstacle::new(event, format!("queue {name} does not exist")));
        };
        let problems: Vec<Obstacle> =
            queue.members.iter().filter_map(|id| self.obstacle_of_node(broker_name(id))).collect();
        let event = problems.iter().map(|problem| problem.event).max().unwrap_or(queue.event);
        let reasons = problems.iter().map(|problem| problem.words.as_str()).collect::<Vec<_>>().join(", ");
        let Some(leader) = queue.leader else {
            let separator = if problems.is_empty() { "" } else { ": " };
            return Some(Obstacle::new(event, format!("queue {name} has no leader{separator}{reasons}")));
        };
        if let Some((event, problem)) = self.node_problem(leader) {
            return Some(Obstacle::new(event, format!("{leader}, which leads queue {name}, {problem}")));
        }
        let mut alarms =
            self.queueing.brokers.iter().filter_map(|(node, view)| Some((node, view.alarms.iter().next()?)));
        if let Some((node, resource)) = alarms.next() {
            return Some(Obstacle::new(event, format!("{node} has a {resource} alarm, which blocks all publishers")));
        }
        let lack = if problems.len() * 2 >= queue.members.len() { "a majority" } else { "a member" };
        (!problems.is_empty()).then(|| Obstacle::new(event, format!("queue {name} lacks {lack}: {reasons}")))
    }
}

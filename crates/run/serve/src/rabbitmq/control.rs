//! Decides for the control API when a RabbitMQ cluster is in sync.

use judge::ClusterJudge;
use plan::System;
use state::ClusterState;

use crate::Node;
use crate::control::ClusterRules;
use crate::control::api::StateResponse;
use crate::control::losses::LossCheck;
use crate::queue::control::{new_judge, queue_states, queues};
use crate::queue::losses::QueueLosses;

/// The id of the metadata store's Raft group.
const METADATA_GROUP: u64 = 0;

pub(super) struct RabbitMqRules;

impl ClusterRules for RabbitMqRules {
    fn new_judge(&self, _: &[Node]) -> Box<dyn ClusterJudge> {
        new_judge(System::RabbitMq)
    }

    fn new_loss_check(&self) -> Box<dyn LossCheck> {
        Box::<QueueLosses>::default()
    }

    /// Whether the metadata store and all queues have a leader, all their members have caught up, and the brokers reach
    /// each other.
    fn is_in_sync(&self, cluster: &ClusterState, nodes: &[Node]) -> bool {
        let now = cluster.at;
        let Some(metadata) = cluster.queueing.raft.get(&METADATA_GROUP) else { return false };
        metadata.leader().is_some()
            && nodes.iter().all(|node| metadata.is_in_sync(node.name(), now))
            && cluster.queueing.brokers.values().all(|view| view.unreachable.is_empty())
            && queues(cluster).all(|(_, queue)| cluster.is_queue_in_sync(queue, now))
    }

    fn add_state(&self, cluster: &ClusterState, response: &mut StateResponse) {
        response.queueing = Some(queue_states(cluster));
    }
}

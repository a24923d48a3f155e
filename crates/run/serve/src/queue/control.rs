//! Supplies the control API with the oracles of queue brokers, and with the state of their queues.

use judge::{ClusterJudge, Context, Visibility};
use plan::{QueueOracleId, System};
use queue_oracle::QueueJudge;
use state::ClusterState;
use trace::{Name, broker_name};

use crate::control::api::{QueueState, QueueStates};

/// Creates a judge with the oracles that need no client events. Clients are other programs, which record none.
pub(crate) fn new_judge(system: System) -> Box<dyn ClusterJudge> {
    let oracles = QueueOracleId::ALL.iter().filter(|id| Visibility::Brokers.can_judge(**id));
    let slugs: Vec<&str> = oracles.map(|id| id.slug()).collect();
    Box::new(QueueJudge::new(Context::for_outside_clients(system), &slugs))
}

/// The declared queues that are not deleted.
pub(crate) fn queues(cluster: &ClusterState) -> impl Iterator<Item = (&Name, &state::QueueState)> {
    cluster.queueing.queues.iter().filter(|(_, queue)| queue.queue_type.is_some() && !queue.deleted)
}

/// The fields of `GET /v1/state` that only queue brokers have.
pub(crate) fn queue_states(cluster: &ClusterState) -> QueueStates {
    let to_json = |(name, queue): (&Name, &state::QueueState)| QueueState {
        name: name.to_string(),
        queue_type: queue.queue_type.map(|it| it.to_string()).unwrap_or_default(),
        leader: queue.leader.map(|leader| leader.to_string()),
        members: queue.members.iter().map(|id| broker_name(id).to_string()).collect(),
        ready: queue.ready(),
        unacked: queue.unacked(),
        consumers: queue.consumers.len(),
    };
    QueueStates {
        metadata_leader: cluster.metadata_leader().map(|leader| leader.to_string()),
        queues: queues(cluster).map(to_json).collect(),
    }
}

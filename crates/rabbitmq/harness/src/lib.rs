//! Runs a plan on a RabbitMQ cluster. No other module of this crate imports a RabbitMQ crate.

mod auditor;
mod consumer;
mod copies;
mod declare;
mod link;
mod message;
mod nodes;
pub(crate) mod observer;
mod producer;
mod setup;
#[cfg(test)]
mod tests;

use host::BoxFuture;
use host::sim::WorldOptions;
use oracle::{Context, FreshRead, ScannedReplica, Visibility};
use scenario::Plan;
use state::ClusterState;
use trace::{EventId, Name, QuorumRole, broker_name};

use crate::judge::Judge;
use crate::program::Endpoint;
use crate::queue;
use crate::run_state::RunContext;
use crate::system::System;

/// A RabbitMQ cluster.
pub(crate) struct RabbitMq;

impl System for RabbitMq {
    fn title(&self, plan: &Plan) -> String {
        queue::title::title(plan, "RabbitMQ")
    }

    fn oracle_context(&self, plan: &Plan) -> Context {
        Context::for_queues(plan, Visibility::All)
    }

    /// A partition must not break a connection before `net_ticktime` or the heartbeats do.
    fn world_defaults(&self) -> WorldOptions {
        WorldOptions::default().with_linux_tcp_timeouts()
    }

    fn node_groups(&self, _: &Plan) -> Vec<&'static str> {
        vec!["brokers"]
    }

    fn add_nodes(&self, run: &RunContext) {
        nodes::add_cluster(run);
    }

    fn client_endpoint(&self) -> Endpoint {
        Endpoint { port: rabbitmq_broker::AMQP_PORT, framing: rabbitmq_broker::amqp_framing() }
    }

    fn add_services(&self, run: &RunContext) {
        queue::nodes::add_services(run, nodes::run_role);
    }

    fn boot<'a>(&'a self, run: &'a RunContext, judge: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async move { nodes::boot(run, judge, cause) })
    }

    fn start_operator(&self, _: &RunContext, _: usize, _: EventId) {
        unreachable!("RabbitMQ's catalogue has no operator actions");
    }

    /// A broker recovers until it leads or follows in each of its Raft groups and has caught up, and serves its classic queues.
    fn is_recovering(&self, state: &ClusterState, node: Name) -> bool {
        let has_rejoined = |group: &state::RaftGroup| {
            let member = group.members.get(&node);
            member.is_some_and(|it| matches!(it.role, QuorumRole::Follower | QuorumRole::Leader))
                && group.is_in_sync(node, state.at)
        };
        let queues = state.queueing.queues.values().filter(|queue| !queue.deleted);
        let mut own_queues = queues.filter(|queue| queue.members.iter().any(|id| broker_name(id) == node));
        let awaits_node = |queue: &state::QueueState| match queue.queue_type {
            Some(trace::QueueType::Quorum) => !state.queueing.raft.get(&queue.index).is_some_and(has_rejoined),
            _ => queue.leader.is_none(),
        };
        state.queueing.raft.get(&0).is_some_and(|metadata| !has_rejoined(metadata)) || own_queues.any(awaits_node)
    }

    fn log_dir_prefixes(&self, _: &Plan, _: u32) -> Vec<String> {
        unreachable!("a scenario for RabbitMQ cannot have `log-dir-error`");
    }

    fn data_file(&self, _: &RunContext, _: Name, _: &str, _: u32) -> Option<(String, u64)> {
        unreachable!("a scenario for RabbitMQ cannot have `bit-rot`");
    }

    /// The auditor reports in events, so there are no reads of partitions to return.
    fn final_read<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, Vec<FreshRead>> {
        Box::pin(async move {
            if run.state.topics_ready.get().is_some() {
                queue::services::stop_services(run, cause).await;
                queue::audit::run_auditor(run, cause).await;
            }
            Vec::new()
        })
    }

    fn scan_disks(&self, _: &RunContext) -> Vec<ScannedReplica> {
        Vec::new()
    }
}

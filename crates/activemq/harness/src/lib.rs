//! Runs a plan on ActiveMQ brokers and their store. No other module of this crate imports an ActiveMQ crate.

mod auditor;
mod consumer;
mod consumer_audit;
mod copies;
mod delivery;
mod link;
mod message;
mod nodes;
pub(crate) mod observer;
mod producer;
mod reconnect;
mod setup;

use host::BoxFuture;
use host::sim::WorldOptions;
use oracle::{Context, FreshRead, ScannedReplica, Visibility};
use scenario::Plan;
use state::ClusterState;
use trace::{EventId, Name};

use crate::judge::Judge;
use crate::program::Endpoint;
use crate::queue;
use crate::run_state::RunContext;
use crate::system::System;

/// The size of a socket's buffers, in bytes. ActiveMQ and its Java client request 64 KiB, which Linux doubles. The rest makes up for
/// the larger frames of AMQP, so that a dead connection takes as many messages of 200 bytes as with OpenWire.
const SOCKET_BUFFER: usize = 160 << 10;

/// ActiveMQ brokers over one store.
pub(crate) struct ActiveMq;

impl System for ActiveMq {
    fn title(&self, plan: &Plan) -> String {
        queue::title::title(plan, "ActiveMQ")
    }

    fn oracle_context(&self, plan: &Plan) -> Context {
        Context::for_queues(plan, Visibility::All)
    }

    /// A cut must not break a connection before the idle timeouts or the store's lease do.
    fn world_defaults(&self) -> WorldOptions {
        WorldOptions { socket_buffer: SOCKET_BUFFER, ..WorldOptions::default().with_linux_tcp_timeouts() }
    }

    fn node_groups(&self, _: &Plan) -> Vec<&'static str> {
        vec!["store", "brokers"]
    }

    fn add_nodes(&self, run: &RunContext) {
        nodes::add_cluster(run);
    }

    fn client_endpoint(&self) -> Endpoint {
        Endpoint { port: activemq_broker::AMQP_PORT, framing: activemq_broker::amqp_framing() }
    }

    fn add_services(&self, run: &RunContext) {
        queue::nodes::add_services(run, nodes::run_role);
    }

    fn boot<'a>(&'a self, run: &'a RunContext, judge: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(nodes::boot(run, judge, cause))
    }

    fn start_operator(&self, _: &RunContext, _: usize, _: EventId) {
        unreachable!("ActiveMQ's catalogue has no operator actions");
    }

    /// A standby has nothing to catch up on, so the nodes recover only while there is no primary.
    fn is_recovering(&self, state: &ClusterState, _: Name) -> bool {
        state.primary().is_none()
    }

    fn log_dir_prefixes(&self, _: &Plan, _: u32) -> Vec<String> {
        unreachable!("a scenario for ActiveMQ cannot have `log-dir-error`");
    }

    fn data_file(&self, _: &RunContext, _: Name, _: &str, _: u32) -> Option<(String, u64)> {
        unreachable!("a scenario for ActiveMQ cannot have `bit-rot`");
    }

    /// The auditor reports in events, so there are no reads of partitions to return.
    fn final_read<'a>(
        &'a self,
        run: &'a RunContext,
        judge: &'a Judge,
        cause: EventId,
    ) -> BoxFuture<'a, Vec<FreshRead>> {
        Box::pin(async move {
            if run.state.topics_ready.get().is_some() {
                queue::services::stop_services(run, cause).await;
                auditor::wait_until_consumers_are_gone(run, judge).await;
                queue::audit::run_auditor(run, cause).await;
            }
            Vec::new()
        })
    }

    fn scan_disks(&self, _: &RunContext) -> Vec<ScannedReplica> {
        Vec::new()
    }
}

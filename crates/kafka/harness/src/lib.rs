//! Runs a plan on a Kafka cluster. No other module of this crate imports a Kafka crate.

pub(crate) mod client_errors;
mod context;
pub(crate) mod event_kinds;
mod files;
pub(crate) mod marks;
mod metrics;
mod nodes;
pub(crate) mod observer;
pub(crate) mod obstacle;
pub(crate) mod open_transactions;
mod recovery;
mod retention;
mod scan;
mod services;
mod shares;
pub(crate) mod skipped_offsets;
mod title;

use std::rc::Rc;

use host::BoxFuture;
use oracle::{Context, FreshRead, ScannedReplica};
use scenario::Plan;
use state::ClusterState;
use trace::{EventId, Name, QuorumRole, ZabRole, broker_id};

pub(crate) use self::metrics::awaits_replica;
use self::services::Audit;
#[cfg(madsim)]
pub(crate) use self::services::bootstrap;
pub use self::services::settings;
use crate::judge::Judge;
use crate::program::Endpoint;
use crate::run_state::RunContext;
use crate::system::System;

/// A Kafka cluster with ZooKeeper or KRaft.
#[derive(Default)]
pub(crate) struct Kafka {
    audit: Rc<Audit>,
}

impl System for Kafka {
    fn title(&self, plan: &Plan) -> String {
        title::title(plan)
    }

    fn oracle_context(&self, plan: &Plan) -> Context {
        context::context(plan)
    }

    fn node_groups(&self, plan: &Plan) -> Vec<&'static str> {
        vec![plan.cluster.metadata_nodes().group, "brokers"]
    }

    fn add_nodes(&self, run: &RunContext) {
        nodes::add_cluster(run);
    }

    fn client_endpoint(&self) -> Endpoint {
        Endpoint { port: services::KAFKA_PORT, framing: broker::kafka_framing() }
    }

    fn add_services(&self, run: &RunContext) {
        observer::install_origins(run);
        services::add_services(run, &self.audit);
    }

    fn boot<'a>(&'a self, run: &'a RunContext, judge: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(nodes::boot(run, judge, cause))
    }

    fn start_operator(&self, run: &RunContext, fault_index: usize, cause: EventId) {
        run.world.start(services::operator_name(&run.plan.faults[fault_index]), cause);
    }

    /// A broker recovers until it is back in every ISR, and a metadata node until it leads or follows.
    fn is_recovering(&self, state: &ClusterState, node: Name) -> bool {
        if let Some(id) = broker_id(node) {
            return state.partitions.values().any(|partition| awaits_replica(partition, id));
        }
        let has_no_leader = |role| !matches!(role, QuorumRole::Follower | QuorumRole::Leader);
        state.ensemble.get(&node).is_some_and(|member| member.role == ZabRole::Looking)
            || state.quorum.get(&node).is_some_and(|member| has_no_leader(member.role))
    }

    fn log_dir_prefixes(&self, plan: &Plan, log_dir: u32) -> Vec<String> {
        files::log_dir_prefixes(plan, log_dir)
    }

    fn data_file(&self, run: &RunContext, node: Name, topic: &str, partition: u32) -> Option<(String, u64)> {
        files::longest_segment(&run.world, &run.plan, node, topic, partition)
    }

    fn final_read<'a>(
        &'a self,
        run: &'a RunContext,
        judge: &'a Judge,
        cause: EventId,
    ) -> BoxFuture<'a, Vec<FreshRead>> {
        Box::pin(services::final_read(run, judge, &self.audit, cause))
    }

    fn scan_disks(&self, run: &RunContext) -> Vec<ScannedReplica> {
        scan::scan_disks(&run.world, &run.plan)
    }
}

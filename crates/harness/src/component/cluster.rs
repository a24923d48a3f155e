//! The interface between the harness and one kind of broker.

use std::rc::Rc;

use host::sim::WorldOptions;
use host::{BoxFuture, Host, LocalBoxFuture};
use oracle::{Context, FreshRead, ScannedReplica};
use scenario::Plan;
use state::ClusterState;
use trace::{EventId, Name};

use crate::judge::Judge;
use crate::program::Endpoint;
use crate::run_state::RunContext;

/// Runs the external program that replaces the node named by the host, such as `broker-1`, until the future that it is given
/// requests a shutdown.
pub type ExternalNodeFn = Rc<dyn Fn(Host, LocalBoxFuture<EventId>) -> LocalBoxFuture<()>>;

/// Sets up and inspects a cluster of one kind of broker. One value serves one run, and no method is called for each record.
pub(crate) trait System {
    /// The first line of the digest.
    fn title(&self, plan: &Plan) -> String;

    /// The guarantees that the oracles check the run against.
    fn oracle_context(&self, plan: &Plan) -> Context;

    /// The options of a simulated world that the plan does not set.
    fn world_defaults(&self) -> WorldOptions {
        WorldOptions::default()
    }

    /// The groups of nodes that form the cluster, in start order.
    fn node_groups(&self, plan: &Plan) -> Vec<&'static str>;

    /// Registers the cluster's nodes without starting them.
    fn add_nodes(&self, run: &RunContext);

    /// The port and the framing with which programs reach a broker.
    fn client_endpoint(&self) -> Endpoint;

    /// Registers the plan's services that are no programs, and the nodes that the methods below start, without starting them.
    fn add_services(&self, run: &RunContext);

    /// Starts the cluster, the services, and the node that creates the topics or queues.
    fn boot<'a>(&'a self, run: &'a RunContext, judge: &'a Judge, cause: EventId) -> BoxFuture<'a, ()>;

    /// Starts the operator's action of the fault at `fault_index`, whose `AdminTask` is in the run's state.
    fn start_operator(&self, run: &RunContext, fault_index: usize, cause: EventId);

    /// Whether a running node has not yet rejoined the cluster. `max_down` counts such a node as down.
    fn is_recovering(&self, state: &ClusterState, node: Name) -> bool;

    /// The path prefixes that a `log-dir-error` in the directory `log_dir` (from 1) makes fail.
    fn log_dir_prefixes(&self, plan: &Plan, log_dir: u32) -> Vec<String>;

    /// The path and length of the file that `bit-rot` corrupts, if the node has data of the partition.
    fn data_file(&self, run: &RunContext, node: Name, topic: &str, partition: u32) -> Option<(String, u64)>;

    /// Reads everything that the cluster holds, as a new client would.
    fn final_read<'a>(&'a self, run: &'a RunContext, judge: &'a Judge, cause: EventId)
    -> BoxFuture<'a, Vec<FreshRead>>;

    /// Parses the nodes' disks after the run.
    fn scan_disks(&self, run: &RunContext) -> Vec<ScannedReplica>;
}

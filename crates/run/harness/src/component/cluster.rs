//! The operations that only a cluster of brokers has: its faults, its disks, and the ways from producers to consumers.

use std::rc::Rc;

use host::sim::WorldOptions;
use host::{Host, LocalBoxFuture};
use oracle::{FateRow, ScannedReplica};
use plan::{Consumer, Plan, Producer};
use state::ClusterState;
use trace::{EventId, Name};

use super::Reporter;
use crate::run_state::RunContext;

/// Runs the external program that replaces the node named by the host, such as `broker-1`, until the future that it is given
/// requests a shutdown.
pub type ExternalNodeFn = Rc<dyn Fn(Host, LocalBoxFuture<EventId>) -> LocalBoxFuture<()>>;

/// The phrases that one kind of broker puts into the harness's sentences. Single words are in [`plan::Terms`].
pub struct Wording {
    /// The thing whose consumers share its records, such as `group`.
    pub subscription: &'static str,
    /// The setting with which a producer waits for no response, such as `acks=0`.
    pub unacknowledged: &'static str,
    /// The things for which a producer may wait, as the end of `A node can wait`.
    pub producer_waits: &'static str,
    /// The label of the records that producers gave up on.
    pub failed_writes: &'static str,
    /// The label of the writes that brokers refused.
    pub refused_writes: &'static str,
    /// The header of the records that a consumer got more than once.
    pub received_again: &'static str,
    /// Whether each producer has a row of latencies below those of the topics or queues.
    pub lists_producer_latencies: bool,
}

/// A cluster of one kind of broker. No method is called for each record.
pub trait Cluster: Reporter {
    /// The phrases for the harness's sentences.
    fn wording(&self) -> &'static Wording;

    /// The options of a simulated world that the plan does not set.
    fn world_defaults(&self) -> WorldOptions {
        WorldOptions::default()
    }

    /// Whether Rust functions can replace the built-in services.
    fn runs_user_services(&self) -> bool {
        false
    }

    /// The groups of nodes that form the cluster, in start order.
    fn node_groups(&self, plan: &Plan) -> Vec<&'static str>;

    /// Whether a running node has not yet rejoined the cluster. `max_down` counts such a node as down.
    fn is_recovering(&self, state: &ClusterState, node: Name) -> bool;

    /// Starts the operator's action of the fault at `fault_index`, whose `AdminTask` is in the run's state.
    fn start_operator(&self, _run: &RunContext, _fault_index: usize, _cause: EventId) {
        unreachable!("the catalogue of this cluster has no operator actions");
    }

    /// Whether the node takes a failed directory offline and keeps running on its others.
    fn survives_disk_failure(&self, _plan: &Plan, _node: Name) -> bool {
        false
    }

    /// The path prefixes that a `log-dir-error` in the directory `log_dir` (from 1) makes fail.
    fn log_dir_prefixes(&self, _plan: &Plan, _log_dir: u32) -> Vec<String> {
        unreachable!("a scenario for this cluster cannot have `log-dir-error`");
    }

    /// The path and length of the file that `bit-rot` corrupts, if the node has data of the partition.
    fn data_file(&self, _run: &RunContext, _node: Name, _topic: &str, _partition: u32) -> Option<(String, u64)> {
        unreachable!("a scenario for this cluster cannot have `bit-rot`");
    }

    /// Whether the final read stops the services first, as a read that removes messages must.
    fn stops_services_for_final_read(&self) -> bool;

    /// Parses the nodes' disks after the run.
    fn scan_disks(&self, _run: &RunContext) -> Vec<ScannedReplica> {
        Vec::new()
    }

    /// Whether the oracles' final checks can explain a failed setup. Otherwise they would only repeat its error.
    fn is_judged_after_failed_setup(&self) -> bool;

    /// The topics or queues that get a producer's records.
    fn destinations<'p>(&self, plan: &'p Plan, producer: &'p Producer) -> Vec<&'p str>;

    /// The topic or queue that the producer names as its destination, if it names one.
    fn named_destination<'p>(&self, plan: &'p Plan, producer: &'p Producer) -> Option<&'p str>;

    /// See [`RunRecord::hops`](crate::outcome::RunRecord::hops).
    fn hops(&self, plan: &Plan, producer: &Producer) -> u32;

    /// Whether the consumer waits for the ends of transactions.
    fn reads_committed(&self, _consumer: &Consumer) -> bool {
        false
    }

    /// The name of the row's subscription; see [`Wording::subscription`].
    fn subscription(&self, row: &FateRow) -> Name;

    /// Whether the consumer shares the row's subscription.
    fn is_subscriber(&self, plan: &Plan, consumer: &Consumer, row: &FateRow) -> bool;

    /// Whether a service reads the row's records. A queue for dead letters has a row too.
    fn is_consumed(&self, plan: &Plan, row: &FateRow) -> bool;
}

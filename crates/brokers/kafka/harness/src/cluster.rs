//! The component of a Kafka cluster: its brokers and its metadata nodes.

use std::cell::RefCell;
use std::rc::Rc;

use harness::component::{Cluster, Component, StartOrder};
use harness::context::{Listener, RunContext};
use harness::coverage::AbstractStates;
use harness::judge::{Fold, Judge};
use harness::topology::{Topology, Wording, is_reading_member};
use host::BoxFuture;
use judge::{ClusterJudge, Context, FateRow, ScannedReplica};
use kafka_oracle::KafkaJudge;
use plan::{Consumer, Duration, Network, Plan, Producer};
use state::ClusterState;
use trace::{EventId, Name, QuorumRole, ZabRole, broker_id};

use crate::coverage::KafkaStates;
use crate::fold::KafkaFold;
use crate::metrics::awaits_replica;
use crate::observer::{self, Origins};
use crate::{context, files, nodes, results, scan, services};

/// Longer than the default of each timeout after a fault.
const MIN_TIME_BEFORE_SKIPPING: Duration = Duration::from_secs(600);

/// A Kafka cluster with ZooKeeper or KRaft.
#[derive(Default)]
pub(crate) struct Kafka {
    /// The records that programs have sent.
    origins: Rc<RefCell<Origins>>,
}

impl Component for Kafka {
    fn as_cluster(&self) -> Option<&dyn Cluster> {
        Some(self)
    }

    fn listeners(&self, plan: &Plan) -> Vec<Listener> {
        let origins = self.origins.clone();
        vec![Listener {
            observer: Some(Rc::new(move |run, host| observer::observer(run, host, origins.clone()))),
            steps: Some(crate::steps::readers()),
            required_address: Some("{bootstrap}"),
            ..Listener::of_brokers(plan, services::KAFKA_PORT, broker::kafka_framing())
        }]
    }

    fn extend_context(&self, run: &RunContext, context: &mut Context) {
        *context = context::context(&run.plan);
        // External brokers report no events, and their machine's speed is unknown.
        context.recovery.take_if(|_| run.has_external_brokers);
        context.verifies_transactions &= !run.has_external_brokers;
        if let Some(recovery) = context.recovery.as_mut().filter(|_| !run.user_services.services.is_empty()) {
            recovery.ignore_client_settings();
        }
    }

    fn fold(&self, plan: &Plan) -> Option<Box<dyn Fold>> {
        Some(Box::new(KafkaFold::new(plan)))
    }

    fn abstract_states(&self, context: &Context) -> Option<Box<dyn AbstractStates>> {
        Some(Box::new(KafkaStates::new(context)))
    }

    fn add_nodes(&self, run: &RunContext) {
        nodes::add_cluster(run);
    }

    fn start_order(&self) -> StartOrder {
        StartOrder::Cluster
    }

    fn start<'a>(&'a self, run: &'a RunContext, judge: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        observer::install_origins(&run.plan, self.origins.clone());
        Box::pin(nodes::boot(run, judge, cause))
    }
}

impl Cluster for Kafka {
    fn new_judge(&self, context: Context, oracles: &[&str]) -> Box<dyn ClusterJudge> {
        Box::new(KafkaJudge::new(context, oracles))
    }

    fn runs_user_services(&self) -> bool {
        true
    }

    fn node_groups(&self, plan: &Plan) -> Vec<&'static str> {
        vec![plan.quorum().nodes().group, "brokers"]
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

    fn has_expiry(&self, plan: &Plan) -> bool {
        let offsets_retention_minutes = plan.machines().config.integer("offsets.retention.minutes").unsigned_abs();
        let topics = context::context(plan).topics;
        let mut own_topics = topics.iter().filter(|(name, _)| !state::is_internal(**name));
        own_topics.any(|(_, topic)| topic.expires || topic.compacted)
            || offsets_retention_minutes <= plan.phases.end().millis() / 60_000
    }

    fn time_before_skipping(&self, plan: &Plan) -> Option<Duration> {
        let leader_check = plan.machines().config.integer("leader.imbalance.check.interval.seconds").unsigned_abs();
        let of_consumer = |consumer: &Consumer| {
            consumer.config.duration("session.timeout.ms").plus(consumer.config.duration("max.poll.interval.ms"))
        };
        let timeouts = plan.consumers.iter().map(of_consumer).chain([Duration::from_secs(leader_check.min(1 << 30))]);
        Some(
            timeouts
                .map(|timeout| timeout.plus(Network::MAX_RETRANSMISSION))
                .fold(MIN_TIME_BEFORE_SKIPPING, Duration::max),
        )
    }

    fn start_operator(&self, run: &RunContext, fault_index: usize, cause: EventId) {
        run.world.start(services::operator_name(&run.plan.faults[fault_index]), cause);
    }

    fn survives_disk_failure(&self, plan: &Plan, node: Name) -> bool {
        plan.machines().log_dirs() > 1 && broker_id(node).is_some()
    }

    fn log_dir_prefixes(&self, plan: &Plan, log_dir: u32) -> Vec<String> {
        files::log_dir_prefixes(plan, log_dir)
    }

    fn data_file(&self, run: &RunContext, node: Name, topic: &str, partition: u32) -> Option<(String, u64)> {
        files::longest_segment(run, node, topic, partition)
    }

    fn disk_user(&self, path: &str) -> Name {
        files::user(path)
    }

    fn scan_disks(&self, run: &RunContext) -> Vec<ScannedReplica> {
        scan::scan_disks(&run.world, &run.plan)
    }
}

impl Topology for Kafka {
    fn wording(&self) -> &'static Wording {
        &results::WORDING
    }

    fn stops_services_for_final_read(&self) -> bool {
        false
    }

    /// The liveness oracle names the partitions that were never created.
    fn is_judged_after_failed_setup(&self) -> bool {
        true
    }

    fn destinations<'p>(&self, _: &'p Plan, producer: &'p Producer) -> Vec<&'p str> {
        vec![&producer.topic]
    }

    fn named_destination<'p>(&self, producer: &'p Producer) -> Option<&'p str> {
        Some(&producer.topic)
    }

    fn hops(&self, plan: &Plan, producer: &Producer) -> u32 {
        match plan.topics().iter().find(|topic| topic.name == producer.topic) {
            _ if producer.direct.is_some() => 1,
            Some(topic) if topic.replication > 1 => 3,
            _ => 2,
        }
    }

    fn reads_committed(&self, consumer: &Consumer) -> bool {
        context::reads_committed(consumer)
    }

    fn subscription(&self, row: &FateRow) -> Name {
        row.reader
    }

    fn is_subscriber(&self, plan: &Plan, consumer: &Consumer, row: &FateRow) -> bool {
        is_reading_member(plan, consumer, row)
    }

    /// A topic has one row for each of its readers.
    fn is_consumed(&self, _: &Plan, _: &FateRow) -> bool {
        true
    }
}

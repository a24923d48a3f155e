//! The component of a queue broker's cluster.

use std::rc::Rc;

use harness::component::{Cluster, Component, StartOrder};
use harness::context::{Listener, RunContext};
use harness::coverage::AbstractStates;
use harness::judge::{Fold, Judge};
use harness::topology::{Topology, Wording};
use host::BoxFuture;
use host::sim::WorldOptions;
use judge::{ClusterJudge, Context, FateRow, Visibility};
use plan::{Consumer, Plan, Producer, Queue, QueueType};
use queue_oracle::QueueJudge;
use state::ClusterState;
use trace::{EventId, Name};

use crate::coverage::QueueStates;
use crate::{Broker, Profile, observer};

/// The nodes of one kind of queue broker.
pub(crate) struct QueueCluster(pub &'static dyn Broker);

impl Component for QueueCluster {
    fn as_cluster(&self) -> Option<&dyn Cluster> {
        Some(self)
    }

    fn listeners(&self, plan: &Plan) -> Vec<Listener> {
        let Profile { port, framing, new_decoder, .. } = *self.0.profile();
        let amqp = Listener {
            observer: Some(Rc::new(move |run, host| observer::observer(run, host, Box::new(new_decoder)))),
            steps: Some(Rc::new(|_| Box::<crate::steps::AmqpSteps>::default())),
            required_address: Some("{url}"),
            ..Listener::of_brokers(plan, port, framing())
        };
        [amqp].into_iter().chain(self.0.other_listeners(plan)).collect()
    }

    fn extend_context(&self, run: &RunContext, context: &mut Context) {
        *context = Context::for_queues(&run.plan, Visibility::All);
        // External brokers report no events.
        if let Some(queues) = context.queues.as_mut().filter(|_| run.has_external_brokers) {
            queues.visibility = Visibility::Clients;
        }
    }

    fn fold(&self, plan: &Plan) -> Option<Box<dyn Fold>> {
        Some(self.0.fold(plan))
    }

    fn abstract_states(&self, _: &Context) -> Option<Box<dyn AbstractStates>> {
        Some(Box::<QueueStates>::default())
    }

    fn add_nodes(&self, run: &RunContext) {
        self.0.add_nodes(run);
    }

    fn start_order(&self) -> StartOrder {
        StartOrder::Cluster
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        self.0.start(run, cause)
    }

    fn after_start<'a>(&'a self, run: &'a RunContext, judge: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        self.0.after_start(run, judge, cause)
    }
}

impl Cluster for QueueCluster {
    fn new_judge(&self, context: Context, oracles: &[&str]) -> Box<dyn ClusterJudge> {
        Box::new(QueueJudge::new(context, oracles))
    }

    fn world_defaults(&self) -> WorldOptions {
        self.0.world_defaults()
    }

    fn node_groups(&self, _: &Plan) -> Vec<&'static str> {
        self.0.profile().node_groups.to_vec()
    }

    fn is_recovering(&self, state: &ClusterState, node: Name) -> bool {
        self.0.is_recovering(state, node)
    }

    fn disk_user(&self, path: &str) -> Name {
        let known = self.0.profile().disk_users.iter().find(|(prefix, _)| path.starts_with(prefix));
        Name::new(known.map_or("metadata", |(_, user)| user))
    }
}

impl Topology for QueueCluster {
    fn wording(&self) -> &'static Wording {
        &self.0.profile().wording
    }

    fn stops_services_for_final_read(&self) -> bool {
        true
    }

    /// Without the queues no service has started.
    fn is_judged_after_failed_setup(&self) -> bool {
        false
    }

    fn destinations<'p>(&self, plan: &'p Plan, producer: &'p Producer) -> Vec<&'p str> {
        plan.queues_of(producer).into_iter().collect()
    }

    fn named_destination<'p>(&self, producer: &'p Producer) -> Option<&'p str> {
        producer.publisher.as_ref().filter(|it| it.exchange.is_empty()).map(|it| it.routing_key.as_str())
    }

    fn hops(&self, plan: &Plan, producer: &Producer) -> u32 {
        let mut queues = plan.queues_of(producer).into_iter().filter_map(|name| plan.queueing().queue(name));
        let leaves_broker = |queue: &Queue| match queue.queue_type {
            QueueType::Classic => false,
            QueueType::Quorum | QueueType::Mirrored => plan.machines().brokers > 1,
            QueueType::Shared => queue.durable && producer.publisher.as_ref().is_some_and(|it| it.persistent),
        };
        if queues.any(leaves_broker) { 3 } else { 2 }
    }

    fn subscription(&self, row: &FateRow) -> Name {
        row.topic
    }

    fn is_subscriber(&self, _: &Plan, consumer: &Consumer, row: &FateRow) -> bool {
        consumer.topics.iter().any(|queue| queue == row.topic.as_str())
    }

    fn is_consumed(&self, plan: &Plan, row: &FateRow) -> bool {
        plan.consumers.iter().any(|consumer| self.is_subscriber(plan, consumer, row))
    }
}

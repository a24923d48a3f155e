//! The part of the judge's context that describes a queue broker.

mod activemq;
mod rabbitmq;
mod timeouts;

use std::sync::Arc;

use plan::{Core, FailurePolicy, Failures, Payload, Plan, QueueOracleId, Reaction, System};
use sorted::Map;
use state::Router;
use trace::{EventId, Name};

pub use self::activemq::ActiveMqSettings;
pub use self::timeouts::RecoveryTimeouts;

/// A delivery whose body is not the one that was sent. Events have no bodies, so the consumer compares them.
#[derive(Clone, Copy, Debug)]
pub struct ChangedBody {
    /// The queue that delivered the message.
    pub queue: Name,
    /// The message's id.
    pub message: u64,
    /// The node of the consumer.
    pub consumer: Name,
    /// The event that brought the delivery. The consumer's `MessageReceived` follows it.
    pub cause: EventId,
}
use crate::{Bounds, ClientSpec, Context, program_nodes};

/// The queues, routes and clients of a run on a queue broker. The default suits a cluster without a plan.
#[derive(Clone, Debug, Default)]
pub struct QueueContext {
    /// The queues, exchanges and bindings, and the options of the clients.
    pub router: Arc<Router>,
    /// The names of the consumers of each queue. Their nodes are `NAME-0`, `NAME-1` and so on.
    pub consumers: Map<Name, Vec<Name>>,
    /// The size of the largest message body in bytes; `None` if it is not known.
    pub largest_body: Option<u64>,
    /// The interval at which a quorum queue publishes an unconfirmed dead letter again, in nanoseconds; `None` if it is not known.
    pub dead_letter_retry_ns: Option<u64>,
    /// The nodes whose events the judge gets.
    pub visibility: Visibility,
    /// The settings of ActiveMQ's brokers; `None` on RabbitMQ.
    pub activemq: Option<ActiveMqSettings>,
    /// The nodes that are the user's own programs.
    pub programs: Map<Name, ProgramOptions>,
    /// Whether a consumer skips a message after its last failed attempt.
    pub may_skip: bool,
    /// The consumers that never give a message up, with whether they crash on it.
    pub blocking_consumers: Map<Name, bool>,
    /// The number of brokers; 0 if it is not known.
    pub brokers: usize,
    /// The limits on the time of a recovery; `None` if none can be derived.
    pub recovery: Option<RecoveryTimeouts>,
}

/// The options of a program's node that its frames have shown.
#[derive(Clone, Copy, Debug, Default)]
pub struct ProgramOptions {
    /// Whether the message that the program is publishing is not persistent.
    pub is_transient: bool,
    /// Whether the program has subscribed with a selector.
    pub has_selector: bool,
}

/// The nodes whose events the judge gets.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Visibility {
    /// Brokers, clients and the final read, as in a simulation.
    #[default]
    All,
    /// Clients and the final read, as with a real broker. A missing message counts as dropped if a rule of its queue
    /// can have applied.
    Clients,
    /// Brokers, as with clients that are external programs. Nothing is counted for single messages.
    Brokers,
}

impl Visibility {
    /// Whether these events are enough for the oracle. The judge leaves the others out.
    pub fn can_judge(self, oracle: QueueOracleId) -> bool {
        use QueueOracleId as O;
        let needed = match oracle {
            O::OnePrimary | O::OneHolder | O::SingleActiveConsumer | O::Prefetch | O::Raft => Visibility::Brokers,
            O::Liveness
            | O::LostWrite
            | O::Delivery
            | O::Duplicate
            | O::Unseen
            | O::Redelivery
            | O::Unprocessed
            | O::Skipped
            | O::OutOfOrder => Visibility::Clients,
            O::Preconditions => Visibility::All,
        };
        self == Visibility::All || self == needed
    }
}

impl Context {
    /// The context of a plan for a queue broker.
    pub fn for_queues(plan: &Plan, visibility: Visibility) -> Context {
        let mut consumers: Map<Name, Vec<Name>> = Map::new();
        for consumer in &plan.consumers {
            let stages = consumer.failures.retry_stages.iter();
            for queue in consumer.topics.iter().chain(stages.map(|stage| &stage.to)) {
                consumers.entry(Name::new(queue)).or_default().push(Name::new(&consumer.name));
            }
        }
        let largest_body = plan.producers.iter().try_fold(0, |largest: u64, producer| match producer.payload {
            Payload::Bytes(size) => Some(largest.max(size.0)),
            Payload::Template(_) | Payload::Fields(_) => None,
        });
        let router = Arc::new(Router::of(plan));
        let largest_body = if plan.has_programs() { None } else { largest_body };
        let nodes = program_nodes(plan);
        let programs = nodes.iter().map(|node| (*node, ProgramOptions::default())).collect();
        let policies = plan.consumers.iter().map(|it| (Name::new(&it.name), &it.failures));
        let blocking = policies.filter(|(_, policy)| may_block(policy));
        let blocking_consumers = blocking.map(|(name, it)| (name, it.on_failure == Reaction::Crash)).collect();
        Context {
            queues: Some(QueueContext {
                router,
                consumers,
                largest_body,
                visibility,
                programs,
                may_skip: plan.consumers.iter().any(|it| it.failures.on_failure == Reaction::Skip),
                blocking_consumers,
                brokers: plan.machines().brokers as usize,
                ..broker_settings(plan.system(), Some(plan))
            }),
            clients: built_in_producers(plan),
            programs: nodes,
            allow: plan.expect.allow.iter().cloned().collect(),
            expected: plan.expect.violation.iter().cloned().collect(),
            named: plan.expect.named_oracles().map(str::to_owned).collect(),
            bounds: Bounds { settle_ns: plan.phases.settle.nanos(), liveness_ns: 0 },
            core: match &plan.phases.core {
                Core::Nodes(names) => Some(names.iter().map(|name| Name::new(name)).collect()),
                Core::All | Core::Random => None,
            },
            ..Context::default()
        }
    }

    /// The context of a queue broker whose clients are other programs. There is no plan, and only the brokers record events.
    pub fn for_outside_clients(system: System) -> Context {
        let queues = QueueContext { visibility: Visibility::Brokers, ..broker_settings(system, None) };
        Context { queues: Some(queues), ..Context::default() }
    }
}

/// A context with only the fields that follow from the settings of the brokers.
fn broker_settings(system: System, plan: Option<&Plan>) -> QueueContext {
    match system {
        System::ActiveMq => activemq::context(plan),
        _ => rabbitmq::context(plan),
    }
}

/// Whether a consumer with this policy can fail on one message for ever.
fn may_block(policy: &FailurePolicy) -> bool {
    match policy.on_failure {
        Reaction::Crash | Reaction::Retry => true,
        // A share without `fails_for` is drawn again for each delivery.
        Reaction::Requeue => matches!(policy.fails, Failures::Messages(_)) || policy.fails_for.is_some(),
        Reaction::Skip | Reaction::DeadLetter(_) | Reaction::Reject => false,
    }
}

/// The nodes of the built-in producers, with their intervals.
fn built_in_producers(plan: &Plan) -> Map<Name, ClientSpec> {
    let mut nodes = Map::new();
    for producer in plan.producers.iter().filter(|it| it.program.is_none()) {
        let spec = ClientSpec { interval_ns: producer.rate.interval().nanos(), ..ClientSpec::default() };
        nodes.extend(plan.group(&producer.name).unwrap_or_default().iter().map(|it| (Name::new(it), spec.clone())));
    }
    nodes
}

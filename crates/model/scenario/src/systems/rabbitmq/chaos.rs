//! Draws the target, intensity and duration of each `[chaos]` fault in a RabbitMQ cluster.

use plan::events::Role;
use plan::random::Stream;
use plan::{Chaos, Condition, Duration, Fault, FaultKind, FaultType, Plan, Queue, QueueType, Selector, Trigger, Until};

use crate::draw::generator::{
    Generator, UsedApi, all_or_one, draw_kind, fault_stream, other, outer_peers, takes_machine_down,
};

/// Draws the faults of one plan.
pub(crate) struct FaultGenerator<'a> {
    chaos: &'a Chaos,
    seed: u64,
    stream: Stream,
    id: String,
    /// The index of the queue in the fault's trigger condition. The fault prefers that queue's members as targets.
    trigger_queue: Option<usize>,
}

fn brokers() -> Selector {
    Selector::Group("brokers".into())
}

impl Generator for FaultGenerator<'_> {
    fn begin(&mut self, id: &str) {
        (self.id, self.trigger_queue, self.stream) = (id.to_owned(), None, fault_stream(self.seed, id));
    }

    fn stream(&mut self) -> &mut Stream {
        &mut self.stream
    }

    /// One fault in six fires while a queue recovers from an earlier fault.
    fn conditional_trigger(&mut self, plan: &Plan) -> Option<Trigger> {
        let queues = &plan.queueing().queues;
        if !self.stream.one_in(6) || queues.is_empty() {
            return None;
        }
        let index = self.stream.below(queues.len() as u64) as usize;
        self.trigger_queue = Some(index);
        let queue = plan::quote_name(&queues[index].name);
        let text = match self.stream.below(3) {
            0 => format!("leaderless({queue}) > 0s"),
            1 => format!("redelivered({queue}) >= {}", self.stream.between(1, 10)),
            _ => "leader-changed".to_owned(),
        };
        let condition = Condition::parse(plan.system(), &text, None).expect("the generated condition is valid");
        Some(Trigger::When { condition, after: self.stream.duration(1, 5_000) })
    }

    fn fault(&mut self, plan: &Plan, kind: &str, trigger: Trigger) -> Option<Fault> {
        let kind = self.kind(plan, FaultType::parse(kind)?)?;
        let group = match kind.selectors().0 {
            _ if kind.fault_type() == FaultType::KillClient => Some("clients"),
            // `correlated` asks for a power loss of all brokers.
            Selector::Group(_) => None,
            _ => takes_machine_down(&kind).then_some("brokers"),
        };
        let max_down = group.and_then(|group| self.chaos.max_down.get(group).copied());
        Some(Fault { id: self.id.clone(), trigger, step: None, kind, upgrade_to: None, optional: true, max_down })
    }

    fn machine(&mut self, plan: &Plan) -> Selector {
        match (self.stream.below(8), self.queue(plan)) {
            (0..3, Some(queue)) => Selector::QueueLeader(queue.name.clone()),
            (3, Some(queue)) if queue.queue_type != QueueType::Classic => Selector::QueueFollower(queue.name.clone()),
            (4, _) if !plan.queueing().is_rabbitmq_3() => Selector::MetadataLeader,
            _ => self.stream.broker(plan),
        }
    }

    fn link_sides(&mut self, plan: &Plan) -> (Selector, Selector) {
        let has_clients = plan.clients().next().is_some();
        match self.stream.below(10) {
            0..5 => (self.machine(plan), other("brokers")),
            5 | 6 if has_clients => (self.machine(plan), Selector::Group("clients".into())),
            7 if has_clients => (self.stream.client(plan), Selector::Majority(Box::new(brokers()))),
            _ => (self.machine(plan), Selector::Any(Box::new(other("brokers")))),
        }
    }

    fn peers(&self, plan: &Plan, role: Role, stream: &mut Stream) -> Selector {
        outer_peers(plan, role, stream).unwrap_or_else(|| all_or_one("brokers", stream))
    }

    fn used_apis(&self, plan: &Plan, _: &mut Stream) -> Vec<UsedApi> {
        super::apis::used_apis(plan)
    }

    fn timeouts(&self, plan: &Plan) -> Vec<Duration> {
        // Two checks in a row must find no frame.
        let of_clients = super::heartbeats(plan).map(|heartbeat| heartbeat.plus(heartbeat));
        of_clients.chain([plan::rabbitmq::election_time(plan), plan::rabbitmq::net_ticktime(plan)]).collect()
    }

    fn failover_time(&self, plan: &Plan, node: &Selector) -> Duration {
        let has_raft = |name: &str| plan.queueing().queue(name).is_some_and(|it| it.queue_type == QueueType::Quorum);
        match node {
            Selector::QueueLeader(name) if !has_raft(name) => plan::rabbitmq::net_ticktime(plan),
            _ => plan::rabbitmq::election_time(plan).min(plan::rabbitmq::net_ticktime(plan)),
        }
    }

    /// A queue's leader, and then its successor, one of its followers, the leader of the metadata store or one of its consumers.
    fn related_nodes(&self, plan: &Plan, stream: &mut Stream) -> Vec<Selector> {
        if plan.queueing().queues.is_empty() {
            return vec![stream.broker(plan), stream.broker(plan)];
        }
        let queue = stream.pick(&plan.queueing().queues);
        let leader = Selector::QueueLeader(queue.name.clone());
        let mut others = vec![stream.broker(plan)];
        if queue.queue_type != QueueType::Classic {
            others.extend([leader.clone(), Selector::QueueFollower(queue.name.clone())]);
        }
        others.extend((!plan.queueing().is_rabbitmq_3()).then_some(Selector::MetadataLeader));
        let consumers = plan.consumers.iter().filter(|it| it.topics.contains(&queue.name));
        others.extend(consumers.map(|it| plan::queue::events::any_of(&it.name)));
        vec![leader, stream.pick(&others).clone(), stream.pick(&others).clone()]
    }
}

impl<'a> FaultGenerator<'a> {
    pub(crate) fn new(chaos: &'a Chaos, seed: u64) -> Self {
        FaultGenerator { chaos, seed, stream: fault_stream(seed, ""), id: String::new(), trigger_queue: None }
    }

    fn queue<'p>(&mut self, plan: &'p Plan) -> Option<&'p Queue> {
        let queues = &plan.queueing().queues;
        match self.trigger_queue {
            Some(index) => queues.get(index),
            None => (!queues.is_empty()).then(|| self.stream.pick(queues)),
        }
    }

    /// Draws a duration of any order of magnitude. Some exceed the detector of quorum queues, and some the net tick.
    fn draw_duration(&mut self, plan: &Plan) -> Duration {
        let tick = plan::rabbitmq::net_ticktime(plan).millis();
        match self.stream.below(6) {
            0 => self.stream.duration(tick + tick / 4, tick * 2),
            1 => self.stream.duration(10_000, 45_000),
            _ => self.stream.duration(200, 30_000),
        }
    }

    fn kind(&mut self, plan: &Plan, kind: FaultType) -> Option<FaultKind> {
        let time = self.draw_duration(plan);
        let lasts = Some(time);
        Some(match kind {
            FaultType::Shutdown => FaultKind::shutdown(self.machine(plan), lasts),
            FaultType::PowerLoss => {
                let hits_all = self.chaos.correlated && self.stream.one_in(4);
                let node = if hits_all { brokers() } else { self.machine(plan) };
                FaultKind::PowerLoss { node, keep: self.stream.keep(), down: lasts }
            }
            FaultType::Isolate => {
                // Clients that still reach the isolated broker are on the minority side.
                let keeps_clients = self.stream.one_in(3) && plan.clients().next().is_some();
                let except = keeps_clients.then(|| Selector::Group("clients".into()));
                FaultKind::Isolate { node: self.machine(plan), except, lasts }
            }
            FaultType::Swizzle => FaultKind::Swizzle { nodes: brokers(), gap: self.stream.duration(50, 3_000), lasts },
            FaultType::Hold => self.hold(plan, time)?,
            FaultType::AddMember => FaultKind::AddMember { consumer: self.consumer(plan, true)? },
            FaultType::RemoveMember => FaultKind::RemoveMember { consumer: self.consumer(plan, false)? },
            FaultType::SlowConsumer => {
                let consumer = self.consumer(plan, false)?;
                FaultKind::SlowConsumer { consumer, process: self.stream.duration(10, 10_000), lasts }
            }
            _ => draw_kind(self, plan, kind, time)?,
        })
    }

    /// Draws a consumer. One that `gets_member` must not own an exclusive queue, which only one node can use.
    fn consumer(&mut self, plan: &Plan, gets_member: bool) -> Option<Selector> {
        let is_exclusive =
            |name: &String| plan.queueing().queues.iter().any(|it| it.exclusive && it.owner.as_ref() == Some(name));
        let names = plan.consumers.iter().map(|consumer| &consumer.name);
        let names: Vec<&String> = names.filter(|name| !(gets_member && is_exclusive(name))).collect();
        (!names.is_empty()).then(|| Selector::Group((*self.stream.pick(&names)).clone()))
    }

    /// Delays a publish, its confirm, a delivery or its acknowledgement.
    fn hold(&mut self, plan: &Plan, time: Duration) -> Option<FaultKind> {
        let producers = plan.producers.iter().map(|it| (&it.name, "basic.publish", "basic.ack"));
        let consumers = plan.consumers.iter().map(|it| (&it.name, "basic.ack", "basic.deliver"));
        let clients: Vec<_> = producers.chain(consumers).collect();
        let (name, sent, received) = *(!clients.is_empty()).then(|| self.stream.pick(&clients))?;
        let from = Selector::Any(Box::new(Selector::Group(name.clone())));
        let response = self.stream.one_in(2);
        let api = if response { received } else { sent }.to_owned();
        let nth = self.stream.log_uniform(1, 20) as u32;
        Some(FaultKind::Hold { api, from, to: brokers(), nth, until: Until::Elapsed(time), response })
    }
}

//! Draws the target, intensity and duration of each `[chaos]` fault in an ActiveMQ cluster.

use plan::activemq::STORE;
use plan::events::Role;
use plan::random::Stream;
use plan::{
    Chaos, Condition, Duration, Fault, FaultKind, FaultType, Plan, STORE_NODE, Selector, Trigger, Until, limits,
};

use super::LEASE;
use crate::draw::generator::{Generator, UsedApi, draw_kind, fault_stream, other, outer_peers, takes_machine_down};

/// Draws the faults of one plan.
pub(crate) struct FaultGenerator<'a> {
    chaos: &'a Chaos,
    seed: u64,
    stream: Stream,
    id: String,
    /// Whether the current fault acts on a disk. Only the store has data on its disk.
    needs_disk: bool,
}

fn group(name: &str) -> Selector {
    Selector::Group(name.into())
}

impl Generator for FaultGenerator<'_> {
    fn begin(&mut self, id: &str) {
        (self.id, self.stream) = (id.to_owned(), fault_stream(self.seed, id));
    }

    fn stream(&mut self) -> &mut Stream {
        &mut self.stream
    }

    /// One fault in six fires while the cluster recovers from an earlier fault.
    fn conditional_trigger(&mut self, plan: &Plan) -> Option<Trigger> {
        if !self.stream.one_in(6) {
            return None;
        }
        let text = match (self.stream.below(3), plan.queueing().declared_queues().next()) {
            (0, Some(queue)) => format!("leaderless({}) > 0s", plan::quote_name(&queue.name)),
            (1, _) => "retried".to_owned(),
            _ => "leader-changed".to_owned(),
        };
        let condition = Condition::parse(plan.system(), &text, None).expect("the generated condition is valid");
        Some(Trigger::When { condition, after: self.stream.duration(1, 5_000) })
    }

    fn fault(&mut self, plan: &Plan, kind: &str, trigger: Trigger) -> Option<Fault> {
        let kind = FaultType::parse(kind)?;
        self.needs_disk = kind.group() == plan::FaultGroup::Disk;
        let kind = self.kind(plan, kind)?;
        let limited = match kind.selectors().0 {
            _ if kind.fault_type() == FaultType::KillClient => Some("clients"),
            // The store, or all machines with `correlated`.
            Selector::Group(_) | Selector::List(_) => None,
            _ => takes_machine_down(&kind).then_some("brokers"),
        };
        let max_down = limited.and_then(|group| self.chaos.max_down.get(group).copied());
        let spares_store = self.chaos.max_down.get(STORE) == Some(&0);
        if spares_store && takes_machine_down(&kind) && *kind.selectors().0 == group(STORE) {
            return None;
        }
        Some(Fault { id: self.id.clone(), trigger, step: None, kind, upgrade_to: None, optional: true, max_down })
    }

    fn machine(&mut self, plan: &Plan) -> Selector {
        match self.stream.below(8) {
            _ if self.needs_disk => group(STORE),
            0..4 => Selector::Primary,
            4 | 5 => group(STORE),
            6 if plan.machines().brokers > 1 => Selector::Standby,
            _ => self.stream.broker(plan),
        }
    }

    /// Brokers have no links to each other, so one side is always the store or clients.
    fn link_sides(&mut self, plan: &Plan) -> (Selector, Selector) {
        let has_clients = plan.clients().next().is_some();
        match self.stream.below(10) {
            0..3 if has_clients => (Selector::Primary, group("clients")),
            3 | 4 if has_clients => (self.stream.client(plan), group("brokers")),
            5 => (group("brokers"), group(STORE)),
            6 => (self.stream.broker(plan), group(STORE)),
            _ => (Selector::Primary, group(STORE)),
        }
    }

    fn peers(&self, plan: &Plan, role: Role, stream: &mut Stream) -> Selector {
        outer_peers(plan, role, stream).unwrap_or_else(|| other(STORE))
    }

    fn has_disk(&self, role: Role) -> bool {
        role == Role::Store
    }

    fn used_apis(&self, plan: &Plan, _: &mut Stream) -> Vec<UsedApi> {
        super::apis::used_apis(plan)
    }

    fn timeouts(&self, plan: &Plan) -> Vec<Duration> {
        let of_brokers = ["wireFormat.idleTimeout", "wireFormat.maxInactivityDuration"];
        let (publishers, subscribers) =
            (plan.producers.iter().flat_map(|it| &it.publisher), plan.consumers.iter().flat_map(|it| &it.subscriber));
        let of_clients = publishers.filter_map(|it| it.heartbeat).chain(subscribers.filter_map(|it| it.heartbeat));
        // A silent peer is given up after about two periods.
        let periods = of_brokers.into_iter().map(|setting| plan.machines().config.duration(setting)).chain(of_clients);
        periods.map(|period| period.plus(period)).chain([plan::activemq::lock_interval(plan), LEASE]).collect()
    }

    fn failover_time(&self, plan: &Plan, _: &Selector) -> Duration {
        plan::activemq::lock_interval(plan)
    }

    /// The primary, and then its successor, the store or a client.
    fn related_nodes(&self, plan: &Plan, stream: &mut Stream) -> Vec<Selector> {
        let mut others = vec![Selector::Primary, Selector::Primary];
        others.extend((self.chaos.max_down.get(STORE) != Some(&0)).then(|| group(STORE)));
        others.extend(plan.clients().next().map(|_| stream.client(plan)));
        vec![Selector::Primary, stream.pick(&others).clone(), stream.pick(&others).clone()]
    }
}

impl<'a> FaultGenerator<'a> {
    pub(crate) fn new(chaos: &'a Chaos, seed: u64) -> Self {
        FaultGenerator { chaos, seed, stream: fault_stream(seed, ""), id: String::new(), needs_disk: false }
    }

    /// Draws a duration of any order of magnitude. Some exceed the idle timeouts, and some the lease of the lock.
    fn draw_duration(&mut self) -> Duration {
        match self.stream.below(6) {
            0 => self.stream.duration(LEASE.millis(), LEASE.millis() * 3 / 2),
            1 => self.stream.duration(30_000, 75_000),
            _ => self.stream.duration(200, 30_000),
        }
    }

    fn kind(&mut self, plan: &Plan, kind: FaultType) -> Option<FaultKind> {
        let time = self.draw_duration();
        let lasts = Some(time);
        let machines = || Selector::List(vec![group("brokers"), group(STORE)]);
        Some(match kind {
            FaultType::Shutdown => FaultKind::shutdown(self.machine(plan), lasts),
            FaultType::PowerLoss => {
                let hits_all = self.chaos.correlated && self.stream.one_in(4);
                let node = if hits_all { machines() } else { self.machine(plan) };
                FaultKind::PowerLoss { node, keep: self.stream.keep(), down: lasts }
            }
            FaultType::Isolate => FaultKind::Isolate { node: self.machine(plan), except: None, lasts },
            FaultType::Swizzle => FaultKind::Swizzle { nodes: machines(), gap: self.stream.duration(50, 3_000), lasts },
            FaultType::Hold => self.hold(plan, time)?,
            FaultType::AddMember => FaultKind::AddMember { consumer: self.consumer_with_room(plan)? },
            FaultType::RemoveMember => FaultKind::RemoveMember { consumer: self.consumer(plan)? },
            FaultType::SlowConsumer => {
                let consumer = self.consumer(plan)?;
                FaultKind::SlowConsumer { consumer, process: self.stream.duration(10, 10_000), lasts }
            }
            _ => draw_kind(self, plan, kind, time)?,
        })
    }

    fn consumer(&mut self, plan: &Plan) -> Option<Selector> {
        (!plan.consumers.is_empty()).then(|| group(&self.stream.pick(&plan.consumers).name))
    }

    /// Draws a consumer, unless another node could exceed the limit on subscriptions.
    fn consumer_with_room(&mut self, plan: &Plan) -> Option<Selector> {
        let topics =
            |name| plan.consumer(name).and_then(|it| it.receiver.as_ref()).map_or(0, |receiver| receiver.topics.len());
        let subscriptions: usize = plan.clients().map(|(name, nodes)| topics(name) * (nodes as usize + 1)).sum();
        self.consumer(plan).filter(|_| subscriptions <= limits::QUEUES)
    }

    /// Delays a message or its disposition, on the way to the broker or from it.
    fn hold(&mut self, plan: &Plan, time: Duration) -> Option<FaultKind> {
        let producers = plan.producers.iter().map(|it| (&it.name, "transfer", "disposition"));
        let consumers = plan.consumers.iter().map(|it| (&it.name, "disposition", "transfer"));
        let clients: Vec<_> = producers.chain(consumers).collect();
        let (name, sent, received) = *(!clients.is_empty()).then(|| self.stream.pick(&clients))?;
        let from = Selector::Any(Box::new(group(name)));
        let response = self.stream.one_in(2);
        let api = if response { received } else { sent }.to_owned();
        let nth = self.stream.log_uniform(1, 20) as u32;
        Some(FaultKind::Hold { api, from, to: group("brokers"), nth, until: Until::Elapsed(time), response })
    }
}

/// Draws a random live core: the store and one broker.
pub(crate) fn draw_core(plan: &Plan, stream: &mut Stream) -> Vec<String> {
    vec![stream.broker(plan).to_string(), STORE_NODE.into()]
}

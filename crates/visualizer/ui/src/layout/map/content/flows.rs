//! Builds the flows between clients, exchanges and chips, and sums each client's rate, backlog and wait.

use std::collections::{BTreeMap, BTreeSet};

use state::{Blocked, ClusterState};
use trace::{Name, Partition};

use super::chips::{ChipPlan, role};
use super::{Channel, ChipKey, ChipRole, Client, Context, End, Flow, FlowKind, Node, PartKind, Status, counted, kafka};
use crate::model::{Awaited, Route, service_of};

/// The sums over one client's flows.
#[derive(Clone, Default)]
pub(super) struct Load {
    sent_rate: f32,
    read_rate: f32,
    backlog: u64,
    /// The start (ns) of the wait for each channel.
    waits: BTreeMap<Channel, u64>,
}

impl Load {
    pub fn into_client(self, node: Node, state: &ClusterState, time: u64) -> Client {
        // The name of one of ActiveMQ's subscriptions is long, and says less than its topic.
        let name = |channel: &Channel| match channel {
            Channel::Queue(queue) => state.topic_of(*queue).map_or(queue.to_string(), str::to_owned),
            Channel::Partition(partition) => partition.to_string(),
        };
        let awaited = self.waits.keys().next().map(|first| match first {
            _ if self.waits.keys().all(|other| name(other) == name(first)) => name(first),
            Channel::Partition(_) => counted(self.waits.len(), "partition"),
            Channel::Queue(_) => counted(self.waits.len(), "queue"),
        });
        let duration = self.waits.values().min().map_or(0, |from| time.saturating_sub(*from));
        Client {
            service: service_of(node.name).unwrap_or(node.name),
            node,
            rate: if self.read_rate > 0.0 { self.read_rate } else { self.sent_rate },
            backlog: self.backlog,
            wait: awaited.map(|awaited| (format!("waits for {awaited}"), duration)),
            brief_trouble: None,
        }
    }
}

/// Returns the flows, and the load of each client that has any.
pub(super) fn flows(context: &Context, plans: &BTreeMap<Name, ChipPlan>) -> (Vec<Flow>, BTreeMap<Name, Load>) {
    let mut builder = Builder {
        context,
        plans,
        send_waits: BTreeSet::new(),
        read_waits: BTreeMap::new(),
        flows: BTreeMap::new(),
        loads: BTreeMap::new(),
    };
    for (service, wait) in context.model.waits_at(context.query.time) {
        match wait.awaited {
            Awaited::Records | Awaited::Messages => _ = builder.read_waits.insert((service, wait.partition), wait.from),
            _ => _ = builder.send_waits.insert((wait.partition, wait.from)),
        }
    }
    builder.add_producer_loads();
    builder.add_writes();
    builder.add_exchanges();
    builder.add_reads();
    builder.set_publisher_rates();
    builder.add_calls();
    builder.add_connections();
    builder.add_replication();
    builder.add_lock();
    (builder.flows.into_values().collect(), builder.loads)
}

struct Builder<'a> {
    context: &'a Context<'a>,
    plans: &'a BTreeMap<Name, ChipPlan>,
    /// The channel and start (ns) of each producer's wait in progress.
    send_waits: BTreeSet<(Partition, u64)>,
    /// The start (ns) of each consumer's wait in progress, by service and channel.
    read_waits: BTreeMap<(Name, Partition), u64>,
    flows: BTreeMap<(End, End), Flow>,
    loads: BTreeMap<Name, Load>,
}

impl Builder<'_> {
    /// Adds a flow, or merges it with the one between the same ends, which is stalled only if nothing passes at all.
    fn add(&mut self, (from, to): (End, End), kind: FlowKind, rate: f32, is_stalled: bool) -> &mut Flow {
        let idle = Flow { from, to, kind, rate: 0.0, is_stalled: false, label: String::new() };
        let flow = self.flows.entry((from, to)).or_insert(idle);
        flow.rate += rate;
        flow.is_stalled = (flow.is_stalled || is_stalled) && flow.rate == 0.0;
        flow
    }

    fn load(&mut self, client: Name) -> &mut Load {
        self.loads.entry(client).or_default()
    }

    fn is_open(&self, client: Name, route: &Route) -> bool {
        route.is_open.at(self.context.query.event) == Some(true) && self.context.status(client) != Status::Absent
    }

    /// Whether both nodes run and can reach each other.
    fn is_connected(&self, a: Name, b: Name) -> bool {
        [a, b].iter().all(|it| self.context.status(*it) == Status::Up) && !self.context.faults.is_cut(a, b)
    }

    /// The rate of a route, which is 0 at once when it stalls or one of `nodes` stops.
    fn rate(&self, route: &Route, nodes: [Name; 2], is_stalled: bool) -> f32 {
        let passes = !is_stalled && nodes.iter().all(|it| self.context.status(*it) == Status::Up);
        if passes { route.passed.rate(self.context.query.time) } else { 0.0 }
    }

    /// The broker that a client uses for a channel. After a change of leader, a client keeps the old broker for as long
    /// as it is stalled or records pass there, and an idle client is taken to follow the change.
    fn broker_of(&self, channel: Channel, route: &Route, is_stalled: bool) -> Option<Name> {
        let (index, context) = (self.context.query.event, self.context);
        let leader = context.last_leader(channel, index);
        // The client of a queue stays connected to its broker, whichever leads.
        if let (Channel::Queue(_), Some(via)) = (channel, route.via.at(index)) {
            return Some(via.broker);
        }
        let via = route.via.at(index).filter(|via| {
            let is_busy = || context.status(via.broker) == Status::Up && route.passed.rate(context.query.time) > 0.0;
            via.leader == leader || is_stalled || is_busy()
        });
        via.map(|via| via.broker).or(leader)
    }

    /// Adds the flow between a client and its broker, and the one to the leader of a queue if that broker forwards.
    /// Returns the rate.
    fn add_client_flow(
        &mut self,
        (client, broker): (Name, Name),
        (channel, route): (Channel, &Route),
        kind: FlowKind,
        is_stalled: bool,
    ) -> f32 {
        let leader = self.forwarding_target(broker, channel);
        let Some(stored) = self.chip(leader.unwrap_or(broker), channel) else { return 0.0 };
        let entry = if leader.is_some() { self.own_chip(broker, channel).unwrap_or(End::Node(broker)) } else { stored };
        let rate = self.rate(route, [client, broker], is_stalled);
        for (near, far) in [(End::Node(client), entry), (entry, stored)] {
            if near != far {
                self.add(if kind == FlowKind::Consume { (far, near) } else { (near, far) }, kind, rate, is_stalled);
            }
        }
        rate
    }

    /// The leader of a queue that `broker` does not serve itself.
    fn forwarding_target(&self, broker: Name, channel: Channel) -> Option<Name> {
        let (context, Channel::Queue(name)) = (self.context, channel) else { return None };
        let serves = context.state.queueing.queues.get(&name)?.serving.contains(&broker);
        // ActiveMQ's brokers share a store, and forward nothing.
        if serves || !context.model.layouts().replicates {
            return None;
        }
        context.last_leader(channel, context.query.event).filter(|leader| *leader != broker)
    }

    /// The chip of a channel on a broker that has a replica of it.
    fn own_chip(&self, broker: Name, channel: Channel) -> Option<End> {
        let is_holder = self.context.model.traffic().channels.get(&channel)?.holders.contains(&broker);
        if is_holder { self.chip(broker, channel) } else { None }
    }

    /// The chip of a channel that exists.
    fn chip(&self, broker: Name, channel: Channel) -> Option<End> {
        let is_deleted = match channel {
            Channel::Partition(partition) => self.context.state.partitions.get(&partition)?.deleted,
            // A queue that ends with its broker is still awaited there.
            Channel::Queue(name) => {
                self.context.state.queueing.queues.get(&name)?.deleted && self.context.status(broker) == Status::Up
            }
        };
        Some(End::Chip(broker, self.plans.get(&broker)?.key(channel).filter(|_| !is_deleted)?))
    }

    /// Adds the unanswered records and the waits of all producers.
    fn add_producer_loads(&mut self) {
        let state = self.context.state;
        for (client, known) in &state.clients {
            for (partition, own) in &known.partitions {
                // A direct call is recorded as a partition with the name of the called service.
                let is_call = own.blocked.outage(u64::MAX).is_some() && self.is_call(*client, *partition);
                let channel = if is_call { Channel::Queue(partition.topic) } else { Channel::Partition(*partition) };
                self.add_send_wait(*client, channel, *partition, &own.blocked);
            }
            let pending = known.partitions.values().map(|own| own.blocked.pending()).sum::<u64>();
            let unconfirmed = state.queueing.publishers.get(client).map_or(0, |it| it.blocked.pending());
            self.load(*client).backlog += pending + unconfirmed;
        }
        for (name, queue) in &state.queueing.queues {
            let channel = Channel::Queue(*name);
            queue
                .blocked
                .iter()
                .for_each(|(client, it)| self.add_send_wait(*client, channel, channel.as_partition(), it));
        }
    }

    fn is_call(&self, client: Name, partition: Partition) -> bool {
        let mut calls = self.context.model.traffic().calls.keys();
        calls.any(|(caller, callee)| *caller == client && service_of(*callee) == Some(partition.topic))
    }

    /// A wait belongs to the instance of the service whose own outage began at the same time.
    fn add_send_wait(&mut self, client: Name, channel: Channel, partition: Partition, blocked: &Blocked) {
        if let Some((from, _)) = blocked.outage(u64::MAX).filter(|it| self.send_waits.contains(&(partition, it.0))) {
            self.load(client).waits.insert(channel, from);
        }
    }

    fn is_waiting(&self, client: Name, channel: Channel) -> bool {
        self.loads.get(&client).is_some_and(|load| load.waits.contains_key(&channel))
    }

    fn add_writes(&mut self) {
        for (&(client, channel), route) in &self.context.model.traffic().writes {
            if !self.is_open(client, route) {
                continue;
            }
            let is_stalled = self.is_waiting(client, channel);
            let connected = self.context.model.traffic().publisher_brokers.get(&client);
            let connected = connected.and_then(|brokers| brokers.at(self.context.query.event));
            let Some(broker) = connected.or_else(|| self.broker_of(channel, route, is_stalled)) else { continue };
            let rate = self.add_client_flow((client, broker), (channel, route), FlowKind::Produce, is_stalled);
            self.load(client).sent_rate += rate;
        }
    }

    fn add_exchanges(&mut self) {
        let (context, traffic) = (self.context, self.context.model.traffic());
        for (&(client, exchange), route) in &traffic.publishes {
            if self.is_open(client, route) {
                let is_stalled = !self.load(client).waits.is_empty() && route.passed.rate(context.query.time) == 0.0;
                let rate = self.rate(route, [client; 2], is_stalled);
                self.load(client).sent_rate += rate;
                self.add((End::Node(client), End::Exchange(exchange)), FlowKind::Produce, rate, is_stalled);
            }
        }
        // Several binding keys between the same ends are one flow.
        let mut keys: BTreeMap<(&str, &str, bool), Vec<&str>> = BTreeMap::new();
        for it in context.state.queueing.router.topology.bindings.iter().filter(|it| !it.exchange.is_empty()) {
            keys.entry((&it.exchange, &it.destination, it.to_exchange)).or_default().push(&it.routing_key);
        }
        for ((exchange, destination, to_exchange), keys) in keys {
            let (exchange, destination) = (Name::new(exchange), Name::new(destination));
            let target = match to_exchange {
                true => Some((End::Exchange(destination), self.forwarded_rate(exchange, destination), false)),
                false => self.bound_queue(exchange, destination),
            };
            let Some((to, rate, is_stalled)) = target else { continue };
            let flow = self.add((End::Exchange(exchange), to), FlowKind::Binding, rate, is_stalled);
            if context.model.layouts().has_binding_keys && !matches!(to, End::Chip(_, ChipKey::Others)) {
                flow.label = keys.join(", ");
            }
        }
    }

    /// The chip and rate of a binding to a queue, and whether it is stalled.
    fn bound_queue(&self, exchange: Name, queue: Name) -> Option<(End, f32, bool)> {
        let (context, channel) = (self.context, Channel::Queue(queue));
        let leader = context.last_leader(channel, context.query.event)?;
        let taken = context.model.traffic().bindings.get(&(exchange, queue));
        let rate = taken.filter(|_| context.status(leader) == Status::Up).map_or(0.0, |it| it.rate(context.query.time));
        let partition = channel.as_partition();
        let is_awaited = self.send_waits.range((partition, 0)..=(partition, u64::MAX)).next().is_some();
        let is_pending = context.state.queueing.queues.get(&queue)?.blocked.values().any(|it| it.pending() > 0);
        Some((self.chip(leader, channel)?, rate, is_awaited || (is_pending && context.status(leader) != Status::Up)))
    }

    /// Estimates the rate between two exchanges, which no event counts, from the fastest binding of the second.
    fn forwarded_rate(&self, from: Name, to: Name) -> f32 {
        let (traffic, time) = (self.context.model.traffic(), self.context.query.time);
        let onward = traffic.bindings.iter().filter(|(key, _)| key.0 == to).map(|(_, taken)| taken.rate(time));
        let published = traffic.publishes.iter().filter(|(key, _)| key.1 == from).map(|(_, it)| it.passed.rate(time));
        onward.fold(0.0, f32::max).min(published.sum())
    }

    fn add_reads(&mut self) {
        let context = self.context;
        let routes = context.model.traffic().reads.iter().filter(|((client, _), _)| context.nodes.contains_key(client));
        let routes: Vec<_> = routes.map(|(key, route)| (*key, route, self.is_open(key.0, route))).collect();
        let mut queue_consumers: BTreeMap<Name, Vec<Name>> = BTreeMap::new();
        for ((client, channel), ..) in routes.iter().filter(|(.., is_open)| *is_open) {
            if let Channel::Queue(name) = channel {
                queue_consumers.entry(*name).or_default().push(*client);
            }
        }
        let mut service = (None, None);
        for ((client, channel), route, is_open) in routes {
            // A member that has lost a partition may still read it.
            if !is_open && route.passed.rate(context.query.time) == 0.0 {
                continue;
            }
            if service.0 != Some(client) {
                service = (Some(client), service_of(client));
            }
            let since = service
                .1
                .filter(|_| is_open && context.model.activity().busy_at(client, context.query.time).is_none())
                .and_then(|it| self.read_waits.get(&(it, channel.as_partition())).copied());
            let backlog = match channel {
                _ if !is_open => 0,
                Channel::Partition(partition) => {
                    let lag = context.model.lag(context.state, route.group.unwrap_or(client), partition);
                    // The members of a share group divide a partition's records.
                    let group = route.group.filter(|group| context.state.share_groups.contains_key(group));
                    let members = group
                        .and_then(|it| context.state.groups.get(&it))
                        .into_iter()
                        .flat_map(|it| it.members.values());
                    let sharing = members.filter(|member| member.assigned.contains(&partition)).count().max(1);
                    (lag.unwrap_or(0).max(0) as u64).div_ceil(sharing as u64)
                }
                Channel::Queue(name) => self.share_of_queue(name, client, &queue_consumers[&name]),
            };
            let load = self.load(client);
            load.backlog += backlog;
            load.waits.extend(since.map(|since| (channel, since)));
            let Some(broker) = self.broker_of(channel, route, since.is_some()) else { continue };
            let is_stalled = since.is_some() || (backlog > 0 && !self.is_connected(client, broker));
            if is_open || self.rate(route, [client, broker], is_stalled) > 0.0 {
                let rate = self.add_client_flow((client, broker), (channel, route), FlowKind::Consume, is_stalled);
                self.load(client).read_rate += rate;
            }
        }
    }

    /// Divides a queue's messages evenly among its running consumers, or among all if none runs.
    fn share_of_queue(&self, queue: Name, client: Name, consumers: &[Name]) -> u64 {
        let depth = self.context.state.queueing.queues.get(&queue).map_or(0, |queue| queue.depth());
        let runs = |client: &&Name| self.context.status(**client) == Status::Up;
        let does_any_run = consumers.iter().any(|client| runs(&client));
        let sharing = consumers.iter().filter(|client| !does_any_run || runs(client));
        let Some(position) = sharing.clone().position(|it| *it == client) else { return 0 };
        let count = sharing.count() as u64;
        depth / count + u64::from((position as u64) < depth % count)
    }

    fn add_calls(&mut self) {
        for (&(caller, callee), route) in &self.context.model.traffic().calls {
            if self.is_open(caller, route) && self.context.nodes.contains_key(&callee) {
                let is_awaited = service_of(callee).is_some_and(|it| self.is_waiting(caller, Channel::Queue(it)));
                let is_refused = self.context.status(caller) == Status::Up && !self.is_connected(caller, callee);
                let rate = self.rate(route, [caller, callee], is_awaited || is_refused);
                self.load(caller).sent_rate += rate;
                self.load(callee).read_rate += rate;
                self.add((End::Node(caller), End::Node(callee)), FlowKind::Produce, rate, is_awaited || is_refused);
            }
        }
    }

    /// The card of a service that both reads and publishes shows the rate that it sends.
    fn set_publisher_rates(&mut self) {
        for (node, _) in self.context.parts.iter().filter(|(_, kind)| **kind == PartKind::Publisher) {
            self.load(*node).read_rate = 0.0;
        }
    }

    /// Adds the connections between the parts of an application, and the rates of callers, services and SMTP stubs.
    fn add_connections(&mut self) {
        let (context, traffic) = (self.context, self.context.model.traffic());
        for (&(from, to), route) in &traffic.connections {
            // The requests to an HTTP stub are calls, and those to a broker are writes and reads.
            let has_flow = traffic.calls.contains_key(&(from, to)) || self.plans.contains_key(&to);
            if has_flow || !self.is_open(from, route) || context.status(to) == Status::Absent {
                continue;
            }
            let is_stalled = context.status(from) == Status::Up && !self.is_connected(from, to);
            let rate = self.rate(route, [from, to], is_stalled);
            if context.parts.get(&to) == Some(&PartKind::Service) {
                self.load(to).read_rate += rate;
            }
            self.add((End::Node(from), End::Node(to)), FlowKind::Produce, rate, is_stalled);
        }
        for (node, kind) in &context.parts {
            let counters = match kind {
                PartKind::Caller => &traffic.requests,
                PartKind::MailStub => &traffic.facts,
                PartKind::Service => {
                    self.load(*node).sent_rate = 0.0;
                    continue;
                }
                _ => continue,
            };
            self.load(*node).sent_rate = counters.get(node).map_or(0.0, |it| it.rate(context.query.time));
        }
    }

    /// Adds the flows from the selected channel's leader to its running followers.
    fn add_replication(&mut self) -> Option<()> {
        let context = self.context;
        let channel = context.query.selected.filter(|_| context.model.layouts().replicates)?;
        let placement = context.model.traffic().channels.get(&channel)?;
        let holders_with = |roles: &'static [ChipRole]| {
            placement.holders.iter().copied().filter(move |it| roles.contains(&role(context, *it, channel).0))
        };
        let leader = holders_with(&[ChipRole::Leader]).next()?;
        for follower in holders_with(&[ChipRole::Follower, ChipRole::Behind]) {
            let is_connected = self.is_connected(leader, follower);
            let lacks_records = match channel {
                Channel::Partition(it) => {
                    kafka::log_end(context.state, follower, it) < kafka::log_end(context.state, leader, it)
                }
                Channel::Queue(_) => true,
            };
            let rate = if is_connected { placement.stored.rate(context.query.time) } else { 0.0 };
            let ends = (self.chip(leader, channel)?, self.chip(follower, channel)?);
            self.add(ends, FlowKind::Replicate, rate, !is_connected && lacks_records);
        }
        Some(())
    }

    fn add_lock(&mut self) {
        let store = &self.context.state.queueing.store;
        if let Some((store, holder)) = store.node.zip(store.lock_holder) {
            let is_stalled = !self.is_connected(store, holder);
            self.add((End::Node(store), End::Node(holder)), FlowKind::Lock, 0.0, is_stalled);
        }
    }
}

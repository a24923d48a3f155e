//! Records the history that the accounting and the oracles of queues need.

use std::collections::BTreeMap;

use judge::{Abandonments, QueueContext, Visibility};
use sorted::{Map, Set};
use state::{ClusterState, Table, queue_change};
use trace::{DrainOutcome, Event, EventId, EventKind, Name, Phase, RemovalReason};

use super::activemq::async_sends::AsyncSends;
use super::managed::Managed;
use super::rabbitmq::mirrors::Mirrors;
use super::{BrokerContext, MessageLife, MessageStep, StepKind, programs};

/// The folded state, and the history of messages, queues and nodes.
pub(crate) struct Ledger {
    pub context: BrokerContext,
    pub state: ClusterState,
    /// By id, in the order of their first events.
    pub messages: Table<u64, MessageLife>,
    queues: Map<Name, QueueHistory>,
    /// Every `NodeStopped`, every pause of a broker in a minority, and every end of a primary's service.
    pub stops: Vec<Occurrence>,
    /// Every power loss of a machine that had unsynced data.
    pub power_losses: Vec<Occurrence>,
    /// The broker to which each client last connected before the final read.
    pub connections: Map<Name, Name>,
    /// Each broker that became ActiveMQ's primary.
    pub takeovers: Vec<Occurrence>,
    /// The first write to ActiveMQ's store by a broker without its lock.
    pub overlapping_write: Option<Occurrence>,
    /// The progress of ActiveMQ's brokers through the messages that are sent without waiting for a response.
    pub async_sends: AsyncSends,
    /// In a run with programs, the queues that may deliver without waiting for an acknowledgement.
    pub auto_acked: Set<Name>,
    /// The nodes of programs that have published a message with a time to live. Kept only without the brokers' events.
    pub expiring_publishers: Set<Name>,
    /// The latest delivery to a program, and its cause.
    pub last_program_receipt: Option<(EventId, EventId)>,
    /// The mirrors that lacked messages, and their promotions.
    pub mirrors: Mirrors,
    /// The queues whose dead-letter worker has stalled at its prefetch.
    pub stalled_dead_letters: Set<Name>,
    /// Each node of a program with a queue from which it has got a message.
    pub program_receipts: Set<(Name, Name)>,
    /// The queues that have had a message of a program.
    pub program_targets: Set<Name>,
    /// The delivery tag of each settlement by a program.
    program_settlements: BTreeMap<EventId, u64>,
    /// The requests to the management API.
    pub managed: Managed,
    /// The messages that consumers gave up on, by queue and id.
    pub abandonments: Abandonments<(Name, u64)>,
    /// By queue and entry, the message of each copy that a primary of ActiveMQ has reported.
    reported_entries: Table<(Name, u64), u64>,
    /// For each removal at a length limit, the number of ready messages and held dead letters just before it.
    backlogs: Map<EventId, u64>,
    /// The state when the final read began.
    before_verify: Option<Box<ClusterState>>,
}

/// An event with one name, such as a node or a reason.
#[derive(Clone, Copy)]
pub(crate) struct Occurrence {
    pub event: EventId,
    pub at: u64,
    pub name: Name,
}

#[derive(Default)]
pub(crate) struct QueueHistory {
    /// The result of the final read, and its event.
    pub final_read: Option<(DrainOutcome, EventId)>,
    /// Each deletion, with its reason.
    pub deletions: Vec<Occurrence>,
    /// Each broker that began to serve the queue, and whether another one served it too.
    pub leaders: Vec<(Occurrence, bool)>,
    /// For each message that a built-in classic queue has recovered, the index in `leaders` of the last such start.
    pub last_recoveries: BTreeMap<u64, usize>,
    /// On ActiveMQ, the first event that proves a persistent message in the durable queue, and so the queue in the store.
    pub stored: Option<EventId>,
    /// The subscriptions of each client, in order.
    pub subscriptions: Map<Name, Vec<Subscription>>,
}

/// A subscription, as its client sees it.
#[derive(Clone, Copy)]
pub(crate) struct Subscription {
    pub began: EventId,
    pub ended: Option<EventId>,
}

impl Subscription {
    pub fn is_open_at(&self, event: EventId) -> bool {
        self.began < event && self.ended.is_none_or(|ended| event < ended)
    }
}

impl Ledger {
    pub fn new(context: &QueueContext) -> Ledger {
        let mut state = ClusterState::default();
        state.queueing.router = context.router.clone();
        let (messages, queues, stops, power_losses, connections) = Default::default();
        Ledger {
            context: BrokerContext::new(context),
            state,
            messages,
            queues,
            stops,
            power_losses,
            connections,
            takeovers: Vec::new(),
            overlapping_write: None,
            async_sends: AsyncSends::default(),
            auto_acked: Set::new(),
            expiring_publishers: Set::new(),
            last_program_receipt: None,
            mirrors: Mirrors::default(),
            stalled_dead_letters: Set::new(),
            program_receipts: Set::new(),
            program_targets: Set::new(),
            program_settlements: BTreeMap::new(),
            managed: Managed::default(),
            abandonments: Abandonments::default(),
            reported_entries: Table::default(),
            backlogs: Map::new(),
            before_verify: None,
        }
    }

    pub fn observe(&mut self, event: &Event) {
        if self.state.queueing.is_repeated(&event.kind) {
            return;
        }
        if !self.context.programs.is_empty() {
            self.observe_program(event);
        }
        self.observe_failures(event);
        self.managed.observe(event, &self.context);
        match MessageStep::of(event) {
            Some(_) if self.context.visibility == Visibility::Brokers => {}
            // A primary that was paused reports a copy that its successor has already recovered.
            Some((message, step)) if self.is_reported(event) => {
                self.record_step(message, MessageStep { kind: StepKind::Recovered, ..step }, event);
            }
            Some((message, step)) => self.record_step(message, step, event),
            None => self.record_other(event),
        }
        self.state.apply(event);
    }

    fn record_step(&mut self, id: u64, step: MessageStep, event: &Event) {
        if let (StepKind::Removed(RemovalReason::MaxLength, _), Some((queue, change))) =
            (step.kind, queue_change(&event.kind))
        {
            let copy = self.state.queueing.queues.get(&queue).and_then(|queue| queue.copy_of(event.node, change));
            self.backlogs.insert(event.id, copy.map_or(0, |copy| copy.ready + copy.held));
        }
        let has_programs = !self.context.programs.is_empty();
        let key = if has_programs { self.key_of(id, &step, event) } else { id };
        let life = self.messages.entry(key).or_insert_with(|| {
            let (none, steps) = (Name::new(""), Vec::with_capacity(8));
            MessageLife {
                id,
                publisher: None,
                sequence: 0,
                exchange: none,
                routing_key: none,
                queues: Vec::new(),
                steps,
            }
        });
        if let EventKind::MessagePublished { sequence, exchange, routing_key, .. } = event.kind
            && life.publisher.is_none()
        {
            let router = &self.state.queueing.router;
            (life.publisher, life.sequence) = (Some(event.node), sequence);
            (life.exchange, life.routing_key) = (exchange, routing_key);
            life.queues = router.route(exchange, routing_key, &router.headers(event.node, sequence));
            // A program chooses the names of its subscriptions itself.
            let owner = |queue: &Name| self.context.topic_subscription(*queue).map(|it| Name::new(&it.node));
            life.queues
                .retain(|queue| !has_programs || !owner(queue).is_some_and(|node| self.context.is_program(node)));
        }
        if has_programs {
            programs::extend_route(life, &step, self.context.sees_brokers());
        }
        if has_programs && self.context.is_program(event.node) {
            programs::withdraw_settlement(life, event, &mut self.program_settlements);
        }
        life.steps.push(step);
        if step.kind == StepKind::Enqueued && self.context.is_from_program(life) {
            self.program_targets.extend(step.queue);
        }
        if self.context.properties.has_async_sends && step.is_handling() {
            self.async_sends.on_handled(life);
        }
        if self.context.properties.has_shared_store {
            self.record_storage(key, step, event);
        }
    }

    fn is_reported(&self, event: &Event) -> bool {
        matches!(event.kind, EventKind::MessageEnqueued { queue, entry, .. } if self.reported_entries.contains_key(&(queue, entry)))
    }

    fn record_storage(&mut self, id: u64, step: MessageStep, event: &Event) {
        if let EventKind::MessageEnqueued { queue, entry, .. } = event.kind {
            self.reported_entries.insert((queue, entry), id);
        }
        let Some(queue) = step.queue.filter(|_| step.kind == StepKind::Enqueued || step.is_receipt()) else { return };
        if self.history(queue).is_none_or(|history| history.stored.is_none())
            && self.context.is_persistent(&self.messages[&id])
            && !self.context.is_non_durable_subscription(queue)
        {
            self.queues.entry(queue).or_default().stored = Some(event.id);
        }
    }

    /// A primary can end between storing a message and reporting it. Such a copy counts as enqueued by the next primary.
    fn record_recovery(&mut self, queue: Name, entries: &[(u64, u64)], event: &Event) {
        for &(entry, message) in entries {
            let is_new = self.reported_entries.insert((queue, entry), message).is_none();
            let kind = if is_new { StepKind::Enqueued } else { StepKind::Recovered };
            let step = MessageStep { event: event.id, at: event.at, node: event.node, queue: Some(queue), kind };
            self.record_step(message, step, event);
        }
    }

    fn record_other(&mut self, event: &Event) {
        if self.context.properties.has_async_sends && self.context.visibility == Visibility::All {
            self.async_sends.observe(event);
        }
        self.mirrors.observe(event, &self.state);
        let occurrence = |name| Occurrence { event: event.id, at: event.at, name };
        let end_subscription = |history: &mut QueueHistory| {
            if let Some(last) = history.subscriptions.get_mut(&event.node).and_then(|all| all.last_mut()) {
                last.ended.get_or_insert(event.id);
            }
        };
        match event.kind {
            EventKind::PhaseBegan { phase: Phase::Verify } => {
                let mut state = Box::new(self.state.clone());
                (state.last, state.at) = (event.id, event.at);
                self.before_verify = Some(state);
            }
            EventKind::NodeStopped { .. } => {
                self.stops.push(occurrence(event.node));
                self.queues.values_mut().for_each(end_subscription);
            }
            // A page that was kept is lost all the same if the file's new length was not.
            EventKind::UnsyncedLost { pages_kept, pages_lost, .. } if pages_kept > 0 || pages_lost > 0 => {
                self.power_losses.push(occurrence(event.node));
            }
            EventKind::ConnectionOpened { peer, .. } if self.before_verify.is_none() => {
                let is_client = trace::broker_id(event.node).is_none() && event.node.as_str() != plan::STORE_NODE;
                self.connections.extend(is_client.then_some((event.node, peer)));
            }
            EventKind::LimitReached { setting, subject, .. }
                if setting.as_str() == "dead_letter_worker_consumer_prefetch" =>
            {
                self.stalled_dead_letters.insert(subject);
            }
            EventKind::MinorityPauseChanged { paused: true } | EventKind::PrimaryChanged { is_primary: false } => {
                self.stops.push(occurrence(event.node));
            }
            EventKind::PrimaryChanged { is_primary: true } => self.takeovers.push(occurrence(event.node)),
            EventKind::StoreWritten { writer, .. } if self.state.queueing.store.lock_holder != Some(writer) => {
                self.overlapping_write.get_or_insert(occurrence(writer));
            }
            EventKind::QueueRecovered { queue, ref entries }
                if self.context.properties.has_shared_store && self.context.visibility == Visibility::All =>
            {
                self.record_recovery(queue, entries, event);
            }
            EventKind::SubscriptionStarted { queue, .. } => {
                let history = self.queues.entry(queue).or_default();
                end_subscription(history);
                history
                    .subscriptions
                    .entry(event.node)
                    .or_default()
                    .push(Subscription { began: event.id, ended: None });
            }
            EventKind::SubscriptionEnded { queue, .. } => end_subscription(self.queues.entry(queue).or_default()),
            EventKind::QueueDrained { queue, outcome } => {
                self.queues.entry(queue).or_default().final_read = Some((outcome, event.id));
            }
            EventKind::QueueDeleted { queue, reason, .. } => {
                self.queues.entry(queue).or_default().deletions.push(occurrence(reason));
            }
            EventKind::QueueRecovered { queue, ref entries } => {
                let history = self.queues.entry(queue).or_default();
                history.last_recoveries.extend(entries.iter().map(|(_, message)| (*message, history.leaders.len())));
            }
            EventKind::QueueLeaderStarted { queue, .. } => {
                let state = self.state.queueing.queues.get(&queue);
                let has_rival = state.is_some_and(|it| it.serving.iter().any(|node| *node != event.node));
                self.queues.entry(queue).or_default().leaders.push((occurrence(event.node), has_rival));
            }
            _ => {}
        }
    }

    /// Forgets the copies of the messages that have no history any more.
    pub fn forget_entries(&mut self) {
        self.reported_entries.retain(|_, message| self.messages.contains_key(message));
    }

    /// The state at the end of settle, before the final read stops consumers and empties the queues.
    pub fn settled(&self) -> &ClusterState {
        self.before_verify.as_deref().unwrap_or(&self.state)
    }

    /// The length of the queue just before a removal at its length limit; 0 for any other step.
    pub fn backlog_before(&self, removal: &MessageStep) -> u64 {
        self.backlogs.get(&removal.event).copied().unwrap_or(0)
    }

    pub fn history(&self, queue: Name) -> Option<&QueueHistory> {
        self.queues.get(&queue)
    }

    pub fn final_read(&self, queue: Name) -> Option<(DrainOutcome, EventId)> {
        self.history(queue)?.final_read
    }

    /// The last subscription of the client that began before the event.
    pub fn subscription(&self, queue: Name, client: Name, event: EventId) -> Option<Subscription> {
        let all = self.history(queue)?.subscriptions.get(&client)?;
        all[..all.partition_point(|it| it.began < event)].last().copied()
    }

    /// The deliveries of a message that clients have neither settled nor lost with their subscriptions at the event.
    pub fn holders<'a>(&self, life: &'a MessageLife, queue: Name, event: EventId) -> Vec<&'a MessageStep> {
        let mut held: Vec<&MessageStep> = Vec::new();
        for step in life.steps_in(queue).take_while(|step| step.event < event) {
            if step.is_receipt() || matches!(step.kind, StepKind::Settled(_)) {
                held.retain(|receipt| receipt.node != step.node);
                held.extend(step.is_receipt().then_some(step));
            }
        }
        held.retain(|it| self.subscription(queue, it.node, it.event).is_some_and(|it| it.is_open_at(event)));
        held
    }

    /// The nodes of the queue's consumers that run at the end of settle.
    pub fn running_consumers(&self, queue: Name) -> Vec<Name> {
        let services = self.context.consumers_of(queue);
        let consumes = |node: Name| match self.context.topic_subscription(queue) {
            _ if self.context.is_program(node) => self.has_read(node, queue),
            Some(subscription) => subscription.node == node.as_str(),
            None => services.iter().any(|it| it.as_str() == judge::service_of(node)),
        };
        let running = self.settled().nodes.iter().filter(|(node, state)| state.up && !state.paused && consumes(**node));
        running.map(|(node, _)| *node).collect()
    }

    /// The last fault that gave the broker an empty disk.
    pub fn disk_replacement(&self, broker: Name) -> Option<Occurrence> {
        let faults = self.state.faults.values();
        let replacements = faults.filter(|it| it.fault_type == Some(plan::FaultType::ReplaceDisk));
        let last = replacements.filter(|it| it.target.contains(broker)).max_by_key(|it| it.event)?;
        Some(Occurrence { event: last.event, at: last.began, name: broker })
    }
}

//! Finds the clients and messages that wait for brokers which could serve them.

use judge::{RecoveryTimeouts, service_of};
use plan::Ack;
use sorted::Set;
use state::QueueState;
use trace::Name;

use super::connections::{Connection, Connections, Holder};
use super::health::TimedHealth;
use super::used_queues::UsedQueues;
use super::{ServingBrokers, Step, Wait};
use crate::ledger::Ledger;

/// The state at one instant at which some brokers must serve.
pub(super) struct ClientCheck<'a> {
    pub ledger: &'a Ledger,
    pub health: &'a TimedHealth,
    pub connections: &'a Connections,
    pub timeouts: &'a RecoveryTimeouts,
    pub serving: &'a ServingBrokers,
}

impl ClientCheck<'_> {
    pub fn add_waits(&self, waits: &mut Vec<Wait>) {
        let (context, queues) = (&self.ledger.context, &self.ledger.state.queueing.queues);
        let used = UsedQueues::new(self.ledger);
        for (client, connection) in self.connections.open().filter(|(client, _)| !context.is_program(*client)) {
            let Some(since) = self.served_since(client, connection.broker) else { continue };
            if context.publisher(client).is_some() {
                waits.extend(self.check_publisher(client, connection, since, &used));
            } else if !self.may_be_blocked(client) {
                for queue in used.consumed_by(client) {
                    waits.extend(self.check_consumer(client, connection, since, (queue, &queues[&queue])));
                }
            }
        }
        for name in self.serving.leaders.keys() {
            let ids: Set<u64> = queues[name].copy().into_iter().flat_map(|it| it.unacked.values().copied()).collect();
            for (id, holder) in ids.iter().filter_map(|id| Some((*id, self.connections.holders.get(id)?))) {
                let wait = |from| {
                    Wait::new(Step::Requeue(id), Some(*name), Some(holder.client), from, self.deletion_timeout(*name))
                };
                waits.extend(self.known_gone_by(holder).map(wait));
            }
        }
    }

    /// The time from which the client has a healthy path to the serving brokers.
    fn served_since(&self, client: Name, broker: Name) -> Option<u64> {
        let since = self.health.reachable_since(client, broker).filter(|_| self.serving.brokers.contains(&broker))?;
        Some(since.max(self.serving.since))
    }

    /// Whether flow control can stop the broker from reading a consumer's connection, since the consumer publishes too.
    fn may_be_blocked(&self, client: Name) -> bool {
        self.ledger.context.is_program(client) || self.ledger.state.queueing.publishers.contains_key(&client)
    }

    /// The time from which a channel reaches the queue's leader.
    ///
    /// A channel's first command is synchronous, and waits for a silent leader until the net tick. A consumer may have
    /// declared its own queue again, which is a new one for the channel.
    fn reaches_leader_from(&self, connection: &Connection, queue: Name) -> u64 {
        let is_permanent = self.ledger.context.queue(queue).is_some_and(|it| it.owner.is_none());
        if is_permanent && connection.used_queues.contains(&queue) { 0 } else { self.serving.disconnected_by }
    }

    /// The time for which a queue that has ended with its consumer may stay in the metadata.
    fn deletion_timeout(&self, queue: Name) -> u64 {
        let context = &self.ledger.context;
        let has_owner = context.queue(queue).is_some_and(|it| it.owner.is_some());
        if has_owner { context.properties.deletion_timeout } else { 0 }
    }

    /// The time for which a channel's first command to a queue may wait for a deposed leader, which never responds.
    fn command_timeout(&self, connection: &Connection, queue: Name) -> u64 {
        let is_first = !connection.used_queues.contains(&queue);
        if is_first { self.ledger.context.broker.command_timeout(self.timeouts) } else { 0 }
    }

    fn check_publisher(&self, client: Name, connection: &Connection, since: u64, used: &UsedQueues) -> Option<Wait> {
        let cluster = &self.ledger.state.queueing;
        let publisher = cluster.publishers.get(&client).filter(|it| it.blocked.pending() > 0)?;
        if cluster.brokers.values().any(|view| !view.alarms.is_empty()) {
            return None;
        }
        // The alarm of a silent broker ends with the connection to it.
        let mut from = if publisher.is_blocked_by_alarm { since.max(self.serving.disconnected_by) } else { since };
        let mut limit = 0;
        // One queue that does not respond stops the whole channel.
        for queue in used.published_to_by(client) {
            self.serving.leaders.get(&queue)?;
            from = from.max(self.reaches_leader_from(connection, queue));
            limit = limit.max(self.deletion_timeout(queue)).max(self.command_timeout(connection, queue));
        }
        Some(Wait::new(Step::Confirm, None, Some(client), from, limit))
    }

    fn check_consumer(
        &self,
        client: Name,
        connection: &Connection,
        since: u64,
        (name, queue): (Name, &QueueState),
    ) -> Option<Wait> {
        let (context, last) = (&self.ledger.context, self.ledger.state.last);
        let wait =
            |step, from: u64| Wait::new(step, Some(name), Some(client), since.max(from), self.deletion_timeout(name));
        let is_served = self.serving.leaders.contains_key(&name);
        let subscription = self.ledger.subscription(name, client, trace::EventId(last.0 + 1));
        if subscription.is_none_or(|it| it.ended.is_some()) {
            // A JMS client subscribes only when its listener has returned.
            let mut wait = wait(Step::Subscribe, self.serving.disconnected_by);
            // A deposed leader of a quorum queue may have taken the command, and never responds.
            if queue.queue_type == Some(trace::QueueType::Quorum)
                && self.ledger.history(name).is_some_and(|it| it.leaders.len() > 1)
            {
                wait.limit = wait.limit.max(context.broker.command_timeout(self.timeouts));
            }
            return (is_served && !context.is_jms(client)).then_some(wait);
        }
        let is_own = |it: &state::QueueConsumer| it.client == client && it.broker == connection.broker;
        let Some((id, _)) = queue.consumers.iter().rfind(|(_, it)| is_own(it)) else {
            return context.properties.cancels_consumers.then(|| wait(Step::Cancel, self.serving.disconnected_by));
        };
        // With the other modes, a consumer that holds no delivery may still be busy.
        let is_idle = context.ack_mode(client) == Ack::AfterProcessing
            && connection.unsettled.get(&name).is_none_or(|it| it.is_empty());
        let is_owed = || queue.copy().is_some_and(|copy| copy.unacked.values().any(|holder| holder == id));
        let from = match () {
            () if !is_served || !is_idle => return None,
            () if is_owed() => 0,
            () if queue.ready() > 0 => self.takes_ready_from(client, name, queue)?,
            () => return None,
        };
        Some(wait(Step::Deliver, from.max(self.reaches_leader_from(connection, name))))
    }

    /// The time from which the queue must give its ready messages to this idle consumer; `None` if they may be for others.
    fn takes_ready_from(&self, client: Name, name: Name, queue: &QueueState) -> Option<u64> {
        let context = &self.ledger.context;
        let receiver = context.receiver(client);
        if receiver.is_some_and(|it| it.selector.is_some()) {
            return None;
        }
        // Only programs use groups and exclusive consumers, which no event shows.
        let may_be_reserved = context.properties.has_message_groups && self.ledger.is_used_by_program(name);
        if !context.queue(name).is_some_and(crate::checks::has_single_active_consumer) && !may_be_reserved {
            return Some(0);
        }
        // Some consumer must be active or have the group, and that one would hold a message.
        (queue.unacked() == 0).then_some(self.serving.disconnected_by)
    }

    /// The time by which the serving brokers know that a consumer is gone; `None` while it may be alive for them.
    fn known_gone_by(&self, holder: &Holder) -> Option<u64> {
        let (serving, client, broker) = (self.serving, holder.client, holder.broker);
        if !serving.brokers.contains(&broker) {
            return (!holder.may_be_cancelled).then_some(serving.disconnected_by);
        }
        if self.connections.is_closed(holder) && !self.may_be_blocked(client) {
            // The channel may wait for a silent leader before it closes.
            return Some(serving.disconnected_by);
        }
        let timeout = self.timeouts.idle_timeouts.get(&Name::new(service_of(client)))?;
        let has_restarted = self.ledger.state.nodes.get(&client).is_some_and(|it| it.started_at > holder.added.1);
        let replaced_since = || self.health.reachable_since(broker, client).filter(|_| has_restarted);
        let since = self.health.silent_since(broker, client).or_else(replaced_since)?;
        (!self.may_be_blocked(client)).then_some(serving.disconnected_by.max(since + timeout))
    }
}

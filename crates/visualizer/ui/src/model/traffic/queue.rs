//! Indexes the members, leaders, publishers, bindings and consumers of queues.

use std::collections::{BTreeMap, BTreeSet};

use state::ClusterState;
use trace::{DeadLetter, Event, EventKind, FrameInfo, Name, Protocol, broker_id, broker_name};

use super::{Channel, Traffic, causes, delivered_frame, is_built_in, open};

/// The state that the queues' part of the index carries from one event to the next.
#[derive(Default)]
pub(super) struct Pending {
    /// The origin of each message, by id.
    origins: BTreeMap<u64, Origin>,
    /// The publishers that do not record their own messages.
    silent_publishers: BTreeSet<Name>,
}

#[derive(Clone, Copy)]
enum Origin {
    /// A built-in client published the message to this exchange.
    Exchange(Name),
    /// A built-in client sent the message straight to this queue.
    Queue(Name),
    /// A queue gave the message to its dead-letter exchange.
    DeadLetter,
}

impl Pending {
    pub(super) fn on_frame(&mut self, frame: FrameInfo, state: &ClusterState) {
        if is_publish(&frame) && !is_built_in(frame.peer, state) {
            self.silent_publishers.insert(frame.peer);
        }
    }

    /// The publisher of a message that has no `MessagePublished`, if the trace tells.
    fn silent_publisher(&self, events: &[Event], enqueued: &Event) -> Option<Name> {
        if self.silent_publishers.len() <= 1 {
            return self.silent_publishers.first().copied();
        }
        let frame = causes(events, enqueued).filter_map(delivered_frame).find(is_publish);
        frame.map(|frame| frame.peer).filter(|peer| self.silent_publishers.contains(peer))
    }
}

/// Whether a delivered frame carries a client's message.
fn is_publish(frame: &FrameInfo) -> bool {
    has_message(frame) && broker_id(frame.peer).is_none()
}

fn has_message(frame: &FrameInfo) -> bool {
    matches!(
        (frame.protocol, frame.api.as_str()),
        (Protocol::Amqp, "basic.publish" | "transfer") | (Protocol::OpenWire, "Message") | (Protocol::Stomp, "SEND")
    )
}

/// The exchange from which a queue took a message: the one that it was published to, or else the only one that is bound.
fn last_exchange(state: &ClusterState, queue: Name, published_to: Option<Name>) -> Option<Name> {
    let bindings = state.queueing.router.topology.bindings.iter();
    let mut bound = bindings.filter(|it| !it.to_exchange && it.destination == queue.as_str()).map(|it| &it.exchange);
    published_to.filter(|exchange| bound.clone().any(|it| it == exchange.as_str())).or_else(|| {
        let first = bound.next()?;
        bound.all(|other| other == first).then(|| Name::new(first))
    })
}

impl Traffic {
    pub(super) fn push_sent_frame(&mut self, index: usize, sender: Name, frame: FrameInfo) {
        if has_message(&frame) && broker_id(sender).is_none() && broker_id(frame.peer).is_some() {
            self.publisher_brokers.entry(sender).or_default().set(index, frame.peer);
        }
    }
    pub(super) fn push_queue(&mut self, events: &[Event], index: usize, event: &Event, state: &ClusterState) {
        let node = event.node;
        match event.kind {
            EventKind::QueueDeclared { queue, members, .. } => {
                let placement = self.placement(Channel::Queue(queue));
                members.iter().for_each(|id| placement.add_holder(broker_name(id)));
            }
            EventKind::QueueLeaderStarted { queue, .. } | EventKind::QueueLeaderStopped { queue } => {
                self.push_leader(queue, index, state);
            }
            EventKind::PrimaryChanged { .. } => {
                state.queueing.queues.keys().for_each(|queue| self.push_leader(*queue, index, state));
            }
            EventKind::MessagePublished { message, exchange, routing_key, .. } => {
                let origin = if exchange.as_str().is_empty() {
                    open(&mut self.writes, (node, Channel::Queue(routing_key)), index);
                    Origin::Queue(routing_key)
                } else {
                    open(&mut self.publishes, (node, exchange), index);
                    Origin::Exchange(exchange)
                };
                self.queue.origins.insert(message, origin);
            }
            EventKind::MessageConfirmed { message } | EventKind::MessageSentUnconfirmed { message } => {
                let route = match self.queue.origins.get(&message) {
                    Some(Origin::Exchange(exchange)) => self.publishes.get_mut(&(node, *exchange)),
                    Some(Origin::Queue(queue)) => self.writes.get_mut(&(node, Channel::Queue(*queue))),
                    _ => None,
                };
                route.into_iter().for_each(|route| route.passed.add(event.at, 1));
            }
            EventKind::MessageEnqueued { queue, message, .. } if is_applied(queue, event, state) => {
                self.push_enqueued(events, (index, event), (queue, message), state);
            }
            EventKind::MessageRemoved { message, dead_letter, .. } if dead_letter != DeadLetter::No => {
                self.queue.origins.insert(message, Origin::DeadLetter);
            }
            EventKind::SubscriptionStarted { queue, .. } => {
                open(&mut self.reads, (node, Channel::Queue(queue)), index);
            }
            EventKind::MessageReceived { queue, .. } => {
                open(&mut self.reads, (node, Channel::Queue(queue)), index).passed.add(event.at, 1);
            }
            EventKind::ConsumerAdded { queue, client, consumer, .. } => {
                let (client, channel) = (self.consumer_name(client, queue, index), Channel::Queue(queue));
                let peer = state.queueing.queues.get(&queue).and_then(|it| it.consumers.get(&consumer));
                let via = self.via(channel, peer.map_or(node, |peer| peer.broker));
                open(&mut self.reads, (client, channel), index).via.set(index, via);
            }
            EventKind::MessageAssigned { queue, consumer, .. } if is_applied(queue, event, state) => {
                let Some(peer) = state.queueing.queues[&queue].consumers.get(&consumer) else { return };
                let (client, channel) = (self.consumer_name(peer.client, queue, index), Channel::Queue(queue));
                let via = self.via(channel, peer.broker);
                let route = open(&mut self.reads, (client, channel), index);
                route.via.set(index, via);
                if !is_built_in(client, state) {
                    route.passed.add(event.at, 1);
                }
            }
            _ => {}
        }
    }

    /// The consumers at one address cannot be told apart, so those of each queue are one client.
    fn consumer_name(&mut self, peer: Name, queue: Name, index: usize) -> Name {
        self.client_name(peer, index, || format!("consumer of {queue}"))
    }

    fn push_leader(&mut self, queue: Name, index: usize, state: &ClusterState) {
        if let Some(leader) = state.queueing.queues.get(&queue).and_then(|it| it.leader) {
            let placement = self.placement(Channel::Queue(queue));
            placement.add_holder(leader);
            placement.leaders.set(index, leader);
        }
    }

    fn push_enqueued(
        &mut self,
        events: &[Event],
        (index, event): (usize, &Event),
        (queue, message): (Name, u64),
        state: &ClusterState,
    ) {
        let channel = Channel::Queue(queue);
        let placement = self.placement(channel);
        placement.add_holder(event.node);
        placement.stored.add(event.at, 1);
        let exchange = match self.queue.origins.get(&message) {
            Some(Origin::Exchange(exchange)) => last_exchange(state, queue, Some(*exchange)),
            Some(Origin::Queue(target)) if *target == queue => None,
            Some(_) => last_exchange(state, queue, None),
            // The brokers' events do not name the exchange, so the flow leads straight to the queue.
            None => {
                if let Some(peer) = self.queue.silent_publisher(events, event) {
                    let client = self.client_name(peer, index, || format!("producer {peer}"));
                    open(&mut self.writes, (client, channel), index).passed.add(event.at, 1);
                }
                None
            }
        };
        if let Some(exchange) = exchange {
            self.bindings.entry((exchange, queue)).or_default().add(event.at, 1);
        }
    }
}

/// Whether the event changed the queue, and was not a change that a new leader reports again.
fn is_applied(queue: Name, event: &Event, state: &ClusterState) -> bool {
    state.queueing.queues.get(&queue).is_some_and(|queue| queue.event == event.id)
}

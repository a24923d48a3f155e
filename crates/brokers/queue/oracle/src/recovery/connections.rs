//! Tracks the clients' connections, and what each has published and received.

use std::collections::BTreeMap;

use plan::FaultType;
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, FaultTarget, Name, broker_id};

use crate::ledger::Ledger;

/// A client's latest connection, as the client sees it.
pub(super) struct Connection {
    id: u32,
    pub broker: Name,
    /// The queues that have confirmed or delivered a message on the current channels.
    pub used_queues: Set<Name>,
    /// By queue, the number of deliveries of each message that the client has not settled.
    pub unsettled: Map<Name, BTreeMap<u64, u32>>,
}

/// A subscription that a broker has had.
pub(super) struct Holder {
    pub client: Name,
    pub broker: Name,
    /// The `ConsumerAdded` event and its time.
    pub added: (EventId, u64),
    /// Whether the consumer may be cancelled. A quorum queue leaves the messages of such a one alone when its broker goes down.
    pub may_be_cancelled: bool,
}

#[derive(Default)]
pub(super) struct Connections {
    clients: Map<Name, Connection>,
    /// By broker and id, the peer and the first event of each connection that the broker has open.
    accepted: Map<(Name, u32), (Name, EventId)>,
    /// The clients that are shutting down.
    leaving: Set<Name>,
    /// By consumer id.
    pub holders: BTreeMap<u64, Holder>,
}

impl Connections {
    pub fn observe(&mut self, event: &Event, ledger: &Ledger) {
        let node = event.node;
        match event.kind {
            EventKind::ConnectionOpened { connection, peer } if broker_id(node).is_some() => {
                self.accepted.insert((node, connection), (peer, event.id));
            }
            EventKind::ConnectionOpened { connection: id, peer: broker } => {
                self.clients.insert(node, Connection { id, broker, used_queues: Set::new(), unsettled: Map::new() });
            }
            EventKind::ConnectionClosed { connection, peer, .. } => {
                self.accepted.remove(&(node, connection));
                for end in [node, peer] {
                    if self.clients.get(&end).is_some_and(|it| it.id == connection) {
                        self.clients.remove(&end);
                    }
                }
            }
            EventKind::NodeStopped { .. } => {
                self.accepted.retain(|(broker, _), _| *broker != node);
                self.clients.remove(&node);
                self.leaving.remove(&node);
            }
            EventKind::FaultBegan { kind, target, .. } => self.on_fault(kind, target, ledger),
            EventKind::ConsumerAdded { consumer, client, .. } => {
                let (added, may_be_cancelled) = ((event.id, event.at), self.leaving.contains(&client));
                self.holders.insert(consumer, Holder { client, broker: node, added, may_be_cancelled });
            }
            EventKind::ConsumerRemoved { consumer, .. } => {
                self.holders.entry(consumer).and_modify(|holder| holder.may_be_cancelled = true);
            }
            _ => self.clients.get_mut(&node).into_iter().for_each(|connection| connection.observe(event, ledger)),
        }
    }

    fn on_fault(&mut self, kind: Name, target: FaultTarget, ledger: &Ledger) {
        use FaultType as T;
        if let Some(T::Shutdown | T::RemoveMember | T::RollingRestart) = FaultType::parse(kind.as_str()) {
            let is_up = |node: &Name| ledger.state.nodes.get(node).is_some_and(|it| it.up);
            self.leaving.extend(target.nodes().filter(is_up));
            self.holders.values_mut().for_each(|it| it.may_be_cancelled |= self.leaving.contains(&it.client));
        }
    }

    /// The clients that are not shutting down, with a connection that is open at both ends.
    pub fn open(&self) -> impl Iterator<Item = (Name, &Connection)> {
        let all = self.clients.iter().map(|(client, connection)| (*client, connection));
        all.filter(|(client, it)| self.accepted.contains_key(&(it.broker, it.id)) && !self.leaving.contains(client))
    }

    /// Whether the broker has closed every connection that the subscription can belong to.
    pub fn is_closed(&self, holder: &Holder) -> bool {
        let mut of_broker = self.accepted.iter().filter(|((broker, _), _)| *broker == holder.broker);
        !of_broker.any(|(_, (client, opened))| *client == holder.client && *opened < holder.added.0)
    }
}

impl Connection {
    fn observe(&mut self, event: &Event, ledger: &Ledger) {
        match event.kind {
            EventKind::MessageConfirmed { message } => {
                for queue in ledger.messages.get(&message).into_iter().flat_map(|life| &life.queues) {
                    self.used_queues.insert(*queue);
                }
            }
            EventKind::MessageReceived { queue, message, .. } => {
                self.used_queues.insert(queue);
                *self.unsettled.entry(queue).or_default().entry(message).or_default() += 1;
            }
            // A JMS client keeps a message that it has rolled back, and delivers it again itself.
            EventKind::MessageSettled { outcome: trace::Settlement::Requeue, .. }
                if ledger.context.is_jms(event.node) => {}
            EventKind::MessageSettled { queue, message, .. } => {
                let unsettled = self.unsettled.entry(queue).or_default();
                if let Some(count) = unsettled.remove(&message).filter(|count| *count > 1) {
                    unsettled.insert(message, count - 1);
                }
            }
            EventKind::SubscriptionEnded { queue, .. } => {
                self.used_queues.remove(&queue);
                self.unsettled.remove(&queue);
            }
            EventKind::AmqpException { .. } => self.used_queues.clear(),
            _ => {}
        }
    }
}

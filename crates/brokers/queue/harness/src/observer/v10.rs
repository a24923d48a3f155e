//! Follows an AMQP 1.0 connection of a program. Section numbers are those of the OASIS standard.

use std::collections::BTreeMap;

use amqp::v10::{
    Attach, Control, DeliveryState, Disposition, DistributionMode, Error, Frame, MAX_FRAME_LENGTH, Message, MessageId,
    Payload, Performative, Role, Transactional, Transfer, Value, condition_name, target_of,
};
use bytes::{Bytes, BytesMut};
use harness::judge::flows::Publish;
use trace::{EventKind, Name, PublishFailure, Settlement};

use super::{Decoder, Observation, Peers, Transaction, Unconfirmed};
use crate::message::MessageInfo;

/// The conventions of one kind of broker.
#[derive(Clone, Copy)]
pub struct Dialect {
    /// The exchange and the routing key of a message for an address.
    pub route: fn(address: &str, message: &Message) -> (Name, Name),
    /// The queue from which a link with this source address receives.
    pub queue: fn(address: &str, container_id: &str, link_name: &str) -> Name,
    /// Whether a link with this source address and the distribution mode `copy` is a browser, which takes no messages.
    pub can_browse: fn(address: &str) -> bool,
    /// Identifies a message that a queue delivered, and says whether it is marked as redelivered.
    pub info: fn(message: &Message, queue: &str) -> (MessageInfo, bool),
}

/// The end of the connection that sent a frame. Each end has its own channels, handles and delivery ids.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    Program,
    Broker,
}

/// The sender of a link's messages, the program's channel of the session, and the sender's handle or delivery id.
type Key = (Side, u16, u32);

struct Link {
    name: String,
    /// The target of the program's messages; empty if each has its own. For the broker's messages, the queue.
    address: Name,
    is_coordinator: bool,
    /// The message with further frames to come.
    partial: Option<Partial>,
}

#[derive(Default)]
struct Partial {
    id: u32,
    is_settled: bool,
    transaction: Option<TransactionId>,
    payload: BytesMut,
}

type TransactionId = Vec<u8>;

/// A message without an outcome.
enum Unsettled {
    /// The queue and the message.
    Delivery(Name, u64),
    /// A delivery that has an outcome in this transaction, and that the program has not settled. After a
    /// rollback, the broker accepts another outcome.
    Enlisted(TransactionId, Name, u64),
    Write(Unconfirmed),
    /// A request to begin a transaction, whose outcome has the id.
    Declare,
    Commit(TransactionId, Unconfirmed),
    TransactedSend(TransactionId, u64),
}

/// The decoder of one AMQP 1.0 connection.
pub struct Connection {
    peers: Peers,
    dialect: Dialect,
    container_id: String,
    /// The program's channel for each of the broker's.
    channels: BTreeMap<u16, u16>,
    /// The name and the sender of each link, by the side that has attached it, session and handle.
    names: BTreeMap<Key, (String, Side)>,
    /// By the sender's handle.
    links: BTreeMap<Key, Link>,
    /// By delivery id, each with its link's handle.
    unsettled: BTreeMap<Key, (u32, Unsettled)>,
    transactions: BTreeMap<TransactionId, Transaction>,
    /// The link that declared each open transaction.
    coordinators: BTreeMap<TransactionId, Key>,
}

impl Connection {
    /// Creates the decoder, with the broker's conventions for addresses.
    pub fn new(peers: Peers, dialect: Dialect) -> Connection {
        let (container_id, channels, names, links, unsettled, transactions, coordinators) = Default::default();
        Connection { peers, dialect, container_id, channels, names, links, unsettled, transactions, coordinators }
    }

    fn on_frame(&mut self, side: Side, frame: &Bytes, out: &mut Vec<Observation>) {
        let frame = Frame::take_transactional(&mut BytesMut::from(&frame[..]), MAX_FRAME_LENGTH);
        let Ok(Some((Frame { channel, payload: Payload::Amqp(performative, bytes) }, part))) = frame else { return };
        let is_coordinator = part == Some(Transactional::Coordinator);
        let transaction = if let Some(Transactional::Enlisted(id)) = &part { Some(id.clone()) } else { None };
        let session =
            if side == Side::Program { channel } else { self.channels.get(&channel).copied().unwrap_or(channel) };
        match (side, *performative) {
            (Side::Program, Performative::Open(open)) => self.container_id = open.container_id,
            (Side::Broker, Performative::Begin(begin)) => {
                self.channels.extend(begin.remote_channel.map(|own| (channel, own)))
            }
            (_, Performative::Attach(attach)) => self.on_attach(side, session, &attach, is_coordinator, out),
            (_, Performative::Transfer(transfer)) => {
                _ = self.on_transfer((side, session), &transfer, transaction, &bytes, out)
            }
            (_, Performative::Disposition(disposition)) => match part {
                Some(Transactional::Declared(id)) if side == Side::Broker => {
                    self.on_declared(session, &disposition, id)
                }
                _ => self.on_disposition((side, session), &disposition, transaction, out),
            },
            // The broker may settle messages until it responds to the program's detach, end or close.
            (Side::Broker, Performative::Detach(detach)) => {
                self.on_error(detach.error, false, out);
                if let Some((name, sender)) = self.names.remove(&(side, session, detach.handle.0)) {
                    let is_detached = |key: &Key, link: &Link| (key.0, key.1) == (sender, session) && link.name == name;
                    self.end_links("cancelled", &is_detached, out);
                }
            }
            (Side::Broker, Performative::End(end)) => {
                self.on_error(end.error, false, out);
                self.end_links("channel-closed", &|key, _| key.1 == session, out);
            }
            (Side::Broker, Performative::Close(close)) => self.on_error(close.error, true, out),
            _ => {}
        }
    }

    fn on_error(&self, error: Option<Error>, closes_connection: bool, out: &mut Vec<Observation>) {
        out.extend(error.map(|Error { condition, description, .. }| {
            let (condition, text) =
                (Name::bounded(&condition_name(&condition)), description.unwrap_or_default().into());
            Observation::Event(EventKind::AmqpError { peer: self.peers.broker, condition, closes_connection, text })
        }));
    }

    /// The broker's attach has the addresses that it chose for a dynamic node, and no source if it refuses the link (2.6.3).
    fn on_attach(
        &mut self,
        side: Side,
        session: u16,
        attach: &Attach,
        is_coordinator: bool,
        out: &mut Vec<Observation>,
    ) {
        let sender =
            if (side == Side::Program) == (attach.role == Role::Sender) { Side::Program } else { Side::Broker };
        let (key, name) = ((side, session, attach.handle.0), attach.name.clone());
        self.names.insert(key, (name.clone(), sender));
        let target = target_of(attach).and_then(|target| target.address.as_deref()).map(Name::bounded);
        match (side, sender) {
            (Side::Program, Side::Program) => {
                let address = target.unwrap_or_else(|| Name::new(""));
                self.links.insert(key, Link { name, address, is_coordinator, partial: None });
            }
            (Side::Broker, Side::Program) => {
                let is_own = |key: &Key, link: &Link| (key.0, key.1) == (sender, session) && link.name == name;
                if let Some((_, link)) = self.links.iter_mut().find(|(key, link)| is_own(key, link)) {
                    link.address = target.unwrap_or(link.address);
                }
            }
            (Side::Broker, Side::Broker) => {
                let Some((source, address)) = attach.source.as_ref().and_then(|it| Some((it, it.address.as_ref()?)))
                else {
                    return;
                };
                if matches!(source.distribution_mode, Some(DistributionMode::Copy))
                    && (self.dialect.can_browse)(address)
                {
                    return;
                }
                let queue = (self.dialect.queue)(address, &self.container_id, &name);
                out.push(Observation::Subscribed {
                    queue,
                    has_selector: source.filter.as_ref().is_some_and(|it| !it.is_empty()),
                });
                self.links.insert(key, Link { name, address: queue, is_coordinator: false, partial: None });
            }
            (Side::Program, Side::Broker) => {}
        }
    }

    /// Returns `None` unless the frame completes a message.
    fn on_transfer(
        &mut self,
        (side, session): (Side, u16),
        transfer: &Transfer,
        transaction: Option<TransactionId>,
        bytes: &[u8],
        out: &mut Vec<Observation>,
    ) -> Option<()> {
        let (handle, link) = (transfer.handle.0, self.links.get_mut(&(side, session, transfer.handle.0))?);
        let mut partial =
            link.partial.take().or_else(|| Some(Partial { id: transfer.delivery_id?, ..Partial::default() }))?;
        partial.is_settled |= transfer.settled == Some(true);
        partial.transaction = partial.transaction.or(transaction);
        partial.payload.extend_from_slice(bytes);
        if transfer.aborted || transfer.more {
            link.partial = (!transfer.aborted).then_some(partial);
            return None;
        }
        let (Partial { id, is_settled, transaction, payload }, address) = (partial, link.address);
        let sections = Message::decode(payload.freeze()).ok()?;
        let unsettled = match side {
            Side::Program if link.is_coordinator => self.on_control(Control::from_message(&sections).ok()?, out)?,
            Side::Program => self.send(address, &sections, transaction, out),
            Side::Broker => {
                let (info, redelivered) = (self.dialect.info)(&sections, address.as_str());
                out.push(Observation::received(address, info, id.into(), redelivered));
                Unsettled::Delivery(address, info.id)
            }
        };
        match unsettled {
            _ if !is_settled => drop(self.unsettled.insert((side, session, id), (handle, unsettled))),
            Unsettled::Delivery(queue, message) => {
                out.push(Observation::settled(queue, message, id.into(), Settlement::Ack))
            }
            Unsettled::Write(unconfirmed) => unconfirmed.end_without_response(out),
            Unsettled::Commit(transaction, unconfirmed) => {
                unconfirmed.end_without_response(out);
                self.end_transaction(&transaction, true);
            }
            Unsettled::Declare | Unsettled::TransactedSend(..) | Unsettled::Enlisted(..) => {}
        }
        Some(())
    }

    /// Returns `None` if the outcome of the message to the coordinator does not matter.
    fn on_control(&mut self, control: Control, out: &mut Vec<Observation>) -> Option<Unsettled> {
        let Control::Discharge { id, fail } = control else { return Some(Unsettled::Declare) };
        self.coordinators.remove(&id);
        let work = self.transactions.remove(&id)?;
        if fail {
            self.end_transaction(&id, false);
            return None;
        }
        Some(Unsettled::Commit(id, work.commit(out)))
    }

    fn on_declared(&mut self, session: u16, disposition: &Disposition, id: TransactionId) {
        if let Some((handle, _)) = self.unsettled.remove(&(Side::Program, session, disposition.first)) {
            self.coordinators.insert(id, (Side::Program, session, handle));
        }
    }

    /// Removes the transaction's unsettled deliveries after a commit, and takes their outcomes back after a rollback.
    fn end_transaction(&mut self, id: &TransactionId, is_committed: bool) {
        self.unsettled.retain(|_, (_, unsettled)| match unsettled {
            Unsettled::Enlisted(transaction, queue, message) if transaction == id => {
                *unsettled = Unsettled::Delivery(*queue, *message);
                !is_committed
            }
            _ => true,
        });
    }

    fn send(
        &mut self,
        target: Name,
        sections: &Message,
        transaction: Option<TransactionId>,
        out: &mut Vec<Observation>,
    ) -> Unsettled {
        let message = trace::message_id(&sections.id_bytes());
        let published = self.published(target, message, sections);
        let Some(transaction) = transaction else {
            out.push(published);
            return Unsettled::Write(Unconfirmed::send(message));
        };
        self.transactions.entry(transaction.clone()).or_default().push(published);
        Unsettled::TransactedSend(transaction, message)
    }

    fn published(&self, target: Name, message: u64, sections: &Message) -> Observation {
        let properties = sections.properties();
        let address = if target.as_str().is_empty() { properties.to.as_deref().unwrap_or("") } else { target.as_str() };
        let (exchange, routing_key) = (self.dialect.route)(address, sections);
        let content = Publish {
            node: self.peers.node,
            exchange,
            routing_key,
            message_id: properties.message_id.as_ref().map(id_bytes),
            correlation_id: properties.correlation_id.as_ref().map(id_bytes),
            headers: sections.application_properties().iter().filter_map(header).collect(),
            body: sections.body_bytes(),
        };
        let header = sections.header();
        let expires = header.ttl.is_some() || properties.absolute_expiry_time.is_some();
        Observation::Published { message, content, is_persistent: header.durable, expires }
    }

    fn on_disposition(
        &mut self,
        (side, session): (Side, u16),
        disposition: &Disposition,
        transaction: Option<TransactionId>,
        out: &mut Vec<Observation>,
    ) {
        let outcome = match &disposition.state {
            _ if disposition.role == Role::Sender => return,
            Some(DeliveryState::Accepted(_)) => Settlement::Ack,
            // ActiveMQ ignores the other outcomes in a transaction, and RabbitMQ has no transactions in AMQP 1.0.
            _ if side == Side::Program && transaction.is_some() => return,
            Some(DeliveryState::Rejected(_)) => Settlement::Reject,
            Some(DeliveryState::Modified(it)) if it.undeliverable_here == Some(true) => Settlement::Reject,
            Some(DeliveryState::Released(_) | DeliveryState::Modified(_)) => Settlement::Requeue,
            _ => return,
        };
        // Delivery ids are serial numbers, which wrap around.
        let (first, sender) = (disposition.first, if side == Side::Program { Side::Broker } else { Side::Program });
        let (span, of_session) =
            (disposition.last.unwrap_or(first).wrapping_sub(first), (sender, session, 0)..=(sender, session, u32::MAX));
        let range =
            first.checked_add(span).map_or(of_session, |last| (sender, session, first)..=(sender, session, last));
        let failure = match outcome {
            Settlement::Ack => None,
            Settlement::Reject => Some(PublishFailure::Nacked),
            // RabbitMQ releases a message that no queue takes.
            Settlement::Requeue => Some(PublishFailure::Returned),
        };
        let covered: Vec<_> = self.unsettled.extract_if(range, |key, _| key.2.wrapping_sub(first) <= span).collect();
        for (key @ (.., id), (handle, unsettled)) in covered {
            match (unsettled, &transaction) {
                (Unsettled::Delivery(queue, message), None) => {
                    out.push(Observation::settled(queue, message, id.into(), outcome))
                }
                (Unsettled::Delivery(queue, message), Some(transaction)) => {
                    let work = self.transactions.entry(transaction.clone()).or_default();
                    work.push(Observation::settled(queue, message, id.into(), outcome));
                    let enlisted = Unsettled::Enlisted(transaction.clone(), queue, message);
                    self.unsettled.extend((!disposition.settled).then_some((key, (handle, enlisted))));
                }
                (enlisted @ Unsettled::Enlisted(..), _) => {
                    self.unsettled.extend((!disposition.settled).then_some((key, (handle, enlisted))));
                }
                (Unsettled::Commit(transaction, unconfirmed), _) => {
                    unconfirmed.end(failure, out);
                    self.end_transaction(&transaction, failure.is_none());
                }
                (Unsettled::Write(unconfirmed), _) => unconfirmed.end(failure, out),
                (Unsettled::Declare, _) => {}
                (Unsettled::TransactedSend(transaction, message), _) => {
                    let refused = self.transactions.get_mut(&transaction).filter(|_| failure.is_some());
                    refused.into_iter().for_each(|transaction| transaction.remove_publish(message));
                }
            }
        }
    }

    fn end_links(&mut self, reason: &'static str, has_ended: &dyn Fn(&Key, &Link) -> bool, out: &mut Vec<Observation>) {
        for ((sender, session, handle), link) in self.links.extract_if(.., |key, link| has_ended(key, link)) {
            let of_session = (sender, session, 0)..=(sender, session, u32::MAX);
            for (_, (_, unsettled)) in self.unsettled.extract_if(of_session, |_, it| it.0 == handle) {
                if let Unsettled::Write(unconfirmed) | Unsettled::Commit(_, unconfirmed) = unsettled {
                    unconfirmed.end(Some(PublishFailure::ConnectionLost), out);
                }
            }
            out.extend((sender == Side::Broker).then_some(Observation::Unsubscribed(link.address, reason)));
        }
        // The broker rolls back the transactions of a coordinator link that ends (4.3).
        let rolled_back: Vec<_> = self.coordinators.extract_if(.., |_, link| !self.links.contains_key(link)).collect();
        for (id, _) in rolled_back {
            self.transactions.remove(&id);
            self.end_transaction(&id, false);
        }
    }
}

/// An application property that is a text, a number or a boolean, as a text.
fn header((name, value): (&String, &Value)) -> Option<(String, Bytes)> {
    let text = match value {
        Value::String(text) => text.clone(),
        Value::Bool(it) => it.to_string(),
        Value::Byte(it) => it.to_string(),
        Value::Short(it) => it.to_string(),
        Value::Int(it) => it.to_string(),
        Value::Long(it) => it.to_string(),
        Value::Ubyte(it) => it.to_string(),
        Value::Ushort(it) => it.to_string(),
        Value::Uint(it) => it.to_string(),
        Value::Ulong(it) => it.to_string(),
        Value::Double(it) => it.to_string(),
        _ => return None,
    };
    Some((name.clone(), text.into()))
}

/// The bytes of an id, as in [`Message::id_bytes`].
fn id_bytes(id: &MessageId) -> Bytes {
    match id {
        MessageId::String(text) => text.clone().into(),
        MessageId::Ulong(number) => number.to_string().into(),
        MessageId::Binary(bytes) => bytes.to_vec().into(),
        MessageId::Uuid(uuid) => uuid.as_inner().to_vec().into(),
    }
}

impl Decoder for Connection {
    fn on_sent(&mut self, frame: &Bytes, out: &mut Vec<Observation>) {
        self.on_frame(Side::Program, frame, out);
    }

    fn on_received(&mut self, frame: &Bytes, out: &mut Vec<Observation>) {
        self.on_frame(Side::Broker, frame, out);
    }

    fn on_closed(&mut self, out: &mut Vec<Observation>) {
        self.end_links("connection-lost", &|_, _| true, out);
    }
}

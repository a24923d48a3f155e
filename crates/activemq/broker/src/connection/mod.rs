//! AMQP connections: the handshake, client ids, idle timeouts and closing.

mod greeting;
mod idle;
mod links;
mod socket;
mod transfers;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use amqp::v10::{
    self, AmqpError, Attach, DeliveryTags, Disconnect, ErrorCondition, Fields, LinkId, Open, Output, Symbol, Value,
};
use bytes::Bytes;
use sorted::Map;
use tokio::sync::mpsc;
use trace::{EventId, EventKind, Name};

use self::greeting::Greeting;
pub use self::idle::IdleMonitor;
use self::socket::Socket;
pub use self::socket::{accept_clients, amqp_framing};
use crate::config::Settings;
use crate::destinations::{ConnectionId, ConsumerId, Destination, Refusal};
use crate::primary::Primary;

/// The property of a connection whose client stands for the Java OpenWire client. With the value `true`, the connection has
/// OpenWire's inactivity timeout, its messages must name their producer, and the description of a rejected outcome is the
/// cause of a poison ack. When such a client detaches a link, only messages that it gave back as failed count as redelivered.
/// As OpenWire has no link credit, its producers get so much that only the socket stops them.
pub const OPENWIRE_PROPERTY: &str = "odradek:openwire";
/// The property with OpenWire's connection id, a string that a client keeps across failovers. A connection replaces an earlier one
/// with the same id.
pub const CONNECTION_ID_PROPERTY: &str = "odradek:connection-id";
/// The condition of a rejected outcome that stands for OpenWire's ack of an expired message. A delivery to a connection with
/// [`OPENWIRE_PROPERTY`] has the remaining time to live in its header.
pub const EXPIRED_CONDITION: &str = "odradek:expired";

pub struct Client {
    core: v10::Connection,
    peer: Name,
    frames: mpsc::UnboundedSender<(EventId, Bytes)>,
    socket: Rc<Socket>,
    /// Set by the first frame.
    greeting: Option<Greeting>,
    /// The container id, once the connection is accepted.
    client_id: Option<String>,
    is_openwire: bool,
    /// The value of [`CONNECTION_ID_PROPERTY`].
    connection_id: Option<Value>,
    idle: IdleMonitor,
    /// The target of each link on which the client sends; `None` if each message names its own.
    producers: Map<LinkId, Option<Destination>>,
    /// A link has one consumer for each queue of its source.
    consumers: Map<LinkId, Vec<ConsumerId>>,
    links: Map<ConsumerId, ConsumerLink>,
    /// The temporary queues, by the link that made them.
    temporaries: Map<LinkId, Destination>,
    wait: Option<Wait>,
}

struct ConsumerLink {
    link: LinkId,
    is_presettled: bool,
    /// The entry of each unsettled delivery, by its number on the link.
    unsettled: BTreeMap<u64, u64>,
}

enum Wait {
    /// The id of the delivery that waits for space or for the journal.
    Send(LinkId, u32),
    /// The response to the attach of a durable subscription.
    Attach(LinkId, Box<Attach>),
}

impl From<Refusal> for v10::Error {
    fn from(refusal: Refusal) -> v10::Error {
        v10::error(ErrorCondition::Custom(refusal.condition.into()), refusal.text)
    }
}

pub fn server_config(settings: &Settings) -> v10::Config {
    let properties = [
        ("product", "ActiveMQ"),
        ("topic-prefix", "topic://"),
        ("queue-prefix", "queue://"),
        ("version", "6.3.3"),
        ("platform", concat!("Odradek ", env!("CARGO_PKG_VERSION"))),
    ];
    v10::Config {
        container_id: settings.broker_name.clone(),
        idle_timeout: Some(settings.idle_timeout),
        // ActiveMQ also offers DELAYED_DELIVERY, which is not modelled.
        offered_capabilities: vec!["ANONYMOUS-RELAY".into()],
        properties: properties.into_iter().map(|(key, text)| (Symbol::from(key), Value::String(text.into()))).collect(),
        handshake_timeout: Duration::from_secs(30),
        next_outgoing_id: 1,
        incoming_window: 16_383,
        delivery_tags: DeliveryTags::Reused,
        restores_window_in_every_flow: true,
        always_sends_last: true,
        announces_refusal: true,
        ..v10::Config::default()
    }
}

impl Client {
    fn new(
        primary: &Primary,
        peer: Name,
        frames: mpsc::UnboundedSender<(EventId, Bytes)>,
        socket: Rc<Socket>,
    ) -> Client {
        Client {
            core: v10::Connection::server(primary.amqp.clone(), primary.now()),
            peer,
            frames,
            socket,
            greeting: None,
            client_id: None,
            is_openwire: false,
            connection_id: None,
            idle: IdleMonitor::amqp(primary.config.settings.idle_timeout, primary.now()),
            producers: Map::new(),
            consumers: Map::new(),
            links: Map::new(),
            temporaries: Map::new(),
            wait: None,
        }
    }

    pub fn is_waiting(&self) -> bool {
        self.wait.is_some()
    }

    fn idle_event(&self) -> EventKind {
        let setting = if self.is_openwire { "wireFormat.maxInactivityDuration" } else { "wireFormat.idleTimeout" };
        let text = format!("missed its heartbeats for more than {:?}", self.idle.period());
        EventKind::LimitReached { setting: Name::new(setting), subject: self.peer, text: text.into() }
    }

    pub fn next_timer(&self) -> Duration {
        self.core.next_timer().map_or(self.idle.next_check, |timer| timer.min(self.idle.next_check))
    }
}

impl Primary {
    fn client(&mut self, id: ConnectionId) -> &mut Client {
        self.changed.insert(id);
        self.clients.get_mut(&id).expect("a client is removed at its last output")
    }

    fn on_frame(&mut self, id: ConnectionId, frame: &[u8]) {
        let (now, is_stopping) = (self.now(), self.is_stopping);
        self.with_client(id, |client| {
            client.idle.on_activity();
            client.greeting.get_or_insert_with(|| Greeting::of(frame));
            if is_stopping {
                client.core.close(Some(v10::error(AmqpError::DecodeError, "Could not process AMQP commands")), now);
            }
            client.core.on_bytes(frame, now);
        });
    }

    fn on_timer(&mut self, id: ConnectionId) {
        let (now, mut timeout) = (self.now(), None);
        self.with_client(id, |client| {
            if client.is_waiting() {
                client.idle.on_activity();
            }
            // The core only announces the idle timeout.
            client.core.reset_idle_timer(now);
            client.core.on_timer(now);
            if client.idle.check(now) {
                timeout = Some(client.idle_event());
                client.socket.has_timed_out.set(true);
                client
                    .core
                    .close(Some(v10::error(AmqpError::ResourceLimitExceeded, "local-idle-timeout expired")), now);
                client.core.on_socket_closed();
            }
        });
        timeout.into_iter().for_each(|event| self.emit(event));
    }

    pub fn apply_connection_outputs(&mut self, id: ConnectionId) {
        let (now, Some(client)) = (self.now(), self.clients.get_mut(&id)) else { return };
        for output in client.core.take_outputs() {
            match output {
                Output::Send(frame) => {
                    let Client { frames, socket, .. } = &self.clients[&id];
                    let is_queued = frames.send((self.cause, frame)).is_ok();
                    socket.unsent_frames.set(socket.unsent_frames.get() + usize::from(is_queued));
                }
                // Without an authentication plugin, ActiveMQ admits everyone.
                Output::Login(_) => self.client(id).core.accept_login(now),
                Output::Open(open) => self.on_open(id, *open),
                Output::AttachRequested(link, attach) => self.on_attach(id, link, &attach),
                Output::Credit { link, drain, .. } => self.on_credit(id, link, drain),
                Output::Delivery(link, delivery) => self.on_delivery(id, link, delivery),
                Output::Settled { link, number, outcome } => self.on_settled(id, link, number, outcome),
                Output::Detached(link, detachment) => self.on_detached(id, link, &detachment),
                Output::ErrorSent { error, closes_connection } => {
                    let (peer, condition) =
                        (self.clients[&id].peer, Name::bounded(&v10::condition_name(&error.condition)));
                    let text = error.description.unwrap_or_default().into();
                    self.emit(EventKind::AmqpError { peer, condition, closes_connection, text });
                }
                Output::Disconnect(reason) => {
                    self.report_failed_handshake(id, &reason);
                    self.destinations.abandon_send(id);
                    self.clients.remove(&id).into_iter().for_each(|client| client.socket.resumed.notify_one());
                    return;
                }
                Output::Attached(..) | Output::Drained(_) | Output::DetachConfirmed(..) | Output::CloseRequested => {}
            }
            self.apply_destination_outputs();
        }
    }

    /// Records why a client is refused before a close could carry the error.
    fn report_failed_handshake(&mut self, id: ConnectionId, reason: &Disconnect) {
        let Client { peer, greeting, .. } = self.clients[&id];
        let Refusal { condition, text } = match (reason, greeting) {
            (Disconnect::UnsupportedHeader, Some(greeting)) => greeting.refusal(),
            (Disconnect::LoginRefused, _) => {
                Refusal::new("amqp:unauthorized-access", "the SASL mechanism is neither PLAIN nor ANONYMOUS")
            }
            (Disconnect::HandshakeTimedOut, _) => Refusal::new("amqp:resource-limit-exceeded", reason.to_string()),
            _ => return,
        };
        let condition = Name::new(condition);
        self.emit(EventKind::AmqpError { peer, condition, closes_connection: true, text: text.into() });
    }

    fn on_open(&mut self, id: ConnectionId, open: Open) {
        let (now, config) = (self.now(), self.config.clone());
        let name =
            if open.container_id.is_empty() { format!("ID:{}:{id}", self.host.name()) } else { open.container_id };
        let connection_id = open.properties.as_ref().and_then(|it| it.get(CONNECTION_ID_PROPERTY)).cloned();
        let stale = self.clients.iter().find(|(_, it)| connection_id.is_some() && it.connection_id == connection_id);
        if let Some((&stale, _)) = stale {
            self.client(stale).core.on_socket_closed();
            self.apply_connection_outputs(stale);
        }
        if let Some(other) = self.clients.values().find(|other| other.client_id.as_ref() == Some(&name)) {
            let text = format!(
                "Broker: {} - Client: {name} already connected from tcp://{}",
                config.settings.broker_name, other.peer
            );
            let info: Fields =
                [(Symbol::from("invalid-field"), Value::Symbol("container-id".into()))].into_iter().collect();
            let error = v10::Error { info: Some(info.into()), ..v10::error(AmqpError::InvalidField, text) };
            return self.client(id).core.close(Some(error), now);
        }
        let client = self.client(id);
        (client.client_id, client.connection_id) = (Some(name), connection_id);
        client.is_openwire = open.properties.is_some_and(|it| it.get(OPENWIRE_PROPERTY) == Some(&Value::Bool(true)));
        if client.is_openwire {
            client.idle = IdleMonitor::openwire(config.settings.max_inactivity_duration, now);
        }
        client.core.accept_open(now);
    }
}

//! The connections of AMQP 1.0 clients, like RabbitMQ's `rabbit_amqp_reader` and `rabbit_amqp_session`.
//!
//! Towards the queues each link is a channel of its own, so a link that ends gives its messages back as a channel does.

pub(crate) mod address;
mod attach;
mod confirms;
mod consumer;
mod convert;
mod credit;
mod handshake;
mod link;
mod publisher;
mod value;

use std::rc::Rc;

use amqp::v10::{self, AmqpError, Config, Disconnect, LinkId, Output, condition_name, error};
use host::Time;
use sorted::Map;
use trace::{EventKind, Name};

use self::link::{Link, LinkContext, LinkState};
use crate::access::{Authorizer, Login};
use crate::client::Notice;
use crate::connection::{Socket, core_time, with_remedy};
use crate::context::{ChannelKey, ConnectionKey, QueueId};
use crate::node::Node;
use crate::timers::Timer;

const UNKNOWN_MECHANISM: &str = "the login was refused: its SASL mechanism is not served; use PLAIN, or --original";
const WITHOUT_SASL: &str = "the peer sent an unsupported protocol header; AMQP 1.0 needs a login with SASL";

struct Connection {
    key: ConnectionKey,
    core: v10::Connection,
    socket: Rc<Socket>,
    peer: Name,
    login: Login,
    /// The log's text for the refusal of the login or the virtual host, until the refusal is recorded.
    refusal: Option<String>,
    /// Empty until the connection is open.
    vhost: Rc<str>,
    links: Map<LinkId, ChannelKey>,
    /// The consumers that get no more messages from their queues until the client opens its session's window.
    stalled: sorted::Set<ChannelKey>,
}

#[derive(Default)]
pub struct Connections {
    /// Made for the first connection.
    config: Option<Rc<Config>>,
    connections: Map<ConnectionKey, Connection>,
    links: Map<ChannelKey, Link>,
}

impl Connections {
    pub fn is_empty(&self) -> bool {
        self.connections.is_empty()
    }

    pub fn count(&self) -> usize {
        self.connections.len()
    }

    pub fn contains(&self, key: ConnectionKey) -> bool {
        self.connections.contains_key(&key)
    }

    pub fn has_link(&self, key: ChannelKey) -> bool {
        self.links.contains_key(&key)
    }

    /// The size of the frames that the sockets have not taken yet.
    pub fn unsent_bytes(&self) -> usize {
        self.connections.values().map(|connection| connection.socket.outbox.bytes()).sum()
    }
}

impl Node {
    pub fn open_v10_connection(&mut self, key: ConnectionKey, peer: Name, socket: Rc<Socket>) {
        let config = self.v10.config.get_or_insert_with(|| Rc::new(handshake::config(&self.ctx))).clone();
        let mut core = v10::Connection::server(config, core_time(&self.ctx));
        core.set_paused(self.alarms.reason().is_some());
        let (vhost, links, stalled) = ("".into(), Map::new(), sorted::Set::new());
        let (login, refusal) = Default::default();
        self.v10.connections.insert(key, Connection { key, core, socket, peer, login, refusal, vhost, links, stalled });
    }

    pub fn on_v10_bytes(&mut self, key: ConnectionKey, bytes: &[u8]) {
        let Some(connection) = self.v10.connections.get_mut(&key) else { return };
        connection.core.on_bytes(bytes, core_time(&self.ctx));
        let stalled = std::mem::take(&mut connection.stalled);
        self.handle_v10_outputs(key);
        stalled.into_iter().for_each(|link| _ = self.with_link(link, |link, state| link.on_credit(state)));
    }

    pub fn on_v10_timer(&mut self, key: ConnectionKey) {
        let now = core_time(&self.ctx);
        self.with_v10_core(key, |core| core.on_timer(now));
    }

    pub fn on_v10_socket_closed(&mut self, key: ConnectionKey) {
        self.with_v10_core(key, v10::Connection::on_socket_closed);
    }

    pub fn on_link_notice(&mut self, key: ChannelKey, queue: QueueId, notice: Notice) {
        let is_deleted = self.is_deleted(queue);
        self.with_link(key, |link, state| link.on_notice(state, queue, is_deleted, notice));
    }

    /// Closes the incoming window of all sessions during an alarm, and opens it afterwards.
    pub fn apply_alarms_to_v10(&mut self) {
        let is_paused = self.alarms.reason().is_some();
        self.with_each_v10_core(&|core| core.set_paused(is_paused));
    }

    /// Closes all connections because of a shutdown.
    pub fn force_v10_connections_closed(&mut self) {
        let text = "Connection forced: \"broker forced connection closure with reason 'shutdown'\"";
        let now = core_time(&self.ctx);
        self.with_each_v10_core(&|core| core.close(Some(error(AmqpError::InternalError, text)), now));
    }

    pub fn close_revoked_v10_connections(&mut self) {
        let open = self.v10.connections.values().filter(|connection| !connection.vhost.is_empty());
        let revoked = open.filter_map(|it| Some((it.key, self.authorizer().revocation(&it.login, &it.vhost)?)));
        for (key, reason) in revoked.collect::<Vec<_>>() {
            let (text, now) = (format!("Connection forced: {reason:?}"), core_time(&self.ctx));
            self.with_v10_core(key, |core| core.close(Some(error(AmqpError::InternalError, text)), now));
        }
    }

    fn with_each_v10_core(&mut self, input: &dyn Fn(&mut v10::Connection)) {
        self.v10
            .connections
            .keys()
            .copied()
            .collect::<Vec<_>>()
            .into_iter()
            .for_each(|it| self.with_v10_core(it, input));
    }

    fn with_v10_core(&mut self, key: ConnectionKey, input: impl FnOnce(&mut v10::Connection)) {
        if let Some(connection) = self.v10.connections.get_mut(&key) {
            input(&mut connection.core);
            self.handle_v10_outputs(key);
        }
    }

    /// Gives a link an input, and handles the outputs of its connection. Returns `None` if the link has ended.
    fn with_link<T>(
        &mut self,
        key: ChannelKey,
        input: impl FnOnce(&mut LinkContext, &mut LinkState) -> T,
    ) -> Option<T> {
        let (mut link, state) = self.link_context(key)?;
        let (result, connection) = (input(&mut link, state), link.connection.key);
        self.handle_v10_outputs(connection);
        Some(result)
    }

    fn link_context(&mut self, key: ChannelKey) -> Option<(LinkContext<'_>, &mut LinkState)> {
        let Link { connection, id, state } = self.v10.links.get_mut(&key)?;
        let connection = self.v10.connections.get_mut(connection).expect("a link's connection exists");
        let (ctx, clients, metadata) = (&mut self.ctx, &mut self.clients, &self.metadata);
        Some((LinkContext { ctx, clients, metadata, connection, key, id: *id }, state))
    }

    fn handle_v10_outputs(&mut self, key: ConnectionKey) {
        while let Some(connection) = self.v10.connections.get_mut(&key) {
            let outputs = connection.core.take_outputs();
            if outputs.is_empty() {
                return match connection.core.next_timer() {
                    Some(at) => self.ctx.timers.set(Timer::Connection(key), Time::ZERO + at, self.ctx.cause),
                    None => self.ctx.timers.cancel(Timer::Connection(key)),
                };
            }
            outputs.into_iter().for_each(|output| self.handle_v10_output(key, output));
        }
    }

    fn handle_v10_output(&mut self, key: ConnectionKey, output: Output) {
        let Some(connection) = self.v10.connections.get_mut(&key) else { return };
        let authorizer = Authorizer { ctx: &self.ctx, metadata: &self.metadata };
        match output {
            Output::Send(frame) => connection.socket.outbox.push(self.ctx.cause, frame),
            Output::Login(login) => connection.on_login(authorizer, &login),
            Output::Open(open) => connection.on_open(authorizer, &open),
            Output::AttachRequested(id, attach) => {
                let channel = self.ctx.next_id();
                connection.links.insert(id, channel);
                self.v10.links.insert(channel, Link { connection: key, id, state: LinkState::Attaching });
                self.link_context(channel).expect("the link was added").0.start_attach(attach);
            }
            Output::Credit { link, .. } | Output::Delivery(link, _) | Output::Settled { link, .. } => {
                let channel = connection.links.get(&link).copied();
                if let Some((mut link, state)) = channel.and_then(|channel| self.link_context(channel)) {
                    link.on_output(state, output);
                }
            }
            Output::Detached(id, _) => connection.links.remove(&id).into_iter().for_each(|it| self.remove_link(it)),
            Output::ErrorSent { error, closes_connection, restriction } => {
                let condition = Name::new(&condition_name(&error.condition));
                let text = connection.refusal.take().or(error.description).unwrap_or_default();
                let text = with_remedy(&text, restriction);
                self.ctx.emit_limit_of_error(connection.peer, restriction);
                self.ctx.emit(EventKind::AmqpError { peer: connection.peer, condition, closes_connection, text });
            }
            Output::Disconnect(reason) => {
                if matches!(reason, Disconnect::HandshakeTimedOut) {
                    let timeout = self.ctx.settings().handshake_timeout;
                    let reason = amqp::v091::SilentClose::HandshakeTimedOut(timeout);
                    self.ctx.emit_silent_close(connection.peer, &reason, None);
                }
                // A failed handshake sends no error, so the event has the nearest condition of the standard.
                let failure = match reason {
                    Disconnect::LoginRefused => Some(("amqp:unauthorized-access", UNKNOWN_MECHANISM)),
                    Disconnect::UnsupportedHeader => Some(("amqp:connection:framing-error", WITHOUT_SASL)),
                    _ => None,
                };
                if let Some((condition, text)) = failure {
                    let (peer, condition) = (connection.peer, Name::new(condition));
                    let text = connection.refusal.as_deref().unwrap_or(text).into();
                    self.ctx.emit(EventKind::AmqpError { peer, condition, closes_connection: true, text });
                }
                self.remove_v10_connection(key);
            }
            Output::Attached(..)
            | Output::Drained(_)
            | Output::DetachConfirmed(..)
            | Output::CloseRequested
            | Output::Transactional(_) => {}
        }
    }

    fn remove_link(&mut self, key: ChannelKey) {
        if let Some((mut link, state)) = self.link_context(key) {
            link.reset(state);
        }
        self.v10.links.remove(&key);
    }

    fn remove_v10_connection(&mut self, key: ConnectionKey) {
        let connection = self.v10.connections.get_mut(&key).expect("the connection has an output");
        connection.socket.outbox.close();
        std::mem::take(&mut connection.links).into_values().for_each(|link| self.remove_link(link));
        self.v10.connections.remove(&key);
        self.ctx.timers.cancel(Timer::Connection(key));
        if self.ctx.is_stopping {
            self.ctx.notify_changed();
        }
    }
}

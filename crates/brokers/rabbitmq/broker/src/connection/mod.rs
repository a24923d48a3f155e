//! The connections of AMQP 0-9-1 clients: their frames, their channels, flow control and closing.

mod login;
mod reasons;
mod socket;

use std::rc::Rc;
use std::time::Duration;

use amqp::v091::{Connection, Exception, MAX_FRAME_LENGTH, Method, Output, ReplyCode, ServerConfig, SilentClose};
use bytes::Bytes;
use host::Time;
use sorted::Map;
use trace::{EventId, Name};

pub use self::login::Origin;
pub use self::reasons::{is_refused_by_host, with_remedy};
pub use self::socket::{Socket, accept_clients, amqp_framing, server_config};
use crate::channel::{Channel, ChannelContext};
use crate::config::{PartitionHandling, Version};
use crate::context::{ChannelKey, ConnectionKey, Context, QueueId};
use crate::handle::Handle;
use crate::metadata::DeletionReason;
use crate::node::Node;
use crate::timers::Timer;

/// The longest time that Connection.CloseOk waits for the deletion of the connection's exclusive queues.
const EXCLUSIVE_DELETION_TIMEOUT: Duration = Duration::from_secs(1);

pub struct ClientConnection {
    pub core: Connection,
    socket: Rc<Socket>,
    pub peer: Name,
    origin: Origin,
    /// The log's text for the refusal of the login or the virtual host, until the refusal is recorded.
    refusal: Option<String>,
    /// The event of the error that the next frame reports, which is that frame's cause.
    error_event: Option<EventId>,
    channels: Map<u16, ChannelKey>,
    /// The channels that take no more commands for now.
    throttled: sorted::Set<ChannelKey>,
    /// Whether the client has published during the current alarm.
    is_blocked: bool,
    /// Whether the client has sent Connection.Close.
    is_closing: bool,
    exclusive_queues: Vec<QueueId>,
}

impl ClientConnection {
    /// Stops reading because of an alarm, and sends Connection.Blocked if the client supports it.
    pub fn block(&mut self, reason: &str) {
        if !std::mem::replace(&mut self.is_blocked, true) && self.core.session().has_capability("connection.blocked") {
            self.core.send(0, Method::ConnectionBlocked { reason: reason.into() });
        }
    }

    fn send(&mut self, ctx: &Context, frame: Bytes) {
        let cause = self.error_event.take().unwrap_or(ctx.cause);
        self.socket.outbox.push(cause, frame);
    }
}

/// The time as a connection's core takes it.
pub fn core_time(ctx: &Context) -> Duration {
    ctx.now.since(Time::ZERO)
}

pub struct Connections {
    config: Rc<ServerConfig>,
    connections: Map<ConnectionKey, ClientConnection>,
    channels: Map<ChannelKey, Channel>,
    /// The channels that have publisher confirms to send, and those that must hold them back.
    confirming: sorted::Set<ChannelKey>,
    withholding: sorted::Set<ChannelKey>,
}

impl Connections {
    pub fn new(ctx: &Context) -> Connections {
        let (connections, channels, confirming, withholding) = Default::default();
        Connections { config: Rc::new(server_config(ctx)), connections, channels, confirming, withholding }
    }

    pub fn is_empty(&self) -> bool {
        self.connections.is_empty()
    }

    /// The numbers of the clients' open connections and of their channels.
    pub fn count_clients(&self) -> (usize, usize) {
        let clients = self.connections.values().filter(|it| it.origin == Origin::Client && it.core.is_open(0));
        clients.fold((0, 0), |(connections, channels), it| (connections + 1, channels + it.channels.len()))
    }

    pub fn channel(&self, key: ChannelKey) -> Option<&Channel> {
        self.channels.get(&key)
    }

    /// The size of the frames that the sockets have not taken yet.
    pub fn unsent_bytes(&self) -> usize {
        self.connections.values().map(|connection| connection.socket.outbox.bytes()).sum()
    }

    /// Makes a connection the owner of an exclusive queue. Returns false if the connection has ended.
    pub fn acquire_queue(&mut self, owner: ConnectionKey, queue: QueueId) -> bool {
        self.connections.get_mut(&owner).map(|connection| connection.exclusive_queues.push(queue)).is_some()
    }

    pub fn release_queue(&mut self, owner: ConnectionKey, queue: QueueId) {
        if let Some(connection) = self.connections.get_mut(&owner) {
            connection.exclusive_queues.retain(|id| *id != queue);
        }
    }

    /// Lets the channels that have held back their confirms try again.
    pub fn release_confirms(&mut self) {
        self.confirming.extend(std::mem::take(&mut self.withholding));
    }

    /// Whether all commands that a connection has received are done.
    fn is_idle(&self, key: ConnectionKey) -> bool {
        let channels = self.connections.get(&key).into_iter().flat_map(|connection| connection.channels.values());
        channels.filter_map(|key| self.channel(*key)).all(Channel::is_idle)
    }
}

impl Node {
    pub fn open_connection(&mut self, peer: Name, origin: Origin, socket: Rc<Socket>) -> ConnectionKey {
        let key = self.ctx.next_id();
        let mut core = Connection::new(self.connections.config.clone(), core_time(&self.ctx)).with_deferred_closes();
        if self.ctx.has_mnesia() {
            core.allow_small_frames();
        }
        let (channels, throttled, exclusive_queues) = Default::default();
        let connection = ClientConnection {
            core,
            socket,
            peer,
            origin,
            refusal: None,
            error_event: None,
            channels,
            throttled,
            is_blocked: false,
            is_closing: false,
            exclusive_queues,
        };
        self.connections.connections.insert(key, connection);
        self.handle_outputs(key);
        key
    }

    /// Hands over a connection whose protocol header requests AMQP 1.0. Returns false if the node does not serve that.
    fn switch_to_v10(&mut self, key: ConnectionKey) -> bool {
        if self.ctx.config.version == Version::V3_10 || self.ctx.is_stopping {
            return false;
        }
        let Some(ClientConnection { peer, socket, .. }) = self.connections.connections.remove(&key) else {
            return false;
        };
        self.open_v10_connection(key, peer, socket);
        true
    }

    /// Responds to the first bytes of another protocol, without a second event for that refusal.
    fn refuse_greeting(&mut self, key: ConnectionKey, bytes: &[u8]) {
        self.with_core(key, |core, now| {
            core.on_bytes(bytes, now);
            core.take_silent_close();
            core.disconnect();
        });
    }

    /// Gives a connection's core an input.
    fn with_core(&mut self, key: ConnectionKey, input: impl FnOnce(&mut Connection, Duration)) {
        if let Some(connection) = self.connections.connections.get_mut(&key) {
            input(&mut connection.core, core_time(&self.ctx));
            self.after_input(key);
        }
    }

    fn after_input(&mut self, key: ConnectionKey) {
        if let Some(connection) = self.connections.connections.get_mut(&key) {
            if let Some(reason) = connection.core.take_silent_close() {
                self.ctx.emit_silent_close(connection.peer, &reason, connection.refusal.take());
            }
            self.handle_outputs(key);
        }
    }

    pub fn on_connection_timer(&mut self, key: ConnectionKey) {
        let is_paused = self.connections.connections.get(&key).is_some_and(|connection| connection.socket.is_paused());
        self.with_core(key, |core, now| {
            if is_paused {
                // The client's heartbeats are not read either, so their absence must not count.
                core.on_bytes(&[], now);
            }
            core.on_timer(now);
        });
    }

    /// Gives a channel an input, and runs its waiting commands. Returns `None` if the channel is closed.
    pub fn with_channel<T>(&mut self, key: ChannelKey, input: impl FnOnce(&mut ChannelContext) -> T) -> Option<T> {
        let mut channel = self.channel_context(key)?;
        let (result, connection) = (input(&mut channel), channel.state.connection);
        self.run_channel(key);
        self.handle_outputs(connection);
        Some(result)
    }

    fn channel_context(&mut self, key: ChannelKey) -> Option<ChannelContext<'_>> {
        let state = self.connections.channels.get_mut(&key)?;
        let connection =
            self.connections.connections.get_mut(&state.connection).expect("a channel's connection exists");
        let (ctx, clients, metadata, alarms) = (&mut self.ctx, &mut self.clients, &self.metadata, &self.alarms);
        Some(ChannelContext { ctx, clients, metadata, alarms, connection, state })
    }

    fn run_channel(&mut self, key: ChannelKey) {
        let Some(mut channel) = self.channel_context(key) else { return };
        channel.run_commands();
        let ChannelContext { ctx, connection, state, .. } = channel;
        if state.is_throttled() {
            connection.throttled.insert(key);
        } else {
            connection.throttled.remove(&key);
        }
        if connection.is_closing && state.is_idle() {
            ctx.notify_changed();
        }
        if state.has_confirms() && !self.connections.withholding.contains(&key) {
            self.connections.confirming.insert(key);
        }
    }

    /// Sends the publisher confirms that are due, and returns whether there were any.
    pub fn send_confirms(&mut self) -> bool {
        if self.connections.confirming.is_empty() {
            return false;
        }
        let channels = std::mem::take(&mut self.connections.confirming);
        if self.ctx.settings().cluster_partition_handling == PartitionHandling::PauseMinority
            && !self.ctx.has_mnesia()
            && !self.ctx.peers.has_majority()
        {
            self.connections.withholding.extend(channels);
            return false;
        }
        channels.into_iter().for_each(|key| _ = self.with_channel(key, |channel| channel.send_confirms()));
        true
    }

    fn handle_outputs(&mut self, key: ConnectionKey) {
        while let Some(connection) = self.connections.connections.get_mut(&key) {
            let outputs = connection.core.take_outputs();
            if outputs.is_empty() {
                connection.socket.set_paused(connection.is_blocked || !connection.throttled.is_empty());
                match connection.core.next_timer() {
                    Some(at) => self.ctx.timers.set(Timer::Connection(key), Time::ZERO + at, self.ctx.cause),
                    None => self.ctx.timers.cancel(Timer::Connection(key)),
                }
                return;
            }
            outputs.into_iter().for_each(|output| self.handle_output(key, output));
        }
    }

    fn handle_output(&mut self, key: ConnectionKey, output: Output) {
        let Some(connection) = self.connections.connections.get_mut(&key) else { return };
        match output {
            // Dead-lettering can enlarge a message's headers beyond any frame.
            Output::Send(frame) if frame.len() > MAX_FRAME_LENGTH => {
                let exception =
                    Exception::new(ReplyCode::FrameError, "the headers of a delivery do not fit into a frame");
                self.ctx.emit_silent_close(connection.peer, &SilentClose::Refused(exception), None);
                self.remove_connection(key);
            }
            Output::Send(frame) => connection.send(&self.ctx, frame),
            Output::ErrorSent(channel, exception) => {
                let reason = connection.refusal.take();
                connection.error_event = Some(self.ctx.emit_close(connection.peer, channel, &exception, reason));
            }
            Output::ChannelOpened(number) => {
                let vhost = self.ctx.config.stored_vhost(&connection.core.session().virtual_host);
                let channel = Channel::new(self.ctx.next_id(), key, number, vhost, connection.login());
                connection.channels.insert(number, channel.key);
                self.connections.channels.insert(channel.key, channel);
            }
            Output::Command(..) if connection.is_closing => {}
            Output::Command(0, _) => {
                connection.is_closing = true;
                self.ctx.spawn("close-connection", move |handle| close_gracefully(handle, key));
            }
            Output::Command(number, command) => {
                let Some(channel) = connection.channels.get(&number).copied() else { return };
                self.connections.channels.get_mut(&channel).expect("an open channel exists").push_command(command);
                self.run_channel(channel);
            }
            Output::ChannelClosed(number) => {
                connection.channels.remove(&number).into_iter().for_each(|it| self.remove_channel(it))
            }
            Output::Disconnect => self.remove_connection(key),
        }
    }

    fn remove_channel(&mut self, key: ChannelKey) {
        if let Some(mut channel) = self.channel_context(key) {
            channel.close();
            channel.connection.throttled.remove(&key);
        }
        self.connections.channels.remove(&key);
    }

    /// Closes a connection's channels and deletes its exclusive queues, whose ids it returns.
    fn release_resources(&mut self, key: ConnectionKey) -> Vec<QueueId> {
        let Some(connection) = self.connections.connections.get_mut(&key) else { return Vec::new() };
        let queues = std::mem::take(&mut connection.exclusive_queues);
        std::mem::take(&mut connection.channels).into_values().for_each(|channel| self.remove_channel(channel));
        queues.iter().for_each(|queue| self.classic.delete(&mut self.ctx, *queue, DeletionReason::OwnerClosed));
        queues
    }

    pub fn remove_connection(&mut self, key: ConnectionKey) {
        self.release_resources(key);
        let Some(connection) = self.connections.connections.remove(&key) else { return };
        connection.socket.outbox.close();
        self.ctx.timers.cancel(Timer::Connection(key));
        if self.ctx.is_stopping || connection.is_closing {
            self.ctx.notify_changed();
        }
    }

    /// Resumes the connections that an alarm has blocked.
    pub fn unblock_connections(&mut self) {
        let blocked = self.connections.connections.iter_mut().filter(|(_, connection)| connection.is_blocked);
        let mut resumed = Vec::new();
        for (key, connection) in blocked {
            connection.is_blocked = false;
            if connection.core.session().has_capability("connection.blocked") {
                connection.core.send(0, Method::ConnectionUnblocked);
            }
            resumed.push((*key, connection.channels.values().copied().collect::<Vec<_>>()));
        }
        for (key, channels) in resumed {
            channels.into_iter().for_each(|channel| self.run_channel(channel));
            self.handle_outputs(key);
        }
    }

    /// Drops all connections without a handshake.
    pub fn remove_connections(&mut self) {
        self.connections
            .connections
            .keys()
            .copied()
            .collect::<Vec<_>>()
            .into_iter()
            .for_each(|key| self.remove_connection(key));
    }

    /// Closes all connections because of a shutdown.
    pub fn force_connections_closed(&mut self) {
        let exception =
            Exception::new(ReplyCode::ConnectionForced, "broker forced connection closure with reason 'shutdown'");
        for key in self.connections.connections.keys().copied().collect::<Vec<_>>() {
            self.with_core(key, |core, now| core.fail(0, &exception, now));
        }
    }
}

/// Responds to Connection.Close once the earlier commands are done and the exclusive queues are deleted.
async fn close_gracefully(handle: Handle, key: ConnectionKey) {
    handle.wait_until(|node| node.connections.is_idle(key)).await;
    let queues = handle.with(|node| node.release_resources(key));
    let deleted = handle.wait_until(|node| queues.iter().all(|queue| node.metadata.queue(*queue).is_none()));
    let _ = handle.host.timeout(EXCLUSIVE_DELETION_TIMEOUT, deleted).await;
    handle.with(|node| node.with_core(key, |core, now| core.accept_close(0, now)));
}

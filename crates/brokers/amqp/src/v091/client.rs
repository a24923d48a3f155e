//! The client's side of a connection: the handshake, opening and closing channels, content frames and heartbeats.

use std::collections::BTreeMap;
use std::time::Duration;

use amq_protocol_types::{AMQPValue, FieldTable, ShortString};
use bytes::{Bytes, BytesMut};
use thiserror::Error;

use super::assembler::{Assembler, Command, Content};
use super::frame::{Frame, OVERHEAD, PROTOCOL_HEADER, Payload};
use super::heartbeat::Heartbeat;
use super::method::Method;

/// RabbitMQ's default, in bytes. The client accepts frames of this size, and sends none that are larger.
const FRAME_MAX: u32 = 131_072;
/// The specification's `frame-min-size`, in bytes.
const FRAME_MIN: u32 = 4096;
/// The highest `max_message_size` that RabbitMQ allows, in bytes.
const MAX_MESSAGE_SIZE: u64 = 512 << 20;
const REPLY_SUCCESS: u16 = 200;

/// RabbitMQ's extensions that the client understands.
const CAPABILITIES: [&str; 5] = [
    "authentication_failure_close",
    "basic.nack",
    "connection.blocked",
    "consumer_cancel_notify",
    "publisher_confirms",
];

/// A client's settings. The defaults suit a new RabbitMQ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientConfig {
    /// The user's name.
    pub user: String,
    /// The user's password.
    pub password: String,
    /// The virtual host to open.
    pub virtual_host: ShortString,
    /// The heartbeat interval in seconds, or 0 for no heartbeats. `None` accepts the server's proposal.
    pub heartbeat: Option<u16>,
}

impl Default for ClientConfig {
    fn default() -> ClientConfig {
        ClientConfig { user: "guest".into(), password: "guest".into(), virtual_host: "/".into(), heartbeat: None }
    }
}

/// The error with which a server closed a channel or a connection.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{code} {text}")]
pub struct CloseReply {
    /// The reply code, such as 404.
    pub code: u16,
    /// The reply text, which begins with the code's name.
    pub text: String,
}

/// The reason why a client's connection ended.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Disconnect {
    /// The client closed the connection, and the server responded.
    #[error("the client closed the connection")]
    ByClient,
    /// The server sent `connection.close`.
    #[error("the broker closed the connection: {0}")]
    ByServer(CloseReply),
    /// The server sent nothing for two heartbeat intervals.
    #[error("the broker missed its heartbeats")]
    MissedHeartbeats,
    /// The server sent something that AMQP 0-9-1 does not allow.
    #[error("protocol error: {0}")]
    Protocol(String),
}

/// Something that the caller of a [`ClientConnection`] must do or know.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientOutput {
    /// Write these bytes, which are one frame.
    Send(Bytes),
    /// The handshake is complete, and channels may be opened.
    Opened,
    /// The server has sent a command on this channel. On channel 0 it is `connection.blocked` or `connection.unblocked`.
    Command(u16, Command),
    /// This channel is closed, with the server's error or at the client's request. Its number is free again.
    ChannelClosed(u16, Option<CloseReply>),
    /// Close the socket after the frames so far. All channels are closed, and nothing follows.
    Disconnected(Disconnect),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    AwaitingStart,
    AwaitingTune,
    AwaitingOpenOk,
    Open,
    /// The client has sent `connection.close`. All but the close handshake is ignored.
    Closing,
    Disconnected,
}

enum ChannelState {
    Open(Box<Assembler>),
    /// The client has sent `channel.close`. All but the close handshake is ignored.
    Closing,
}

/// A client's connection. Call [`ClientConnection::take_outputs`] after any other method. Times are on the client's monotonic clock.
pub struct ClientConnection {
    config: ClientConfig,
    state: State,
    channel_max: u16,
    frame_max: u32,
    input: BytesMut,
    channels: BTreeMap<u16, ChannelState>,
    heartbeat: Option<Heartbeat>,
    outputs: Vec<ClientOutput>,
}

impl ClientConnection {
    /// Starts the handshake on a connected socket.
    pub fn new(config: ClientConfig) -> ClientConnection {
        ClientConnection {
            config,
            state: State::AwaitingStart,
            channel_max: 0,
            frame_max: FRAME_MAX,
            input: BytesMut::new(),
            channels: BTreeMap::new(),
            heartbeat: None,
            outputs: vec![ClientOutput::Send(Bytes::from_static(PROTOCOL_HEADER))],
        }
    }

    /// Removes and returns the outputs so far, in order.
    pub fn take_outputs(&mut self) -> Vec<ClientOutput> {
        std::mem::take(&mut self.outputs)
    }

    /// The time at which to call [`ClientConnection::on_timer`].
    pub fn next_timer(&self) -> Option<Duration> {
        self.heartbeat.as_ref().map(|it| it.next_tick)
    }

    /// Sends a heartbeat or gives up on a silent server, if one of these is due.
    pub fn on_timer(&mut self, now: Duration) {
        match self.heartbeat.as_mut().filter(|it| it.next_tick <= now).map(|it| it.tick(now)) {
            Some(true) => self.send_frame(0, Payload::Heartbeat),
            Some(false) => self.disconnect(Disconnect::MissedHeartbeats),
            None => {}
        }
    }

    /// Handles bytes from the socket, which need not end at a frame's end.
    pub fn on_bytes(&mut self, bytes: &[u8], now: Duration) {
        self.heartbeat.iter_mut().for_each(Heartbeat::on_received);
        self.input.extend_from_slice(bytes);
        while self.state != State::Disconnected {
            let result = match Frame::take(&mut self.input, FRAME_MAX) {
                Ok(Some(frame)) => self.on_frame(frame, now),
                Ok(None) => return,
                Err(_) if self.state == State::AwaitingStart => Err("the server does not speak AMQP 0-9-1".to_owned()),
                Err(error) => Err(error.to_string()),
            };
            if let Err(text) = result {
                self.disconnect(Disconnect::Protocol(text));
            }
        }
        self.input.clear();
    }

    /// Sends `channel.open` with the lowest free number, which it returns. The response comes as a command. Returns `None` if the
    /// connection is not open, or has `channel_max` channels.
    pub fn open_channel(&mut self) -> Option<u16> {
        let is_free = |number: &u16| !self.channels.contains_key(number);
        let channel = (1..=self.channel_max).find(is_free).filter(|_| self.state == State::Open)?;
        self.channels.insert(channel, ChannelState::Open(Box::default()));
        self.send(channel, Method::ChannelOpen { out_of_band: "".into() });
        Some(channel)
    }

    /// Sends a method without content. Nothing is sent on a channel that is not open.
    pub fn send(&mut self, channel: u16, method: Method) {
        assert!(!method.has_content(), "{method:?} needs content");
        if self.is_open(channel) {
            self.send_method(channel, method);
        }
    }

    /// Sends a method with its content, in frames of the negotiated size. Nothing is sent on a channel that is not open.
    pub fn send_content(&mut self, channel: u16, method: Method, content: &Content) {
        assert!(method.has_content(), "{method:?} takes no content");
        if !self.is_open(channel) {
            return;
        }
        let (class, body_size) = (method.id().0, content.body.len() as u64);
        self.send_method(channel, method);
        self.send_frame(channel, Payload::Header { class, body_size, properties: content.properties.clone() });
        for part in content.body.chunks(self.frame_max as usize - OVERHEAD) {
            self.send_frame(channel, Payload::Body(content.body.slice_ref(part)));
        }
    }

    /// Starts the close handshake of an open channel.
    pub fn close_channel(&mut self, channel: u16) {
        if self.is_open(channel) {
            let close =
                Method::ChannelClose { reply_code: REPLY_SUCCESS, reply_text: "OK".into(), class_id: 0, method_id: 0 };
            self.send_method(channel, close);
            self.channels.insert(channel, ChannelState::Closing);
        }
    }

    /// Starts the close handshake of an open connection.
    pub fn close(&mut self) {
        if self.state == State::Open {
            let reply_text = "OK".into();
            let close = Method::ConnectionClose { reply_code: REPLY_SUCCESS, reply_text, class_id: 0, method_id: 0 };
            self.send_method(0, close);
            self.state = State::Closing;
        }
    }

    fn is_open(&self, channel: u16) -> bool {
        self.state == State::Open && matches!(self.channels.get(&channel), Some(ChannelState::Open(_)))
    }

    /// The error describes a violation of the protocol.
    fn on_frame(&mut self, Frame { channel, payload }: Frame, now: Duration) -> Result<(), String> {
        match (channel, payload) {
            (0, Payload::Method(method)) => self.on_connection_method(method, now),
            (0, Payload::Heartbeat) => Ok(()),
            _ if self.state == State::Closing => Ok(()),
            (_, payload) => self.on_channel_frame(channel, payload),
        }
    }

    fn on_connection_method(&mut self, method: Method, now: Duration) -> Result<(), String> {
        match (self.state, method) {
            (State::AwaitingStart, Method::ConnectionStart { .. }) => {
                self.send_method(0, self.config.start_ok());
                self.state = State::AwaitingTune;
            }
            (State::AwaitingTune, Method::ConnectionTune { channel_max, frame_max, heartbeat }) => {
                self.on_tune(channel_max, frame_max, heartbeat, now);
            }
            (State::AwaitingOpenOk, Method::ConnectionOpenOk { .. }) => {
                self.state = State::Open;
                self.outputs.push(ClientOutput::Opened);
            }
            (_, Method::ConnectionClose { reply_code, reply_text, .. }) => {
                self.send_method(0, Method::ConnectionCloseOk);
                self.disconnect(Disconnect::ByServer(CloseReply { code: reply_code, text: reply_text.into() }));
            }
            (State::Closing, Method::ConnectionCloseOk) => self.disconnect(Disconnect::ByClient),
            (_, method @ (Method::ConnectionBlocked { .. } | Method::ConnectionUnblocked)) => {
                self.outputs.push(ClientOutput::Command(0, Command { method, content: None }));
            }
            (_, method) => return Err(format!("unexpected {} on channel 0", method.name())),
        }
        Ok(())
    }

    /// A limit of 0 means that the server has none.
    fn on_tune(&mut self, channel_max: u16, frame_max: u32, heartbeat: u16, now: Duration) {
        self.channel_max = if channel_max == 0 { u16::MAX } else { channel_max };
        self.frame_max = if frame_max == 0 { FRAME_MAX } else { frame_max.clamp(FRAME_MIN, FRAME_MAX) };
        let (channel_max, frame_max) = (self.channel_max, self.frame_max);
        let heartbeat = self.config.heartbeat.unwrap_or(heartbeat);
        self.heartbeat = Heartbeat::start(heartbeat, now);
        self.send_method(0, Method::ConnectionTuneOk { channel_max, frame_max, heartbeat });
        let virtual_host = self.config.virtual_host.clone();
        self.send_method(0, Method::ConnectionOpen { virtual_host, capabilities: "".into(), insist: false });
        self.state = State::AwaitingOpenOk;
    }

    fn on_channel_frame(&mut self, channel: u16, payload: Payload) -> Result<(), String> {
        match (self.channels.get_mut(&channel), payload) {
            (Some(ChannelState::Open(_)), Payload::Method(Method::ChannelClose { reply_code, reply_text, .. })) => {
                self.send_method(channel, Method::ChannelCloseOk);
                self.remove_channel(channel, Some(CloseReply { code: reply_code, text: reply_text.into() }));
            }
            (Some(ChannelState::Open(assembler)), payload) => {
                let command = assembler.push(payload, MAX_MESSAGE_SIZE).map_err(|it| it.explanation)?;
                self.outputs.extend(command.map(|command| ClientOutput::Command(channel, command)));
            }
            // Both sides closed the channel at once. The server still responds to the client's close.
            (Some(ChannelState::Closing), Payload::Method(Method::ChannelClose { .. })) => {
                self.send_method(channel, Method::ChannelCloseOk);
            }
            (Some(ChannelState::Closing), Payload::Method(Method::ChannelCloseOk)) => {
                self.remove_channel(channel, None)
            }
            (Some(ChannelState::Closing), _) => {}
            (None, _) => return Err(format!("frame on channel {channel}, which is not open")),
        }
        Ok(())
    }

    fn remove_channel(&mut self, channel: u16, error: Option<CloseReply>) {
        self.channels.remove(&channel);
        self.outputs.push(ClientOutput::ChannelClosed(channel, error));
    }

    fn disconnect(&mut self, reason: Disconnect) {
        (self.state, self.heartbeat) = (State::Disconnected, None);
        self.channels.clear();
        self.outputs.push(ClientOutput::Disconnected(reason));
    }

    fn send_method(&mut self, channel: u16, method: Method) {
        self.send_frame(channel, Payload::Method(method));
    }

    fn send_frame(&mut self, channel: u16, payload: Payload) {
        self.outputs.push(ClientOutput::Send(Frame { channel, payload }.encode()));
    }
}

impl ClientConfig {
    fn start_ok(&self) -> Method {
        let mut capabilities = FieldTable::default();
        for name in CAPABILITIES {
            capabilities.insert(name.into(), AMQPValue::Boolean(true));
        }
        let mut client_properties = FieldTable::default();
        client_properties.insert("product".into(), AMQPValue::LongString("Odradek".into()));
        client_properties.insert("capabilities".into(), AMQPValue::FieldTable(capabilities));
        let response = format!("\0{}\0{}", self.user, self.password).into();
        Method::ConnectionStartOk { client_properties, mechanism: "PLAIN".into(), response, locale: "en_US".into() }
    }
}

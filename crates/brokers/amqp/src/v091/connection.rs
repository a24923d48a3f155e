//! The server's side of a connection: the handshake, opening and closing channels, heartbeats and timeouts (RabbitMQ's `rabbit_reader`).

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};

use super::assembler::{Assembler, Command, Content};
use super::exception::{Exception, ReplyCode};
use super::frame::{Frame, FrameError, OVERHEAD, PROTOCOL_HEADER, Payload};
use super::handshake::{AccessControl, FRAME_MIN_SIZE, MIN_FRAME_MAX, ServerConfig, Session, authenticate};
use super::heartbeat::Heartbeat;
use super::method::Method;
use crate::Restriction;

/// The time that the client has to close the socket, or to send `connection.close-ok`.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);
/// The delay before the socket is closed after a failed handshake or unreadable input. The delay slows down guessing of passwords.
const ABORT_DELAY: Duration = Duration::from_secs(3);

/// Something that the caller of a [`Connection`] must do or know.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Write these bytes, which are one frame.
    Send(Bytes),
    /// The next frame closes this channel, or for 0 the connection, with this error. For traces.
    ErrorSent(u16, Exception),
    /// The client has opened this channel.
    ChannelOpened(u16),
    /// The client has sent a command on this open channel.
    Command(u16, Command),
    /// This channel is closed, by either side or with its connection. Its unacknowledged messages must be requeued.
    ChannelClosed(u16),
    /// Close the socket. Nothing follows.
    Disconnect,
}

/// The reason why the server gives a connection up without sending `connection.close`.
#[derive(Clone, Debug)]
pub enum SilentClose {
    /// The client sent nothing for two of these heartbeat intervals.
    MissedHeartbeats(Duration),
    /// The connection was not open within this time.
    HandshakeTimedOut(Duration),
    /// The client broke a rule at a point where it cannot be told.
    Refused(Exception),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    AwaitingHeader,
    AwaitingStartOk,
    AwaitingTuneOk,
    AwaitingOpen,
    Open,
    /// One side has sent `connection.close`. All but the close handshake is ignored.
    Closing,
    /// All input is ignored until the deadline.
    Aborting,
    Disconnected,
}

enum ChannelState {
    Open(Box<Assembler>),
    /// The server has sent `channel.close`. All but the close handshake is ignored.
    Closing,
}

/// One client's connection. Call [`Connection::take_outputs`] after any other method. Times are on the server's monotonic clock.
pub struct Connection {
    config: Rc<ServerConfig>,
    state: State,
    session: Session,
    input: BytesMut,
    channels: BTreeMap<u16, ChannelState>,
    /// The time at which the socket is closed, in every state but `Open` and `Disconnected`.
    deadline: Option<Duration>,
    heartbeat: Option<Heartbeat>,
    defers_closes: bool,
    silent_close: Option<SilentClose>,
    outputs: Vec<Output>,
}

impl Connection {
    /// Starts the handshake on a socket that was accepted at `now`.
    pub fn new(config: Rc<ServerConfig>, now: Duration) -> Connection {
        Connection {
            deadline: Some(now + config.handshake_timeout),
            config,
            state: State::AwaitingHeader,
            session: Session { frame_max: MIN_FRAME_MAX, ..Session::default() },
            input: BytesMut::new(),
            channels: BTreeMap::new(),
            heartbeat: None,
            defers_closes: false,
            silent_close: None,
            outputs: Vec::new(),
        }
    }

    /// Passes the client's `channel.close` and `connection.close` on as commands, the latter on channel 0. The caller can
    /// then finish the earlier commands before it calls [`Connection::accept_close`].
    #[must_use]
    pub fn with_deferred_closes(self) -> Connection {
        Connection { defers_closes: true, ..self }
    }

    /// Accepts a `frame_max` of 4096 bytes, as RabbitMQ does before version 4.1. Call this before any input.
    pub fn allow_small_frames(&mut self) {
        self.session.frame_max = FRAME_MIN_SIZE;
    }

    /// Responds to the client's request to close a channel, or for 0 the connection.
    pub fn accept_close(&mut self, channel: u16, now: Duration) {
        if channel == 0 {
            if matches!(self.state, State::Open | State::Closing) {
                self.stop(State::Closing, self.deadline.or(Some(now + CLOSE_TIMEOUT)));
                self.send_frame(0, Payload::Method(Method::ConnectionCloseOk));
            }
        } else if self.channels.contains_key(&channel) {
            if self.is_open(channel) {
                self.channels.remove(&channel);
                self.outputs.push(Output::ChannelClosed(channel));
            }
            self.send_frame(channel, Payload::Method(Method::ChannelCloseOk));
        }
    }

    /// The user, virtual host and limits. They are complete before the first channel opens.
    pub fn session(&self) -> &Session {
        &self.session
    }

    /// Removes and returns the outputs so far, in order.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
    }

    /// Returns, once, the reason for a close that no frame carries.
    pub fn take_silent_close(&mut self) -> Option<SilentClose> {
        self.silent_close.take()
    }

    /// The time at which to call [`Connection::on_timer`].
    pub fn next_timer(&self) -> Option<Duration> {
        self.deadline.into_iter().chain(self.heartbeat.as_ref().map(|it| it.next_tick)).min()
    }

    /// Sends a heartbeat or closes the socket, if one of these is due.
    pub fn on_timer(&mut self, now: Duration) {
        let is_alive = self.heartbeat.as_mut().filter(|it| it.next_tick <= now).map(|it| it.tick(now));
        if is_alive == Some(false) || self.deadline.is_some_and(|deadline| deadline <= now) {
            match (&self.heartbeat, self.state) {
                (Some(heartbeat), _) if is_alive == Some(false) => {
                    self.silent_close = Some(SilentClose::MissedHeartbeats(heartbeat.interval()))
                }
                (_, State::Closing | State::Aborting) => {}
                _ => self.silent_close = Some(SilentClose::HandshakeTimedOut(self.config.handshake_timeout)),
            }
            self.disconnect();
        } else if is_alive == Some(true) {
            self.send_frame(0, Payload::Heartbeat);
        }
    }

    /// Handles bytes from the socket, which need not end at a frame's end.
    pub fn on_bytes(&mut self, bytes: &[u8], now: Duration) {
        self.on_bytes_with(bytes, now, &*self.config.clone());
    }

    /// Like [`Connection::on_bytes`], but `access` replaces the users and virtual hosts of the configuration.
    pub fn on_bytes_with(&mut self, bytes: &[u8], now: Duration, access: &dyn AccessControl) {
        self.heartbeat.iter_mut().for_each(Heartbeat::on_received);
        self.input.extend_from_slice(bytes);
        if self.state == State::AwaitingHeader {
            if self.input.len() < PROTOCOL_HEADER.len() {
                return;
            }
            self.on_protocol_header();
        }
        while !matches!(self.state, State::Aborting | State::Disconnected) {
            match Frame::take(&mut self.input, self.session.frame_max) {
                Ok(Some(frame)) => self.on_frame(frame, now, access),
                Ok(None) => return,
                Err(error) => self.on_invalid_frame(&error, now),
            }
        }
        self.input.clear();
    }

    /// Closes all channels and the socket, without a handshake. Also call this when the client has closed the socket.
    pub fn disconnect(&mut self) {
        if self.state != State::Disconnected {
            self.stop(State::Disconnected, None);
            self.outputs.push(Output::Disconnect);
        }
    }

    /// Sends a method without content. Nothing is sent on a channel that is not open, or on channel 0 of a closing connection.
    pub fn send(&mut self, channel: u16, method: Method) {
        assert!(!method.has_content(), "{method:?} needs content");
        if self.is_open(channel) {
            self.send_frame(channel, Payload::Method(method));
        }
    }

    /// Sends a method with its content, in frames of the negotiated size. Nothing is sent on a channel that is not open.
    pub fn send_content(&mut self, channel: u16, method: Method, content: &Content) {
        assert!(method.has_content(), "{method:?} takes no content");
        if !self.is_open(channel) {
            return;
        }
        let (class, body_size) = (method.id().0, content.body.len() as u64);
        self.send_frame(channel, Payload::Method(method));
        self.send_frame(channel, Payload::Header { class, body_size, properties: content.properties.clone() });
        for part in content.body.chunks(self.session.frame_max as usize - OVERHEAD) {
            self.send_frame(channel, Payload::Body(content.body.slice_ref(part)));
        }
    }

    /// Reports an error. Closes the connection if `channel` is 0 or the code requires it, and else only the channel.
    pub fn fail(&mut self, channel: u16, exception: &Exception, now: Duration) {
        if channel == 0 || exception.code.closes_connection() {
            match self.state {
                State::AwaitingOpen | State::Open => {
                    self.send_error(0, exception);
                    self.stop(State::Closing, Some(now + CLOSE_TIMEOUT));
                }
                State::AwaitingHeader | State::AwaitingStartOk | State::AwaitingTuneOk => {
                    self.silent_close = Some(SilentClose::Refused(exception.clone()));
                    self.abort(now);
                }
                State::Closing | State::Aborting | State::Disconnected => {}
            }
        } else if self.is_open(channel) {
            self.send_error(channel, exception);
            self.channels.insert(channel, ChannelState::Closing);
            self.outputs.push(Output::ChannelClosed(channel));
        }
    }

    /// Whether a channel, or for 0 the connection, is open. Commands that were already taken as outputs when their channel closed
    /// must be ignored.
    pub fn is_open(&self, channel: u16) -> bool {
        self.state == State::Open
            && (channel == 0 || matches!(self.channels.get(&channel), Some(ChannelState::Open(_))))
    }

    fn on_protocol_header(&mut self) {
        let header = self.input.split_to(PROTOCOL_HEADER.len());
        if header == PROTOCOL_HEADER[..] {
            self.send_frame(0, Payload::Method(self.config.start()));
            self.state = State::AwaitingStartOk;
        } else {
            // To a client that does not speak AMQP, RabbitMQ offers AMQP 1.0 with SASL.
            let is_amqp = header.starts_with(b"AMQP");
            let offer = if is_amqp { PROTOCOL_HEADER } else { b"AMQP\x03\x01\0\0" };
            self.outputs.push(Output::Send(Bytes::from_static(offer)));
            let text = format!("unsupported protocol header \"{}\"", header.escape_ascii());
            let exception = Exception::new(ReplyCode::FrameError, text);
            self.refuse_input(if is_amqp { exception.because_of(Restriction::ProtocolVersion) } else { exception });
        }
    }

    fn refuse_input(&mut self, exception: Exception) {
        self.silent_close = Some(SilentClose::Refused(exception));
        self.disconnect();
    }

    fn on_invalid_frame(&mut self, error: &FrameError, now: Duration) {
        let Some(exception) = Exception::invalid_frame(error) else {
            return self.refuse_input(Exception::new(ReplyCode::FrameError, "unreadable frame"));
        };
        self.fail(0, &exception, now);
        if matches!(error, FrameError::TooLarge { .. } | FrameError::InvalidEnd { .. }) {
            self.abort(now);
        }
    }

    fn on_frame(&mut self, Frame { channel, payload }: Frame, now: Duration, access: &dyn AccessControl) {
        let result = match (channel, payload) {
            (0, Payload::Method(method)) => self.on_connection_method(method, now, access),
            (0, Payload::Heartbeat) => Ok(()),
            (0, payload) | (_, payload @ Payload::Heartbeat) => Err(Exception::unexpected_frame(&payload)),
            (_, payload) if self.state != State::Open => Err(Exception::unexpected_frame(&payload)),
            (_, payload) => self.on_channel_frame(channel, payload, now),
        };
        if let Err(exception) = result {
            self.fail(channel, &exception, now);
        }
    }

    fn on_connection_method(
        &mut self,
        method: Method,
        now: Duration,
        access: &dyn AccessControl,
    ) -> Result<(), Exception> {
        let id = method.id();
        match (self.state, method) {
            (State::AwaitingStartOk, Method::ConnectionStartOk { client_properties, mechanism, response, .. }) => {
                self.session.client_properties = client_properties;
                self.on_login(mechanism.as_str(), authenticate(access, mechanism.as_str(), &response)?, now)?;
            }
            (State::AwaitingTuneOk, Method::ConnectionTuneOk { channel_max, frame_max, heartbeat }) => {
                // The limit before the negotiation is also the smallest that a client may choose.
                self.config
                    .check_limits(channel_max, frame_max, self.session.frame_max)
                    .map_err(|it| it.caused_by(id))?;
                (self.session.channel_max, self.session.frame_max) = (channel_max, frame_max);
                self.heartbeat = Heartbeat::start(heartbeat, now);
                self.state = State::AwaitingOpen;
            }
            (State::AwaitingOpen, Method::ConnectionOpen { virtual_host, .. }) => {
                access.open(&self.session.user, virtual_host.as_str()).map_err(|it| it.caused_by(id))?;
                self.session.virtual_host = virtual_host.into();
                (self.state, self.deadline) = (State::Open, None);
                self.send(0, Method::ConnectionOpenOk { known_hosts: "".into() });
            }
            // Passwords do not expire, so there is nothing to update.
            (State::Open, Method::ConnectionUpdateSecret { .. }) => self.send(0, Method::ConnectionUpdateSecretOk),
            (State::Open, method @ Method::ConnectionClose { .. }) if self.defers_closes => {
                self.outputs.push(Output::Command(0, Command { method, content: None }));
            }
            (State::Open | State::Closing, Method::ConnectionClose { .. }) => self.accept_close(0, now),
            (State::Closing, Method::ConnectionCloseOk) => self.disconnect(),
            (state, _) => {
                let state = if state == State::Open { "running" } else { "opening" };
                let text = format!("unexpected method in connection state {state}");
                return Err(Exception::new(ReplyCode::ChannelError, text).caused_by(id));
            }
        }
        Ok(())
    }

    fn on_login(&mut self, mechanism: &str, user: Option<String>, now: Duration) -> Result<(), Exception> {
        if let Some(user) = user {
            self.session.user = user;
            self.send_frame(0, Payload::Method(self.config.tune()));
            self.state = State::AwaitingTuneOk;
            return Ok(());
        }
        let text = format!(
            "Login was refused using authentication mechanism {mechanism}. For details see the broker logfile."
        );
        let exception = Exception::new(ReplyCode::AccessRefused, text);
        if !self.session.has_capability("authentication_failure_close") {
            return Err(exception);
        }
        self.send_error(0, &exception);
        self.abort(now);
        Ok(())
    }

    fn on_channel_frame(&mut self, channel: u16, payload: Payload, now: Duration) -> Result<(), Exception> {
        let max_message_size = self.config.max_message_size;
        match (self.channels.get_mut(&channel), payload) {
            (Some(ChannelState::Open(assembler)), payload) => {
                if let Some(command) = assembler.push(payload, max_message_size)? {
                    self.on_command(channel, command, now)?;
                }
            }
            // Both sides closed the channel at once. The client still responds to the server's close.
            (Some(ChannelState::Closing), Payload::Method(Method::ChannelClose { .. })) => {
                self.send_frame(channel, Payload::Method(Method::ChannelCloseOk));
            }
            (Some(ChannelState::Closing), Payload::Method(Method::ChannelCloseOk)) => {
                drop(self.channels.remove(&channel))
            }
            (Some(ChannelState::Closing), _) => {}
            (None, Payload::Method(Method::ChannelOpen { .. })) => self.open_channel(channel)?,
            (None, Payload::Method(method)) => {
                return Err(Exception::new(ReplyCode::ChannelError, "expected 'channel.open'").caused_by(method.id()));
            }
            (None, content) => drop(Assembler::default().push(content, max_message_size)?),
        }
        Ok(())
    }

    /// RabbitMQ limits the number of open channels, and not their numbers.
    fn open_channel(&mut self, channel: u16) -> Result<(), Exception> {
        let (count, max) = (self.channels.len(), self.session.channel_max);
        if count >= usize::from(max) {
            let text = format!("number of channels opened ({count}) has reached the negotiated channel_max ({max})");
            return Err(Exception::new(ReplyCode::NotAllowed, text).because_of(Restriction::ChannelCount));
        }
        self.channels.insert(channel, ChannelState::Open(Box::default()));
        self.outputs.push(Output::ChannelOpened(channel));
        self.send(channel, Method::ChannelOpenOk { channel_id: "".into() });
        Ok(())
    }

    fn on_command(&mut self, channel: u16, command: Command, now: Duration) -> Result<(), Exception> {
        match command.method {
            Method::ChannelOpen { .. } => {
                return Err(Exception::new(ReplyCode::ChannelError, "second 'channel.open' seen")
                    .caused_by(command.method.id()));
            }
            Method::ChannelClose { .. } if !self.defers_closes => self.accept_close(channel, now),
            _ => self.outputs.push(Output::Command(channel, command)),
        }
        Ok(())
    }

    fn abort(&mut self, now: Duration) {
        self.stop(State::Aborting, Some(now + ABORT_DELAY));
    }

    /// Enters one of the final states, in which there are no channels and no heartbeats.
    fn stop(&mut self, state: State, deadline: Option<Duration>) {
        (self.state, self.deadline, self.heartbeat) = (state, deadline, None);
        let open = std::mem::take(&mut self.channels).into_iter().filter(|(_, it)| matches!(it, ChannelState::Open(_)));
        self.outputs.extend(open.map(|(channel, _)| Output::ChannelClosed(channel)));
    }

    fn send_error(&mut self, channel: u16, exception: &Exception) {
        self.outputs.push(Output::ErrorSent(channel, exception.clone()));
        self.send_frame(channel, Payload::Method(exception.to_method(channel)));
    }

    fn send_frame(&mut self, channel: u16, payload: Payload) {
        self.outputs.push(Output::Send(Frame { channel, payload }.encode()));
    }
}

//! The start of a connection: protocol headers, SASL and open (sections 2.2, 5.3 and 2.4.1).

use std::time::Duration;

use bytes::Bytes;

use super::connection::{Connection, State};
use super::frame::HEADER_LENGTH;
use super::{
    AmqpError, ConnectionError, Disconnect, Error, Frame, MAX_FRAME_LENGTH, Open, Output, PROTOCOL_HEADER, Payload,
    Performative, SASL_HEADER, Sasl, error,
};

/// The smallest `max-frame-size` that a peer may announce.
const MIN_MAX_FRAME_SIZE: u32 = 512;
const SASL_OK: u8 = 0;
const SASL_AUTH: u8 = 1;

/// A client's sasl-init.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Login {
    /// The mechanism. In [`Output::Login`], one that the server offers.
    pub mechanism: String,
    /// The initial response, in the mechanism's format.
    pub response: Vec<u8>,
}

impl Login {
    /// The user and the password, if the mechanism is PLAIN and the response is valid (RFC 4616).
    pub fn plain(&self) -> Option<(&str, &str)> {
        let text = str::from_utf8(&self.response).ok().filter(|_| self.mechanism == "PLAIN")?;
        let (_authorization_id, credentials) = text.split_once('\0')?;
        credentials.split_once('\0')
    }
}

impl Connection {
    /// Accepts the client after [`Output::Login`].
    pub fn accept_login(&mut self, now: Duration) {
        if self.state == State::DecidingLogin {
            self.send_sasl(Sasl::Outcome(SASL_OK), State::AwaitingHeaderAfterSasl);
            self.read_input(now);
        }
    }

    /// Refuses the client after [`Output::Login`], and disconnects.
    pub fn refuse_login(&mut self) {
        if self.state == State::DecidingLogin {
            self.send_sasl(Sasl::Outcome(SASL_AUTH), State::DecidingLogin);
            self.disconnect(Disconnect::LoginRefused);
        }
    }

    /// Sends the server's open after [`Output::Open`].
    pub fn accept_open(&mut self, now: Duration) {
        if self.state == State::DecidingOpen {
            self.send_open();
            self.become_open(now);
            self.read_input(now);
        }
    }

    pub(super) fn send_first_header(&mut self) {
        if self.ctx.config.requires_sasl {
            self.ctx.send_frame(Bytes::from_static(SASL_HEADER));
        } else {
            self.send_header_and_open();
        }
    }

    /// Returns whether a whole protocol header was buffered.
    pub(super) fn read_header(&mut self) -> bool {
        if self.input.len() < HEADER_LENGTH {
            return false;
        }
        let received = self.input.split_to(HEADER_LENGTH);
        let is_offered = self.is_server && received[..] == *SASL_HEADER;
        let is_sasl = self.state == State::AwaitingHeader && (self.ctx.config.requires_sasl || is_offered);
        let expected = if is_sasl { SASL_HEADER } else { PROTOCOL_HEADER };
        // A server responds to an unsupported header with the one that it supports.
        if self.is_server {
            self.ctx.send_frame(Bytes::from_static(expected));
        }
        if received[..] != *expected {
            self.disconnect(Disconnect::UnsupportedHeader);
        } else if is_sasl && self.is_server {
            self.send_sasl(Sasl::Mechanisms(self.ctx.config.mechanisms.clone()), State::AwaitingSasl);
        } else {
            self.state = if is_sasl { State::AwaitingSasl } else { State::AwaitingOpen };
        }
        true
    }

    pub(super) fn on_sasl(&mut self, sasl: Sasl) -> Result<(), Error> {
        match (&self.state, sasl) {
            (State::AwaitingSasl, Sasl::Init(login)) if self.is_server => {
                self.state = State::DecidingLogin;
                if self.ctx.config.mechanisms.contains(&login.mechanism) {
                    self.ctx.outputs.push(Output::Login(login));
                } else {
                    self.refuse_login();
                }
            }
            (State::AwaitingSasl, Sasl::Mechanisms(offered)) if !self.is_server => self.log_in(&offered),
            (State::AwaitingOutcome, Sasl::Outcome(SASL_OK)) => {
                self.send_header_and_open();
                self.state = State::AwaitingHeaderAfterSasl;
            }
            (State::AwaitingOutcome, Sasl::Outcome(_)) => self.disconnect(Disconnect::LoginRefused),
            _ => return Err(error(ConnectionError::FramingError, "unexpected SASL frame")),
        }
        Ok(())
    }

    pub(super) fn on_open(&mut self, open: Open, now: Duration) -> Result<(), Error> {
        if open.max_frame_size.0 < MIN_MAX_FRAME_SIZE {
            let text = format!("max-frame-size {} is below the minimum of {MIN_MAX_FRAME_SIZE}", open.max_frame_size.0);
            return Err(error(AmqpError::InvalidField, text));
        }
        let minimum = self.ctx.config.min_peer_idle_timeout.as_millis();
        if let Some(millis) = open.idle_time_out.filter(|it| (1..minimum).contains(&u128::from(*it))) {
            let text = format!("idle-time-out of {millis} ms is below the minimum of {minimum} ms");
            return Err(error(AmqpError::NotAllowed, text));
        }
        self.peer = Some(Box::new(open.clone()));
        self.ctx.outputs.push(Output::Open(Box::new(open)));
        if self.is_server {
            self.state = State::DecidingOpen;
        } else {
            self.become_open(now);
        }
        Ok(())
    }

    fn log_in(&mut self, offered: &[String]) {
        let login = match &self.ctx.config.credentials {
            Some((user, password)) => {
                Login { mechanism: "PLAIN".into(), response: format!("\0{user}\0{password}").into() }
            }
            None => Login { mechanism: "ANONYMOUS".into(), response: "anonymous".into() },
        };
        if offered.contains(&login.mechanism) {
            self.send_sasl(Sasl::Init(login), State::AwaitingOutcome);
        } else {
            self.disconnect(Disconnect::LoginRefused);
        }
    }

    fn become_open(&mut self, now: Duration) {
        let peer = self.peer.as_ref().expect("the peer's open has arrived");
        self.ctx.frame_limit = MAX_FRAME_LENGTH.min(peer.max_frame_size.0 as usize);
        (self.state, self.deadline) = (State::Open, None);
        self.reset_idle_timer(now);
        self.schedule_heartbeat(now);
    }

    fn send_sasl(&mut self, sasl: Sasl, next: State) {
        self.ctx.send_frame(Frame { channel: 0, payload: Payload::Sasl(sasl) }.encode());
        self.state = next;
    }

    fn send_header_and_open(&mut self) {
        self.ctx.send_frame(Bytes::from_static(PROTOCOL_HEADER));
        self.send_open();
    }

    fn send_open(&mut self) {
        self.ctx.send(0, Performative::Open(self.ctx.config.open()));
    }
}

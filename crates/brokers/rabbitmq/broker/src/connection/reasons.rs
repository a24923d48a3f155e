//! Records why the node closes a client's connection or channel.

use std::time::Duration;

use amqp::v091::{Frame, Method, Payload, SilentClose};
use bytes::{Bytes, BytesMut};
use host::Greeting;
use host::is_external;
use trace::{EventId, EventKind, Name, Protocol};

use crate::context::Context;

/// The limits that the protocol's core applies: a part of the error's text, the setting, and the client's mistake.
const LIMITS: [(&str, &str, &str); 5] = [
    ("is larger than configured max size", "max_message_size", "sent a message that is too large"),
    ("message too large: at least", "max_message_size", "sent a message that is too large"),
    ("{frame_too_large,", "frame_max", "sent a frame that is too large"),
    ("has reached the negotiated channel_max", "channel_max", "opened too many channels"),
    ("no frame was received within the idle timeout", "heartbeat", "missed its heartbeats"),
];

/// The errors that a feature without a model causes: a part of RabbitMQ's text, and the remedy that the log adds.
const REMEDIES: [(&str, &str); 4] = [
    ("unknown exchange type 'x-", "the exchange types of plugins need --original"),
    ("unsupported protocol header \"AMQP", "use AMQP 0-9-1, or 1.0 with version 4.2"),
    ("Dynamic source not supported", "declare the queue first, or use --original"),
    ("Dynamic target not supported", "declare the queue first, or use --original"),
];

/// The text of an error for the log.
pub fn with_remedy(error: &str) -> Box<str> {
    match REMEDIES.iter().find(|(part, _)| error.contains(part)) {
        Some((_, remedy)) => format!("{error}; {remedy}").into(),
        None => error.into(),
    }
}

/// Whether the host has recorded that a connection with these first bytes has the wrong protocol.
pub fn is_refused_by_host(peer: Name, protocol: Protocol, first_bytes: &[u8]) -> bool {
    is_external(peer) && Greeting::of(first_bytes).is_some_and(|greeting| !greeting.fits(protocol))
}

impl Context {
    /// Records a frame for `peer`, if it is a Connection.Close or a Channel.Close. `reason` then replaces its text.
    pub(super) fn emit_close_frame(&self, peer: Name, frame: &Bytes, reason: &mut Option<String>) -> Option<EventId> {
        if !matches!(frame[..], [1, _, _, _, _, _, _, 0, 10, 0, 50, ..] | [1, _, _, _, _, _, _, 0, 20, 0, 40, ..]) {
            return None;
        }
        match Frame::take(&mut BytesMut::from(&frame[..]), u32::MAX).ok()??.payload {
            Payload::Method(method) => self.emit_close(peer, &method, reason.take()),
            _ => None,
        }
    }

    fn emit_close(&self, peer: Name, method: &Method, reason: Option<String>) -> Option<EventId> {
        let (code, text, closes_connection) = match method {
            Method::ConnectionClose { reply_code, reply_text, .. } => (*reply_code, reply_text.as_str(), true),
            Method::ChannelClose { reply_code, reply_text, .. } => (*reply_code, reply_text.as_str(), false),
            _ => return None,
        };
        self.emit_limit_of_error(peer, text);
        let text = with_remedy(reason.as_deref().unwrap_or(text));
        Some(self.emit(EventKind::AmqpException { peer, code, closes_connection, text }))
    }

    /// Records the limit behind an error, if there is one. RabbitMQ's texts do not name the settings.
    pub fn emit_limit_of_error(&self, peer: Name, error: &str) {
        if let Some((_, setting, mistake)) = LIMITS.iter().find(|(part, ..)| error.contains(part)) {
            self.emit_limit(setting, peer, (*mistake).into());
        }
    }

    /// Records a close of which the client learns no reason. The event becomes the cause of the requeues that follow.
    /// `text` replaces that of an exception.
    pub fn emit_silent_close(&mut self, peer: Name, reason: &SilentClose, text: Option<String>) {
        let timed_out = |setting, problem, timeout: &Duration| {
            self.emit_limit(setting, peer, format!("connection closed by the broker: {problem}, timeout: {timeout:?}"))
        };
        self.cause = match reason {
            SilentClose::MissedHeartbeats(timeout) => timed_out("heartbeat", "missed heartbeats", timeout),
            SilentClose::HandshakeTimedOut(timeout) => timed_out("handshake_timeout", "incomplete handshake", timeout),
            SilentClose::Refused(exception) => {
                self.emit_close(peer, &exception.to_method(0), text).unwrap_or(self.cause)
            }
        };
    }
}

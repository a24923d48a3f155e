//! Records why the node closes a client's connection or channel.

use std::time::Duration;

use amqp::Restriction;
use amqp::v091::{Exception, SilentClose};
use host::Greeting;
use host::is_external;
use trace::{EventId, EventKind, Name, Protocol};

use crate::context::Context;

/// The setting of a limit, and the client's mistake.
fn limit(restriction: Restriction) -> Option<(&'static str, &'static str)> {
    match restriction {
        Restriction::MessageSize => Some(("max_message_size", "sent a message that is too large")),
        Restriction::FrameSize => Some(("frame_max", "sent a frame that is too large")),
        Restriction::ChannelCount => Some(("channel_max", "opened too many channels")),
        Restriction::IdleTimeout => Some(("heartbeat", "missed its heartbeats")),
        _ => None,
    }
}

/// The text of an error for the log, with the remedy if a feature without a model has caused it.
pub fn with_remedy(error: &str, restriction: Option<Restriction>) -> Box<str> {
    let remedy = match restriction {
        Some(Restriction::PluginExchange) => "the exchange types of plugins need --original",
        Some(Restriction::ProtocolVersion) => "use AMQP 0-9-1, or 1.0 with version 4.2",
        Some(Restriction::DynamicTerminus) => "declare the queue first, or use --original",
        _ => return error.into(),
    };
    format!("{error}; {remedy}").into()
}

/// Whether the host has recorded that a connection with these first bytes has the wrong protocol.
pub fn is_refused_by_host(peer: Name, protocol: Protocol, first_bytes: &[u8]) -> bool {
    is_external(peer) && Greeting::of(first_bytes).is_some_and(|greeting| !greeting.fits(protocol))
}

impl Context {
    /// Records the error with which a channel, or for 0 the connection, is closed. `reason` replaces its text.
    pub(super) fn emit_close(
        &self,
        peer: Name,
        channel: u16,
        exception: &Exception,
        reason: Option<String>,
    ) -> EventId {
        self.emit_limit_of_error(peer, exception.restriction);
        let text = with_remedy(reason.as_deref().unwrap_or(exception.reply_text().as_str()), exception.restriction);
        self.emit(EventKind::AmqpException { peer, code: exception.code as u16, closes_connection: channel == 0, text })
    }

    /// Records the limit behind an error, if there is one. RabbitMQ's texts do not name the settings.
    pub fn emit_limit_of_error(&self, peer: Name, restriction: Option<Restriction>) {
        if let Some((setting, mistake)) = restriction.and_then(limit) {
            self.emit_limit(setting, peer, mistake.into());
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
            SilentClose::Refused(exception) => self.emit_close(peer, 0, exception, text),
        };
    }
}

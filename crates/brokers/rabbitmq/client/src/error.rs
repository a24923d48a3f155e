//! The reasons why a connection or a channel cannot be used.

use amqp::v091::{CloseReply, Disconnect};
use host::{CloseReason, ConnectFailure};
use trace::EventId;

/// The end of a connection or a channel, or a failure to open one.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{kind}")]
pub struct Error {
    /// The reason.
    pub kind: ErrorKind,
    /// The event to pass as the cause of handling the error.
    pub cause: EventId,
}

/// The reason for an [`Error`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ErrorKind {
    /// No socket could be opened.
    #[error("cannot connect: {0:?}")]
    Connect(ConnectFailure),
    /// The connection was not open within the timeout.
    #[error("timed out while connecting")]
    TimedOut,
    /// The socket ended without a close handshake.
    #[error("connection lost: {0:?}")]
    ConnectionLost(CloseReason),
    /// The connection ended by the rules of AMQP.
    #[error("{0}")]
    Disconnected(Disconnect),
    /// The broker closed the channel. The connection is still open.
    #[error("the broker closed the channel: {0}")]
    ChannelClosed(CloseReply),
    /// The connection is closing, or has `channel_max` channels.
    #[error("no channel is available on the connection")]
    NoChannel,
}

impl Error {
    /// The code and text with which the broker closed the channel or the connection.
    pub fn reply(&self) -> Option<&CloseReply> {
        match &self.kind {
            ErrorKind::ChannelClosed(reply) | ErrorKind::Disconnected(Disconnect::ByServer(reply)) => Some(reply),
            _ => None,
        }
    }

    /// Whether only the channel is closed, so that another one can be opened on the connection.
    pub fn is_channel_error(&self) -> bool {
        matches!(self.kind, ErrorKind::ChannelClosed(_))
    }
}

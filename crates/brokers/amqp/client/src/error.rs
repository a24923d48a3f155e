//! The reasons why a connection or a link cannot be used.

use amqp::v10::{self, DecodeError, Disconnect, SendError, condition_name, error_text};
use host::{CloseReason, ConnectFailure};
use trace::EventId;

/// The end of a connection or a link, or a failure to open or use one.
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
    /// The connection was not open within the timeout, or was aborted.
    #[error("the broker did not respond in time")]
    TimedOut,
    /// The socket ended without a close handshake.
    #[error("connection lost: {0:?}")]
    ConnectionLost(CloseReason),
    /// The connection ended by the rules of AMQP.
    #[error("{0}")]
    Disconnected(Disconnect),
    /// The link was refused or detached, or its session ended. The connection is still open.
    #[error("the link was detached: {}", .0.as_ref().map_or("no error given".into(), error_text))]
    Detached(Option<v10::Error>),
    /// The connection is closing, or has no free handle.
    #[error("no link is available on the connection")]
    NoLink,
    /// The message was not sent. The link is still attached.
    #[error("{0}")]
    NotSent(SendError),
    /// A delivery could not be decoded, and was rejected. The link is still attached.
    #[error("invalid message: {0}")]
    InvalidMessage(DecodeError),
}

impl Error {
    /// The AMQP error with which either end closed the link, its session or the connection.
    pub fn amqp_error(&self) -> Option<&v10::Error> {
        match &self.kind {
            ErrorKind::Detached(error)
            | ErrorKind::Disconnected(Disconnect::ByPeer(error) | Disconnect::Local(error)) => error.as_ref(),
            _ => None,
        }
    }

    /// The condition of [`Error::amqp_error`], such as `amqp:not-found`.
    pub fn condition(&self) -> Option<String> {
        self.amqp_error().map(|error| condition_name(&error.condition))
    }

    /// Whether only the link has ended, so that another one can be attached on the connection.
    pub fn is_link_error(&self) -> bool {
        matches!(self.kind, ErrorKind::Detached(_))
    }
}

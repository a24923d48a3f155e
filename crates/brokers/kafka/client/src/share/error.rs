//! The errors of a share consumer.

use thiserror::Error;
use wire::kafka::ErrorCode;

use crate::error::GroupError;

/// A call of a share consumer failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum ShareError {
    /// The call is not allowed now; Java's `IllegalStateException`. The consumer remains usable.
    #[error("{0}")]
    InvalidState(&'static str),
    /// The member has a fatal error, such as `GROUP_ID_NOT_FOUND` for the id of a consumer group.
    #[error("{0}")]
    Group(#[from] GroupError),
}

/// The acknowledgements of a partition failed. The records are delivered again unless the request took effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum AcknowledgeError {
    /// The connection closed before the response to the fetch that carried the acknowledgements.
    #[error("the connection closed before the response arrived")]
    Disconnected,
    /// The error of the broker or the client. As in Java, a commit that lost its connection has `UNKNOWN_SERVER_ERROR`.
    #[error("{0}")]
    Code(ErrorCode),
}

impl AcknowledgeError {
    /// The error's name in events.
    pub fn name(self) -> &'static str {
        match self {
            AcknowledgeError::Disconnected => "DISCONNECTED",
            AcknowledgeError::Code(error) => error.name(),
        }
    }
}

impl From<ErrorCode> for AcknowledgeError {
    fn from(error: ErrorCode) -> Self {
        AcknowledgeError::Code(error)
    }
}

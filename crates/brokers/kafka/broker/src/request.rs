//! Types shared by all request handlers: a request's context, its reply and its error.

use trace::{EventId, Name};
use wire::kafka::{ErrorCode, Response};

/// A request's API version and origin.
#[derive(Clone, Copy, Debug)]
pub struct Context {
    /// The API version.
    pub version: i16,
    /// The event of the frame that carried the request.
    pub cause: EventId,
    /// The node that sent the request.
    pub peer: Name,
    /// The id of the connection that carried the request.
    pub connection: u32,
    /// The user that the connection has logged in as.
    pub user: Option<Name>,
}

/// A response and the event that caused it.
pub type Reply = (Response, EventId);

/// An error code with a message, like Kafka's `ApiError`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ApiError {
    pub error: ErrorCode,
    /// Sent as the response's `error_message`; may be empty.
    pub message: String,
}

impl From<ErrorCode> for ApiError {
    /// An error with an empty message.
    fn from(error: ErrorCode) -> ApiError {
        ApiError::new(error, "")
    }
}

impl ApiError {
    pub fn new(error: ErrorCode, message: impl Into<String>) -> ApiError {
        ApiError { error, message: message.into() }
    }
}

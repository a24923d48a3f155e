//! A request's circumstances, and what comes of it.

use trace::{EventId, Name};
use wire::kafka::{ErrorCode, Response};

/// A request's circumstances.
#[derive(Clone, Copy, Debug)]
pub struct Context {
    /// The API version.
    pub version: i16,
    /// The frame that carried it.
    pub cause: EventId,
    /// The node it comes from.
    pub peer: Name,
}

/// A response and the event that made it possible.
pub type Reply = (Response, EventId);

/// Why what was asked for was not done.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refused {
    /// For programs.
    pub error: ErrorCode,
    /// For people.
    pub message: String,
}

impl From<ErrorCode> for Refused {
    /// One that says no more than its name.
    fn from(error: ErrorCode) -> Refused {
        Refused::new(error, "")
    }
}

impl Refused {
    /// A refusal.
    pub fn new(error: ErrorCode, message: impl Into<String>) -> Refused {
        Refused { error, message: message.into() }
    }
}

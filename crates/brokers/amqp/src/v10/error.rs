//! Errors of the codec and of sending, and helpers for the standard's `error` type.

use thiserror::Error;

use super::{AmqpError, Error, ErrorCondition, Symbol};

/// Bytes that are not a valid value, performative or message.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum DecodeError {
    /// The bytes break the standard or a limit of the decoder.
    #[error("{0}")]
    Invalid(String),
    /// A value belongs to part 4 of the standard.
    #[error("transactions are not supported")]
    Transaction,
}

impl DecodeError {
    /// Names the field or section in which the error was found.
    pub(super) fn within(self, name: &str) -> DecodeError {
        match self {
            DecodeError::Invalid(text) => DecodeError::Invalid(format!("{name}: {text}")),
            DecodeError::Transaction => self,
        }
    }
}

impl From<DecodeError> for Error {
    fn from(failure: DecodeError) -> Error {
        let condition =
            if failure == DecodeError::Transaction { AmqpError::NotImplemented } else { AmqpError::DecodeError };
        error(condition, failure.to_string())
    }
}

pub(super) fn invalid(text: &str) -> DecodeError {
    DecodeError::Invalid(text.to_owned())
}

/// The reason why a message was not sent. The link is unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum SendError {
    /// The link is not attached.
    #[error("the link is not attached")]
    Detached,
    /// The receiver has given no credit.
    #[error("the link has no credit")]
    NoCredit,
    /// The message exceeds the receiver's `max-message-size`.
    #[error("message too large: {size} bytes, the receiver's limit is {limit}")]
    TooLarge {
        /// The size of the encoded message, in bytes.
        size: u64,
        /// The receiver's limit, in bytes.
        limit: u64,
    },
}

/// An error with a condition, such as [`AmqpError::NotFound`], and a description.
pub fn error(condition: impl Into<ErrorCondition>, description: impl Into<String>) -> Error {
    Error { condition: condition.into(), description: Some(description.into()), info: None }
}

/// The condition's symbol, such as `amqp:not-found`.
pub fn condition_name(condition: &ErrorCondition) -> String {
    match condition {
        ErrorCondition::AmqpError(it) => Symbol::from(it).0,
        ErrorCondition::ConnectionError(it) => Symbol::from(it).0,
        ErrorCondition::SessionError(it) => Symbol::from(it).0,
        ErrorCondition::LinkError(it) => Symbol::from(it).0,
        ErrorCondition::Custom(it) => it.0.clone(),
    }
}

/// The error's condition and description in one line.
pub fn error_text(error: &Error) -> String {
    let condition = condition_name(&error.condition);
    match &error.description {
        Some(description) => format!("{condition}: {description}"),
        None => condition,
    }
}

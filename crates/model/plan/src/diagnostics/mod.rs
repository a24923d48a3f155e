//! Errors and warnings about a user's input, and the rules for text that a message must not quote.

pub mod diagnostic;
pub mod location;
pub(crate) mod problem;
pub mod secrets;

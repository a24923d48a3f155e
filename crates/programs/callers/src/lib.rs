//! Renders the HTTP requests of a `[[caller]]`, counts their outcomes, and decides whether they show a recovery. Does no I/O.
//!
//! This crate is internal.

pub mod acceptance;
mod calls;
mod request;
mod results;
mod session;

pub use self::session::Session;
pub use calls::{Attempt, Calls, describe_attempt};
pub use request::{Request, identity};
pub use results::{CallerRecord, CallerResult};

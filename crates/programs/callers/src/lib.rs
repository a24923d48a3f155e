//! Renders the HTTP requests of a `[[caller]]`, counts their outcomes, and decides whether they show a recovery. Does no I/O.

pub mod acceptance;
mod calls;
mod request;
mod session;

pub use self::session::Session;
pub use calls::{Attempt, CallerResult, Calls, MAX_OPEN_CALLS, describe_attempt};
pub use request::{Request, identity};

//! Renders the HTTP requests of a `[[caller]]`, counts their outcomes, and decides whether they show a recovery. Does no I/O.
//!
//! This crate is internal.

pub mod acceptance;
mod calls;
mod request;
mod results;

pub use calls::{Attempt, Calls};
pub use request::{Request, identity};
pub use results::{CallerRecord, CallerResult};

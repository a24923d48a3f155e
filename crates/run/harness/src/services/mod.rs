//! The behaviour of producers and consumers that is the same on every broker, and the Rust functions that may replace them.

pub mod failing;
pub mod send_schedule;
pub mod user;

//! Reads and checks the parts of a scenario that every queue broker has.

#[rustfmt::skip] // one row per line
pub(crate) mod grammar;
mod names;
pub(crate) mod program_template;
pub(crate) mod read;
pub(crate) mod swarm;
pub(crate) mod warnings;

pub(crate) use plan::queue::{DEAD_LETTER_EXCHANGE, DEAD_LETTER_ROUTING_KEY, events, routing};

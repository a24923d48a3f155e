//! Reads and checks the parts of a scenario that every queue broker has.

#[rustfmt::skip] // one row per line
pub(crate) mod program_template;
pub(crate) mod read;
pub(crate) mod swarm;
pub(crate) mod warnings;

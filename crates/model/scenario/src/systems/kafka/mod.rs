//! The parts of a scenario that only a Kafka cluster has.

mod chaos;
mod chaos_operators;
pub(crate) mod dialect;
mod exits;
mod original;
mod program_template;
mod programs;
pub(crate) mod properties;
pub(crate) mod read;
mod swarm;
pub(crate) mod template;
mod used_apis;
mod warnings;

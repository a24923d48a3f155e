//! The scenario format through the public interface.

mod activemq;
mod application_faults;
mod callers;
mod chaos;
mod conditions;
mod content;
mod destination_names;
mod docs;
mod endpoints;
mod errors;
mod events;
mod failures;
mod grammar;
mod groups;
mod input;
mod libraries;
mod no_cluster;
mod original;
mod patterns;
mod programs;
mod properties;
mod rabbitmq;
mod security;
mod semantics;
mod servers;
mod shipped;
mod support;
mod swarm;
mod variants;
mod warnings;

const ORDERS: &str = include_str!("orders.toml");

/// Reads `scenarios/NAME.toml`. With `include_str!`, editing that file would recompile the tests.
#[allow(clippy::disallowed_methods)]
fn read_shipped(name: &str) -> String {
    std::fs::read_to_string(format!("{}/../../../scenarios/{name}.toml", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

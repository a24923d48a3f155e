//! The scenario format through the public interface.

mod activemq;
mod application_faults;
mod callers;
mod chaos;
mod conditions;
mod content;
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
mod programs;
mod properties;
mod rabbitmq;
mod semantics;
mod servers;
mod shipped;
mod swarm;
mod variants;
mod warnings;

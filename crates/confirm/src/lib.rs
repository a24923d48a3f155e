//! Runs a plan against Apache Kafka's own processes, and compares what the services met there with the simulation.
//!
//! The services, their checks and the faults are those of crate `sim`, on real sockets. Brokers, ZooKeeper's members and KRaft's controllers are
//! Java processes, each in a network namespace of its own.

// It starts processes and looks at the real clock.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod answer;
mod compare;
mod disk;
mod error;
#[cfg(test)]
mod fixtures;
mod kafka;
mod machines;
mod namespaces;
mod network;
mod plan;
mod run;
mod simulation;

pub use answer::{Answer, Comparison};
pub use compare::{Row, compare};
pub use error::ConfirmError;
pub use kafka::release::{Kafka, ReleaseError};
pub use kafka::version::check_mode;
pub use namespaces::{MEMORY_FOLDER, go_inside, is_inside, wait_for_parent_exit};
pub use plan::{Obstacle, RealPlan};
pub use run::{Cluster, prepare, run_on_kafka};
pub use simulation::ours;

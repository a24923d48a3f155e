//! Runs a plan against real processes of Apache Kafka, RabbitMQ or ActiveMQ, and compares the services' results with the simulation's.
//!
//! The services, their checks and the faults are those of crate `sim`. In real time they use real sockets, and each node
//! of the cluster is a process in its own network namespace. [`RealPlan::for_original`] is the way in simulated time.

// This crate starts processes and reads the real clock.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod answer;
mod brokers;
mod compare;
mod error;
mod events;
mod installation;
mod machines;
mod outage;
mod plan;
mod real_time;
mod row;
mod run;
mod simulated_time;
mod simulation;
mod startup;
mod system;
#[cfg(test)]
mod testing;

pub use answer::{Answer, Comparison};
pub use brokers::activemq::release::{ActiveMq, ActiveMqError};
pub use brokers::kafka::release::{Kafka, ReleaseError};
pub use brokers::kafka::version::check_mode;
pub use brokers::rabbitmq::release::{RabbitMq, RabbitMqError};
pub use compare::compare;
pub use error::ConfirmError;
pub use installation::Installation;
pub use machines::namespaces::{MEMORY_FOLDER, is_in_namespaces, reexec_in_namespaces, wait_for_parent_exit};
pub use plan::{Obstacle, RealPlan};
pub use row::Row;
pub use run::Cluster;
pub use simulation::simulate;

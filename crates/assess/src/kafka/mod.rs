//! Assesses a Kafka cluster.

mod describe;
mod remedies;
mod trials;

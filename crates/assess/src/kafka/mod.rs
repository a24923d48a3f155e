//! Assesses a Kafka cluster.

mod describe;
mod effective;
mod remedies;
mod text;
mod trials;

//! Assesses a RabbitMQ cluster.

mod describe;
mod remedies;
mod trials;

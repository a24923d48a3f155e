//! Compares simulated RabbitMQ clusters with measurements of real ones.

mod comparison;
mod flow;
mod load;

//! Compares simulated RabbitMQ clusters with measurements of real ones.

mod comparison;
mod faults;
mod flow;
mod load;

//! Counts the work of RabbitMQ's consumers for the tables of results.

pub(super) static READERS: super::Readers = super::queue::consumers(plan::System::RabbitMq);

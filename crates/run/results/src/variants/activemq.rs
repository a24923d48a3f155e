//! Counts the work of ActiveMQ's consumers for the tables of results.

pub(super) static READERS: super::Readers = super::queue::consumers(plan::System::ActiveMq);

//! The tables that only a scenario for Kafka has.

pub mod client;
pub mod groups;
pub mod topic;

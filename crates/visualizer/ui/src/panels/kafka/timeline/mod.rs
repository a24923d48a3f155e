//! The timeline lanes that only Kafka needs. Each function takes the top of its lanes and returns their bottom.

pub mod controllers;
pub mod groups;
pub mod partitions;
pub mod transactions;

//! The layouts that only Kafka needs: partition logs and health, leaders, ISRs, controllers, consumer groups and
//! transactions.

pub(super) mod controllers;
pub(super) mod groups;
pub(super) mod health;
pub(super) mod logs;
pub(super) mod partitions;
pub(super) mod rows;
pub(super) mod subject;
pub(super) mod transactions;

#[cfg(test)]
mod tests;

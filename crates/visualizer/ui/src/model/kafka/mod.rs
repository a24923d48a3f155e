//! The indexes that only Kafka needs: partition logs, leaders, ISRs, controllers, consumer groups and transactions.

pub(super) mod groups;
pub(super) mod history;
mod life;
pub(super) mod transactions;

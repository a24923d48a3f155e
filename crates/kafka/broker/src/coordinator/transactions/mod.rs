//! The coordinator of transactions (KIP-98). Each transactional id belongs to the leader of one partition of `__transaction_state`, which
//! holds how far its producer's transaction has come.
//!
//! [`transaction`] decides, without I/O; [`records`] is a format. [`table`] holds the transactions and writes each step before it counts;
//! [`loading`] reads them again, [`joining`] takes partitions into them, [`ending`] writes markers into those. [`verifying`] is what leaders of
//! partitions ask their coordinator.

pub mod ending;
pub mod joining;
pub mod loading;
pub mod records;
pub mod table;
pub mod transaction;
pub mod verifying;

pub use table::Transactions;

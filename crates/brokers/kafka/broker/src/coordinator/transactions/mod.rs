//! The transaction coordinator (KIP-98). Each transactional id belongs to the leader of one partition of
//! `__transaction_state`, which stores the state of its transaction.
//!
//! [`transaction`] is the state machine, without I/O, and [`records`] its format. [`coordinator`] holds the
//! transactions and writes each transition before it takes effect. [`loading`] reads them back, [`add_partitions`] adds
//! partitions, and [`completion`] writes markers. [`verification`] runs on partition leaders and queries the
//! coordinator.

pub mod add_partitions;
pub mod completion;
pub mod coordinator;
pub mod loading;
pub mod records;
pub mod transaction;
pub mod verification;

pub use coordinator::TransactionCoordinator;

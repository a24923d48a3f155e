//! The share coordinator (KIP-932). The state of each partition of a share group belongs to the leader of one partition
//! of `__share_group_state`.
//!
//! [`state`] makes the decisions, without I/O, and [`records`] is their format in the log. [`coordinator`] loads and
//! writes the state. [`persister`] is the client with which other parts of a broker reach the coordinator.

pub mod coordinator;
pub mod persister;
mod records;
pub mod state;

pub use coordinator::ShareCoordinator;
pub use persister::Persister;
pub use state::{SharePartitionKey, StateBatch, StateUpdate};

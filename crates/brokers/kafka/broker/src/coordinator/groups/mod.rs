//! The group coordinator. Each group belongs to the leader of one partition of `__consumer_offsets`, which stores its
//! members and committed offsets.
//!
//! [`classic`], [`requests`], [`member`], [`offsets`] and [`context`] are the state machine, without I/O. [`records`]
//! and [`protocol`] are formats. [`coordinator`] holds the groups, and [`runtime`] runs their operations and effects.
//! [`loading`], [`store`] and [`timers`] read the log, write it and handle timeouts. [`consumer`] has the groups of the
//! consumer protocol (KIP-848).

pub mod classic;
pub mod consumer;
pub mod context;
pub mod coordinator;
mod history;
pub mod loading;
pub mod member;
pub mod offsets;
pub mod protocol;
pub mod records;
pub mod requests;
pub mod runtime;
mod store;
#[cfg(test)]
mod tests;
pub mod timers;
pub mod transactional;

pub use coordinator::GroupCoordinator;
pub use store::write_offsets;

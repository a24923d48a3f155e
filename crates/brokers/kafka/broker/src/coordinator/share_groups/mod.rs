//! Share groups in the group coordinator (KIP-932): their members, assignments and initialised partitions. They share
//! `__consumer_offsets` and the group ids with the other groups.
//!
//! [`group`] and [`assignor`] make the decisions, without I/O, and [`records`] is their format in the log.
//! [`registry`] holds the loaded groups, [`runtime`] runs heartbeats and sessions, and [`admin`] resets and deletes.

pub mod admin;
mod assignor;
pub mod group;
pub mod records;
pub mod registry;
pub mod runtime;
#[cfg(test)]
mod tests;

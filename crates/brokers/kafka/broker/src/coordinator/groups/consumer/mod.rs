//! Groups of the consumer protocol (KIP-848), in which the coordinator computes a target assignment and moves each
//! member towards it in that member's own heartbeats.
//!
//! [`group`], [`member`], [`heartbeat`], [`target`] and [`commits`] are the state machine, without I/O. [`migration`]
//! converts groups, and [`classic_members`] serves members of the classic protocol. [`records`] is the format in
//! `__consumer_offsets`, [`loading`] reads it, and [`writer`] writes it, while responses are [`pending`].

pub mod classic_members;
pub mod commits;
pub mod config;
pub mod group;
pub mod heartbeat;
pub mod loading;
pub mod member;
pub mod migration;
pub mod pending;
pub mod records;
pub mod target;
#[cfg(test)]
mod tests;
pub mod writer;

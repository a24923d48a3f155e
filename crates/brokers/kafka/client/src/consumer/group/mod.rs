//! The client side of consumer groups.
//!
//! [`membership`] is the state machine of the classic protocol, [`consumer_membership`] that of the consumer protocol
//! (KIP-848), and [`member`] holds one of them. [`protocol`], [`consumer_heartbeat`] and [`offsets`] build and parse
//! Kafka's messages. [`coordinator`] is the member's background task, while [`rebalance`] and [`commits`] run inside the
//! application's calls. A classic group's leader computes assignments with the crate [`assignor`].

mod commits;
mod consumer_heartbeat;
mod consumer_membership;
mod control;
mod coordinator;
mod member;
mod membership;
mod offsets;
mod pattern;
mod protocol;
mod rebalance;

pub(super) use self::coordinator::Group;
pub use self::offsets::CommitOffset;
pub(super) use self::pattern::Pattern;
pub use self::rebalance::Polled;

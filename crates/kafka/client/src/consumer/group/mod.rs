//! The client side of consumer groups (the classic protocol).
//!
//! [`membership`] is the state machine. [`protocol`] and [`offsets`] build and parse Kafka's messages. [`coordinator`]
//! is the member's background task, while [`rebalance`] and [`commits`] run inside the application's calls. The leader
//! computes assignments with the crate [`assignor`].

mod commits;
mod control;
mod coordinator;
mod membership;
mod offsets;
mod pattern;
mod protocol;
mod rebalance;

pub(super) use self::coordinator::Group;
pub use self::offsets::CommitOffset;
pub(super) use self::pattern::Pattern;
pub use self::rebalance::Polled;

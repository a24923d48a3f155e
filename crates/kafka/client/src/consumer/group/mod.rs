//! The consumer's side of consumer groups (the classic protocol).
//!
//! [`assignor`] and [`membership`] decide; [`protocol`] and [`offsets`] translate to and from Kafka's messages; [`coordinator`] is the member's own
//! task; [`rebalance`] and [`commits`] are what the application does inside its calls.

mod commits;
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

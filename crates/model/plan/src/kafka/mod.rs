//! The parts of a plan that only a Kafka cluster has.

mod allowances;
mod apis;
mod bounds;
mod broker_settings;
mod buggify;
mod catalogue;
mod client_settings;
mod events;
mod flaws;
mod functions;
mod group_settings;
pub mod groups;
mod library;
mod marks;
mod operator;
pub mod profile;
mod releases;
mod selectors;
pub(crate) mod shortcuts;
mod signatures;
mod terms;
pub(crate) mod unsupported;
mod write;

pub use self::allowances::ALLOWANCES;
pub use self::apis::APIS;
pub use self::buggify::BUGGIFY;
pub(crate) use self::catalogue::CATALOGUE;
pub use self::flaws::{FLAWS, flaw};
pub use self::functions::FUNCTIONS;
pub use self::groups::{CommitOffset, ConsumerOptions, Group};
pub use self::library::ClientLibrary;
pub use self::marks::MARKS;
pub use self::selectors::SELECTORS;

/// The key in `[chaos] weights` that stands for any fault that changes the members of a consumer group.
pub const REBALANCE: &str = "rebalance";

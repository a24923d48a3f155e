//! The parts of a plan that only a Kafka cluster has.

mod allowances;
mod apis;
mod bounds;
mod buggify;
mod catalogue;
mod events;
mod flaws;
mod functions;
mod groups;
pub(crate) mod keys;
mod lookup;
mod marks;
mod operator;
pub mod profile;
mod releases;
mod selectors;
mod signatures;
mod terms;
mod write;

pub use self::allowances::ALLOWANCES;
pub use self::apis::APIS;
pub use self::buggify::BUGGIFY;
pub(crate) use self::catalogue::CATALOGUE;
pub use self::flaws::{FLAWS, flaw};
pub use self::functions::FUNCTIONS;
pub use self::lookup::{all_settings, setting};
pub use self::marks::MARKS;
pub use self::selectors::SELECTORS;

/// The key in `[chaos] weights` that stands for any fault that changes the members of a consumer group.
pub const REBALANCE: &str = "rebalance";

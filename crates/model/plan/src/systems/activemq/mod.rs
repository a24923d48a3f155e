//! The parts of a plan that only an ActiveMQ cluster has.

mod allowances;
mod buggify;
mod catalogue;
pub mod events;
mod keys;
mod oracles;
mod routes;
mod selectors;
mod terms;
mod write;

pub(crate) use self::catalogue::CATALOGUE;
use crate::{Duration, Plan};

/// The node with the store that ActiveMQ's brokers share.
pub const STORE_NODE: &str = "store-1";
/// The selector for [`STORE_NODE`].
pub const STORE: &str = "store";

/// The longest interval at which a standby tries the lock.
pub fn lock_interval(plan: &Plan) -> Duration {
    let interval = |id| plan.machines().broker_config(id).duration("lockAcquireSleepInterval");
    (1..=plan.machines().brokers).map(interval).max().unwrap_or_default()
}

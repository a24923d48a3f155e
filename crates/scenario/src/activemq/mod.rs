//! The parts of a scenario that only an ActiveMQ cluster has.

pub(crate) mod apis;
mod catalogue;
pub(crate) mod chaos;
mod clients;
pub(crate) mod equivalents;
mod events;
pub(crate) mod faults;
pub(crate) mod grammar;
mod message_selector;
mod oracles;
pub(crate) mod read;
pub(crate) mod settings;
mod subscriptions;
pub(crate) mod swarm;
mod template;
mod terms;
pub(crate) mod warnings;
pub(crate) mod write;

pub(crate) use self::catalogue::CATALOGUE;
pub use self::clients::{ClientKind, Receiver, RedeliveryPolicy};
pub use self::message_selector::MessageSelector;
pub use self::subscriptions::{Source, Subscription};
pub(crate) use self::template::template;
use crate::{Duration, Plan};

/// The queue for ActiveMQ's dead letters. Every plan for ActiveMQ has it.
pub const DEAD_LETTER_QUEUE: &str = "ActiveMQ.DLQ";
/// The node with the store that ActiveMQ's brokers share.
pub const STORE_NODE: &str = "store-1";
/// The selector for [`STORE_NODE`].
pub(crate) const STORE: &str = "store";

/// The version that the brokers behave like.
const VERSION: &str = "6.3";
/// The time for which the store keeps the lock of a broker that it cannot reach.
const LEASE: Duration = Duration::from_secs(90);

/// The longest interval at which a standby tries the lock.
fn lock_interval(plan: &Plan) -> Duration {
    let interval = |id| plan.cluster.broker_config(id).duration("lockAcquireSleepInterval");
    (1..=plan.cluster.brokers).map(interval).max().unwrap_or_default()
}

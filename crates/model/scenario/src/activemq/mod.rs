//! The parts of a scenario that only an ActiveMQ cluster has.

pub(crate) mod apis;
pub(crate) mod chaos;
pub(crate) mod dialect;
mod equivalents;
pub(crate) mod faults;
pub(crate) mod grammar;
mod program_template;
pub(crate) mod read;
pub(crate) mod swarm;
mod template;
pub(crate) mod warnings;

pub(crate) use plan::activemq::{
    DEAD_LETTER_QUEUE, STORE, STORE_NODE, VERSION, events, lock_interval, settings, subscriptions,
};

use crate::Duration;

/// The time for which the store keeps the lock of a broker that it cannot reach.
const LEASE: Duration = Duration::from_secs(90);

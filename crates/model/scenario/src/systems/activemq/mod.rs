//! The parts of a scenario that only an ActiveMQ cluster has.

pub(crate) mod apis;
pub(crate) mod chaos;
pub(crate) mod dialect;
mod equivalents;
pub(crate) mod faults;
mod program_template;
pub(crate) mod read;
pub(crate) mod swarm;
mod template;
pub(crate) mod warnings;

use plan::Duration;

/// The time for which the store keeps the lock of a broker that it cannot reach.
const LEASE: Duration = Duration::from_secs(90);

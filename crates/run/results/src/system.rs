//! Defines how results store the kind of their broker.

use plan::System;

pub use crate::rabbitmq::QueueFlag;

/// The name that stored results have in place of a system's if their plan has no cluster.
pub(crate) const NO_SYSTEM: &str = "none";

/// The name under which results store the kind of their cluster.
pub fn stored_name(system: Option<System>) -> &'static str {
    system.map_or(NO_SYSTEM, System::name)
}

//! Warns about input that ActiveMQ accepts, but that probably does not do what its author expects.

mod faults;
mod services;
mod settings;
mod throughput;

pub(crate) use self::faults::check as check_faults;
use plan::Plan;

use crate::lint::warnings::Warnings;

/// Adds the warnings about the cluster, its queues and its services.
pub(crate) fn check_settings(plan: &Plan, warnings: &mut Warnings<'_>) {
    settings::check(plan, warnings);
    services::check(plan, warnings);
    throughput::check(plan, warnings);
}

//! Warns about Kafka settings that cannot work in the scenario's cluster, and about faults that have no effect on it.

mod capacity;
mod ensemble;
mod faults;
mod groups;
mod libraries;
mod outages;
mod sasl;
mod topics;
mod unapplied;

use plan::{Fault, Plan, Problem};

use crate::lint::warnings::Warnings;

/// Adds the warnings about the settings of the cluster, its topics and its clients.
pub(crate) fn check_settings(plan: &Plan, warnings: &mut Warnings<'_>) {
    unapplied::check(plan, warnings);
    capacity::check(plan, warnings);
    ensemble::check(plan, warnings);
    topics::check_min_insync(plan, warnings);
    topics::check_record_sizes(plan, warnings);
    groups::check(plan, warnings);
    libraries::check(plan, warnings);
    sasl::check(plan, warnings);
}

/// Adds the warnings about faults.
pub(crate) fn check_faults(plan: &Plan, warnings: &mut Warnings<'_>) {
    // An optional fault is allowed to have no effect, as drawn faults often do.
    for fault in plan.faults.iter().filter(|fault| !fault.optional) {
        if let Some(message) = faults::too_short(plan, fault) {
            warnings.add(&[format!("fault.{}", fault.id)], Problem::new(message));
        }
        if let Some(problem) = faults::unfinished_roll(plan, fault) {
            warnings.add_unapplied(&[format!("fault.{}", fault.id)], problem);
        }
        if let Some(problem) = problem(plan, fault) {
            warnings.add(&[format!("fault.{}", fault.id)], problem);
        }
    }
    // A scenario that expects a violation provokes it on purpose.
    if plan.expect.violation.is_empty() {
        outages::check(plan, warnings);
    }
}

fn problem(plan: &Plan, fault: &Fault) -> Option<Problem> {
    let problems = [faults::topic_auto_created, faults::no_partitions_added, faults::missing_log_dir];
    problems.iter().find_map(|problem| problem(plan, fault))
}

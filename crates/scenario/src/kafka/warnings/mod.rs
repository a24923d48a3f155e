//! Warns about Kafka settings that cannot work in the scenario's cluster, and about faults that have no effect on it.

mod capacity;
mod ensemble;
mod faults;
mod groups;
mod outages;
mod topics;
mod unapplied;

use crate::warnings::Found;
use crate::{Fault, Plan, Problem};

/// Adds the warnings about the settings of the cluster, its topics and its clients.
pub(crate) fn check_settings(plan: &Plan, found: &mut Found<'_>) {
    unapplied::check(plan, found);
    capacity::check(plan, found);
    ensemble::check(plan, found);
    topics::check_min_insync(plan, found);
    topics::check_record_sizes(plan, found);
    groups::check(plan, found);
}

/// Adds the warnings about faults.
pub(crate) fn check_faults(plan: &Plan, found: &mut Found<'_>) {
    // A fault that may be left out may be inert as well: drawn ones often are.
    for fault in plan.faults.iter().filter(|fault| !fault.optional) {
        if let Some(message) = faults::inert(plan, fault) {
            found.add(&[format!("fault.{}", fault.id)], Problem::new(message));
        }
        if let Some(problem) = problem(plan, fault) {
            found.add(&[format!("fault.{}", fault.id)], problem);
        }
    }
    // A scenario that is written to show a violation means what provokes it.
    if plan.expect.violation.is_empty() {
        outages::check(plan, found);
    }
}

fn problem(plan: &Plan, fault: &Fault) -> Option<Problem> {
    let problems = [faults::created_before, faults::adds_none, faults::lacks_directory, faults::drifts_too_much];
    problems.iter().find_map(|problem| problem(plan, fault))
}

/// Where a setting of the cluster stands, or would stand.
fn cluster_setting(name: &str) -> Vec<String> {
    vec![format!("cluster.config.{name}"), "cluster.config".into(), "cluster".into()]
}

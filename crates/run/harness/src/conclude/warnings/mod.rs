//! Finds the warnings of a finished run, on any kind of broker. A warning does not change the verdict.
//!
//! Each kind of warning is a function in `CHECKS`.

mod bursts;
mod callers;
mod chaos;
mod failures;
mod rate;
mod retry_order;
mod shared_readers;
mod steps;

use outcome::Warning;
use plan::Plan;

pub use self::chaos::of_empty_chaos;
use super::{Recording, Subject};

/// Finds one kind of warning.
type Check = fn(&Plan, Subject<'_>, &Recording) -> Vec<Warning>;

const CHECKS: &[Check] = &[
    // Settle was longer than planned.
    |plan, _, recording| recording.settle.warnings(plan),
    // A burst was not sent completely.
    bursts::check,
    // The cluster's own, such as records without a key.
    |plan, subject, recording| subject.reporter.warnings(plan, recording),
    // A caller had too many open requests.
    callers::check,
    // Those of the folds, such as two subscriptions with one name.
    |_, _, recording| recording.results.folds.warnings.clone(),
    // Retries have changed the order of records.
    retry_order::check,
    // Different services share a group or a queue.
    shared_readers::check,
    // A record of `fails` did not reach its consumer.
    failures::check,
    // No fault that `[chaos]` drew hit anything.
    chaos::check,
    // A producer was slower than its `rate` without a fault.
    rate::check,
    // An optional fault waits for a step that its service does not have.
    steps::check,
    // Those of the components, such as requests that a stub refused.
    |_, _, recording| recording.components.warnings.clone(),
];

/// Returns all warnings. A run that ended early has none, since they would only repeat its error.
pub fn find(plan: &Plan, subject: Subject<'_>, recording: &Recording) -> Vec<Warning> {
    if recording.setup_error.is_some() || recording.abort.is_some() {
        return Vec::new();
    }
    CHECKS.iter().flat_map(|check| check(plan, subject, recording)).collect()
}

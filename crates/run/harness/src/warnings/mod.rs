//! Finds the warnings of a finished run, on any kind of broker. A warning does not change the verdict.
//!
//! Each kind of warning is a function in `CHECKS`.

mod bursts;
mod chaos;
mod failures;
mod rate;
mod retry_order;
mod shared_readers;
mod steps;
mod stubs;
mod unobserved;

pub(crate) use self::chaos::is_drawn;
pub use self::chaos::of_empty_chaos;
use crate::phases::RunData;
use crate::run_state::RunContext;

/// A fact about a finished run that limits the meaning of its verdict.
#[derive(Clone)]
pub struct Warning {
    /// `KIND/SUBJECT`, without figures that depend on the seed.
    pub signature: String,
    /// The fact and its remedy.
    pub message: String,
}

impl Warning {
    /// Creates a warning of one kind about one service, topic or queue.
    pub fn new(kind: &str, subject: &str, message: String) -> Warning {
        Warning { signature: format!("{kind}/{subject}"), message }
    }
}

/// Finds one kind of warning, from the judge's results or from the state that the services have left.
type Check = fn(&RunContext, &RunData) -> Vec<Warning>;

const CHECKS: &[Check] = &[
    // Settle was longer than planned.
    crate::recovery::settle::warn_of_extension,
    // A burst was not sent completely.
    bursts::check,
    // The components' own, such as records without a key.
    |run, run_data| run.components.iter().flat_map(|component| component.warnings(&run.plan, run_data)).collect(),
    // Those of the folds, such as two subscriptions with one name.
    |_, run_data| run_data.results.folds.warnings.clone(),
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
    // A flow counts requests that a stub refused.
    stubs::check,
    // A program used a port of an original that is not observed.
    unobserved::check,
];

/// Returns all warnings. A run that ended early has none, since they would only repeat its error.
pub(crate) fn find(run: &RunContext, run_data: &RunData) -> Vec<Warning> {
    if run_data.setup_error.is_some() || run_data.program_failure.is_some() {
        return Vec::new();
    }
    CHECKS.iter().flat_map(|check| check(run, run_data)).collect()
}

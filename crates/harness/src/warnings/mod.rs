//! Finds the warnings of a finished run, on any kind of broker. A warning does not change the verdict.
//!
//! Each kind of warning is a function in [`CHECKS`].

mod bursts;
mod chaos;
mod failures;
mod keys;
mod rate;
mod shared_readers;
mod stubs;

use scenario::Plan;
use serde::{Deserialize, Serialize};

use crate::phases::RunData;
use crate::run_state::RunState;

/// A fact about a finished run that limits the meaning of its verdict.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RunWarning {
    /// The key by which a sweep counts equal warnings: `KIND/SUBJECT`, without figures that depend on the seed.
    pub signature: String,
    /// The fact and its remedy.
    pub message: String,
}

impl RunWarning {
    pub(crate) fn new(kind: &str, subject: &str, message: String) -> RunWarning {
        RunWarning { signature: format!("{kind}/{subject}"), message }
    }
}

/// Finds one kind of warning, from the judge's results or from the state that the services have left.
type Check = fn(&Plan, &RunData, &RunState) -> Vec<RunWarning>;

const CHECKS: &[Check] = &[
    // A burst was not sent completely.
    bursts::check,
    // Records lack a key, or lose the order of their key.
    keys::check,
    // Different services share a group or a queue.
    shared_readers::check,
    // A record of `fails` did not reach its consumer.
    failures::check,
    // No fault that `[chaos]` drew hit anything.
    chaos::check,
    // A producer was slower than its `rate` without a fault.
    rate::check,
    // A flow counts requests that a stub refused.
    stubs::check,
];

/// Returns all warnings. A run that ended early has none, since they would only repeat its error.
pub(crate) fn find(plan: &Plan, run_data: &RunData, state: &RunState) -> Vec<RunWarning> {
    if run_data.setup_error.is_some() || run_data.program_failure.is_some() {
        return Vec::new();
    }
    CHECKS.iter().flat_map(|check| check(plan, run_data, state)).collect()
}

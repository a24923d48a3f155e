//! Prepares the original broker of a plan, which may take a simulation of its own.

use original::{NewOriginal, Prepared};
use outcome::Verdict;
use plan::Plan;

use crate::retry::repeat;
use crate::simulated::simulate;
use crate::{Outcome, RunError, RunRequest};

/// Checks that the plan's original broker can run it, and fills the cache for that release. Every run does this too, so
/// a caller needs it only to get the errors early, or before it starts several runs at once. Returns the version with
/// which the run begins, or `None` for a plan on the built-in brokers.
///
/// # Errors
/// [`RunError::Program`] if the release or its runtime is missing, or does not fit the plan.
pub fn prepare_original(plan: &Plan) -> Result<Option<String>, RunError> {
    Ok(prepare(plan)?.map(|prepared| prepared.version))
}

/// `None` for a plan on the built-in brokers.
pub(crate) fn prepare(plan: &Plan) -> Result<Option<Prepared>, RunError> {
    original::prepare(plan, &train).map_err(RunError::Program)
}

/// Runs a plan that only exercises a release.
fn train(plan: &Plan, new: NewOriginal) -> Result<(), String> {
    let request = RunRequest::default();
    let simulated = repeat(|retries| simulate(plan, &request, Some(&new), retries));
    let record = Outcome::conclude(plan, &request, simulated.map_err(|error| error.to_string())?.0.recording).record;
    let error = record.checks.decisive().filter(|_| record.verdict == Verdict::Error);
    error.map_or(Ok(()), |check| Err(check.reason.clone()))
}

//! The common forms of a [`RunRequest`], as functions.

use harness::options::{Extras, RunOptions};
use harness::services::user::UserServices;
use outcome::{Measures, Outcome};
use plan::Plan;
use program_harness::Cache;
use trace::EventSink;

use crate::{DetailedOutcome, RunError, RunRequest, RunWarning};

/// Runs a plan in a simulated world.
///
/// # Errors
/// [`RunError`] if the runner itself fails. Misbehaviour of the cluster is reported in the verdict.
pub fn run_plan(plan: &Plan, options: &RunOptions) -> Result<Outcome, RunError> {
    Ok(RunRequest::new(plan, options).run()?.outcome)
}

/// Runs a plan with user services in place of some of its producers and consumers.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_with(plan: &Plan, options: &RunOptions, user_services: &UserServices) -> Result<Outcome, RunError> {
    Ok(run_plan_with_warnings(plan, options, user_services)?.0)
}

/// Like [`run_plan_with`], and also returns the run's warnings.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_with_warnings(
    plan: &Plan,
    options: &RunOptions,
    user_services: &UserServices,
) -> Result<(Outcome, Vec<RunWarning>), RunError> {
    let DetailedOutcome { outcome, warnings, .. } =
        RunRequest { user_services: user_services.clone(), ..RunRequest::new(plan, options) }.run()?;
    Ok((outcome, warnings))
}

/// Like [`run_plan`], and measures the run for a comparison with other systems. Measuring does not change the run.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_measured(plan: &Plan, options: &RunOptions) -> Result<(Outcome, Measures), RunError> {
    let DetailedOutcome { outcome, measures, .. } = run_plan_detailed(plan, options, true)?;
    Ok((outcome, measures.expect("the run has a meter")))
}

/// Like [`run_plan`] or, with `is_measured`, [`run_plan_measured`], and also returns the output of the plan's programs.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_detailed(plan: &Plan, options: &RunOptions, is_measured: bool) -> Result<DetailedOutcome, RunError> {
    run_plan_with_extras(plan, options, Extras { measures: is_measured, ..Extras::default() })
}

/// Like [`run_plan_detailed`], with the results that `extras` selects.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_with_extras(plan: &Plan, options: &RunOptions, extras: Extras) -> Result<DetailedOutcome, RunError> {
    run_plan_streamed(plan, options, extras, None)
}

/// Like [`run_plan_with_extras`]. With a `sink`, the kept events are sent there while the run goes on, and
/// [`Outcome::events`] is empty.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_streamed(
    plan: &Plan,
    options: &RunOptions,
    extras: Extras,
    sink: Option<EventSink>,
) -> Result<DetailedOutcome, RunError> {
    RunRequest { extras, sink, ..RunRequest::new(plan, options) }.run()
}

/// Like [`run_plan_streamed`]. With a `cache`, the result is valid only unless its usage reports a mismatch.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_cached(
    plan: &Plan,
    options: &RunOptions,
    extras: Extras,
    sink: Option<EventSink>,
    cache: Option<&Cache>,
) -> Result<DetailedOutcome, RunError> {
    RunRequest { extras, sink, cache: cache.cloned(), ..RunRequest::new(plan, options) }.run()
}

//! Deprecated names of renamed items, kept so that existing programs compile.

use std::path::Path;

use scenario::Plan;

use crate::{CheckFn, ExternalNodeFn, Outcome, RunError, RunOptions, ServiceFn, UserServices, run_plan_on_sockets};

/// Deprecated name of [`ServiceFn`].
#[deprecated(since = "0.3.0", note = "renamed to `ServiceFn`")]
pub type Body = ServiceFn;

/// Deprecated name of [`UserServices`].
#[deprecated(since = "0.3.0", note = "renamed to `UserServices`")]
pub type Guests = UserServices;

/// Deprecated name of [`CheckFn`].
#[deprecated(since = "0.3.0", note = "renamed to `CheckFn`")]
pub type Judgement = CheckFn;

/// Deprecated name of [`ExternalNodeFn`].
#[deprecated(since = "0.3.0", note = "renamed to `ExternalNodeFn`")]
pub type Machine = ExternalNodeFn;

/// Deprecated name of [`run_plan_on_sockets`].
///
/// # Errors
/// As [`run_plan_on_sockets`].
#[deprecated(since = "0.3.0", note = "renamed to `run_plan_on_sockets`")]
pub fn run_plan_really(plan: &Plan, options: &RunOptions, data: &Path) -> Result<Outcome, RunError> {
    run_plan_on_sockets(plan, options, data)
}

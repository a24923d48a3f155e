//! Deprecated names of renamed items, kept so that existing programs compile.

use std::process::ExitStatus;

use scenario::Plan;
use sim::Outcome;

use crate::{ConfirmError, is_in_namespaces, reexec_in_namespaces, simulate};

/// Deprecated name of [`simulate`].
#[deprecated(since = "0.3.0", note = "renamed to `simulate`")]
pub fn ours(plan: &mut Plan) -> Result<Outcome, ConfirmError> {
    simulate(plan)
}

/// Deprecated name of [`is_in_namespaces`].
#[deprecated(since = "0.3.0", note = "renamed to `is_in_namespaces`")]
pub fn is_inside() -> bool {
    is_in_namespaces()
}

/// Deprecated name of [`reexec_in_namespaces`].
#[deprecated(since = "0.3.0", note = "renamed to `reexec_in_namespaces`")]
pub fn go_inside() -> Result<ExitStatus, ConfirmError> {
    reexec_in_namespaces()
}

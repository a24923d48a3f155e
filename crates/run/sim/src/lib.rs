//! Runs a plan: builds the world, starts the cluster and its services, injects faults and decides the verdict.
//!
//! [`run`] is the entry point, and [`RunRequest`] has its options. A plan determines its simulated run bit for bit, and the outcome's
//! fingerprint proves it. [`World::Real`] runs the same code on real sockets and files.
//!
//! This crate chooses a plan's components. `odradek-harness` and each broker's harness do the work.

mod assemble;
mod error;
mod on_original;
mod on_sockets;
mod outcome;
mod real;
mod reference;
mod request;
mod retry;
mod simulated;
mod story;
#[cfg(test)]
mod tests;

/// The loop that repeats a run, for callers that have reasons of their own.
pub mod retries {
    pub use crate::retry::{Attempt, Retry, add_loops, in_force, repeat};
    pub use crate::simulated::attempt;
}

pub use self::outcome::{Outcome, hide_secrets};
pub use assemble::first_mark;
pub use error::RunError;
pub use on_original::prepare_original;
pub use real::{Skipped, for_external_nodes, for_kafka, for_real, without_faults};
pub use reference::References;
pub use request::{NewExternalNodes, RunRequest, World};
pub use story::story;

/// Runs a plan.
///
/// # Errors
/// If the runner itself fails, or the world cannot run the plan; see [`for_real`] and [`for_external_nodes`]. Misbehaviour of the
/// cluster is reported in the verdict.
pub fn run(plan: &plan::Plan, mut request: RunRequest) -> Result<Outcome, RunError> {
    match std::mem::take(&mut request.world) {
        World::Simulated => Ok(retry::repeat(|retries| simulated::attempt(plan, &request, retries))?.0),
        World::Real { data, external } => on_sockets::run(plan, &request, data, external),
    }
}

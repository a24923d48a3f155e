//! Runs a plan: builds the world, starts the cluster and its services, injects faults and decides the verdict.
//!
//! [`run_plan`] is the simplest entry point, and [`RunRequest`] has all options. A plan determines its run bit for bit, and the outcome's fingerprint proves
//! it. [`run_plan_on_sockets`] runs the same code on real sockets and files.
//!
//! This crate has the entry points, and chooses a plan's components. `odradek-harness` and each broker's harness do the work.

mod assemble;
mod on_original;
mod on_sockets;
mod real;
mod reference;
mod retry;
mod run;
mod shortcuts;
mod story;
#[cfg(test)]
mod tests;
mod warning;

/// Defects that tests add to a run, to prove that its verdict reports them.
pub mod sabotage {
    pub use harness::phases::sabotage::{DROP_RECORDS, HANG_CONSUMERS, SILENCE_PRODUCERS};
}

/// The tapes and checkpoints with which runs skip the work of their programs.
pub mod cache {
    pub use program_harness::{Cache, CacheUsage, Root};

    pub use crate::shortcuts::run_plan_cached;
}

/// The loop that repeats a run, for callers that have reasons of their own.
pub mod retries {
    pub use crate::retry::{Attempt, Retry, repeat};
}

pub use assemble::{first_mark, tables};
pub use on_original::prepare_original;
pub use on_sockets::{run_plan_on, run_plan_on_sockets, run_plan_on_sockets_streamed, run_plan_on_sockets_with_story};
pub use real::{Skipped, for_external_nodes, for_kafka, for_real, without_faults};
pub use reference::References;
pub use run::{DetailedOutcome, RunError, RunRequest, hide_secrets};
pub use shortcuts::{
    run_plan, run_plan_detailed, run_plan_measured, run_plan_streamed, run_plan_with, run_plan_with_extras,
    run_plan_with_warnings,
};
pub use story::{story, typed_story};
pub use warning::RunWarning;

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
#[doc(hidden)]
pub mod sabotage {
    pub use harness::phases::sabotage::{DROP_RECORDS, HANG_CONSUMERS, SILENCE_PRODUCERS};
}

/// The tapes and checkpoints with which runs skip the work of their programs.
#[doc(hidden)]
pub mod cache {
    pub use program_harness::{Cache, CacheUsage, Root};

    pub use crate::shortcuts::run_plan_cached;
}

/// The loop that repeats a run, for callers that have reasons of their own.
#[doc(hidden)]
pub mod retries {
    pub use crate::retry::{Attempt, Retry, repeat};
}

pub use assemble::{first_mark, tables};
#[doc(hidden)]
pub use flows::inventory::Inventory;
pub use harness::component::ExternalNodeFn;
#[cfg(madsim)]
pub use harness::context::user_process::{report_service_error, service_bootstrap, wait_for_sigterm};
pub use harness::coverage::{Coverage, ReachedState};
pub use harness::judge::initial_state;
pub use harness::options::{Extras, RunOptions};
pub use harness::progress::Progress;
pub use harness::services::user::{Broken, Check, CheckFn, Fact, ObserverFn, ServiceFn, UserServices};
pub use kafka_harness::settings;
pub use on_original::prepare_original;
pub use on_sockets::{run_plan_on, run_plan_on_sockets, run_plan_on_sockets_streamed, run_plan_on_sockets_with_story};
pub use oracle::Fate;
pub use outcome::{
    Activity, CallerRecord, CheckKind, CheckRecord, CheckResult, Checks, Conclusion, ErrorRecord, ExemptionRecord,
    FateRecord, FlowRecord, GroupRecord, Measures, OriginalRecord, Outcome, Percentiles, Records, RunRecord,
    ServiceRow, Verdict, ViolationRecord,
};
pub use program_harness::{NodeOutput, OutputLine, ProgramLog, ProgramWarning};
#[doc(hidden)]
pub use program_harness::{inherited_variables, path_state, remove_folders_and_exit};
pub use real::{Skipped, for_external_nodes, for_kafka, for_real, without_faults};
#[doc(hidden)]
pub use reference::References;
pub use run::{DetailedOutcome, RunError, RunRequest, hide_secrets};
pub use scenario::Terms;
pub use shortcuts::{
    run_plan, run_plan_detailed, run_plan_measured, run_plan_streamed, run_plan_with, run_plan_with_extras,
    run_plan_with_warnings,
};
pub use steps::{Occurrence, Role as StepRole, StepKind};
pub use story::{story, typed_story};
pub use warning::RunWarning;

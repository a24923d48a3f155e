//! Runs a plan: builds the world, starts the cluster and its services, injects faults and decides the verdict.
//!
//! [`run_plan`] is the main entry point. A plan determines its run bit for bit, and the outcome's fingerprint proves
//! it. [`run_plan_on_sockets`] runs the same code on real sockets and files.
//!
//! This crate has the entry points, and chooses a plan's components. `odradek-harness` and each broker's harness do the work.

mod assemble;
mod compat;
mod on_original;
mod real;
mod run;
mod story;
#[cfg(test)]
mod tests;
mod warning;

/// Defects that tests add to a run, to prove that its verdict reports them.
#[doc(hidden)]
pub mod sabotage {
    pub use harness::sabotage::{DROP_RECORDS, HANG_CONSUMERS, SILENCE_PRODUCERS};
}

/// The tapes and checkpoints with which runs skip the work of their programs.
#[doc(hidden)]
pub mod cache {
    pub use harness::program::{Cache, CacheUsage, Root};

    pub use crate::run::run_plan_cached;
}

pub use assemble::{first_mark, tables};
#[allow(deprecated)]
pub use compat::{Body, Guests, Judgement, Machine, run_plan_really};
pub use harness::caller::CallerRecord;
pub use harness::checks::{CheckKind, CheckRecord, CheckResult, Checks, Conclusion};
pub use harness::component::ExternalNodeFn;
pub use harness::coverage::{Coverage, ReachedState};
pub use harness::flows::FlowRecord;
#[doc(hidden)]
pub use harness::flows::inventory::Inventory;
pub use harness::judge::initial_state;
pub use harness::measures::Measures;
pub use harness::options::{Extras, RunOptions};
pub use harness::outcome::{
    ErrorRecord, FateRecord, GroupRecord, OriginalRecord, Outcome, Percentiles, Records, RunRecord, Verdict,
    ViolationRecord,
};
pub use harness::program::steps::{Occurrence, Role as StepRole, StepKind};
pub use harness::program::{NodeOutput, OutputLine, ProgramLog, ProgramWarning};
#[doc(hidden)]
pub use harness::program::{inherited_variables, path_state, remove_folders_and_exit};
pub use harness::progress::Progress;
pub use harness::service_rows::{Activity, ServiceRow};
#[cfg(madsim)]
pub use harness::user_process::{report_service_error, service_bootstrap, wait_for_sigterm};
pub use harness::user_services::{Broken, Check, CheckFn, Fact, ObserverFn, ServiceFn, UserServices};
pub use kafka_harness::settings;
pub use on_original::prepare_original;
pub use oracle::Fate;
pub use real::{Skipped, for_external_nodes, for_kafka, for_real, without_faults};
pub use run::{
    DetailedOutcome, RunError, hide_secrets, run_plan, run_plan_detailed, run_plan_measured, run_plan_on,
    run_plan_on_sockets, run_plan_on_sockets_streamed, run_plan_streamed, run_plan_with, run_plan_with_extras,
    run_plan_with_warnings,
};
pub use scenario::Terms;
pub use story::story;
pub use warning::RunWarning;

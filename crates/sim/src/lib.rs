//! Runs a plan: builds the world, starts the cluster and its services, injects faults and decides the verdict.
//!
//! [`run_plan`] is the main entry point. A plan determines its run bit for bit, and the outcome's fingerprint proves
//! it. [`run_plan_on_sockets`] runs the same code on real sockets and files.

mod activemq;
mod assemble;
mod compat;
mod conclude;
mod coverage;
mod event_counts;
mod excuses;
mod expectation;
mod failing;
mod fates;
mod faults;
mod flows;
mod history;
mod judge;
mod kafka;
mod load;
mod measures;
mod options;
mod outcome;
mod phases;
mod program;
mod progress;
mod queue;
mod rabbitmq;
mod real;
mod reason;
mod relevance;
mod run;
mod run_state;
#[doc(hidden)]
pub mod sabotage;
mod send_schedule;
mod service_rows;
mod shutdown;
mod story;
mod supervisor;
mod system;
mod tables;
mod takeovers;
mod triggers;
mod unacknowledged;
#[cfg(madsim)]
mod user_process;
mod user_services;
mod vacuity;
mod verdict;
mod view;
mod warnings;

#[allow(deprecated)]
pub use compat::{Body, Guests, Judgement, Machine, run_plan_really};
pub use coverage::{Coverage, ReachedState};
pub use kafka::marks::first_mark;
pub use kafka::settings;
pub use measures::Measures;
pub use options::{Extras, RunOptions};
pub use oracle::Fate;
pub use outcome::{
    ErrorRecord, FateRecord, GroupRecord, Outcome, Percentiles, Records, RunRecord, Verdict, ViolationRecord,
};
pub use program::{NodeOutput, OutputLine, ProgramLog, ProgramWarning};
pub use progress::Progress;
pub use real::{Skipped, for_external_nodes, for_kafka, for_real, without_faults};
pub use run::{
    DetailedOutcome, RunError, run_plan, run_plan_detailed, run_plan_measured, run_plan_on, run_plan_on_sockets,
    run_plan_on_sockets_streamed, run_plan_streamed, run_plan_with, run_plan_with_extras, run_plan_with_warnings,
};
pub use scenario::Terms;
pub use service_rows::{Activity, ServiceRow};
pub use story::{initial_state, story};
pub use system::ExternalNodeFn;
pub use tables::tables;
#[cfg(madsim)]
pub use user_process::{report_service_error, service_bootstrap, wait_for_sigterm};
pub use user_services::{Broken, Check, CheckFn, Fact, ObserverFn, ServiceFn, UserServices};
pub use warnings::RunWarning;

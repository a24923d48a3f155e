//! Runs a plan: builds the world, injects faults, drives services, feeds oracles, judges.
//!
//! [`run_plan`] is the one entry. A plan decides its run bit for bit; the outcome carries the fingerprint that proves it.
//! [`run_plan_really`] runs the same code on real sockets and files.

mod assemble;
mod conclude;
mod expectation;
mod fates;
mod faults;
mod guests;
mod judge;
mod kafka;
mod options;
mod outcome;
mod past;
mod phases;
mod progress;
mod real;
mod reason;
mod relevance;
mod run;
mod run_state;
mod service_rows;
mod stops;
mod story;
mod supervisor;
mod system;
mod tables;
mod triggers;
mod vacuity;
mod verdict;
mod view;

pub use guests::{Body, Broken, Check, Fact, Guests, Judgement};
pub use kafka::marks::first_mark;
pub use kafka::settings;
pub use options::RunOptions;
pub use oracle::Fate;
pub use outcome::{
    ErrorRecord, FateRecord, GroupRecord, Outcome, Percentiles, Records, RunRecord, Verdict, ViolationRecord,
};
pub use progress::Progress;
pub use real::{Skipped, for_kafka, for_real, without_faults};
pub use run::{RunError, run_plan, run_plan_on, run_plan_really, run_plan_with};
pub use service_rows::{Activity, ServiceRow};
pub use story::story;
pub use system::Machine;
pub use tables::tables;

//! Starts runs, sweeps and forks by running the `odradek` program as a child process.

pub(crate) mod catalogue;
pub(crate) mod draft;
mod experiment;
mod folder;
mod fork;
mod job;
pub(crate) mod kafka;
mod process;
mod scenarios;
mod template;
pub(crate) mod timing;

pub(crate) use self::template::offered_faults;
pub use experiment::Experiment;
pub(crate) use folder::{RUNS_DIR, is_of_fork, writable_runs_dir};
pub use fork::{QuickFault, fork};
pub(crate) use fork::{added_faults, fault_time, fork_plan, fork_time, is_added_by_fork, is_postponed, plan_of};
pub(crate) use job::FinishedTest;
pub use job::{FinishedRun, Job, RunOptions, variants};
pub use process::{Running, program};
pub use scenarios::Scenarios;
pub(crate) use scenarios::Variant;
pub(crate) use template::{FaultExamples, Targets, leader_of};

//! Starts runs, sweeps and forks by running the `odradek` program as a child process.

pub(crate) mod catalogue;
mod experiment;
mod folder;
mod fork;
mod job;
pub(crate) mod kafka;
mod process;
mod scenarios;
mod template;

pub(crate) use self::template::offered_faults;
pub use experiment::Experiment;
pub(crate) use folder::{RUNS_DIR, writable_runs_dir};
pub(crate) use fork::WrittenFault;
pub use fork::{QuickFault, fork};
pub(crate) use fork::{added_faults, fork_time, is_added_by_fork};
pub use job::{FinishedRun, Job, RunOptions, variants};
pub use process::{Running, program};
pub use scenarios::Scenarios;
pub(crate) use scenarios::Variant;
pub use template::fault_template;
pub(crate) use template::{FaultExamples, Targets};

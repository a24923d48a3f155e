//! Starts runs, sweeps and forks by running the `odradek` program as a child process.

mod fork;
mod job;
mod process;

pub use fork::{QuickFault, fault_template, fork};
pub(crate) use job::has_default_variant;
pub use job::{FinishedRun, Job, RunOptions, variants};
pub use process::{Running, Scenarios, program};

#[allow(deprecated)]
pub use crate::compat::{Ran, Wish};

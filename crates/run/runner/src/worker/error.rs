//! Defines the ways in which a run can end without a result.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use signal_hook::consts::{SIGABRT, SIGKILL, SIGSEGV};

/// The reason why a worker returned no report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum WorkerError {
    /// The run exceeded this timeout.
    #[error("the run did not end within {:.1} s of wall time", .0.as_secs_f64())]
    Hung(Duration),
    /// The process died with this status and signal, for example from an abort, a stack overflow or lack of memory.
    #[error("the worker process ended: {0}")]
    Died(String, Option<i32>),
    /// The runner itself failed.
    #[error("{0}")]
    Runner(String),
    /// The run was not started, because it needs more memory than the process's limit allows.
    #[error("{0}")]
    TooLarge(String),
    /// A program of the plan cannot be started, whatever the seed.
    #[error("{0}")]
    Program(String),
}

impl WorkerError {
    /// Returns the signature by which sweeps group this error.
    pub fn signature(&self) -> &'static str {
        match self {
            WorkerError::Hung(_) => "broken/hung",
            WorkerError::Died(_, Some(SIGKILL)) => "broken/killed-or-out-of-memory",
            WorkerError::Died(_, Some(SIGABRT)) => "broken/aborted",
            WorkerError::Died(_, Some(SIGSEGV)) => "broken/stack-overflow",
            WorkerError::Died(..) => "broken/died",
            WorkerError::Runner(_) => "broken/runner",
            WorkerError::TooLarge(_) => "broken/too-large",
            WorkerError::Program(_) => "broken/program",
        }
    }

    /// Returns the run's wall time in seconds, or 0 if it is unknown.
    pub fn seconds(&self) -> f64 {
        match self {
            WorkerError::Hung(timeout) => timeout.as_secs_f64(),
            _ => 0.0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signature_of_a_dead_worker_depends_on_the_signal() {
        let died = |signal| WorkerError::Died(String::new(), signal).signature();
        assert_eq!(died(Some(6)), "broken/aborted");
        assert_eq!(died(Some(9)), "broken/killed-or-out-of-memory");
        assert_eq!(died(Some(11)), "broken/stack-overflow");
        assert_eq!(died(None), "broken/died");
        assert_eq!(WorkerError::Hung(Duration::from_secs(2)).seconds(), 2.0);
    }
}

//! The interface through which scenarios are run.

use std::sync::Arc;

use outcome::{CheckKind, Conclusion, RunRecord, ServiceRow};

/// A scenario that `odradek run` accepts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ScenarioFile {
    /// The scenario's name, which is unique in an assessment and valid as a file name.
    pub name: String,
    /// The scenario as TOML.
    pub text: String,
}

/// A scenario with a seed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Run {
    /// The scenario.
    pub scenario: Arc<ScenarioFile>,
    /// The seed.
    pub seed: u64,
}

/// The result of a run.
#[derive(Clone, PartialEq, Debug)]
pub struct RunResult {
    /// The verdict and the counts.
    pub record: RunRecord,
    /// The counts and waits of each service.
    pub services: Vec<ServiceRow>,
}

/// Runs scenarios.
pub trait Runner {
    /// Runs a batch, in parallel if possible, and returns the results in the same order. `stage` is a label for the
    /// progress display, such as "failures".
    ///
    /// # Errors
    /// If a scenario is invalid, or a run ends without a result.
    fn run(&mut self, stage: &str, runs: &[Run]) -> Result<Vec<RunResult>, Error>;
}

/// The reason why there is no assessment.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Error {
    /// The deployment cannot be simulated. The text says why, and what to do.
    #[error("{0}")]
    Unsupported(String),
    /// A run ended without a result that can be judged.
    #[error("scenario {scenario}, seed {seed}: {reason}")]
    Broken {
        /// The scenario's name.
        scenario: String,
        /// The seed.
        seed: u64,
        /// The error.
        reason: String,
    },
    /// The runner chose to stop.
    #[error("the assessment was stopped")]
    Stopped,
}

/// Whether no check of a run has failed or is missing. An assessment reports what is not applied by itself.
pub(crate) fn has_passed(record: &RunRecord) -> bool {
    let checks = record.checks_or_verdict();
    checks.iter().all(|check| check.kind == CheckKind::Applied || check.conclusion() == Conclusion::Pass)
}

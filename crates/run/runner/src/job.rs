//! Defines a plan with the options of its run.

use std::path::PathBuf;
use std::time::Duration;

use harness::conclude::warnings::of_empty_chaos;
use outcome::Warning;
use plan::Plan;
use scenario::Scenario;
use trace::Mode;

use crate::Checkpoints;
use crate::error::CliError;

/// A plan to run.
#[derive(Clone)]
pub struct Job<'a> {
    /// The plan.
    pub plan: &'a Plan,
    /// The wall time after which the run counts as hung.
    pub timeout: Duration,
    /// Whether the caller repeats a run that exceeds `timeout` later, so that it needs no confirmation now.
    pub is_tentative: bool,
    /// The part of the trace to keep.
    pub trace: Mode,
    /// The file to write the trace to.
    pub trace_file: Option<PathBuf>,
    /// The variant's name.
    pub variant: Option<&'a str>,
    /// Whether the report should have [`sim::Outcome::measures`].
    pub is_measured: bool,
    /// Whether the report should have [`sim::Outcome::coverage`].
    pub has_coverage: bool,
    /// The command that repeats the run.
    pub again: String,
    /// A warning that follows from the scenario, which the worker does not have.
    pub warning: Option<Warning>,
    /// The cache that the run may use.
    pub checkpoints: Option<&'a Checkpoints>,
    /// Whether the caller runs a failing plan again from the start, so that a failure with the cache need not be confirmed here.
    pub repeats_failure: bool,
    /// With this, a run that does not pass is repeated from the start with all of settle. Returns the file for that run's trace.
    pub full_settle_trace: Option<&'a (dyn Fn() -> Result<PathBuf, CliError> + Sync)>,
    /// Ends the run at a moment, with [`sim::Outcome::inspected`] in place of a verdict.
    pub inspection: Option<stacks::Inspection>,
    /// The reasons for which an earlier run of the plan was repeated. This run begins with its last attempt.
    pub retries: Vec<sim::retries::Retry>,
    /// See [`harness::options::Extras::harmless_faults`].
    pub harmless_faults: Vec<String>,
}

impl<'a> Job<'a> {
    /// A run without a trace.
    pub fn new(plan: &'a Plan, timeout: Duration) -> Job<'a> {
        Job {
            plan,
            timeout,
            is_tentative: false,
            trace: Mode::None,
            trace_file: None,
            variant: None,
            is_measured: false,
            has_coverage: false,
            again: String::new(),
            warning: None,
            checkpoints: None,
            repeats_failure: false,
            full_settle_trace: None,
            inspection: None,
            retries: Vec::new(),
            harmless_faults: Vec::new(),
        }
    }

    /// Like [`Job::new`], for a plan of `scenario`. A named variant is measured if others of its file run on other systems.
    pub fn of_scenario(scenario: &'a Scenario, plan: &'a Plan, timeout: Duration) -> Job<'a> {
        Job {
            variant: scenario.variant(),
            is_measured: scenario.variant().is_some() && scenario.compares_systems(),
            warning: scenario.chaos.as_ref().and_then(|_| of_empty_chaos(plan)),
            ..Job::new(plan, timeout)
        }
    }

    /// The same run from the start.
    pub fn uncached(&self) -> Job<'a> {
        Job { checkpoints: None, full_settle_trace: None, ..self.clone() }
    }

    /// The same run from the start, with a full trace.
    pub fn traced(&self, file: PathBuf) -> Job<'a> {
        Job { trace: Mode::Full, trace_file: Some(file), has_coverage: false, ..self.uncached() }
    }
}

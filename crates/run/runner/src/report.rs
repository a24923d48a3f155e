//! Defines the result of a job.

use outcome::{CheckRecord, Checks, RunRecord, Verdict, ViolationRecord};
use plan::secrets::Masker;
use plan::{Plan, System};
use results::explanation::{Explanation, Observed, report_of, worst_violation};
use serde::{Deserialize, Serialize};
use sim::Outcome;

use crate::error::CliError;
use crate::programs::ProgramReport;
use crate::{Job, WorkerError, programs};

/// The outcome of a run, with its explanation and its costs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Report {
    /// The results of the run. A worker sends neither the events nor the log of the programs.
    pub outcome: Outcome,
    /// The worst harm, with its cause and its fix.
    #[serde(with = "results::json")]
    pub explanation: Option<Explanation>,
    /// The time from which the scenario counts the times of its faults, in nanoseconds.
    pub chaos_start: u64,
    /// The number of violations in the trace file. A ring trace may have dropped the earliest.
    pub traced_violations: usize,
    /// Whether a producer publishes to a queue broker without confirms.
    pub lacks_confirms: bool,
    /// The output, warnings and files of the programs, if the plan has any.
    pub programs: Option<ProgramReport>,
    /// The CPU time that the worker spent on the job, without that of the plan's programs.
    pub cpu_seconds: f64,
    /// The CPU time of all attempts of the job, with that of the programs.
    pub total_cpu_seconds: f64,
    /// The wall time of the warm-up, in which the programs start. 0 for a plan without programs.
    pub warmup_seconds: f64,
    /// The reason why the run has no result of its own.
    #[serde(skip)]
    pub error: Option<WorkerError>,
    /// Whether a second run gave the same fingerprint. `None` if the run was not repeated.
    #[serde(skip)]
    pub same: Option<bool>,
    /// Whether the run used tapes, and no run from the start has confirmed it.
    #[serde(skip)]
    pub rests_on_cache: bool,
}

impl Report {
    /// Whether the run took longer than the job's timeout.
    pub fn has_timed_out(&self) -> bool {
        matches!(self.error, Some(WorkerError::Hung(_)))
    }

    /// A report without costs.
    pub fn new(plan: &Plan, outcome: Outcome) -> Report {
        Report {
            explanation: explain(plan, &outcome),
            chaos_start: plan.phases.chaos_starts().nanos(),
            lacks_confirms: plan.producers.iter().flat_map(|it| &it.publisher).any(|publisher| !publisher.confirms)
                || outcome.programs.lacks_confirms,
            outcome,
            ..Report::default()
        }
    }

    /// A report that has only a record.
    pub fn of_record(plan: &Plan, record: RunRecord) -> Report {
        let outcome = Outcome { record, system: cluster_system(plan), ..Outcome::default() };
        Report { explanation: None, ..Report::new(plan, outcome) }
    }

    /// Hides the secrets in every text. The plan and the paths of the programs' existing files stay, since further runs depend on them.
    pub(crate) fn hide_secrets(&mut self, masker: &Masker) {
        if masker.is_empty() && self.programs.is_none() {
            return;
        }
        let unmasked = self.programs.as_mut().map(ProgramReport::take_unmasked);
        // Learning needs the real values, and stores none of them. Coverage has only hashes.
        let inventory = self.outcome.inventory.take();
        let coverage = self.outcome.coverage.take();
        masker.hide_in(self);
        self.outcome.inventory = inventory;
        self.outcome.coverage = coverage;
        if let Some((programs, unmasked)) = self.programs.as_mut().zip(unmasked) {
            programs.restore(unmasked);
        }
    }

    /// Turns a run that hung or aborted into the error of a command that needs its result.
    pub fn finished(self) -> Result<Report, CliError> {
        match &self.error {
            None => Ok(self),
            Some(error @ WorkerError::TooLarge(_)) => Err(CliError::input(format!("error: {error}"))),
            Some(error) => Err(CliError::broken(format!("error: {error}\nagain: {}", self.outcome.record.again))),
        }
    }

    /// Whether the run has this unexpected violation, or is grouped under this signature.
    pub fn fails_with(&self, signature: &str) -> bool {
        self.outcome.record.violations.iter().any(|violation| !violation.expected && violation.signature == signature)
            || self.outcome.record.signature().is_some_and(|own| own == signature)
    }

    /// See [`programs::fails_at_start`].
    pub fn fails_at_start(&self) -> bool {
        self.programs.is_some() && programs::fails_at_start(&self.outcome.record)
    }
}

/// Explains a run without a further run. The steps of a cluster need the outcome's events.
fn explain(plan: &Plan, outcome: &Outcome) -> Option<Explanation> {
    let Outcome { record, story, harmed, events, .. } = outcome;
    let mut explanation = Explanation::of_run(plan, record, story)?;
    let Some(violation) = worst_violation(record) else { return Some(explanation) };
    explanation.add_affected(violation, story, harmed);
    if explanation.steps.is_empty()
        && let Some(report) = report_of(events, violation)
    {
        explanation.add_steps(Observed { system: plan.system(), events, story, harmed }, Some(report));
    }
    Some(explanation)
}

/// Whether [`Report::new`] would take the steps of its explanation from the run's events.
pub(crate) fn needs_events(plan: &Plan, outcome: &Outcome) -> bool {
    !outcome.record.violations.is_empty()
        && Explanation::of_run(plan, &outcome.record, &outcome.story).is_some_and(|it| it.steps.is_empty())
}

/// Builds the record of a run for which the worker returned no report.
pub fn error_record(job: &Job<'_>, error: &WorkerError) -> RunRecord {
    let plan = job.plan;
    let mut checks = Checks::none_made(plan, "the run broke");
    checks.add(CheckRecord::error(error.to_string()));
    let violation = ViolationRecord {
        oracle: "broken".into(),
        expected: false,
        signature: error.signature().into(),
        event: 0,
        at: "0s".into(),
        summary: error.to_string(),
        ..ViolationRecord::default()
    };
    RunRecord {
        kind: "run".into(),
        schema: 1,
        scenario: plan.name.clone(),
        variant: job.variant.map(str::to_owned),
        seed: plan.seed,
        schedule_seed: plan.schedule_seed,
        verdict: Verdict::Error,
        reason: format!("ERROR: {error}"),
        checks,
        violations: vec![violation],
        wall_seconds: error.seconds(),
        again: job.again.clone(),
        ..RunRecord::default()
    }
}

/// Returns the violation that a result leads with, and its number counted from 1.
pub fn main_violation(record: &RunRecord) -> Option<(usize, &ViolationRecord)> {
    let worst = worst_violation(record)?;
    (1..).zip(&record.violations).find(|(_, violation)| std::ptr::eq(*violation, worst))
}

/// The kind of the plan's cluster, if it has one.
pub fn cluster_system(plan: &Plan) -> Option<System> {
    plan.has_cluster().then_some(plan.system())
}

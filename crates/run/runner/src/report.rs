//! Defines the result of a job.

use std::collections::BTreeMap;

use harness::coverage::Coverage;
use outcome::guarantees::{Guarantees, Requests};
use outcome::{
    CheckRecord, Checks, Measures, Outcome, Records, RunRecord, ServiceRow, Verdict, ViolationRecord, Warning,
};
use plan::secrets::Masker;
use plan::{Plan, System};
use results::explanation::Explanation;
use results::system::stored_name;
use serde::{Deserialize, Serialize};
use state::story::Story;

use crate::error::CliError;
use crate::programs::ProgramReport;
use crate::{Job, WorkerError, programs};

/// The result of a run, without its events.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Report {
    /// The verdict and the counts, as in `verdict.json`.
    #[serde(with = "results::json")]
    pub record: RunRecord,
    /// The facts that limit the meaning of the verdict.
    pub warnings: Vec<Warning>,
    /// The worst harm, with its cause and its fix.
    #[serde(with = "results::json")]
    pub explanation: Option<Explanation>,
    /// The guarantees of the plan and of its programs.
    pub guarantees: Guarantees,
    /// The scenario, the seed and the cluster in one line.
    pub title: String,
    /// The story, with times.
    #[serde(with = "results::json")]
    pub story: Story,
    /// The time from which the scenario counts the times of its faults, in nanoseconds.
    pub chaos_start: u64,
    /// The record counts of each service.
    pub services: Vec<ServiceRow>,
    /// The digest, without times.
    pub digest: String,
    /// The detailed tables.
    pub tables: String,
    /// The number of violations in the trace file. A ring trace may have dropped the earliest.
    pub traced_violations: usize,
    /// The figures for a comparison with other systems, if the job asked for them.
    pub measures: Option<Measures>,
    /// The result of [`stored_name`].
    pub system: String,
    /// Whether a producer publishes to a queue broker without confirms.
    pub lacks_confirms: bool,
    /// The output, warnings and files of the programs, if the plan has any.
    pub programs: Option<ProgramReport>,
    /// `None` unless the plan has `learning`.
    pub inventory: Option<flows::inventory::Inventory>,
    /// `None` unless the run has reached the moment of the job's inspection.
    pub inspected: Option<stacks::Inspected>,
    /// The abstract states and transitions of the run, if the job asked for them.
    pub coverage: Option<Coverage>,
    /// The flaws whose switch the run has read, if the job asked for coverage.
    pub consulted_flaws: Vec<String>,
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
    /// The reason for each attempt after the first. A table of crash points counts its repetitions from them.
    #[serde(skip)]
    pub retries: Vec<sim::retries::Retry>,
}

impl Report {
    /// The kind of broker that the run was on. `None` if it had no cluster.
    pub fn system(&self) -> Option<System> {
        System::parse(&self.system)
    }

    /// Whether the run took longer than the job's timeout.
    pub fn has_timed_out(&self) -> bool {
        matches!(self.error, Some(WorkerError::Hung(_)))
    }

    /// A report that has only a record.
    pub fn new(plan: &Plan, record: RunRecord) -> Report {
        Report {
            record,
            warnings: Vec::new(),
            explanation: None,
            guarantees: Guarantees::default(),
            inventory: None,
            inspected: None,
            title: String::new(),
            story: Story::default(),
            chaos_start: plan.phases.chaos_starts().nanos(),
            services: Vec::new(),
            digest: String::new(),
            tables: String::new(),
            traced_violations: 0,
            measures: None,
            system: stored_name(cluster_system(plan)).into(),
            lacks_confirms: plan.producers.iter().flat_map(|it| &it.publisher).any(|publisher| !publisher.confirms),
            programs: None,
            coverage: None,
            consulted_flaws: Vec::new(),
            cpu_seconds: 0.0,
            total_cpu_seconds: 0.0,
            warmup_seconds: 0.0,
            error: None,
            same: None,
            rests_on_cache: false,
            retries: Vec::new(),
        }
    }

    /// The report of a finished run.
    pub fn of(plan: &Plan, outcome: &Outcome, story: Story) -> Report {
        Report {
            explanation: Explanation::of_run(plan, &outcome.record, &story),
            title: outcome.digest.title.clone(),
            story,
            services: outcome.services.clone(),
            digest: outcome.digest.render(false),
            tables: outcome.tables.clone(),
            guarantees: Guarantees::of(plan, &Requests::guarantees_in(plan, &outcome.events)),
            ..Report::new(plan, outcome.record.clone())
        }
    }

    /// Hides the secrets in every text. The plan and the paths of the programs' existing files stay, since further runs depend on them.
    pub(crate) fn hide_secrets(&mut self, masker: &Masker) {
        if masker.is_empty() && self.programs.is_none() {
            return;
        }
        let unmasked = self.programs.as_mut().map(ProgramReport::take_unmasked);
        masker.hide_in(self);
        if let Some((programs, unmasked)) = self.programs.as_mut().zip(unmasked) {
            programs.restore(unmasked);
        }
    }

    /// Turns a run that hung or aborted into the error of a command that needs its result.
    pub fn finished(self) -> Result<Report, CliError> {
        match &self.error {
            None => Ok(self),
            Some(error @ WorkerError::TooLarge(_)) => Err(CliError::input(format!("error: {error}"))),
            Some(error) => Err(CliError::broken(format!("error: {error}\nagain: {}", self.record.again))),
        }
    }

    /// Whether the run has this unexpected violation, or is grouped under this signature.
    pub fn fails_with(&self, signature: &str) -> bool {
        self.record.violations.iter().any(|violation| !violation.expected && violation.signature == signature)
            || self.record.signature().is_some_and(|own| own == signature)
    }

    /// See [`programs::fails_at_start`].
    pub fn fails_at_start(&self) -> bool {
        self.programs.is_some() && programs::fails_at_start(&self.record)
    }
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
        original: None,
        kind: "run".into(),
        schema: 1,
        scenario: plan.name.clone(),
        variant: job.variant.map(str::to_owned),
        seed: plan.seed,
        schedule_seed: plan.schedule_seed,
        verdict: Verdict::Error,
        reason: format!("ERROR: {error}"),
        incomplete: false,
        checks,
        fingerprint: String::new(),
        records: Records::default(),
        violations: vec![violation],
        vacuous: Vec::new(),
        excused: Vec::new(),
        oracles: Vec::new(),
        unavailable_seconds: BTreeMap::new(),
        blocked_seconds: BTreeMap::new(),
        read_blocked_seconds: BTreeMap::new(),
        fates: Vec::new(),
        errors: BTreeMap::new(),
        groups: BTreeMap::new(),
        callers: BTreeMap::new(),
        flows: Vec::new(),
        send_to_poll_ms: outcome::Percentiles::default(),
        hops: 0,
        marks: BTreeMap::new(),
        faults: 0,
        events: 0,
        simulated_seconds: 0.0,
        wall_seconds: error.seconds(),
        again: job.again.clone(),
    }
}

/// Returns the violation that a result leads with, and its number counted from 1.
pub fn main_violation(record: &RunRecord) -> Option<(usize, &ViolationRecord)> {
    let worst = results::explanation::worst_violation(record)?;
    (1..).zip(&record.violations).find(|(_, violation)| std::ptr::eq(*violation, worst))
}

/// The kind of the plan's cluster, if it has one.
pub fn cluster_system(plan: &Plan) -> Option<System> {
    plan.has_cluster().then_some(plan.system)
}

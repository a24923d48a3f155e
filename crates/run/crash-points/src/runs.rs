//! Runs the trials of one cell, and saves the first that does not pass.

use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use outcome::Conclusion;
use plan::Plan;
use results::Key;
use results::crash_points::{Accepted, FailedTrial, Failure, InputCheck, Load, Outcome, Row};
use runner::directory::{Draft, Location, source_of};
use runner::error::CliError;
use runner::resume::{key_of, key_of_plan};
use runner::warnings::AllWarnings;
use runner::{Checkpoints, Job, Limits, Reached, Report, Worker, shell_quote};
use sim::retries::Retry;
use strings::fnv;

use crate::base_run::{BaseRun, Position};
use crate::base_runs::other_inputs_row;
use crate::cost::Cost;
use crate::filter::Filter;
use crate::journal::{CellResult, Recovery};

/// The length at which the step in the name of a run's folder is cut.
const MAX_SLUG_LENGTH: usize = 40;

/// The limits and the folder of a crash-point sweep.
pub struct Options<'a> {
    /// The maximum wall time of one run.
    pub timeout: Duration,
    pub limits: Limits,
    pub has_budget: bool,
    pub filter: Filter,
    /// Whether the expected cost and each new failure are printed while the trials run.
    pub is_verbose: bool,
    pub uses_checkpoints: bool,
    /// I and N of `--shard I/N`.
    pub shard: (usize, usize),
    /// The folder for the directories of failing runs.
    pub out: &'a Path,
    /// Returns the arguments of `odradek` that repeat the table of a file and a variant.
    pub again: &'a (dyn Fn(&Path, Option<&str>) -> String + Sync),
}

/// The result of a plan.
pub struct Run {
    pub report: Report,
    /// The folder of a run that did not pass.
    pub directory: Option<PathBuf>,
}

/// One run of a cell.
pub struct TrialPlan<'a> {
    pub plan: Plan,
    /// The run that the plan continues.
    pub base: &'a BaseRun,
    /// See [`Trial::is_escalation`](crate::trial::Trial::is_escalation).
    pub is_escalation: bool,
}

/// The plans of one cell.
pub struct Trials<'a> {
    pub row: usize,
    pub failure: Failure,
    /// The end of the name of a saved run's folder.
    pub label: String,
    pub plans: Vec<TrialPlan<'a>>,
    /// The service of the row.
    pub service: String,
    /// Whether no likelier cell of the service has this failure with the same peer.
    pub is_first_for_peer: bool,
    /// See [`Row::cell_name`].
    pub name: String,
}

impl<'a> Trials<'a> {
    /// `None` if the failure does not apply to the row.
    pub fn new(
        index: usize,
        row: &Row,
        failure: Failure,
        bases: impl IntoIterator<Item = &'a BaseRun>,
    ) -> Option<Trials<'a>> {
        let position = Position { index: row.position, repeats: row.repeats, follows: row.follows.as_deref() };
        let of_base = |base: &'a BaseRun| {
            let kind = base.kind(&row.service, &row.step).into_iter();
            kind.flat_map(move |kind| crate::faults::trials(base, kind, position, failure))
                .map(move |trial| TrialPlan { plan: trial.plan, base, is_escalation: trial.is_escalation })
        };
        let (label, plans) = (folder_label(row, failure), bases.into_iter().flat_map(of_base).collect());
        Some(Trials {
            row: index,
            failure,
            label,
            plans,
            service: row.service.clone(),
            is_first_for_peer: false,
            name: row.cell_name(failure),
        })
        .filter(|it| !it.plans.is_empty())
    }

    /// Identifies the cell by its plans, and by the fingerprint of the run without faults.
    pub fn key(&self, variant: Option<&str>, fingerprint: &str) -> Key {
        let keys: String =
            self.plans.iter().map(|trial| key_of_plan(trial.plan.clone(), variant).to_string()).collect();
        key_of(&keys, Some(fingerprint))
    }
}

/// The means by which the cells of a round save time.
#[derive(Clone, Copy)]
pub struct Shortcuts<'a> {
    pub checkpoints: Option<&'a Checkpoints>,
    /// With this, a run that takes many times its estimate is put off.
    pub cost: Option<Cost>,
}

/// The runs of one scenario and seed. All threads share it.
pub struct Runs<'a> {
    pub options: &'a Options<'a>,
    pub file: &'a Path,
    /// The scenario's own plan.
    pub plan: Plan,
    pub variant: Option<&'a str>,
    pub count: AtomicU64,
    pub accepted: Vec<Accepted>,
}

impl Runs<'_> {
    /// Runs a plan that may end early. A failure counts only if it also shows with all of settle, since a service may have been
    /// waiting before a retry. That second run begins at the start, and is saved in a folder whose name ends with `label`.
    ///
    /// A run that exceeds `time_limit` is neither counted nor saved.
    pub fn run(
        &self,
        worker: &mut Worker,
        plan: &Plan,
        label: &str,
        checkpoints: Option<&Checkpoints>,
        time_limit: Option<Duration>,
        on_progress: &mut dyn FnMut(Reached),
    ) -> Result<Run, CliError> {
        let location = Location::below(self.options.out, &plan.name, self.variant, plan.seed, source_of(self.file));
        let full = plan.with_full_settle();
        let location = location.labelled(label).or_with_suffix(self.options.out, &full.to_toml());
        let again = format!("odradek replay {}", shell_quote(&location.directory.display().to_string()));
        let draft = Mutex::new(None);
        let new_draft = || Draft::for_plan(&location.directory, &full.to_toml());
        let trace_file = || Ok(draft.lock().expect("the lock is not poisoned").insert(new_draft()?).trace());
        let job = Job {
            variant: self.variant,
            again,
            checkpoints,
            full_settle_trace: Some(&trace_file),
            is_tentative: time_limit.is_some(),
            ..Job::new(plan, time_limit.unwrap_or(self.options.timeout))
        };
        let mut report = worker.run_with_progress(&job, on_progress)?;
        if job.is_tentative && report.has_timed_out() {
            return Ok(Run { report, directory: None });
        }
        if label == InputCheck::OddInputs.slug() && self.is_new_with_odd_inputs(&report) {
            fixes::find_inputs(worker, &job, &mut report);
        }
        let draft = draft.into_inner().expect("the lock is not poisoned");
        // Only these retries are runs of another plan. Confirmations depend on the cache, which must not change a table.
        let repetitions = report.outcome.retries.iter().filter(|retry| **retry == Retry::FullSettle).count();
        self.count.fetch_add(1 + repetitions as u64, Ordering::Relaxed);
        if report.outcome.record.conclusion() == Conclusion::Pass {
            return Ok(Run { report, directory: None });
        }
        match draft {
            Some(draft) => draft.save(&full, &report, &location)?,
            None => new_draft()?.save(plan, &report, &location)?,
        };
        Ok(Run { report, directory: Some(location.directory) })
    }

    /// Whether the run with odd inputs has a violation that is not accepted.
    fn is_new_with_odd_inputs(&self, report: &Report) -> bool {
        let (row, record) = (other_inputs_row(&self.plan, InputCheck::OddInputs), &report.outcome.record);
        if record.conclusion() != Conclusion::Fail {
            return false;
        }
        let outcome = Outcome::of(record, &[]);
        let mut trial = FailedTrial::new(record, None, outcome, &row.service, Load::Single, PathBuf::new());
        trial.apply(&row.cell_name(Failure::Error), &self.accepted, &self.plan.expect.allow);
        trial.is_new()
    }

    /// Runs the plans of a cell. Another load may show another cause, so only `--fail-fast` ends the cell at a failure.
    ///
    /// Returns `None` if the cell is put off.
    pub fn run_cell(
        &self,
        worker: &mut Worker,
        trials: &Trials<'_>,
        key: Key,
        Shortcuts { checkpoints, cost }: Shortcuts<'_>,
    ) -> Result<Option<CellResult>, CliError> {
        let mut result = CellResult::new(key);
        result.name.clone_from(&trials.name);
        for (trial, TrialPlan { plan, base, is_escalation }) in trials.plans.iter().enumerate() {
            if *is_escalation && result.has_new_work() {
                continue;
            }
            if *is_escalation && result.cell.has_new_failure() {
                result.lacks_escalation = true;
                continue;
            }
            if result.cell.has_new_failure()
                && (result.cell.outcome == Outcome::Error || self.options.limits.is_reached())
            {
                result.is_partial = true;
                break;
            }
            let label = if result.cell.failed.is_some() {
                format!("{}-{}", trials.label, trial + 1)
            } else {
                trials.label.clone()
            };
            // A cell that has failed is never put off, since the sweep may end before its second turn.
            let time_limit = cost.filter(|_| result.cell.failed.is_none()).map(|cost| cost.time_limit(plan));
            let time_limit = time_limit.filter(|it| *it < self.options.timeout);
            let Run { report, directory } = self.run(worker, plan, &label, checkpoints, time_limit, &mut drop)?;
            if time_limit.is_some() && report.has_timed_out() {
                return Ok(None);
            }
            result.cpu_seconds += report.total_cpu_seconds;
            result.rests_on_cache |= report.rests_on_cache;
            result.warnings.merge(&AllWarnings::of(&report));
            let Report { outcome: sim::Outcome { record, .. }, explanation, programs, .. } = report;
            let (mut steps, summary, installed) =
                programs.map(|it| (it.steps, it.summary, it.installed)).unwrap_or_default();
            result.files.extend(summary.files);
            result.installed_files.extend(installed);
            let outcome = Outcome::of(&record, &base.flows);
            match directory {
                None => {
                    // A second round needs only the new steps. Its faults could delay a first start beyond that of the inputs.
                    steps.retain(|kind| {
                        plan.phases.programs_start.is_none() && base.kind(&kind.service, &kind.name).is_none()
                    });
                    result.recoveries.push(Recovery {
                        trial,
                        fingerprint: record.fingerprint,
                        steps,
                        flows: record.flows,
                    });
                    if result.cell.was_tried() && result.cell.failed.is_none() {
                        result.cell.outcome = result.cell.outcome.max(outcome);
                    }
                }
                Some(_) if record.incomplete => {
                    let reason = record.checks.decisive().map(|check| format!("{}: {}", check.name(), check.reason));
                    result.cell.reason = reason;
                    if result.cell.failed.is_none() {
                        result.cell.outcome = outcome;
                    }
                }
                Some(directory) => {
                    let mut failed =
                        FailedTrial::new(&record, explanation.as_ref(), outcome, &trials.service, base.load, directory);
                    failed.adds_instance = self.plan.first_nodes(&trials.service).len() == 1
                        && plan.group(&trials.service).is_some_and(|nodes| nodes.len() > 1);
                    failed.apply(&trials.name, &self.accepted, &self.plan.expect.allow);
                    if failed.is_new() {
                        self.options.limits.on_failure();
                    }
                    result
                        .checks
                        .extend(record.checks.iter().filter(|it| it.conclusion() >= Conclusion::Fail).cloned());
                    match result.cell.failed {
                        None => result.fingerprint = record.fingerprint,
                        Some(_) => result.further_fingerprints.push(record.fingerprint),
                    }
                    result.cell.add_failure(outcome, failed);
                }
            }
        }
        Ok(Some(result))
    }
}

/// Names the folder of a cell's run, such as `billing-produce-to-invoices-1c0e-kill-before`. The hash keeps similar steps apart.
fn folder_label(row: &Row, failure: Failure) -> String {
    let text = format!("{} {}", row.service, row.name());
    let words: Vec<&str> = text.split(|it: char| !it.is_ascii_alphanumeric()).filter(|it| !it.is_empty()).collect();
    let slug: String = words.join("-").to_ascii_lowercase().chars().take(MAX_SLUG_LENGTH).collect();
    let hash = fnv::hash64(text.bytes()) as u16;
    format!("{}-{hash:04x}-{}", slug.trim_end_matches('-'), failure.slug())
}

//! Carries out the runs of `odradek new --learn`: stores each, estimates the cost of the rest, and reuses those of an unfinished command.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use learn::{RunResult, Runner, USUAL_RUNS};
use outcome::{CheckResult, Conclusion};
use plan::Plan;
use runner::directory::{self, Draft, Location};
use runner::error::CliError;
use runner::programs::output::Printed;
use runner::{Checkpoints, Job, Report, Worker, shell_quote};
use scenario::{Options, Scenario};

use super::new_learn_journal::{Finished, Journal};
use crate::arguments::command_line::program;
use crate::input::source::Source;
use crate::input::{self, containers};

/// The number of the programs' lines with an error that are quoted, and their length in characters.
const MAX_ERRORS: (usize, usize) = (6, 300);
/// The folder below which the runs are stored.
const RUNS: &str = "runs/learn";
/// The expected CPU time from which the estimate gets a line of its own, in seconds.
const NOTABLE_SECONDS: f64 = 15.0;

pub(super) struct Runs<'a> {
    path: &'a Path,
    worker: Worker,
    checkpoints: Option<&'a Checkpoints>,
    /// The scenario once an input has been followed.
    followed: &'a mut Option<String>,
    /// `None` before the first run, whose plan names the folder.
    journal: Option<Journal>,
    /// An error that has an exit status of its own.
    pub error: Option<CliError>,
    /// The value of `--stub` for each unknown host that a program has called.
    pub stubs: BTreeSet<String>,
    /// The folder of each finished run. A run replaces an earlier one with the same purpose.
    folders: Vec<PathBuf>,
    /// The CPU time of each run that was not reused.
    cpu_seconds: Vec<f64>,
}

impl<'a> Runs<'a> {
    pub fn new(path: &'a Path, checkpoints: Option<&'a Checkpoints>, followed: &'a mut Option<String>) -> Runs<'a> {
        Runs {
            path,
            worker: Worker::default(),
            checkpoints,
            followed,
            journal: None,
            error: None,
            stubs: BTreeSet::new(),
            folders: Vec::new(),
            cpu_seconds: Vec::new(),
        }
    }

    /// The end of an error, which names the last run. Empty before the first.
    pub fn describe_last(&self) -> String {
        let Some(folder) = self.folders.last() else { return String::new() };
        let folder = shell_quote(&folder.display().to_string());
        format!("\nhelp: for all output of the last run: {} show {folder} --output", program())
    }

    /// Keeps the results for the next command, unless learning has succeeded or they rest on checkpoints that were rejected.
    pub fn end(&mut self, has_succeeded: bool) -> Result<(), CliError> {
        let reused = self.folders.len() - self.cpu_seconds.len();
        if reused > 0 {
            errln!("note: reused {} of an unfinished command", figures::text::counted(reused as u64, "run"));
        }
        match self.journal.take() {
            Some(journal) if has_succeeded || self.checkpoints.is_some_and(Checkpoints::must_repeat) => {
                journal.remove()
            }
            _ => Ok(()),
        }
    }

    /// The expected CPU time of the remaining runs, in seconds. `None` until one has been measured.
    fn estimate(&self) -> Option<f64> {
        if self.cpu_seconds.is_empty() {
            return None;
        }
        let mean = self.cpu_seconds.iter().sum::<f64>() / self.cpu_seconds.len() as f64;
        Some(mean * USUAL_RUNS.saturating_sub(self.folders.len()).max(1) as f64)
    }

    fn reuse_or_run(&mut self, purpose: &str, plan: &Plan) -> Result<Finished, CliError> {
        let location = Location::below(Path::new(RUNS), &plan.name, None, plan.seed, directory::source_of(self.path));
        let location = location.labelled(&purpose.replace(' ', "-"));
        if self.journal.is_none() {
            self.journal =
                Some(Journal::open(location.directory.parent().expect("the run has its scenario's folder"))?);
        }
        let stored = self.journal.as_mut().and_then(|journal| journal.take(plan));
        let finished = match stored.filter(|_| directory::is_run(&location.directory)) {
            Some(finished) => finished,
            None => self.run_and_store(purpose, plan, &location)?,
        };
        self.folders.push(location.directory);
        Ok(finished)
    }

    fn run_and_store(&mut self, purpose: &str, plan: &Plan, location: &Location) -> Result<Finished, CliError> {
        let draft = Draft::begin(&location.directory)?;
        let job = Job {
            again: format!("odradek replay {}", shell_quote(&location.directory.display().to_string())),
            checkpoints: self.checkpoints,
            ..Job::new(plan, super::run::run_timeout(plan))
        };
        let number = self.folders.len() + 1;
        let mut label = format!("run {number} of about {}, {purpose}", number.max(USUAL_RUNS));
        if let Some(left) = self.estimate() {
            label += &format!(", about {left:.0} s of CPU time left");
            if self.cpu_seconds.len() == 1 && left >= NOTABLE_SECONDS {
                errln!("note: learning needs about {left:.0} s of CPU time more");
            }
        }
        let report = self.worker.run_with_display(&job, label)?.finished()?;
        draft.save(plan, &report, location)?;
        self.cpu_seconds.push(report.total_cpu_seconds);
        let programs = report.programs.as_ref();
        let files = programs.map(|it| (it.summary.files.clone(), it.installed.clone())).unwrap_or_default();
        let finished = Finished { refused: refused_addresses(plan, &report), result: result_of(report) };
        self.journal.as_mut().expect("the journal is open").add(plan, &finished, files)?;
        Ok(finished)
    }

    /// The scenario, with its first variant if it is complete only with one.
    fn scenario(&self, text: &str) -> Result<Scenario, CliError> {
        let mut scenario = Source::unwritten(self.path, text).parse(&Options::default())?;
        if scenario.needs_variant() {
            scenario = scenario.with_variant(&scenario.variants[0].name)?;
        }
        containers::resolve_scenario(&mut scenario).map(|()| scenario)
    }
}

impl Runner for Runs<'_> {
    fn resolve(&mut self, text: &str, seed: u64) -> Result<Plan, String> {
        self.scenario(text).and_then(|it| input::resolve(&it, Some(seed), None)).map_err(|error| error.to_string())
    }

    fn run(&mut self, purpose: &str, plan: &Plan) -> Result<RunResult, String> {
        let finished = self.reuse_or_run(purpose, plan).map_err(|error| self.error.insert(error).to_string())?;
        self.stubs.extend(finished.refused.iter().filter_map(|address| learn::propose_stub(plan, address)));
        Ok(finished.result)
    }

    fn on_followed(&mut self, text: String) {
        *self.followed = Some(text);
    }
}

/// The addresses at which the programs were refused. Sweeps store the warnings by problem and service, so that form is stable.
fn refused_addresses(plan: &Plan, report: &Report) -> Vec<String> {
    let warnings = serde_json::json!(report.programs.as_ref().map(|it| &it.summary.warnings));
    let lists = plan.programs().filter_map(|it| warnings["address-refused"][&it.service].as_array());
    lists.flatten().filter_map(|it| it.as_str().map(str::to_owned)).collect()
}

fn result_of(Report { outcome: sim::Outcome { record, inventory, unreached, .. }, programs, .. }: Report) -> RunResult {
    let missed = record.checks.iter().filter(|check| check.required && check.result != CheckResult::Held);
    // A run that has ended early has one reason for all its checks.
    let has_ended_early = record.conclusion() == Conclusion::Error || runner::programs::fails_at_start(&record);
    let violated = missed.clone().filter(|check| check.result == CheckResult::Failed && !has_ended_early);
    let failures =
        missed.map(|it| (it.subject.clone(), if has_ended_early { &record.reason } else { &it.reason }.clone()));
    let mut seen = BTreeSet::new();
    let lines = programs.iter().flat_map(|it| it.output.lines()).filter_map(Printed::parse);
    let errors = lines.filter(|line| state::printed::is_error_line(&line.text)).map(|line| line.to_string());
    let errors = errors.filter(|line| seen.insert(line.replace(|it: char| it.is_ascii_hexdigit() || it == ' ', "")));
    let errors = errors.take(MAX_ERRORS.0).map(|line| line.trim().chars().take(MAX_ERRORS.1).collect());
    let warnings = programs.iter().flat_map(|it| it.summary.warnings.paragraphs());
    RunResult {
        inventory: inventory.unwrap_or_default(),
        failures: failures.collect(),
        violated: violated.map(|check| check.subject.clone()).collect(),
        signatures: record.violations.iter().map(|violation| violation.signature.clone()).collect(),
        differing_fields: record.flows.iter().map(|it| (it.flow.clone(), it.differing_fields.clone())).collect(),
        unreached,
        warnings: warnings.collect(),
        errors: errors.collect(),
        output: programs.map(|it| it.output).unwrap_or_default(),
    }
}

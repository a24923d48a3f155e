//! `odradek new --learn`: carries out the runs from which crate `learn` completes a scenario, and prints the result.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;

use learn::samples::{Message, Sample};
use learn::{Learned, RunResult, Runner};
use runner::error::CliError;
use runner::files::output as files;
use runner::{Checkpoints, Job, Report, Status, Worker, shell_quote};
use scenario::{Options, Plan, Scenario};
use sim::{CheckResult, Conclusion};

use crate::arguments::New;
use crate::arguments::command_line::program;
use crate::input::containers;
use crate::input::source::{Source, read_named_file};
use crate::{input, output};

/// The size of a sample's file above which it is refused, in bytes.
const MAX_SAMPLE_BYTES: u64 = 8 << 20;
/// The number of the programs' lines with an error that are quoted, and their length in characters.
const MAX_ERRORS: (usize, usize) = (6, 300);

/// Reads the sample that the arguments give, if any.
pub(super) fn sample(New { request, message, proto, .. }: &New) -> Result<Option<Sample>, CliError> {
    let read = &|path: &Path| read_named_file(path, MAX_SAMPLE_BYTES);
    let proto = proto.as_ref().map(|path| Path::new("..").join(path).display().to_string());
    let (option, sample) = match message {
        Some(message) => ("--message", Message::parse(message, proto.as_deref(), read).map(Sample::Message)),
        None if request.is_empty() => return Ok(None),
        None => ("--request", Sample::of_requests(request, read)),
    };
    sample.map(Some).map_err(|error| CliError::input(format!("error: {option}: {error}")))
}

/// Completes the text of a new scenario and writes it, or without a text completes the file.
pub(super) fn complete(path: &Path, text: Option<&str>, sample: Option<&Sample>) -> Result<Status, CliError> {
    let original = text.map_or_else(|| read_named_file(path, MAX_SAMPLE_BYTES), |text| Ok(text.to_owned()));
    let original = original.map_err(|error| {
        CliError::input(format!("error: {error}\nhelp: for a new scenario, add --from or --command"))
    })?;
    // The paths in the scenario lead through its folder.
    let folder = files::folder_of(path);
    std::fs::create_dir_all(folder).map_err(|error| CliError::file(folder, "create", &error))?;
    let learned = Checkpoints::scope(true, |checkpoints| {
        // Learning passes nothing, and a sample would cost as much as the boots that are saved.
        checkpoints.inspect(|it| it.omit_samples());
        let mut runs = Runs { path, worker: Worker::default(), checkpoints, error: None };
        let learned = runs.resolve(&original, 1).and_then(|_| learn::learn(&original, sample, &mut runs));
        learned.map_err(|message| runs.error.unwrap_or_else(|| CliError::input(message)))
    })?;
    match text {
        Some(_) => files::create_new(path, &learned.text)?,
        None => replace_unchanged(path, &original, &learned.text)?,
    }
    print(&learned, path)?;
    Ok(if learned.findings.is_empty() { Status::Good } else { Status::Failed })
}

/// Replaces a scenario, unless it no longer has the text `original`.
fn replace_unchanged(path: &Path, original: &str, learned: &str) -> Result<(), CliError> {
    if !files::is_stream(path) && !input::text(path).is_ok_and(|text| text.lines().eq(original.lines())) {
        let error = std::io::Error::other("it has changed during the runs; repeat the command");
        return Err(CliError::file(path, "write", &error));
    }
    files::replace(path, files::Kind("a scenario", |_| true), learned)
}

fn print(learned: &Learned, path: &Path) -> std::io::Result<()> {
    let (mut out, path) = (output::stdout(), shell_quote(&path.display().to_string()));
    writeln!(out, "The services start within {} s. The way of one input:", learned.start_seconds.max(1))?;
    learned.ways.iter().try_for_each(|way| writeln!(out, "  {way}"))?;
    if !learned.uncovered.is_empty() {
        writeln!(out, "No check covers these effects:\n  {}", learned.uncovered.join("\n  "))?;
    }
    for finding in &learned.findings {
        writeln!(out, "finding: even without any fault, {finding}")?;
    }
    learned.warnings.iter().for_each(|warning| errln!("warning: {warning}"));
    writeln!(out, "\nwrote {path}")?;
    writeln!(out, "next:  review the lines marked \"Learned\", and look for secrets before you commit the file")?;
    writeln!(out, "try:   {} sweep {path} --crash-points", program())
}

struct Runs<'a> {
    path: &'a Path,
    worker: Worker,
    checkpoints: Option<&'a Checkpoints>,
    /// The error of a run, which has an exit status of its own.
    error: Option<CliError>,
}

impl Runs<'_> {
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
        let job = Job {
            again: "the same command".into(),
            checkpoints: self.checkpoints,
            ..Job::new(plan, super::run::run_timeout(plan))
        };
        let report = self.worker.run_with_display(&job, purpose.to_owned());
        report.and_then(Report::finished).map(result_of).map_err(|error| self.error.insert(error).to_string())
    }
}

fn result_of(Report { record, inventory, programs, .. }: Report) -> RunResult {
    let missed = record.checks.iter().filter(|check| check.required && check.result != CheckResult::Held);
    // A run that has ended early has one reason for all its checks.
    let has_ended_early = record.conclusion() == Conclusion::Error || runner::programs::fails_at_start(&record);
    let violated = missed.clone().filter(|check| check.result == CheckResult::Failed && !has_ended_early);
    let failures =
        missed.map(|it| (it.subject.clone(), if has_ended_early { &record.reason } else { &it.reason }.clone()));
    let mut seen = BTreeSet::new();
    let errors = programs.iter().flat_map(|it| it.output.lines()).filter(|line| state::is_error_line(line));
    let errors = errors.filter(|line| seen.insert(line.replace(|it: char| it.is_ascii_hexdigit() || it == ' ', "")));
    let errors = errors.take(MAX_ERRORS.0).map(|line| line.trim().chars().take(MAX_ERRORS.1).collect());
    let warnings = programs.iter().flat_map(|it| it.summary.warnings.paragraphs());
    RunResult {
        inventory: inventory.unwrap_or_default(),
        failures: failures.collect(),
        violated: violated.map(|check| check.subject.clone()).collect(),
        differing_fields: record.flows.iter().map(|it| (it.flow.clone(), it.differing_fields.clone())).collect(),
        warnings: warnings.collect(),
        errors: errors.collect(),
    }
}

//! `odradek new --learn`: carries out the runs from which crate `learn` completes a scenario, and prints the result.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::{Path, PathBuf};

use learn::layout::{has_wide_line, with_short_lines};
use learn::samples::{Message, Sample};
use learn::{Additions, Learned, RunResult, Runner};
use outcome::{CheckResult, Conclusion};
use plan::Plan;
use runner::directory::{self, Draft, Location};
use runner::error::CliError;
use runner::files::output as files;
use runner::programs::output::Printed;
use runner::{Checkpoints, Job, Report, Status, Worker, shell_quote};
use scenario::{Options, Scenario};

use super::new_secrets::Referring;
use crate::arguments::New;
use crate::arguments::command_line::program;
use crate::input::containers;
use crate::input::source::{Source, read_named_file};
use crate::{input, output};

/// The size of a sample's file above which it is refused, in bytes.
const MAX_SAMPLE_BYTES: u64 = 8 << 20;
/// The number of the programs' lines with an error that are quoted, and their length in characters.
const MAX_ERRORS: (usize, usize) = (6, 300);
/// The folder below which the runs are stored.
const RUNS: &str = "runs/learn";
/// The beginning of the offer of stubs.
const UNKNOWN_HOST: &str =
    "a program has called a host that the scenario lacks. If that is an HTTP API or a mail server";

/// Reads the sample that the arguments give, if any, for the scenario at `scenario`.
pub(super) fn sample(New { request, message, proto, .. }: &New, scenario: &Path) -> Result<Option<Sample>, CliError> {
    let read = &|path: &Path| read_named_file(path, MAX_SAMPLE_BYTES);
    let proto = proto.as_ref().map(|path| current_folder_from(scenario).join(path).display().to_string());
    let (option, sample) = match message {
        Some(message) => ("--message", Message::parse(message, proto.as_deref(), read).map(Sample::Message)),
        None if request.is_empty() => return Ok(None),
        None => ("--request", Sample::of_requests(request, read)),
    };
    sample.map(Some).map_err(|error| CliError::input(format!("error: {option}: {error}")))
}

/// The path from a scenario's folder to the current folder.
fn current_folder_from(scenario: &Path) -> PathBuf {
    let (Ok(folder), Ok(current)) = (files::folder_of(scenario).canonicalize(), Path::new(".").canonicalize()) else {
        // Only the folder of new scenarios may be missing.
        return "..".into();
    };
    pathdiff::diff_paths(&current, folder).unwrap_or(current)
}

/// Completes the text of a new scenario and writes it, or without a text completes the file.
pub(super) fn complete(
    arguments: &New,
    path: &Path,
    text: Option<&str>,
    sample: Option<&Sample>,
) -> Result<Status, CliError> {
    let bytes = text.map_or_else(|| input::file::bytes(path, MAX_SAMPLE_BYTES), |text| Ok(text.into()));
    let bytes = bytes
        .map_err(|error| CliError::input(format!("{error}\nhelp: for a new scenario, add --from or --command")))?;
    let original =
        encoding::decode(&bytes).map_err(|reason| CliError::input(format!("error: {}: {reason}", path.display())))?;
    // A new scenario has its stubs already.
    let stubs = if text.is_some() { &[] } else { &arguments.stub[..] };
    let New { writes, header, property, .. } = arguments;
    let additions = Additions { destinations: writes.clone(), headers: header.clone(), properties: property.clone() };
    // The paths in the scenario lead through its folder.
    let folder = files::folder_of(path);
    std::fs::create_dir_all(folder).map_err(|error| CliError::file(folder, "create", &error))?;
    let (learned, offer) = Checkpoints::scope(true, |checkpoints| {
        // Learning passes nothing, and a sample would cost as much as the boots that are saved.
        checkpoints.inspect(|it| it.omit_samples());
        let mut runs = Runs::new(path, checkpoints);
        let learned = runs
            .resolve(&original, 1)
            .and_then(|_| learn::add_stubs(&original, stubs))
            .and_then(|text| learn::learn(&text, sample, &additions, &mut runs))
            .map_err(|message| message + &runs.describe_last());
        if learned.is_err()
            && text.is_some()
            && let Some(followed) = &runs.followed
        {
            super::new::create_scenario(arguments, path, &learn::compact(followed))?;
            let path = shell_quote(&path.display().to_string());
            errln!(
                "note: wrote {path} with its input and without checks. To continue, run: {} new {path} --learn",
                program()
            );
        }
        let offer = String::from_iter(runs.stubs.iter().map(|url| format!(" --stub {}", shell_quote(url))));
        match learned {
            Ok(learned) => Ok((learned, offer)),
            Err(message) if offer.is_empty() => Err(runs.error.unwrap_or_else(|| CliError::input(message))),
            Err(message) => Err(runs.error.unwrap_or_else(|| {
                CliError::input(format!("{message}\nhelp: {UNKNOWN_HOST}, repeat the command with{offer}"))
            })),
        }
    })?;
    if text.is_some() {
        super::new::create_scenario(arguments, path, &learn::compact(&learned.text))?;
    } else {
        let scenario = Referring::completed(&original, learned.text.clone(), path);
        // The user's own file keeps its order, and its lines if they are wide already.
        let text = if has_wide_line(&original) { scenario.text.clone() } else { with_short_lines(&scenario.text) };
        replace_unchanged(path, &bytes, &text)?;
        scenario.print_note();
    }
    print(&learned, path, &offer)?;
    Ok(if learned.findings.is_empty() { Status::Good } else { Status::Failed })
}

/// Replaces a scenario in its own encoding, unless it no longer has the content `original`.
fn replace_unchanged(path: &Path, original: &[u8], learned: &str) -> Result<(), CliError> {
    if !files::is_stream(path) && !input::file::bytes(path, MAX_SAMPLE_BYTES).is_ok_and(|bytes| bytes == original) {
        let error = std::io::Error::other("it has changed during the runs; repeat the command");
        return Err(CliError::file(path, "write", &error));
    }
    // A file with both kinds of line ending gets the more frequent one.
    let old = encoding::decode_lossy(original);
    let ending = if 2 * old.matches("\r\n").count() > old.matches('\n').count() { "\r\n" } else { "\n" };
    let bytes = encoding::Charset::Utf8.encode_like(original, &learned.replace('\n', ending));
    files::replace(path, files::Kind("a scenario", |_| true), bytes.expect("Unicode has every character"))
}

/// `offer` has the options for the stubs that the programs seem to need.
fn print(learned: &Learned, path: &Path, offer: &str) -> std::io::Result<()> {
    let (mut out, path) = (output::stdout(), shell_quote(&path.display().to_string()));
    writeln!(out, "The services start within {} s. The path of one input:", learned.start_seconds.max(1))?;
    learned.ways.iter().try_for_each(|way| writeln!(out, "  {way}"))?;
    if !learned.undecided.is_empty() {
        writeln!(
            out,
            "A loss could hide here, so a sweep of crash points is incomplete until you decide:\n  {}",
            learned.undecided.join("\n  ")
        )?;
    }
    if !learned.uncovered.is_empty() {
        writeln!(out, "No check covers these effects:\n  {}", learned.uncovered.join("\n  "))?;
    }
    if !learned.unreached.is_empty() {
        writeln!(
            out,
            "No input reaches these places, so their code is not tested:\n  {}",
            learned.unreached.join("\n  ")
        )?;
    }
    for finding in &learned.findings {
        writeln!(out, "failure: even without any fault, {finding}")?;
    }
    learned.warnings.iter().for_each(|warning| errln!("warning: {warning}"));
    if !offer.is_empty() {
        errln!("help: {UNKNOWN_HOST}, run: {} new {path} --learn{offer}", program());
    }
    learned.notes.iter().for_each(|note| errln!("note: {note}"));
    writeln!(out, "\nwrote {path}")?;
    writeln!(out, "next:  check the lines that say \"Learned\"")?;
    writeln!(out, "try:   {} sweep {path} --crash-points", program())
}

struct Runs<'a> {
    path: &'a Path,
    worker: Worker,
    checkpoints: Option<&'a Checkpoints>,
    /// The error of a run, which has an exit status of its own.
    error: Option<CliError>,
    /// The value of `--stub` for each unknown host that a program has called.
    stubs: BTreeSet<String>,
    /// The folder of each finished run. A run replaces an earlier one with the same purpose.
    folders: Vec<PathBuf>,
    /// The scenario once an input has been followed. A new one is written even if a later run fails or is interrupted.
    followed: Option<String>,
}

impl<'a> Runs<'a> {
    fn new(path: &'a Path, checkpoints: Option<&'a Checkpoints>) -> Runs<'a> {
        Runs {
            path,
            worker: Worker::default(),
            checkpoints,
            error: None,
            stubs: BTreeSet::new(),
            folders: Vec::new(),
            followed: None,
        }
    }

    /// The end of an error, which names the last run. Empty before the first.
    fn describe_last(&self) -> String {
        let Some(folder) = self.folders.last() else { return String::new() };
        let folder = shell_quote(&folder.display().to_string());
        format!("\nhelp: for all output of the last run: {} show {folder} --output", program())
    }

    fn run_and_store(&mut self, purpose: &str, plan: &Plan) -> Result<Report, CliError> {
        let location = Location::below(Path::new(RUNS), &plan.name, None, plan.seed, directory::source_of(self.path));
        let location = location.labelled(&purpose.replace(' ', "-"));
        let draft = Draft::begin(&location.directory)?;
        let job = Job {
            again: format!("odradek replay {}", shell_quote(&location.directory.display().to_string())),
            checkpoints: self.checkpoints,
            ..Job::new(plan, super::run::run_timeout(plan))
        };
        let number = self.folders.len() + 1;
        let label = format!("run {number} of about {}, {purpose}", number.max(learn::USUAL_RUNS));
        let report = self.worker.run_with_display(&job, label)?.finished()?;
        draft.save(plan, &report, &location)?;
        self.folders.push(location.directory);
        Ok(report)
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
        let report = self.run_and_store(purpose, plan).map_err(|error| self.error.insert(error).to_string())?;
        self.stubs.extend(refused_addresses(plan, &report).iter().filter_map(|it| learn::propose_stub(plan, it)));
        Ok(result_of(report))
    }

    fn on_followed(&mut self, text: String) {
        self.followed = Some(text);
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

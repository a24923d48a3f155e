//! `odradek serve --scenario`: runs a scenario with its faults on real sockets and files, and checks it like a
//! simulated run.

use std::fmt::Display;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use plan::Plan;
use runner::directory::{DIGEST, Draft};
use runner::error::CliError;
use runner::progress::RunProgress;
use runner::report::main_violation;
use runner::trace_spool::SpoolWriter;
use runner::{Report, Status, directory, programs, shell_quote};
use sim::{Outcome, RunRequest};
use tempfile::TempDir;
use trace::Mode;

use super::serve::{INTERRUPTED, interrupt_signals};
use crate::arguments::command_line::{program, run_arguments};
use crate::arguments::{Changes, Serve};
use crate::brokers::Profile;
use crate::output::Screen;
use crate::screens::result;
use crate::{input, output};

/// How often the progress display is updated.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);

/// Runs a scenario in real time and prints its result.
pub fn serve_scenario(path: &Path, arguments: &Serve) -> Result<Status, CliError> {
    let (set, properties) = (arguments.set.clone(), arguments.properties.clone());
    let changes = Changes { set, properties, without_flaws: arguments.without_flaws, original: None };
    let scenario = load_one_variant(path, &changes, arguments.variant.as_deref())?;
    let plan = input::resolve(&scenario, arguments.seed, None)?;
    let help = "use `odradek run`; or start a cluster with `odradek serve`, start the program yourself, and use `odradek fault`";
    crate::input::originals::refuse(
        &plan,
        "`serve` starts the built-in ones",
        "use `odradek run` or `odradek confirm`",
    )?;
    programs::refuse_in_real_time(&plan, "serve --scenario", help)?;
    input::warn([&plan]);
    let ((plan, skipped), written) = (sim::for_real(&plan), plan);
    for fault in &skipped {
        errln!("skipped: {fault}");
    }
    let data = DataFolder::new(arguments.data.as_deref())?;
    arguments.trace.as_deref().map(|path| output::check(path, runner::trace_spool::TRACE_FILE)).transpose()?;
    clean_up_when_interrupted(&data)?;
    let draft = arguments.out.as_deref().map(Draft::begin).transpose()?;
    let selection = run_arguments(path, &changes, arguments.variant.as_deref(), plan.seed, None);
    let traces: Vec<PathBuf> = arguments.trace.iter().cloned().chain(draft.as_ref().map(Draft::trace)).collect();
    // A trace may be a pipe or be in a read-only folder, so the events are collected beside the nodes' files.
    let spool_error = |error| CliError::file(&data.path, "write the trace", &error);
    let writer =
        (!traces.is_empty()).then(|| SpoolWriter::start(&data.path, &plan)).transpose().map_err(spool_error)?;
    let sink = writer.as_ref().map(SpoolWriter::sink);
    let request = RunRequest {
        world: sim::World::real(&data.path),
        trace: if sink.is_some() { Mode::Full } else { Mode::None },
        variant: arguments.variant.clone(),
        again: format!("odradek serve --scenario {selection}"),
        sink,
        ..RunRequest::default()
    };
    let mut outcome = run_in_real_time(&plan, request, |request| sim::run(&plan, request))?;
    let left_out = outcome::Checks::left_out(&written, &plan, &|_| "only a simulation can inject it".into());
    outcome.record.checks.extend(left_out.iter().cloned().map(outcome::CheckRecord::optional));
    if let Some(spool) = writer.map(SpoolWriter::finish).transpose().map_err(spool_error)? {
        for trace in &traces {
            spool.copy_to(trace, &plan, &outcome).map_err(|error| CliError::file(trace, "write", &error))?;
        }
    }
    let record = directory::record_line(&outcome.record, None, &[])?;
    draft.map(|draft| draft.save_outcome(&plan, &outcome)).transpose()?;
    let status = outcome.record.verdict.into();
    match arguments.json {
        true => output::stdout().write_all(record.as_bytes())?,
        false => screen(arguments, &plan, outcome, &data, &format!("run {selection}")).print()?,
    }
    Ok(status)
}

/// Loads a scenario. If it has variants and no default, one must be named, because each takes minutes in real time.
pub(super) fn load_one_variant(
    path: &Path,
    changes: &Changes,
    variant: Option<&str>,
) -> Result<scenario::Scenario, CliError> {
    let scenario = input::scenario(path, changes, variant)?;
    if variant.or(scenario.default_variant()).is_none() && !scenario.variants.is_empty() {
        let names: Vec<&str> = scenario.variants.iter().map(|variant| variant.name.as_str()).collect();
        return Err(CliError::input(format!(
            "error: {} has several variants, and each takes minutes: choose one with --variant ({})",
            path.display(),
            names.join(", ")
        )));
    }
    Ok(scenario)
}

/// Calls `run`, which runs the plan in real time, and shows its progress.
pub(super) fn run_in_real_time<E: Display + Send>(
    plan: &Plan,
    request: RunRequest,
    run: impl FnOnce(RunRequest) -> Result<Outcome, E> + Send,
) -> Result<Outcome, CliError> {
    let started = Instant::now();
    let progress = RunProgress::real_time(format!("{} seed {}", plan.name, plan.seed), plan);
    let outcome = run_with_progress(progress, request, run)?;
    let mut outcome = outcome.map_err(|error| CliError::broken(format!("error: {error}")))?;
    outcome.record.wall_seconds = started.elapsed().as_secs_f64();
    Ok(outcome)
}

/// Calls `run` on another thread, and shows the time that it reports to `request`.
pub(super) fn run_with_progress<T: Send>(
    mut progress: RunProgress,
    request: RunRequest,
    run: impl FnOnce(RunRequest) -> T + Send,
) -> Result<T, CliError> {
    let reached = request.progress.clone();
    let result = std::thread::scope(|scope| {
        let (running, ended) = channel::<()>();
        let run = scope.spawn(move || {
            let _running = running;
            run(request)
        });
        while let Err(RecvTimeoutError::Timeout) = ended.recv_timeout(PROGRESS_INTERVAL) {
            progress.reached(runner::Reached::of(&reached));
        }
        run.join()
    });
    progress.finish();
    result.map_err(|_| CliError::broken("error: the run panicked"))
}

/// The folder for the nodes' files. A temporary one is removed on drop.
pub(super) struct DataFolder {
    pub path: PathBuf,
    temporary: Option<TempDir>,
}

impl DataFolder {
    /// Uses `given`, or a temporary folder. The folder must be empty, or an earlier run's data would be checked as this
    /// run's.
    pub fn new(given: Option<&Path>) -> Result<DataFolder, CliError> {
        let (path, temporary) = match given {
            Some(path) => (path.to_owned(), None),
            None => super::replay::temp_folder().map(|folder| (folder.path().to_owned(), Some(folder)))?,
        };
        std::fs::create_dir_all(&path).map_err(|error| CliError::file(&path, "create the folder", &error))?;
        let mut entries = std::fs::read_dir(&path).map_err(|error| CliError::file(&path, "read", &error))?;
        if entries.next().is_some() {
            let path = path.display();
            return Err(CliError::input(format!(
                "error: {path} is not empty: a scenario begins on empty disks; choose another --data"
            )));
        }
        Ok(DataFolder { path, temporary })
    }
}

/// Makes SIGINT and SIGTERM remove a temporary data folder and exit without a verdict.
pub(super) fn clean_up_when_interrupted(data: &DataFolder) -> Result<(), CliError> {
    let mut signals = interrupt_signals()?;
    let folder = data.temporary.is_some().then(|| data.path.clone());
    std::thread::spawn(move || {
        if signals.forever().next().is_some() {
            // Nodes may still be writing, so some files may remain.
            let _ = folder.map(std::fs::remove_dir_all);
            errln!("interrupted: there is no verdict");
            std::process::exit(INTERRUPTED);
        }
    });
    Ok(())
}

fn screen(arguments: &Serve, plan: &Plan, outcome: Outcome, data: &DataFolder, again: &str) -> Screen {
    let report = Report::new(plan, outcome);
    let outcome = &report.outcome;
    let mut screen = result::screen(&report, arguments.verbose);
    let (program, seed) = (program(), outcome.record.seed);
    if data.temporary.is_none() {
        result::command(&mut screen, "data", &shell_quote(&data.path.display().to_string()));
    }
    if let Some(trace) = &arguments.trace {
        let leader_changes = format!("--kind {}", Profile::of(plan.system()).leadership_event);
        let why =
            main_violation(&outcome.record).map_or(leader_changes, |(number, _)| format!("--why violation:{number}"));
        result::command(
            &mut screen,
            "why",
            &format!("{program} show {} {why}", shell_quote(&trace.display().to_string())),
        );
    }
    let simulation = match &arguments.out {
        Some(out) => format!(
            "to compare with a simulation (seed {seed}): {program} {again} --out runs/simulated; diff runs/simulated/{DIGEST} {}",
            shell_quote(&out.join(DIGEST).display().to_string())
        ),
        None => format!("to simulate the same in a moment: {program} {again}"),
    };
    screen.line(anstyle::Style::new(), &simulation);
    screen
}

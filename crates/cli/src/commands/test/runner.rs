//! Runs one test, compares it with its snapshot, and keeps the run if it needs a look.

use std::path::Path;

use sim::Verdict;
use trace::Mode;

use super::result::{State, TestResult};
use super::suite::Case;
use crate::arguments::{LONG_TIMEOUT, Test};
use crate::commands::{program, run, run_command, shell_quote};
use crate::directory::{self, Draft, Location, PLAN, VERDICT};
use crate::error::CliError;
use crate::originals;
use crate::programs::files::shorten;
use crate::snapshot::file::{Comparison, remove_pending};
use crate::snapshot::text;
use crate::worker::{Job, Report, Worker, WorkerError};

/// The folder of the kept runs.
pub const RUNS: &str = "runs/test";

/// Runs a test. An error ends only this test.
pub fn run_case(worker: &mut Worker, case: &Case, arguments: &Test) -> TestResult {
    let again = run_command(&case.file, &arguments.changes(), case.variant.as_deref(), case.plan.seed, None);
    let job = Job {
        plan: case.plan.to_toml(),
        trace: Mode::None,
        trace_file: None,
        variant: case.variant.clone(),
        is_measured: false,
        has_coverage: false,
        again: format!("odradek {again}"),
    };
    let mut result = TestResult::new(&case.name, &case.file);
    (result.variant, result.seed) = (case.variant.clone(), Some(case.plan.seed));
    result.snapshot = case.snapshot.as_deref().map(shorten);
    result.again = Some(format!("{} {again}", program()));
    let report =
        worker.try_run(&job, originals::timeout(arguments.timeout, LONG_TIMEOUT, [&case.plan])).map_err(|error| {
            result.wall_seconds = error.seconds();
            match error {
                WorkerError::TooLarge(_) | WorkerError::Program(_) => error.to_cli_error(&job),
                _ => CliError::broken(format!("error: {error}")),
            }
        });
    if let Err(error) = report.and_then(|report| {
        judge(case, &report, arguments.accept, &mut result)?;
        if !result.is_good() {
            // The result stands even if the run cannot be kept, as in a read-only checkout.
            let kept = keep(worker, case, &job, arguments, &report, &mut result);
            result.warnings.extend(kept.err().map(|error| format!("the run was not kept: {error}")));
        }
        Ok(())
    }) {
        result.set_error(&error);
    }
    result
}

/// Decides the state from the verdict and the snapshot.
fn judge(case: &Case, report: &Report, accepts: bool, result: &mut TestResult) -> Result<(), CliError> {
    (result.reason, result.wall_seconds) = (report.record.verdict_line(), report.record.wall_seconds);
    result.flows = crate::result::outcome(&report.record).describe_flows();
    result.warnings.extend(report.warnings.iter().map(|warning| warning.message.clone()));
    result.warnings.extend(originals::describe_unchecked(&report.record));
    if let Some(programs) = &report.programs {
        result.warnings.extend(programs.summary.warnings.paragraphs());
        result.output.clone_from(&programs.summary.last_lines);
    }
    result.state = match report.record.verdict {
        Verdict::Pass => State::Pass,
        Verdict::Fail => State::Fail,
        Verdict::Error => State::Broken,
    };
    compare(case, || text::render(&case.plan, report), accepts, result)
}

/// Compares the text of a test that has its verdict with its snapshot, and updates the snapshot's files.
pub fn compare(
    case: &Case,
    text: impl FnOnce() -> String,
    accepts: bool,
    result: &mut TestResult,
) -> Result<(), CliError> {
    let Some(path) = &case.snapshot else { return Ok(()) };
    let comparison = Comparison::of(path, text())?;
    if result.state != State::Pass {
        // No tool may accept a failing run, or an earlier result in its place.
        result.diff = if comparison.is_new() { Vec::new() } else { comparison.diff() };
        return remove_pending(path);
    }
    if comparison.matches() || !accepts {
        comparison.update_pending()?;
    }
    if !comparison.matches() {
        result.state = if comparison.is_new() { State::New } else { State::Changed };
        (result.diff, result.pending) = (comparison.diff(), Some(comparison));
    }
    if accepts {
        result.accept();
    }
    Ok(())
}

/// Repeats a run with a trace, and writes its directory.
fn keep(
    worker: &mut Worker,
    case: &Case,
    job: &Job,
    arguments: &Test,
    first: &Report,
    result: &mut TestResult,
) -> Result<(), CliError> {
    let (root, source) = (Path::new(RUNS), directory::source_of(&case.file));
    let location = Location::below(root, &case.plan.name, case.variant.as_deref(), case.plan.seed, source);
    // The other scenario with this name may not have written its directory yet.
    let location =
        if case.name_is_taken { location.with_suffix(root) } else { location.or_with_suffix(root, &job.plan) };
    let draft = Draft::for_plan(&location.directory, &job.plan)?;
    let job = Job { trace: Mode::Full, trace_file: Some(draft.trace()), ..job.clone() };
    let report = worker.run(&job, originals::timeout(arguments.timeout, LONG_TIMEOUT, [&case.plan]))?;
    if report.record.fingerprint != first.record.fingerprint {
        result.warnings.push("a second run of this test differs from the first; `odradek check` shows where".into());
    }
    draft.write(PLAN, &job.plan)?;
    draft.write_report(&report)?;
    draft.write(VERDICT, &location.verdict(&report.record, None, &report.warnings)?)?;
    draft.commit()?;
    let directory = location.directory.display().to_string();
    let view = run::trace_commands(&report, &shell_quote(&directory)).into_iter().find(|(label, _)| *label == "look");
    result.view = view.map(|(_, command)| format!("{} {command}", program()));
    result.directory = Some(directory);
    Ok(())
}

//! Runs one test, compares it with its snapshot, and keeps the run if it needs a look.

use std::path::Path;

use plan::Plan;
use runner::directory::Location;
use runner::error::CliError;
use runner::warnings::AllWarnings;
use runner::{Job, Report, Worker, WorkerError, directory, shell_quote};

use super::result::{State, TestResult};
use super::suite::Case;
use crate::arguments::command_line::{program, run_command};
use crate::arguments::{LONG_TIMEOUT, Test};
use crate::commands::run;
use crate::input::originals;
use crate::snapshot::file::{Comparison, remove_pending};
use crate::snapshot::text;

/// The folder of the kept runs.
pub const RUNS: &str = "runs/test";

/// Runs a test. An error ends only this test.
pub fn run_case(worker: &mut Worker, case: &Case, arguments: &Test) -> TestResult {
    let (job, mut result) = (job(case, &case.plan, arguments), case.new_result(&again(case, &case.plan, arguments)));
    if let Err(error) = judge(worker, case, &job, arguments, &mut result) {
        result.set_error(&error);
    }
    result
}

/// The job of a test with the plan of one seed.
pub fn job<'a>(case: &'a Case, plan: &'a Plan, arguments: &Test) -> Job<'a> {
    let timeout = originals::timeout(arguments.timeout, LONG_TIMEOUT, [plan]);
    Job {
        again: format!("odradek {}", again(case, plan, arguments)),
        ..Job::of_scenario(&case.scenario, plan, timeout)
    }
}

fn again(case: &Case, plan: &Plan, arguments: &Test) -> String {
    run_command(&case.file, &arguments.changes(), case.scenario.variant(), plan.seed, None)
}

/// Runs the job, and decides the state from its checks and the snapshot.
fn judge(
    worker: &mut Worker,
    case: &Case,
    job: &Job<'_>,
    arguments: &Test,
    result: &mut TestResult,
) -> Result<(), CliError> {
    let report = worker.run(job)?;
    result.reason = crate::brokers::verdict_line(&report.outcome.record, report.outcome.system);
    result.wall_seconds = report.outcome.record.wall_seconds;
    result.set_checks(&report.outcome.record.checks, arguments.allow_incomplete);
    let mut report = match &report.error {
        None | Some(WorkerError::TooLarge(_)) => report.finished()?,
        Some(error) => return Err(CliError::broken(format!("error: {error}"))),
    };
    if report.outcome.record.conclusion() == outcome::Conclusion::Fail {
        let request = fixes::Request {
            uses_checkpoints: !arguments.no_checkpoints,
            ..fixes::Request::new(&case.plan, job.timeout)
        };
        fixes::complete(std::slice::from_mut(worker), request, &mut report);
        result.explanation.clone_from(&report.explanation);
    }
    result.remark = crate::report::story::outcome(&report.outcome.record).describe_flows();
    result.output = report.programs.iter().flat_map(|programs| programs.summary.last_lines.clone()).collect();
    compare(case, |stored| text::render(&case.plan, &report, stored), arguments, result)?;
    // The result stands even if the run cannot be kept, as in a read-only checkout.
    let kept = if result.is_good() { Ok(()) } else { keep(worker, case, job, &mut report, result) };
    result.warnings.extend(AllWarnings::of(&report).paragraphs());
    result.warnings.extend(kept.err().map(|error| format!("the run was not kept: {error}")));
    Ok(())
}

/// Compares the text of a test that has its verdict with its snapshot, and updates the snapshot's files.
pub fn compare(
    case: &Case,
    text: impl FnOnce(&str) -> String,
    arguments: &Test,
    result: &mut TestResult,
) -> Result<(), CliError> {
    let accepts = arguments.accept;
    let Some(path) = &case.snapshot else { return Ok(()) };
    let comparison = Comparison::of(path, text)?;
    result.weaker = comparison.weaker_guarantees();
    if result.state != State::Pass {
        // No tool may accept a failing run, or an earlier result in its place.
        result.diff = if comparison.is_new() { Vec::new() } else { comparison.diff() };
        return remove_pending(path);
    }
    // `--accept` also replaces the matching snapshot of a quick table by that of a whole one.
    let is_current = comparison.matches() && !(accepts && comparison.lacks_cells());
    if is_current || !accepts {
        comparison.update_pending()?;
    }
    if is_current && comparison.lacks_cells() {
        result.add_uncompared_cells(arguments.allow_incomplete);
    }
    if !is_current {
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
    job: &Job<'_>,
    report: &mut Report,
    result: &mut TestResult,
) -> Result<(), CliError> {
    let (root, source) = (Path::new(RUNS), directory::source_of(&case.file));
    let location = Location::below(root, &case.plan.name, case.scenario.variant(), case.plan.seed, source);
    let location = location.among_others(root, &case.plan.to_toml(), case.name_is_taken);
    worker.keep(job, report, &location, true)?;
    let directory = location.directory.display().to_string();
    let view = run::trace_commands(report, &shell_quote(&directory)).into_iter().find(|(label, _)| *label == "look");
    result.view = view.map(|(_, command)| format!("{} {command}", program()));
    result.directory = Some(directory);
    Ok(())
}

//! `odradek shrink`: finds the fewest faults, the shortest run and the smallest cluster that still fail the same way.

use std::io::Write;
use std::path::Path;
use std::time::Duration;

use outcome::{CheckRecord, Checks};
use runner::directory::{Draft, Location, PLAN};
use runner::error::CliError;
use runner::{Checkpoints, Job, Pool, Report, Status, Worker, directory, programs, shell_quote};
use shrink::{ShrinkTarget, Size};

use crate::arguments::command_line::program;
use crate::arguments::{SHORT_TIMEOUT, Shrink};
use crate::input::originals;
use crate::shrinking::regression;
use crate::{input, shrinking};

/// The default number of candidates.
const MAX_ATTEMPTS: usize = 2_000;
/// The default number of candidates for a plan with programs, whose runs take seconds.
const MAX_ATTEMPTS_WITH_PROGRAMS: usize = 200;
/// The same for a plan on an original, whose runs take minutes.
const MAX_ATTEMPTS_ON_ORIGINAL: usize = 30;

/// Shrinks a failing run.
pub fn shrink(arguments: &Shrink) -> Result<Status, CliError> {
    let what = arguments.what.as_path();
    // A service's folder may have the name of its scenario.
    let is_run = input::is_folder(what) || what.join(PLAN).exists();
    let directory = is_run.then_some(what);
    let path = directory.map_or_else(|| what.to_owned(), |directory| directory.join(PLAN));
    let mut scenario = input::scenario(&path, &arguments.changes, arguments.variant.as_deref())?;
    crate::input::containers::resolve_scenario(&mut scenario)?;
    let plan = scenario.continue_plan(input::resolve(&scenario, arguments.seed, None)?, &arguments.continuations)?;
    input::warn([&plan]);
    programs::files::warn_of_changes(&plan);
    let recorded = directory.map(directory::read_verdict).transpose()?.flatten();
    let source = recorded.as_ref().and_then(|it| it.source.clone()).unwrap_or_else(|| directory::source_of(&path));
    let recorded = recorded.map(|recorded| recorded.record);
    recorded.iter().try_for_each(|record| refuse_failure_at_start(&plan, record))?;
    let variant = recorded.as_ref().and_then(|record| record.variant.as_deref()).or(scenario.variant());
    let root = Path::new("runs/shrunk");
    let location = match &arguments.out {
        Some(out) => Location::given(out.clone(), source.clone()),
        // The shrunk plan is not known yet, so pass a text that matches no earlier plan.
        None => Location::below(root, &plan.name, variant, plan.seed, source.clone())
            .continued(&arguments.continuations)
            .or_with_suffix(root, ""),
    };
    location.note_if_moved();
    let run_directory = &location.directory;
    // The search may take hours, so check first that its result can be written.
    drop(Draft::begin(run_directory)?);
    arguments.save.iter().try_for_each(|name| regression::check(name.as_deref()))?;
    originals::prepare(&plan)?;
    let jobs = originals::jobs(arguments.jobs, [&plan]);
    let wanted = match (&arguments.signature, recorded.as_ref().and_then(outcome::RunRecord::signature)) {
        (Some(signature), _) => signature.clone(),
        (None, Some(signature)) => signature,
        (None, None) => first_signature(&plan, arguments)?,
    };
    let target = || ShrinkTarget { wanted: wanted.clone(), schedules: arguments.schedules.max(1) };
    errln!("shrinking {}, seed {}: {wanted}", plan.name, plan.seed);
    let has_programs = plan.has_processes();
    let attempts = arguments.attempts.unwrap_or(match has_programs {
        _ if plan.original.is_selected() => MAX_ATTEMPTS_ON_ORIGINAL,
        true => MAX_ATTEMPTS_WITH_PROGRAMS,
        false => MAX_ATTEMPTS,
    });
    if plan.original.is_selected() {
        let runs = (attempts as u64).saturating_mul(target().schedules);
        note_cost(runs, recorded.as_ref().map(|record| record.wall_seconds / jobs as f64));
    }
    let is_cached = plan.has_programs() && !arguments.no_checkpoints;
    let (shrunk_plan, depends_on_chance, tried) = Checkpoints::scope(is_cached, |checkpoints| {
        let (shared, mut pool) = (shrinking::Shared::new(), Pool::new(Some(jobs)));
        let mut search =
            shrinking::search(target(), timeout(&plan, arguments), &mut pool, attempts, &shared, checkpoints)?;
        let Some(confirmed) = search.first_failing(vec![plan.clone()]) else {
            shared.check()?;
            let message = format!(
                "error: {} does not fail with {wanted} under {} schedule seeds",
                path.display(),
                arguments.schedules
            );
            return Err(CliError::input(message));
        };
        // A regression test must pass after the fix, which a plan with one replica or no time to recover may never do.
        let shrunk_plan =
            if arguments.save.is_some() { search.shrink_faults(confirmed) } else { search.shrink(confirmed) };
        let depends_on_chance = search.depends_on_chance(&shrunk_plan);
        shared.check()?;
        if !write_run(&plan, &shrunk_plan, &location, arguments)?.fails_with(&wanted) {
            checkpoints.inspect(|it| it.reject("the shrunk plan does not fail in a run from the start"));
        }
        Ok((shrunk_plan, depends_on_chance, search.attempts()))
    })?;
    let save = |name: &Option<String>| regression::save(&shrunk_plan, &wanted, &source, name.as_deref());
    let saved = arguments.save.as_ref().map(save).transpose()?;
    let mut out = crate::output::listing();
    writeln!(out, "{wanted}")?;
    writeln!(out, "before: {}", Size::of(&plan))?;
    writeln!(out, "after:  {}", Size::of(&shrunk_plan))?;
    for fault in &shrunk_plan.faults {
        let selectors = fault.kind.selectors();
        let other = selectors.1.map(|other| format!(" / {other}")).unwrap_or_default();
        writeln!(out, "   {} {} {}{other}", fault.id, fault.kind.name(), selectors.0)?;
    }
    if depends_on_chance {
        writeln!(out, "the failure depends on chance: with other random numbers, these faults do not cause it")?;
    }
    writeln!(out, "{tried} plans were run")?;
    if has_programs && tried >= attempts {
        writeln!(out, "that is the limit; a higher --attempts may find a smaller run")?;
    }
    let directory = shell_quote(&run_directory.display().to_string());
    writeln!(out, "again: {} replay {directory}", program())?;
    if has_programs {
        writeln!(out, "logs:  {} show {directory} --output", program())?;
    }
    if let Some(file) = saved {
        writeln!(out, "saved {}, which fails until the cause is fixed", file.display())?;
        writeln!(out, "test:  {} test {}", program(), file.display())?;
    }
    Ok(Status::Good)
}

fn timeout(plan: &plan::Plan, arguments: &Shrink) -> Duration {
    originals::timeout(arguments.timeout, SHORT_TIMEOUT, [plan])
}

/// Prints the most that a search on an original can cost. `seconds_per_run` is known for a recorded run.
fn note_cost(runs: u64, seconds_per_run: Option<f64>) {
    let time = seconds_per_run.map(|seconds| format!(", or about {} min", (runs as f64 * seconds / 60.0).ceil()));
    errln!(
        "note: this takes up to {runs} runs of the original{}\n\
         help: lower --attempts and --schedules take less; if the built-in brokers fail too, shrink their run first",
        time.unwrap_or_default()
    );
}

fn refuse_failure_at_start(plan: &plan::Plan, record: &outcome::RunRecord) -> Result<(), CliError> {
    programs::refuse_failure_at_start(plan, record, "so there is nothing to shrink")
}

fn first_signature(plan: &plan::Plan, arguments: &Shrink) -> Result<String, CliError> {
    let record = Worker::default().run(&Job::new(plan, timeout(plan, arguments)))?.outcome.record;
    refuse_failure_at_start(plan, &record)?;
    let passes = || CliError::input(format!("error: {} passes: there is nothing to shrink", arguments.what.display()));
    record.signature().ok_or_else(passes)
}

/// Runs the shrunk plan with a full trace and writes its run directory.
fn write_run(
    written: &plan::Plan,
    plan: &plan::Plan,
    location: &Location,
    arguments: &Shrink,
) -> Result<Report, CliError> {
    let run_directory = &location.directory;
    let draft = Draft::begin(run_directory)?;
    let again = format!("odradek replay {}", shell_quote(&run_directory.display().to_string()));
    let job = Job { again, ..Job::new(plan, timeout(plan, arguments)) }.traced(draft.trace());
    // The failure being shrunk may itself be a hang or an abort.
    let mut report = Worker::default().run(&job)?;
    let left_out = Checks::left_out(written, plan, &|_| "the failure does not need it".into());
    report.outcome.record.checks.extend(left_out.iter().cloned().map(CheckRecord::optional));
    draft.save(plan, &report, location).map(|_| report)
}

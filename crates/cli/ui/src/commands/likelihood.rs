//! `odradek likelihood`: finds the time at which a failure became likely.

use std::io::Write;
use std::time::Duration;

use outcome::RunRecord;
use plan::Plan;
use runner::directory::TRACE;
use runner::error::CliError;
use runner::progress::LineThrottle;
use runner::report::main_violation;
use runner::{Job, Pool, Status, Worker, directory, programs, shell_quote};

use super::replay::run_traced;
use super::report::violation_event;
use crate::arguments::command_line::program;
use crate::arguments::{Likelihood as Arguments, SHORT_TIMEOUT};
use crate::input;
use crate::input::originals;
use crate::screens::likelihood;
use crate::screens::likelihood::{Jump, Likelihood, Point, instants, jumps, with_tail};

/// Samples the failure's probability over time and prints the curves.
pub fn likelihood(arguments: &Arguments) -> Result<Status, CliError> {
    let what = arguments.what.as_path();
    let directory = what.is_dir().then_some(what);
    let path = input::plan_file(what);
    let mut plan = input::plan(&path)?;
    crate::input::containers::resolve(&mut plan, true)?
        .inspect(|change| errln!("warning: {}", state::one_line(change)));
    programs::files::warn_of_changes(&plan);
    let recorded = directory.map(directory::read_record).transpose()?.flatten();
    originals::prepare(&plan)?;
    let jobs = originals::jobs(arguments.jobs, [&plan]);
    let timeout = originals::timeout(arguments.timeout, SHORT_TIMEOUT, [&plan]);
    let again = format!("odradek replay {}", shell_quote(&what.display().to_string()));
    let (record, events) = run_traced(&Job { again, ..Job::new(&plan, timeout) })?;
    programs::refuse_failure_at_start(&plan, &record, "and so at any time")?;
    let requested_signature = arguments.signature.clone().or_else(|| recorded.as_ref().and_then(first_violation));
    let Some(signature) = requested_signature.or_else(|| first_violation(&record)) else {
        let message = format!("error: {} does not fail: {}", path.display(), record.reason);
        return Err(CliError::input(format!("{message}\nhelp: give a run directory or a plan that shows a violation")));
    };
    let Some(failed_at) = violation_event(&events, &signature).map(|event| event.at) else {
        let message = format!("error: {} does not fail with {signature}: {}", path.display(), record.reason);
        return Err(CliError::input(message));
    };
    let chaos_start_ns = plan.phases.chaos_starts().nanos();
    let end = plan::Duration::from_nanos(failed_at.saturating_sub(chaos_start_ns)).min(plan.phases.chaos);
    errln!("{}, seed {}: {signature} at {:.3}s", plan.name, plan.seed, failed_at as f64 / 1e9);
    if plan.has_processes() {
        let runs = (arguments.points + arguments.points / 2) * arguments.tails * 2;
        let minutes = (runs as f64 * record.wall_seconds / jobs as f64 / 60.0).ceil();
        errln!("note: up to {runs} runs take about {minutes} min; fewer --points and --tails take less");
    }

    let mut pool = Pool::new(Some(jobs));
    let mut sample = |instants: &[_]| measure(&mut pool, &plan, &signature, arguments.tails, timeout, instants);
    let mut points = sample(&instants(end, arguments.points))?;
    if let Some(jump) = jumps(&points).first() {
        // Refine the first jump with half as many instants again.
        points.extend(sample(&likelihood::refine(jump, chaos_start_ns, arguments.points / 2))?);
        points.sort_by_key(|point| point.at_ns);
    }
    let mut jumps: Vec<Jump> = jumps(&points);
    jumps.iter_mut().for_each(|jump| jump.find_events(&events));
    let found = Likelihood {
        kind: "likelihood",
        schema: 1,
        scenario: plan.name.clone(),
        seed: plan.seed,
        signature: signature.clone(),
        failed_at_ns: failed_at,
        tails: arguments.tails,
        points,
        jumps,
    };
    let mut out = crate::output::listing();
    if arguments.json {
        crate::output::write_json(&mut out, &found)?;
        return Ok(Status::Good);
    }
    out.write_all(likelihood::text(&found, &events).as_bytes())?;
    if let (Some(directory), Some(jump)) =
        (directory.filter(|directory| directory.join(TRACE).exists()), found.jumps.first())
    {
        let trace = shell_quote(&directory.join(TRACE).display().to_string());
        let (from, to) = (jump.from_ns as f64 / 1e9, jump.to_ns as f64 / 1e9);
        writeln!(out, "\nlook:  {} show {trace} --from {from:.3}s --to {to:.3}s", program())?;
    }
    Ok(Status::Good)
}

/// Returns the signature of the first unexpected violation, or else of the first one.
fn first_violation(record: &RunRecord) -> Option<String> {
    main_violation(record).map(|(_, violation)| violation.signature.clone())
}

/// Measures the share of tails (random continuations of the plan) that fail with the signature, at each instant.
fn measure(
    pool: &mut Pool,
    plan: &Plan,
    signature: &str,
    tails: u64,
    timeout: Duration,
    instants: &[plan::Duration],
) -> Result<Vec<Point>, CliError> {
    let tails_at = |at, faults| (1..=tails).map(move |seed| with_tail(plan, at, seed, faults));
    let plans: Vec<Plan> = instants.iter().flat_map(|at| tails_at(*at, true).chain(tails_at(*at, false))).collect();
    let fails = |worker: &mut Worker, plan: &Plan| {
        let report = worker.run(&Job::new(plan, timeout));
        report.map(|report| report.outcome.record.violations.iter().any(|violation| violation.signature == signature))
    };
    let (mut throttle, mut done) = (LineThrottle::new(), 0);
    let failed = pool.map(&plans, fails, || {
        done += 1;
        throttle.print(|| format!("{done} of {} tails", plans.len()));
    })?;
    let share = |part: &[bool]| part.iter().filter(|failed| **failed).count() as f64 / part.len().max(1) as f64;
    let tails = tails as usize;
    let point = |(at, failed): (&plan::Duration, &[bool])| Point {
        at_ns: plan.phases.chaos_starts().nanos() + at.nanos(),
        with_later_faults: share(&failed[..tails]),
        without_later_faults: share(&failed[tails..]),
    };
    Ok(instants.iter().zip(failed.chunks(2 * tails)).map(point).collect())
}

//! `odradek likelihood`: finds the time at which a failure became likely.

use std::io::Write;
use std::path::Path;
use std::time::Duration;

use runner::directory::{PLAN, TRACE};
use runner::error::CliError;
use runner::progress::LineThrottle;
use runner::report::main_violation;
use runner::{Job, Pool, Status, Worker, directory, programs, shell_quote};
use scenario::Plan;
use sim::RunRecord;
use trace::{Event, EventKind};

use super::replay::temp_folder;
use crate::arguments::command_line::program;
use crate::arguments::{Changes, Likelihood as Arguments, SHORT_TIMEOUT};
use crate::input;
use crate::input::originals;
use crate::screens::likelihood;
use crate::screens::likelihood::{Jump, Likelihood, Point, instants, jumps, with_tail};

/// Samples the failure's probability over time and prints the curves.
pub fn likelihood(arguments: &Arguments) -> Result<Status, CliError> {
    let what = arguments.what.as_path();
    let directory = what.is_dir().then_some(what);
    let path = directory.map_or_else(|| what.to_owned(), |directory| directory.join(PLAN));
    let mut plan = input::plan(&path, &Changes::default(), None, None)?;
    crate::input::containers::resolve(&mut plan, true)?
        .inspect(|change| errln!("warning: {}", state::one_line(change)));
    programs::files::warn_of_changes(&plan);
    let recorded = directory.map(directory::read_record).transpose()?.flatten();
    originals::prepare(&plan)?;
    let jobs = originals::jobs(arguments.jobs, [&plan]);
    let (record, events) = run_traced(&plan, arguments)?;
    if plan.has_processes() && programs::fails_at_start(&record) {
        let (reason, subject) = (state::one_line(&record.reason), programs::subject(&plan));
        return Err(CliError::input(format!(
            "error: {subject} fails regardless of faults, and so at any time\n{reason}"
        )));
    }
    let requested_signature = arguments.signature.clone().or_else(|| recorded.as_ref().and_then(first_violation));
    let Some(signature) = requested_signature.or_else(|| first_violation(&record)) else {
        let message = format!("error: {} does not fail: {}", path.display(), record.reason);
        return Err(CliError::input(format!("{message}\nhelp: give a run directory or a plan that shows a violation")));
    };
    let Some(failed_at) = violation_time(&events, &signature) else {
        let message = format!("error: {} does not fail with {signature}: {}", path.display(), record.reason);
        return Err(CliError::input(message));
    };
    let chaos_start_ns = plan.phases.chaos_starts().nanos();
    let end = scenario::Duration::from_nanos(failed_at.saturating_sub(chaos_start_ns)).min(plan.phases.chaos);
    errln!("{}, seed {}: {signature} at {:.3}s", plan.name, plan.seed, failed_at as f64 / 1e9);
    if plan.has_processes() {
        let runs = (arguments.points + arguments.points / 2) * arguments.tails * 2;
        let minutes = (runs as f64 * record.wall_seconds / jobs as f64 / 60.0).ceil();
        errln!("note: up to {runs} runs take about {minutes} min; fewer --points and --tails take less");
    }

    let mut sampler = TailSampler {
        plan: &plan,
        signature: &signature,
        tails: arguments.tails,
        timeout: originals::timeout(arguments.timeout, SHORT_TIMEOUT, [&plan]),
        workers: Pool::new(Some(jobs)),
    };
    let mut points = sampler.points(&instants(end, arguments.points))?;
    if let Some(jump) = jumps(&points).first() {
        // Refine the first jump with half as many instants again.
        points.extend(sampler.points(&likelihood::refine(jump, chaos_start_ns, arguments.points / 2))?);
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
        serde_json::to_writer(&mut out, &found).map_err(std::io::Error::from)?;
        writeln!(out)?;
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

fn violation_time(events: &[Event], wanted_signature: &str) -> Option<u64> {
    let has_signature = |event: &&Event| matches!(&event.kind, EventKind::Violation { signature, .. } if signature.as_str() == wanted_signature);
    events.iter().find(has_signature).map(|event| event.at)
}

/// Runs the unchanged plan with a full trace.
fn run_traced(plan: &Plan, arguments: &Arguments) -> Result<(RunRecord, Vec<Event>), CliError> {
    let folder = temp_folder()?;
    let path = folder.path().join(TRACE);
    let again = format!("odradek replay {}", shell_quote(&arguments.what.display().to_string()));
    let job = Job { again, ..Job::new(plan, originals::timeout(arguments.timeout, SHORT_TIMEOUT, [plan])) };
    let report = Worker::default().run(&job.traced(path.clone()))?.finished()?;
    let (_, events) = input::trace(Path::new(&path))?;
    Ok((report.record, events))
}

/// Runs one plan many times with different tails (random continuations).
struct TailSampler<'a> {
    plan: &'a Plan,
    signature: &'a str,
    tails: u64,
    timeout: Duration,
    workers: Pool,
}

impl TailSampler<'_> {
    /// Measures the share of failing tails at each instant.
    fn points(&mut self, instants: &[scenario::Duration]) -> Result<Vec<Point>, CliError> {
        let tail = |at: scenario::Duration, faults| (1..=self.tails).map(move |seed| (at, seed, faults));
        let plans: Vec<Plan> = instants
            .iter()
            .flat_map(|at| tail(*at, true).chain(tail(*at, false)))
            .map(|(at, seed, faults)| with_tail(self.plan, at, seed, faults))
            .collect();
        let failed = self.run(&plans)?;
        let share = |part: &[bool]| part.iter().filter(|failed| **failed).count() as f64 / part.len().max(1) as f64;
        let chaos_start_ns = self.plan.phases.chaos_starts().nanos();
        let tails = self.tails as usize;
        let point = |(at, failed): (&scenario::Duration, &[bool])| Point {
            at_ns: chaos_start_ns + at.nanos(),
            with_later_faults: share(&failed[..tails]),
            without_later_faults: share(&failed[tails..]),
        };
        Ok(instants.iter().zip(failed.chunks(2 * tails)).map(point).collect())
    }

    /// Runs the plans in parallel and returns whether each one fails with the signature.
    fn run(&mut self, plans: &[Plan]) -> Result<Vec<bool>, CliError> {
        let (timeout, signature) = (self.timeout, self.signature);
        let (mut throttle, mut done) = (LineThrottle::new(), 0);
        let on_finished = || {
            done += 1;
            throttle.print(|| format!("{done} of {} tails", plans.len()));
        };
        self.workers.map(plans, |worker, plan| fails(plan, signature, worker, timeout), on_finished)
    }
}

fn fails(plan: &Plan, wanted_signature: &str, worker: &mut Worker, timeout: Duration) -> Result<bool, CliError> {
    let violations = worker.run(&Job::new(plan, timeout))?.record.violations;
    Ok(violations.iter().any(|violation| violation.signature == wanted_signature))
}

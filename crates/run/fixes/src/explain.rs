//! Decides which further runs a harm gets, and puts their results into its explanation.

use std::sync::Mutex;
use std::time::Duration;

use outcome::{Conclusion, RunRecord, ViolationRecord};
use plan::Plan;
use results::explanation::{Explanation, FaultsResult, NeededFaults, wait_of, worst_violation};
use runner::progress::BatchProgress;
use runner::{Checkpoints, Job, Report, Worker};
use shrink::Harm;
use state::story::Wait;

use crate::code::add_code;
use crate::experiments::{Experiments, RunOptions};
use crate::inputs::find_inputs;
use crate::wait::Baseline;
use crate::workaround::{failures_of, try_workaround};
use crate::{Source, faults, trial, wait};

/// A run that is to be explained.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    pub plan: &'a Plan,
    pub source: Option<Source<'a>>,
    /// The maximum wall time of one further run.
    pub timeout: Duration,
    /// Whether programs may start from checkpoints.
    pub uses_checkpoints: bool,
    /// Whether the user has asked for this explanation, so that slow runs are repeated too.
    pub is_asked_for: bool,
    pub shows_progress: bool,
}

impl<'a> Request<'a> {
    pub fn new(plan: &'a Plan, timeout: Duration) -> Request<'a> {
        Request { plan, source: None, timeout, uses_checkpoints: true, is_asked_for: false, shows_progress: false }
    }
}

/// Completes the explanation of a run that has failed.
pub fn complete(workers: &mut [Worker], request: Request<'_>, report: &mut Report) {
    let record = &report.outcome.record;
    // A run on an original takes minutes.
    if record.conclusion() != Conclusion::Fail || (request.plan.original.is_selected() && !request.is_asked_for) {
        return;
    }
    if let Some((violation, explanation)) = worst_violation(record).cloned().zip(report.explanation.take()) {
        report.explanation = Some(explain_violation(workers, request, report, &violation, explanation));
    }
    find_inputs(&mut workers[0], &Job::new(request.plan, request.timeout), report);
}

/// Completes the explanation of one violation. The report gets the lines of code of its cause.
pub fn explain_violation(
    workers: &mut [Worker],
    request: Request<'_>,
    report: &mut Report,
    violation: &ViolationRecord,
    mut explanation: Explanation,
) -> Explanation {
    let plan = request.plan;
    let has_mistake = add_program_cause(&mut workers[0], request, &mut report.outcome.record, &mut explanation);
    explanation.is_complete = true;
    let sim::Outcome { record, story, .. } = &report.outcome;
    // The steps of a program have shown the effect of a single fault, as in a cell of a table.
    if has_mistake && story.faults.len() <= 1 {
        return explanation;
    }
    let harm = Harm::of_violation(plan, record, violation);
    // No timeout returns a lost record.
    let wait = if record.records.unreadable > 0 { None } else { wait_of(plan, story, violation) };
    let quotes_obstacle = wait.is_some() || explanation.observed == violation.summary;
    let subject = Subject { harm, wait, tries_settings: !has_mistake, quotes_obstacle };
    experiment(workers, request, report, &subject, explanation)
}

/// Explains a wait that violates nothing.
pub fn explain_wait(
    workers: &mut [Worker],
    request: Request<'_>,
    report: &Report,
    wait: &Wait,
    explanation: Explanation,
) -> Explanation {
    let subject =
        Subject { harm: Harm::Wait(wait.clone()), wait: Some(wait), tries_settings: true, quotes_obstacle: true };
    experiment(workers, request, report, &subject, Explanation { is_complete: true, ..explanation })
}

/// Adds what the steps of programs show, with its lines of code. Returns whether they show a cause.
fn add_program_cause(
    worker: &mut Worker,
    request: Request<'_>,
    record: &mut RunRecord,
    explanation: &mut Explanation,
) -> bool {
    let Request { plan, timeout, .. } = request;
    let failures = failures_of(record);
    let Some(cause) = record.first_cause_mut(&explanation.signature) else { return false };
    if let Some(bug) = &mut cause.library_bug {
        bug.status = try_workaround(worker, plan, bug, (&explanation.signature, &failures), timeout);
    } else if !cause.is_identified() && cause.diagnosis.is_none() {
        return false;
    }
    add_code(worker, plan, cause, timeout);
    *explanation = std::mem::take(explanation).with_cause(cause);
    true
}

/// The harm that the experiments are about.
struct Subject<'a> {
    harm: Harm,
    /// The wait, if the harm is one.
    wait: Option<&'a Wait>,
    tries_settings: bool,
    /// Whether the observation may name any fault that was active.
    quotes_obstacle: bool,
}

/// The results of the experiments.
#[derive(Default)]
struct Shown {
    /// `None` if the faults were not searched.
    faults: Option<NeededFaults>,
    /// The plan with only the needed faults, if it has fewer.
    smallest: Option<Plan>,
    remedy: trial::Remedy,
}

fn experiment(
    workers: &mut [Worker],
    request: Request<'_>,
    report: &Report,
    subject: &Subject<'_>,
    mut explanation: Explanation,
) -> Explanation {
    let Request { plan, timeout, .. } = request;
    let progress = request.shows_progress.then(|| Mutex::new(BatchProgress::new("runs at most")));
    let with_progress = |action: &dyn Fn(&mut BatchProgress)| {
        progress.iter().for_each(|progress| action(&mut progress.lock().expect("the lock is not poisoned")));
    };
    with_progress(&|progress| progress.start("finding the cause", (faults::max_runs(plan) + wait::MAX_RUNS) as u64));
    let shown = Checkpoints::scope(request.uses_checkpoints && plan.has_programs(), |checkpoints| {
        checkpoints.iter().for_each(|checkpoints| checkpoints.omit_samples());
        let is_affordable = !plan.has_processes() || checkpoints.is_some() || request.is_asked_for;
        let experiments =
            &mut Experiments::new(workers, RunOptions { timeout, checkpoints, progress: progress.as_ref() });
        let mut shown = Shown::default();
        if is_affordable {
            let (faults, smallest) = faults::search(experiments, plan, report, &subject.harm, &explanation);
            (shown.faults, shown.smallest) = (Some(faults), smallest);
        }
        if subject.tries_settings && is_affordable {
            shown.remedy = try_settings(experiments, request, report, subject, &shown);
        }
        Ok(shown)
    });
    with_progress(&|progress| progress.finish());
    let Shown { faults, remedy, .. } = shown.unwrap_or_default();
    if let Some(faults) = &faults
        && let Some(restricted) = restrict(&mut workers[0], request, report, subject, faults)
    {
        (explanation.observed, explanation.cause) = (restricted.observed, restricted.cause);
    }
    explanation.with_experiments(faults, remedy.cause, remedy.fix, remedy.is_absent)
}

fn try_settings(
    experiments: &mut Experiments<'_>,
    request: Request<'_>,
    report: &Report,
    subject: &Subject<'_>,
    shown: &Shown,
) -> trial::Remedy {
    let Request { plan, source, .. } = request;
    // A historical bug is its own cause.
    if !plan.has_cluster() || !plan.machines().flaws.is_empty() {
        return trial::Remedy::default();
    }
    if let Harm::Violation { signature, .. } = &subject.harm
        && let Some(remedy) = trial::try_settings(experiments, plan, &report.outcome.record, signature, source)
    {
        return remedy;
    }
    // A wait that other random numbers remove would also yield to any change of a setting.
    let is_stable = shown.faults.as_ref().is_some_and(|faults| faults.result == FaultsResult::Shown);
    let (true, Some(wait)) = (is_stable, subject.wait) else { return trial::Remedy::default() };
    let of_smallest = shown.smallest.as_ref().and_then(|smallest| experiments.report(smallest, []).ok()?.cloned());
    let reduced = shown.smallest.as_ref().zip(of_smallest.as_ref()).and_then(|(plan, report)| {
        let reduced = same_wait(report, wait)?;
        // A wait that is much longer without the other faults has a further obstacle, which the user's run has not.
        if 4 * reduced.seconds > 5 * wait.seconds {
            return None;
        }
        Some(Baseline { plan, report, wait: reduced, is_whole: false })
    });
    let whole = || Some(Baseline { plan, report, wait: same_wait(report, wait)?, is_whole: true });
    let Some(baseline) = reduced.or_else(whole) else { return trial::Remedy::default() };
    match wait::find_fix(experiments, &baseline, source) {
        Ok(fix) => trial::Remedy { is_absent: fix.is_none() && !experiments.has_broken.get(), fix, cause: None },
        Err(_) => trial::Remedy::default(),
    }
}

/// Words the original run again, with only the needed faults as obstacles. A run without the others may have another mechanism.
fn restrict(
    worker: &mut Worker,
    request: Request<'_>,
    report: &Report,
    subject: &Subject<'_>,
    faults: &NeededFaults,
) -> Option<Explanation> {
    let Request { plan, timeout, .. } = request;
    let has_harmless = faults.result == FaultsResult::Shown && faults.needed.len() < faults.total;
    if !has_harmless || !subject.quotes_obstacle || (plan.has_processes() && !request.is_asked_for) {
        return None;
    }
    let is_needed = |id: &str| faults.needed.iter().any(|needed| needed.id == id);
    let harmless = report.outcome.story.faults.iter().filter(|fault| !is_needed(&fault.id));
    let job = Job { harmless_faults: harmless.map(|fault| fault.id.clone()).collect(), ..Job::new(plan, timeout) };
    let sim::Outcome { record, story, .. } = worker.run(&job).ok()?.outcome;
    match &subject.harm {
        Harm::Wait(wait) => story
            .all_waits()
            .filter(|it| wait.overlap(it) > 0)
            .max_by_key(|it| wait.overlap(it))
            .map(Explanation::of_wait),
        Harm::Violation { signature, at, .. } => {
            let same = record.violations.iter().filter(|it| it.signature == *signature);
            let violation = same.min_by_key(|it| (it.is_internal(), at.is_some() && it.at_ns != *at))?;
            Some(Explanation::of_violation(plan, &record, &story, violation))
        }
    }
}

/// The wait of a run that overlaps most with `wait`.
fn same_wait<'a>(report: &'a Report, wait: &Wait) -> Option<&'a Wait> {
    let overlapping = report.outcome.story.all_waits().filter(|other| wait.overlap(other) > 0);
    overlapping.max_by_key(|other| wait.overlap(other))
}

//! Finds the setting that has caused a failure, by repeating the run with that setting changed.
//!
//! No candidate is recommended unless a run has shown that it helps.

use std::time::Duration;

use outcome::{Conclusion, RunRecord, ViolationRecord};
use plan::Plan;
use results::explanation::{Fix, worst_violation};
use runner::{Job, Worker};
use scenario::{Options, Scenario};
use state::story::Wait;

use crate::candidate::Candidate;
use crate::source_line::line_of;
use crate::{MAX_RUNS, Source, kafka, queue};

/// The oracles that report a message that no consumer has processed.
const LOSS_ORACLES: [&str; 4] = ["lost-write", "unprocessed", "never-read", "skipped"];
/// The oracles that report a message that was stored or processed twice.
const REPEAT_ORACLES: [&str; 2] = ["duplicate", "redelivery"];

/// The candidates of one kind of broker, each list with the likeliest first.
pub struct Proposer {
    pub for_violation: fn(&Plan, &ViolationRecord) -> Vec<Candidate>,
    /// Gets a wait with the name of the setting that decides it.
    pub for_wait: fn(&Plan, &Wait, &str) -> Option<Candidate>,
}

/// Tries the candidates for a run's worst violation. Returns the cause, if the fix shows it, and the fix. `None` if none helps.
pub fn try_settings(
    worker: &mut Worker,
    plan: &Plan,
    record: &RunRecord,
    wait: Option<&Wait>,
    source: Option<Source<'_>>,
    timeout: Duration,
) -> Option<(Option<String>, Fix)> {
    // A historical bug is its own cause, and a run on an original takes minutes.
    if !plan.has_cluster() || !plan.machines().flaws.is_empty() || plan.original.is_selected() {
        return None;
    }
    let violation = worst_violation(record)?;
    let candidates = propose(plan, record, wait);
    // The last run has all candidates together.
    let mut attempts: Vec<&[Candidate]> = candidates.chunks(1).take(MAX_RUNS - 1).collect();
    if candidates.len() > 1 {
        attempts.push(&candidates);
    }
    let mut partial = None;
    for candidates in attempts {
        let Some(changed) = run_with(worker, plan, candidates, timeout) else { continue };
        if changed.conclusion() == Conclusion::Pass {
            return Some(describe(candidates, "passes", source));
        }
        if let Some(remaining) = remaining_failure(record, violation, &changed) {
            let result = format!("no longer has this failure, but fails the check {}", remaining.oracle);
            partial.get_or_insert(describe(candidates, &result, source));
        }
    }
    partial
}

/// The first violation of a changed run that is better than the first run. A change that trades one failure for another is no fix,
/// except that avoiding a loss means repeating some work.
fn remaining_failure<'a>(
    first: &RunRecord,
    violation: &ViolationRecord,
    changed: &'a RunRecord,
) -> Option<&'a ViolationRecord> {
    let is_loss = LOSS_ORACLES.contains(&violation.oracle.as_str());
    let is_tolerable = |other: &ViolationRecord| {
        let is_old = first.violations.iter().any(|known| !known.expected && known.oracle == other.oracle);
        let is_repeat = REPEAT_ORACLES.contains(&other.oracle.as_str());
        other.oracle != violation.oracle && (is_old || (is_loss && is_repeat))
    };
    let mut remaining = changed.violations.iter().filter(|other| !other.expected);
    if changed.conclusion() == Conclusion::Fail && remaining.clone().all(is_tolerable) {
        remaining.next()
    } else {
        None
    }
}

fn propose(plan: &Plan, record: &RunRecord, wait: Option<&Wait>) -> Vec<Candidate> {
    let proposer = if plan.queueing().queues.is_empty() { kafka::PROPOSER } else { queue::PROPOSER };
    let unexpected = record.violations.iter().filter(|violation| !violation.expected);
    let mut violations: Vec<&ViolationRecord> = unexpected.collect();
    let worst = worst_violation(record).map(|violation| &violation.oracle);
    violations.sort_by_key(|violation| Some(&violation.oracle) != worst);
    let mut proposed: Vec<Candidate> = violations.iter().flat_map(|it| (proposer.for_violation)(plan, it)).collect();
    if proposed.is_empty()
        && let Some(wait) = wait
        && let Some(setting) = &wait.setting
    {
        proposed.extend((proposer.for_wait)(plan, wait, &setting.name));
    }
    let mut candidates = Vec::new();
    for candidate in proposed {
        // A program has its settings in its own files.
        if plan.program(&candidate.name).is_none() && !candidates.contains(&candidate) {
            candidates.push(candidate);
        }
    }
    candidates
}

/// `None` if the changed plan is invalid or cannot be run.
fn run_with(worker: &mut Worker, plan: &Plan, candidates: &[Candidate], timeout: Duration) -> Option<RunRecord> {
    let options = Options { set: candidates.iter().flat_map(Candidate::changes).collect(), ..Options::default() };
    let scenario = Scenario::parse("plan.toml", &plan.to_toml(), &options).ok()?;
    let changed = scenario.resolve(plan.seed, Some(plan.schedule_seed)).ok()?;
    Some(worker.run(&Job::new(&changed, timeout)).ok()?.outcome.record)
}

fn describe(candidates: &[Candidate], result: &str, source: Option<Source<'_>>) -> (Option<String>, Fix) {
    let with_line = |candidate: &Candidate| {
        let place = source.and_then(|(file, text)| Some(format!(" ({file}:{})", line_of(text, candidate)?)));
        candidate.describe() + &place.unwrap_or_default()
    };
    let changes: Vec<String> = candidates.iter().map(with_line).collect();
    let fix = Fix {
        text: format!("{}. With that, the same seed {result}.", changes.join(", and ")),
        tried: candidates.iter().flat_map(Candidate::changes).collect(),
        setting: None,
    };
    let causes: Vec<&str> = candidates.iter().filter_map(|candidate| candidate.cause.as_deref()).collect();
    (if causes.is_empty() { None } else { Some(causes.join(" ")) }, fix)
}

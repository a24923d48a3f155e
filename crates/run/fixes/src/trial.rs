//! Finds the setting that has caused a failure, by repeating the run with that setting changed.
//!
//! No candidate is recommended unless a run has shown that it helps.

use std::time::Duration;

use outcome::{Conclusion, RunRecord, ViolationRecord};
use plan::Plan;
use results::explanation::{Fix, worst_violation};
use runner::Worker;
use state::story::Wait;

use crate::candidate::{Candidate, apply};
use crate::experiments::{Experiments, RunOptions};
use crate::source_line::edits;
use crate::{MAX_RUNS, Source, kafka, queue};

/// The oracles that report a message that no consumer has processed.
const LOSS_ORACLES: [&str; 4] = ["lost-write", "unprocessed", "never-read", "skipped"];
/// The oracles that report a message that was stored or processed twice.
const REPEAT_ORACLES: [&str; 2] = ["duplicate", "redelivery"];

/// The candidates of one kind of broker, each list with the likeliest first.
pub struct Proposer {
    pub for_violation: fn(&Plan, &ViolationRecord) -> Vec<Candidate>,
    /// The timeouts that may have expired during a wait, each shortened.
    pub timeouts: fn(&Plan, &Wait) -> Vec<Candidate>,
    /// The other settings of the client that waits, or of its obstacle.
    pub other_settings: fn(&Plan, &Wait) -> Vec<Candidate>,
}

impl Proposer {
    pub fn of(plan: &Plan) -> Proposer {
        if plan.queueing().queues.is_empty() { kafka::PROPOSER } else { queue::PROPOSER }
    }
}

/// The result of trying settings.
#[derive(Default)]
pub struct Remedy {
    /// The sentences that explain the harm, if the fix shows them.
    pub cause: Option<String>,
    pub fix: Option<Fix>,
    /// Whether all candidates for a wait were run, and none has helped.
    pub is_absent: bool,
}

/// Tries only the settings for a run's worst violation. Returns the cause, if the fix shows it, and the fix.
pub fn try_settings_alone(
    worker: &mut Worker,
    plan: &Plan,
    record: &RunRecord,
    timeout: Duration,
) -> Option<(Option<String>, Fix)> {
    // A historical bug is its own cause, and a run on an original takes minutes.
    if !plan.has_cluster() || !plan.machines().flaws.is_empty() || plan.original.is_selected() {
        return None;
    }
    let options = RunOptions { timeout, checkpoints: None, progress: None };
    let experiments = &mut Experiments::new(std::slice::from_mut(worker), options);
    let remedy = try_settings(experiments, plan, record, &worst_violation(record)?.signature, None)?;
    Some((remedy.cause, remedy.fix?))
}

/// Tries the candidates for the violation with this signature. `None` if none helps.
pub fn try_settings(
    experiments: &mut Experiments<'_>,
    plan: &Plan,
    record: &RunRecord,
    signature: &str,
    source: Option<Source<'_>>,
) -> Option<Remedy> {
    let violation = record.violations.iter().find(|it| it.signature == signature)?;
    let candidates = propose(plan, record, violation);
    // The last run has all candidates together.
    let mut attempts: Vec<&[Candidate]> = candidates.chunks(1).take(MAX_RUNS - 1).collect();
    if candidates.len() > 1 {
        attempts.push(&candidates);
    }
    experiments.runs.allow(MAX_RUNS);
    let mut partial = None;
    for (index, candidates) in attempts.iter().enumerate() {
        let Some(changed) = apply(plan, candidates) else { continue };
        let next = attempts[index + 1..].iter().filter_map(|candidates| apply(plan, candidates));
        let Some(report) = experiments.report(&changed, next).ok()? else { continue };
        let changed = &report.outcome.record;
        if !violation.expected && changed.conclusion() == Conclusion::Pass {
            return Some(describe(plan, candidates, "the same seed passes", source));
        }
        if violation.expected && changed.violations.is_empty() && changed.missed_fault().is_none() {
            return Some(describe(plan, candidates, "the same seed has no violation", source));
        }
        if !violation.expected
            && let Some(remaining) = remaining_failure(record, violation, changed)
        {
            let result = format!("the same seed no longer has this failure, but fails the check {}", remaining.oracle);
            partial.get_or_insert(describe(plan, candidates, &result, source));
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

fn propose(plan: &Plan, record: &RunRecord, first: &ViolationRecord) -> Vec<Candidate> {
    let mut violations: Vec<&ViolationRecord> =
        record.violations.iter().filter(|violation| violation.expected == first.expected).collect();
    violations.sort_by_key(|violation| violation.oracle != first.oracle);
    let mut candidates = Vec::new();
    for candidate in violations.iter().flat_map(|it| (Proposer::of(plan).for_violation)(plan, it)) {
        // A program has its settings in its own files.
        if plan.program(&candidate.name).is_none() && !candidates.contains(&candidate) {
            candidates.push(candidate);
        }
    }
    candidates
}

fn describe(plan: &Plan, candidates: &[Candidate], result: &str, source: Option<Source<'_>>) -> Remedy {
    let edits = edits(plan, candidates, source);
    let causes: Vec<&str> = edits.iter().filter_map(|edit| edit.first.cause.as_deref()).collect();
    let cause = if causes.is_empty() { None } else { Some(causes.join(" ")) };
    Remedy { cause, fix: Some(describe_fix(plan, candidates, result, source)), is_absent: false }
}

/// `result` is a sentence about the run that had the changes.
pub fn describe_fix(plan: &Plan, candidates: &[Candidate], result: &str, source: Option<Source<'_>>) -> Fix {
    let changes: Vec<String> = edits(plan, candidates, source).iter().map(ToString::to_string).collect();
    Fix {
        text: format!("{}. With that, {result}.", changes.join(", and ")),
        tried: candidates.iter().flat_map(Candidate::changes).collect(),
        setting: None,
    }
}

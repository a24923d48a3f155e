//! Finds the settings that shorten a wait, by repeating the run with them changed.

use std::cmp::Ordering;

use outcome::Conclusion;
use plan::{Config, Duration, Kind, Plan, Value};
use results::explanation::Fix;
use runner::Report;
use shrink::{LimitReached, minimize};
use state::story::Wait;

use crate::Source;
use crate::candidate::{Candidate, apply};
use crate::experiments::Experiments;
use crate::trial::{Proposer, describe_fix};

/// The number of runs in which the settings of one wait are searched.
pub const MAX_RUNS: usize = 32;
/// While the run still fails, the timeouts are shortened this often.
const MAX_ROUNDS: usize = 3;
/// The number of settings other than timeouts that are tried, each alone.
const MAX_OTHERS: usize = 5;

/// Sets a timeout to half of its value or of the wait, whichever is less. `None` if it is under a tenth of the wait,
/// or if `floor` leaves too little room.
pub fn shorter(value: Duration, floor: Duration, wait: &Wait) -> Option<String> {
    let (value_ms, wait_ms) = (value.millis(), wait.seconds * 1_000);
    let seconds = (value_ms.min(wait_ms) / 2_000).max(floor.millis().div_ceil(1_000)).max(1);
    let is_worth_trying = value_ms >= wait_ms / 10 && seconds * 1_000 <= value_ms / 5 * 4;
    is_worth_trying.then(|| format!("{seconds}s"))
}

/// Returns each setting of a client that is no time to its default.
pub fn with_defaults(plan: &Plan, client: &Candidate, config: &Config) -> Vec<Candidate> {
    let mut settings = Vec::new();
    for (name, value) in config.given() {
        let Some(setting) = plan::find_setting(plan.system(), config.scope(), name) else { continue };
        let default = match setting.default.value() {
            default if default == *value || setting.kind == Kind::Milliseconds => continue,
            Value::Unset => String::new(),
            default => default.to_string(),
        };
        settings.push((setting.kind != Kind::Text, client.clone().config((name, &default))));
    }
    // A text names a node or a place, and so decides whom the client waits for.
    settings.sort_by_key(|(is_other, _)| *is_other);
    settings.into_iter().map(|(_, candidate)| candidate).collect()
}

/// Returns the cluster's settings to their defaults, except for the version and for a protection against a split brain.
fn of_cluster(plan: &Plan) -> Vec<Candidate> {
    const KEPT: [&str; 2] = ["config.inter.broker.protocol.version", "config.cluster_partition_handling"];
    let mut candidates = with_defaults(plan, &Candidate::of_cluster(), &plan.machines().config);
    candidates.retain(|it| it.settings.iter().all(|(key, _)| !KEPT.contains(&key.as_str())));
    candidates
}

/// A run in which a client waits.
pub struct Baseline<'a> {
    pub plan: &'a Plan,
    pub report: &'a Report,
    pub wait: &'a Wait,
    /// Whether the plan has all faults of the run that is explained.
    pub is_whole: bool,
}

/// A change with its effect.
#[derive(Clone)]
struct Improvement {
    changes: Vec<Candidate>,
    /// `None` if no wait remains at that time.
    wait: Option<Wait>,
    /// Whether the run had failed, and now passes.
    passes: bool,
    /// The consequence of a guarantee that the changes relax.
    risk: Option<&'static str>,
}

impl Improvement {
    fn seconds(&self) -> u64 {
        self.wait.as_ref().map_or(0, |wait| wait.seconds)
    }

    /// The best is the lowest.
    fn rank(&self) -> (bool, u64) {
        (!self.passes, self.seconds())
    }
}

/// `Ok(None)` if nothing that was tried shortens the wait by a fifth.
pub fn find_fix(
    experiments: &mut Experiments<'_>,
    baseline: &Baseline<'_>,
    source: Option<Source<'_>>,
) -> Result<Option<Fix>, LimitReached> {
    experiments.runs.allow(MAX_RUNS);
    let others = baseline.try_others(experiments)?;
    let timeouts = baseline.try_timeouts(experiments)?;
    let Some(best) = others.into_iter().chain(timeouts).min_by_key(Improvement::rank) else { return Ok(None) };
    let run = if baseline.is_whole { "the same seed" } else { "a run with only those faults" };
    let result = match &best.wait {
        _ if best.passes => format!("{run} passes"),
        Some(wait) => format!("{run} waits {} s", wait.seconds),
        None => format!("{run} has no such wait"),
    };
    let risk = best.risk.map(|risk| format!(", but {risk}")).unwrap_or_default();
    Ok(Some(describe_fix(baseline.plan, &best.changes, &format!("{result}{risk}"), source)))
}

impl Baseline<'_> {
    /// The best of the settings that are no timeouts.
    fn try_others(&self, experiments: &mut Experiments<'_>) -> Result<Option<Improvement>, LimitReached> {
        let mut candidates = (Proposer::of(self.plan).other_settings)(self.plan, self.wait);
        candidates.extend(of_cluster(self.plan));
        let candidates = self.usable(candidates);
        let attempts: Vec<Vec<Candidate>> = candidates.into_iter().take(MAX_OTHERS).map(|it| vec![it]).collect();
        let mut improvements = Vec::new();
        for (index, changes) in attempts.iter().enumerate() {
            improvements.extend(self.measure(experiments, changes, &attempts[index + 1..], self.wait)?);
        }
        Ok(improvements.into_iter().min_by_key(Improvement::rank))
    }

    fn has_failed(&self) -> bool {
        self.report.outcome.record.conclusion() == Conclusion::Fail
    }

    /// Shortens all timeouts together, and then finds the fewest with which the run passes, or else that give three quarters of the gain.
    fn try_timeouts(&self, experiments: &mut Experiments<'_>) -> Result<Option<Improvement>, LimitReached> {
        let Some(first) = self.shorten_all(experiments, &[], self.wait)? else { return Ok(None) };
        let mut latest = first.clone();
        for _ in 1..MAX_ROUNDS {
            if !self.has_failed() || latest.passes {
                break;
            }
            let Some(wait) = &latest.wait else { break };
            let Some(next) = self.shorten_all(experiments, &latest.changes, wait)? else { break };
            latest = next;
        }
        let mut best = if latest.passes { latest } else { first };
        let (must_pass, enough) = (best.passes, best.seconds() + (self.wait.seconds - best.seconds()) / 4);
        minimize(best.changes.clone(), |fewer, next| {
            if fewer.is_empty() {
                return Ok(false);
            }
            let improvement = self.measure(experiments, fewer, next, self.wait)?;
            let suffices = |it: &Improvement| if must_pass { it.passes } else { it.seconds() <= enough };
            let Some(improvement) = improvement.filter(suffices) else { return Ok(false) };
            best = improvement;
            Ok(true)
        })?;
        Ok(Some(best))
    }

    /// Shortens the timeouts for the wait that remains after the `earlier` changes.
    fn shorten_all(
        &self,
        experiments: &mut Experiments<'_>,
        earlier: &[Candidate],
        wait: &Wait,
    ) -> Result<Option<Improvement>, LimitReached> {
        let Some(changed) = apply(self.plan, earlier) else { return Ok(None) };
        let later = self.usable((Proposer::of(self.plan).timeouts)(&changed, wait));
        if later.is_empty() {
            return Ok(None);
        }
        let kept = earlier.iter().filter(|it| !later.iter().any(|other| other.has_keys_of(it)));
        self.measure(experiments, &Vec::from_iter(kept.chain(&later).cloned()), &[], wait)
    }

    /// Keeps the candidates that the plan accepts and applies. A program has its settings in its own files.
    fn usable(&self, mut candidates: Vec<Candidate>) -> Vec<Candidate> {
        let unapplied = scenario::unapplied(self.plan).len();
        candidates.retain(|candidate| {
            let changed = apply(self.plan, std::slice::from_ref(candidate));
            self.plan.program(&candidate.name).is_none()
                && changed
                    .is_some_and(|changed| changed != *self.plan && scenario::unapplied(&changed).len() <= unapplied)
        });
        candidates
    }

    /// Runs the changes. `None` unless they shorten `wait` by a fifth, and weaken no guarantee besides the one that they relax.
    fn measure(
        &self,
        experiments: &mut Experiments<'_>,
        changes: &[Candidate],
        next: &[Vec<Candidate>],
        wait: &Wait,
    ) -> Result<Option<Improvement>, LimitReached> {
        let Some(changed) = apply(self.plan, changes) else { return Ok(None) };
        let next = next.iter().filter_map(|changes| apply(self.plan, changes));
        let Some(report) = experiments.report(&changed, next)?.filter(|it| self.is_comparable(it)) else {
            return Ok(None);
        };
        let mut weaker = self.report.outcome.guarantees.changes(&report.outcome.guarantees);
        weaker.retain(|change| change.strength == Ordering::Less);
        if !weaker.iter().all(|change| changes.iter().any(|it| it.relaxes == Some(change.aspect))) {
            return Ok(None);
        }
        let remaining = report.outcome.story.all_waits().filter(|other| self.wait.overlap(other) > 0);
        let improvement = Improvement {
            changes: changes.to_vec(),
            wait: remaining.max_by_key(|other| other.seconds).cloned(),
            passes: self.has_failed() && report.outcome.record.conclusion() == Conclusion::Pass,
            risk: weaker.first().map(|change| change.risk),
        };
        Ok(Some(improvement).filter(|it| 5 * it.seconds() <= 4 * wait.seconds))
    }

    /// Whether a changed run had the same incident, and has not traded the wait for another harm.
    fn is_comparable(&self, changed: &Report) -> bool {
        let (old, new) = (&self.report.outcome, &changed.outcome);
        // A setting also changes the elections during the warm-up, and a fault may then miss the role that it had hit.
        let roles = |outcome: &sim::Outcome| outcome.story.faults.first().map(|fault| fault.roles.clone());
        let is_old = |oracle: &str| old.record.violations.iter().any(|known| known.oracle == oracle);
        let unacknowledged = |outcome: &sim::Outcome| outcome.record.records.failed + outcome.record.records.unknown;
        roles(old) == roles(new)
            && new.record.violations.iter().all(|violation| is_old(&violation.oracle))
            && (unacknowledged(new) == 0 || unacknowledged(old) > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timeout_becomes_half_of_itself_or_of_the_wait_and_stays_above_its_floor() {
        let wait = Wait { seconds: 20, ..Wait::default() };
        let shorten = |value, floor| shorter(Duration::from_secs(value), Duration::from_secs(floor), &wait);
        let values = [shorten(18, 0), shorten(300, 0), shorten(45, 12), shorten(9, 8), shorten(1, 0)];
        assert_eq!(values.each_ref().map(Option::as_deref), [Some("9s"), Some("10s"), Some("12s"), None, None]);
    }
}

//! Shows which faults a harm needs.

use plan::Plan;
use results::explanation::{Explanation, FaultsResult, NeededFaults};
use runner::Report;
use shrink::{FaultSearch, Harm};

use crate::experiments::{Experiments, Trial};

/// The number of runs in which the faults of a plan are searched. It depends on nothing else, and so neither does the result.
pub fn max_runs(plan: &Plan) -> usize {
    if plan.has_processes() { 24 } else { (24 + 2 * plan.faults.len()).min(80) }
}

/// Returns the result, and the plan with only the needed faults if that has fewer.
pub fn search(
    experiments: &mut Experiments<'_>,
    plan: &Plan,
    report: &Report,
    harm: &Harm,
    explanation: &Explanation,
) -> (NeededFaults, Option<Plan>) {
    let Experiments { runs, has_broken } = experiments;
    let has_harm =
        |trial: &Trial| trial.report(has_broken).is_some_and(|it| harm.is_in(&it.outcome.record, &it.outcome.story));
    runs.allow(max_runs(plan));
    let mut search = FaultSearch::new(plan, Some((harm, &report.outcome.story)), runs, &has_harm);
    let is_stable = search.reduce().and_then(|()| search.confirm());
    let (total, needed) = (search.total(), search.needed());
    let smallest = if needed.len() < total { search.smallest().cloned() } else { None };
    let result = match is_stable {
        _ if has_broken.get() => FaultsResult::Undecided,
        Ok(true) => FaultsResult::Shown,
        Ok(false) => FaultsResult::Chance,
        Err(_) => FaultsResult::Undecided,
    };
    let mut faults = NeededFaults { result, total, runs: runs.count(), ..NeededFaults::default() };
    if result != FaultsResult::Shown {
        return (faults, None);
    }
    faults.needed = needed;
    faults.explained = match &smallest {
        Some(smallest) => {
            experiments.report(smallest, []).ok().flatten().and_then(|it| size_in(it, smallest, harm, explanation))
        }
        None => explanation.count,
    };
    (faults, smallest)
}

/// The figure of a further run that corresponds to the explanation's count.
fn size_in(report: &Report, plan: &Plan, harm: &Harm, explanation: &Explanation) -> Option<u64> {
    let sim::Outcome { record, story, .. } = &report.outcome;
    explanation.count?;
    match harm {
        Harm::Wait(wait) => story.all_waits().filter(|other| wait.overlap(other) > 0).map(|other| other.seconds).max(),
        Harm::Violation { signature, .. } => {
            let violation = record.violations.iter().find(|it| it.signature == *signature)?;
            let other = Explanation::of_violation(plan, record, story, violation);
            let has_same_unit = other.wait.is_some() == explanation.wait.is_some();
            if has_same_unit { other.count } else { None }
        }
    }
}

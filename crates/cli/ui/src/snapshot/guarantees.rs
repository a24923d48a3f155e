//! Writes the lines of a snapshot about guarantees and warnings, and compares those of two snapshots.

use std::collections::BTreeSet;

use outcome::guarantees::{Change, Guarantees};
use plan::Plan;
use runner::Report;

/// The kinds of a run's warnings that do not depend on the timing of its programs.
const STABLE_WITH_PROGRAMS: [&str; 3] = ["unchecked/", "shared-group/", "shared-queue/"];

/// Returns the guarantees and the warnings. A run's warning is only named, since its text has counts.
pub fn lines(plan: &Plan, report: &Report) -> Vec<String> {
    let is_stable = |it: &&String| {
        if plan.has_processes() {
            STABLE_WITH_PROGRAMS.iter().any(|kind| it.starts_with(kind))
        } else {
            // These warnings describe Odradek and not the scenario, so a new one must not change a snapshot.
            !it.starts_with(plan::Expect::KNOWN_DIFFERENCE)
        }
    };
    let of_run = report.outcome.warnings.iter().map(|warning| &warning.signature).filter(is_stable).cloned();
    // The warnings about a program's command name paths of the machine.
    let of_plan = scenario::warnings(plan).into_iter().map(|warning| warning.message);
    let of_plan = of_plan.filter(|text| plan.all_programs().all(|program| !text.contains(&program.dir)));
    let warnings = BTreeSet::from_iter(of_plan.chain(of_run))
        .into_iter()
        .map(|text| format!("warning: {}", state::one_line(&text)));
    [Guarantees::HEADING.to_owned()].into_iter().chain(report.outcome.guarantees.lines()).chain(warnings).collect()
}

/// Describes each guarantee that is weaker in the current text.
pub fn weaker(stored: &str, current: &str) -> Vec<String> {
    let weaker = Guarantees::changes_between(stored, current).into_iter().filter(|change| change.strength.is_lt());
    state::fold_texts(weaker.map(|Change { name, values, risk, .. }| {
        let line = format!("{name} was {} and is {}, so {risk}.", values[0], values[1]);
        ((risk, values), line)
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lowered_guarantee_is_weaker() {
        let text = "title\n   fenced\nguarantees\n   a: acks=1\n      weak: b\nwarning: c\nPASS";
        assert_eq!(weaker(&text.replace("=1", "=all"), text).len(), 1);
        assert!(weaker(text, &text.replace("=1", "=all")).is_empty());
    }
}

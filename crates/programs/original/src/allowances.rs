//! Warns when a violation may be an anomaly that the scenario allows. The narrow entries of `expect.allow` name a cause,
//! which the observer of an original often cannot see.

use ::plan::Plan;
use outcome::ViolationRecord;
use outcome::Warning;

/// A warning for each narrow entry of `expect.allow` that has a failing violation among its possible effects.
pub fn of_unknown_causes(plan: &Plan, violations: &[ViolationRecord]) -> Vec<Warning> {
    let may_cover = |entry: &str, violation: &ViolationRecord| {
        let mut causes = plan.system().allowance_rules().iter().filter(|rule| rule.slug == entry);
        entry.split_once('/').is_some_and(|(oracle, _)| oracle == violation.oracle)
            || causes.any(|cause| cause.effects_with(&violation.signature).next().is_some())
    };
    let warning = |entry: &String| {
        let violation = violations.iter().find(|it| !it.expected && may_cover(entry, it))?;
        let signature = &violation.signature;
        let message = format!(
            "{signature} may be the anomaly `{entry}`, which the scenario allows: the original does not show every cause. \
             Read the brokers' logs, and allow {signature} if it is."
        );
        Some(Warning::new("unknown-cause", entry, message))
    };
    plan.expect.allow.iter().filter_map(warning).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::plan;

    #[test]
    fn only_an_entry_that_can_explain_the_violation_is_named() {
        let plan = plan("zookeepers = 1", "[expect]\nallow = ['duplicate/forgotten', 'stray-log', 'redelivery']");
        let named = |signature: &str| {
            let (oracle, signature) = (signature.split('/').next().unwrap().into(), signature.into());
            let (at, summary) = Default::default();
            let violation = ViolationRecord { oracle, signature, event: 1, at, summary, ..Default::default() };
            of_unknown_causes(&plan, &[violation]).into_iter().map(|it| it.signature).collect::<Vec<_>>()
        };
        assert!(named("duplicate/polled").contains(&"unknown-cause/duplicate/forgotten".into()));
        assert_eq!(named("liveness/isr-incomplete"), ["unknown-cause/stray-log"]);
        assert_eq!(named("exactly-once/twice"), [""; 0]);
    }
}

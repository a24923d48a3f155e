//! Warns of an optional fault whose step has a name that its service never showed, as a misspelt one has.
//!
//! Faults that differ only in the name of their step are alternatives, as for several protocols, so one known name is enough.

use super::{Plan, Recording, Subject, Warning};
use crate::conclude::vacuous_checks::describe_unreached;

pub(super) fn check(plan: &Plan, _: Subject<'_>, recording: &Recording) -> Vec<Warning> {
    let kinds = &recording.steps;
    let warning = |fault: &plan::Fault| {
        let step = plan.fault_steps.get(&fault.id).filter(|step| fault.optional && !step.is_wildcard())?;
        let alternatives =
            plan.faults.iter().filter(|it| it.optional && (&it.trigger, &it.kind) == (&fault.trigger, &fault.kind));
        let mut steps =
            alternatives.filter_map(|it| plan.fault_steps.get(&it.id)).filter(|it| it.service == step.service);
        let is_known =
            steps.any(|step| kinds.iter().any(|kind| kind.service == step.service && kind.name == step.name));
        let message = format!("the fault {} did not fire: {}", fault.id, describe_unreached(step, kinds));
        (!is_known).then(|| Warning::new("unknown-step", &fault.id, message))
    };
    plan.faults.iter().filter_map(warning).collect()
}

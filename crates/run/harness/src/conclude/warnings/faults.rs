//! Warns of optional faults that did not take place.

use outcome::Warning;
use plan::Plan;

use crate::conclude::vacuous_checks::{self, describe_unreached};
use crate::conclude::{Effect, Recording, is_drawn};

/// The warning for a plan whose scenario has `[chaos]`, if the seed drew no fault.
pub fn of_empty_chaos(plan: &Plan) -> Option<Warning> {
    let is_empty = !plan.faults.iter().any(is_drawn);
    is_empty.then(|| no_fault(&format!("the seed drew none for the {} of chaos", plan.phases.chaos)))
}

/// Warns of a run in which no fault that `[chaos]` drew hit anything.
pub(super) fn ineffective_chaos(plan: &Plan, recording: &Recording) -> Vec<Warning> {
    let drawn = vacuous_checks::effects(plan, recording).filter(|(fault, _)| is_drawn(fault));
    let effects: Vec<Effect> = drawn.map(|(_, effect)| effect).collect();
    if effects.is_empty() || effects.contains(&Effect::Hit) {
        return Vec::new();
    }
    vec![no_fault(&format!("the seed drew {}, which hit nothing", effects.len()))]
}

fn no_fault(reason: &str) -> Warning {
    let help = "If most seeds have this warning, shorten `gap`, or make `chaos` under [phases] longer.";
    Warning::new("no-fault", "chaos", format!("no fault of [chaos] fired: {reason}. {help}"))
}

/// Warns of an optional fault whose step has a name that its service never showed, as a misspelt one has.
///
/// Faults that differ only in the name of their step are alternatives, as for several protocols, so one known name is enough.
pub(super) fn unknown_steps(plan: &Plan, recording: &Recording) -> Vec<Warning> {
    let kinds = &recording.steps;
    let warning = |fault: &plan::Fault| {
        let step = fault.step.as_ref().filter(|step| fault.optional && !step.is_wildcard())?;
        let alternatives =
            plan.faults.iter().filter(|it| it.optional && (&it.trigger, &it.kind) == (&fault.trigger, &fault.kind));
        let mut steps = alternatives.filter_map(|it| it.step.as_ref()).filter(|it| it.service == step.service);
        let is_known =
            steps.any(|step| kinds.iter().any(|kind| kind.service == step.service && kind.name == step.name));
        let message = format!("the fault {} did not fire: {}", fault.id, describe_unreached(step, kinds));
        (!is_known).then(|| Warning::new("unknown-step", &fault.id, message))
    };
    plan.faults.iter().filter_map(warning).collect()
}

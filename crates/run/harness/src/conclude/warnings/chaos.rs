//! Warns of a run in which no fault of `[chaos]` took place.

use plan::Plan;

use super::{Recording, Subject, Warning};
use crate::conclude::{Effect, is_drawn, vacuous_checks};

/// The warning for a plan whose scenario has `[chaos]`, if the seed drew no fault.
pub fn of_empty_chaos(plan: &Plan) -> Option<Warning> {
    let is_empty = !plan.faults.iter().any(is_drawn);
    is_empty.then(|| warning(&format!("the seed drew none for the {} of chaos", plan.phases.chaos)))
}

pub(super) fn check(plan: &Plan, _: Subject<'_>, recording: &Recording) -> Vec<Warning> {
    let drawn = vacuous_checks::effects(plan, recording).filter(|(fault, _)| is_drawn(fault));
    let effects: Vec<Effect> = drawn.map(|(_, effect)| effect).collect();
    if effects.is_empty() || effects.contains(&Effect::Hit) {
        return Vec::new();
    }
    vec![warning(&format!("the seed drew {}, which hit nothing", effects.len()))]
}

fn warning(reason: &str) -> Warning {
    let help = "If most seeds have this warning, shorten `gap`, or make `chaos` under [phases] longer.";
    Warning::new("no-fault", "chaos", format!("no fault of [chaos] fired: {reason}. {help}"))
}

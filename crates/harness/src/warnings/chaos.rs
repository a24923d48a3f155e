//! Warns of a run in which no fault of `[chaos]` took place.

use scenario::{Fault, Plan, Scenario};

use super::RunWarning;
use crate::faults::Effect;
use crate::phases::RunData;
use crate::run_state::RunState;
use crate::vacuity;

impl RunWarning {
    /// The warning for a plan for which the scenario's `[chaos]` drew no fault. The run itself cannot find that, because a
    /// plan does not contain `[chaos]`.
    pub fn of_empty_chaos(scenario: &Scenario, plan: &Plan) -> Option<RunWarning> {
        (scenario.chaos.is_some() && !plan.faults.iter().any(is_drawn))
            .then(|| warning(&format!("the seed drew none for the {} of chaos", plan.phases.chaos)))
    }
}

pub(super) fn check(plan: &Plan, run_data: &RunData, _: &RunState) -> Vec<RunWarning> {
    let drawn = vacuity::effects(plan, run_data).filter(|(fault, _)| is_drawn(fault));
    let effects: Vec<Effect> = drawn.map(|(_, effect)| effect).collect();
    if effects.is_empty() || effects.contains(&Effect::Hit) {
        return Vec::new();
    }
    vec![warning(&format!("the seed drew {}, which hit nothing", effects.len()))]
}

fn is_drawn(fault: &Fault) -> bool {
    fault.optional && fault.id.starts_with("chaos-")
}

fn warning(reason: &str) -> RunWarning {
    let help = "If most seeds have this warning, shorten `gap`, or make `chaos` under [phases] longer.";
    RunWarning::new("no-fault", "chaos", format!("no fault of [chaos] fired: {reason}. {help}"))
}

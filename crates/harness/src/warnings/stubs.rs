//! Warns of a flow whose outputs include requests that a stub refused.

use plan::{Flow, FlowEnd};

use super::Warning;
use crate::phases::RunData;
use crate::run_state::RunContext;

pub(super) fn check(RunContext { plan, state, .. }: &RunContext, _: &RunData) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for ((stub, fact, status), count) in state.refused_requests.borrow().iter() {
        if plan.flows.iter().flat_map(Flow::destinations).any(|to| *to == FlowEnd::Facts(fact.to_string())) {
            let message = format!(
                "{stub} responded with status {status} to {count} of the requests that a flow counts as fact({fact}). \
                 If a refused request is no output, give its route another `fact`."
            );
            warnings.push(Warning::new("refused-requests", fact.as_str(), message));
        }
    }
    warnings
}

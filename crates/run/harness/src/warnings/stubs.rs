//! Warns of requests that a flow does not count as outputs, because a stub refused them.

use plan::{Flow, FlowEnd};

use super::Warning;
use crate::phases::RunData;
use crate::run_state::RunContext;

pub(super) fn check(RunContext { plan, state, .. }: &RunContext, _: &RunData) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for ((stub, fact, status), count) in state.refused_requests.borrow().iter() {
        if plan.flows.iter().flat_map(Flow::destinations).any(|to| *to == FlowEnd::Facts(fact.to_string())) {
            let message = format!(
                "{stub} responded with status {status} to {count} of the requests of fact({fact}), so they are no outputs. \
                 If they should count, give their route accepted = true."
            );
            warnings.push(Warning::new("refused-requests", fact.as_str(), message));
        }
    }
    warnings
}

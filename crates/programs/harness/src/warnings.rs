//! Finds the warnings that follow from the state of stubs and original brokers.

use harness::context::RunContext;
use outcome::Warning;
use plan::{Flow, FlowEnd};

use crate::HasPrograms;

/// Warns of requests that a flow does not count as outputs, because a stub refused them.
pub fn of_refused_requests(run: &RunContext) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for ((stub, fact, status), count) in run.programs().refused_requests.borrow().iter() {
        if run.plan.flows.iter().flat_map(Flow::destinations).any(|to| *to == FlowEnd::Facts(fact.to_string())) {
            let message = format!(
                "{stub} responded with status {status} to {count} of the requests of fact({fact}), so they are no outputs. \
                 If they should count, give their route accepted = true."
            );
            warnings.push(Warning::new("refused-requests", fact.as_str(), message));
        }
    }
    warnings
}

/// Warns of a program that uses a port of an original broker whose frames are not observed, such as that of a plugin.
pub fn of_unobserved_ports(run: &RunContext) -> Vec<Warning> {
    let warning = |(service, port): (&String, &u16)| {
        let message = format!(
            "{service} used port {port} of the brokers, whose frames are not observed, so no oracle knows its \
             messages. Check them with a flow between facts."
        );
        Warning::new("unobserved-port", service, message)
    };
    run.programs().originals.unobserved_ports.borrow().iter().map(warning).collect()
}

//! Finds the warnings that follow from the state of stubs and original brokers, and the checks that a
//! problem of a program rules out.

use harness::context::RunContext;
use outcome::{CheckKind, CheckRecord, Warning};
use plan::{Flow, FlowEnd, Plan};
use processes::ProgramWarning;

use crate::HasPrograms;

/// Warns of requests that a flow does not count as outputs, because a stub refused them.
pub fn of_refused_requests(run: &RunContext) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for ((stub, fact, status), count) in run.programs().refused_requests.borrow().iter() {
        if run.plan.expect.flows.iter().flat_map(Flow::destinations).any(|to| *to == FlowEnd::Facts(fact.to_string())) {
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

/// The check that was not made because of a program's problem, if a verdict depends on that.
pub fn unmade_check(
    plan: &Plan,
    ProgramWarning { node, problem, subject, .. }: &ProgramWarning,
) -> Option<CheckRecord> {
    let service = harness::topology::service_of(trace::Name::new(node));
    let is_program = plan.program(service).is_some();
    let check = match problem.as_str() {
        "mapped-file" if is_program => format!("the power loss of {service}"),
        "unchecked-compatibility" => format!("the compatibility of the schemas in {service}"),
        // A built-in broker refuses the frames that their observer cannot read.
        "bad-protocol" if is_program && plan.original.is_selected() => format!("the traffic of {service}"),
        _ => return None,
    };
    let help = state::program_warning_help(problem).unwrap_or_default();
    let reason = format!("{node} {}. {help}", state::describe_program_warning(problem, subject));
    Some(CheckRecord::held(CheckKind::Applied, check).not_checked(reason))
}

//! Reports the requests of programs that the brokers refuse for their API or version.
//!
//! A program may do without such a request, so a refusal fails no run. In a run that fails, it is the likely cause.

use harness::context::{Refusal, RunContext};
use host::Host;
use processes::ProgramLog;
use trace::EventId;

use crate::HasPrograms;

fn problem(refusal: Refusal) -> &'static str {
    match refusal {
        Refusal::Removed => "removed-request",
        Refusal::Unserved => "unserved-request",
    }
}

/// Warns that a program has sent the request with this name. Returns the warning's event or `cause`.
pub(crate) fn warn(run: &RunContext, host: &Host, refusal: Refusal, request: &str, cause: EventId) -> EventId {
    run.programs().warn(host, cause, problem(refusal), request)
}

/// Describes the first refusal with its remedy, as a prefix for the reason why a run did not pass. Empty without one.
pub(crate) fn describe_first(log: &ProgramLog) -> String {
    let problems = [Refusal::Removed, Refusal::Unserved].map(problem);
    let Some(first) = log.warnings.iter().find(|it| problems.contains(&it.problem.as_str())) else {
        return String::new();
    };
    let refusal = state::describe_program_warning(&first.problem, &first.subject);
    let help = state::program_warning_help(&first.problem).unwrap_or_default();
    format!("{} {refusal}. {help} The refusal may be the cause of this: ", first.node)
}

//! Gives each check of a plan its result, from the violations and the vacuous checks of its run.

use plan::{Flow, Plan, Query};

use super::of_plan::declared;
use super::{CheckKind, CheckRecord, Checks};
use crate::outcome::ViolationRecord;
use crate::phases::RunData;
use crate::program::server::checks::names;
use crate::vacuity::Vacuity;

/// Lists the checks of a run. Those that explain the verdict best come first. `error` says why the run was not carried out.
pub(crate) fn list(
    plan: &Plan,
    run_data: &RunData,
    error: Option<String>,
    violations: &[ViolationRecord],
    vacuities: &[Vacuity],
) -> Checks {
    let is_aborted = error.is_some() || run_data.program_failure.is_some();
    let mut checks: Checks = error.map(CheckRecord::error).into_iter().collect();
    for violation in violations {
        let failed = violated_check(plan, violation).failed(&violation.summary);
        checks.add(CheckRecord { required: !violation.expected, ..failed });
    }
    checks.extend(vacuities.iter().map(|vacuity| vacuity.check.clone()));
    checks.extend(run_data.left_out.iter().cloned());
    let is_found = |entry: &str| violations.iter().any(|it| names(entry, &it.oracle, &it.signature));
    let is_allowed =
        |query: &str| plan.expect.allow.iter().any(|it| names(it, Query::SLUG, &format!("{}/{query}", Query::SLUG)));
    let is_reached = |mark: &str| run_data.results.marks.iter().any(|(reached, _)| *reached == mark);
    checks.extend(declared(plan).into_iter().map(|check| match check.kind {
        _ if is_aborted => check.not_checked("the run ended before its final checks"),
        CheckKind::Violation if !is_found(&check.subject) => {
            let reason = format!("the scenario expects a violation of {}, and none was found", check.subject);
            check.failed(reason)
        }
        CheckKind::Query if is_allowed(&check.subject) => check.not_checked("`allow` permits its rows").optional(),
        CheckKind::Sometimes if !is_reached(&check.subject) => check.not_checked("only a sweep of seeds must reach it"),
        _ => check,
    }));
    checks
}

/// The check to which a violation belongs. A signature begins with its oracle, and ends with its subject.
fn violated_check(plan: &Plan, ViolationRecord { oracle, signature, .. }: &ViolationRecord) -> CheckRecord {
    let subject = signature.split_once('/').map_or("", |(_, subject)| subject);
    let of_problem = subject.split_once('/').map_or("", |(_, subject)| subject);
    match (oracle.as_str(), plan.flows.iter().find(|flow| flow.signature_suffix() == of_problem)) {
        (Flow::SLUG, Some(flow)) => CheckRecord::held(CheckKind::Flow, flow.name()),
        (Query::SLUG, _) => CheckRecord::held(CheckKind::Query, subject),
        ("never", _) => CheckRecord::held(CheckKind::Never, subject),
        ("eventually", _) => CheckRecord::held(CheckKind::Eventually, subject),
        ("program", _) => CheckRecord::held(CheckKind::Service, of_problem),
        _ => CheckRecord::held(CheckKind::Always, oracle),
    }
}

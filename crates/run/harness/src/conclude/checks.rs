//! Gives each check of a plan its result, from the violations and the vacuous checks of its run.

use judge::{Finding, Summary};
use outcome::{CheckKind, CheckRecord, Checks, ViolationRecord, declared_checks};
use plan::{Plan, Query};

use super::queries::{is_allowed, names};
use super::vacuous_checks::Vacuity;
use super::{Recording, Subject, unmade, verdict};

/// Lists the checks of a run, whose `violations` are the records of its findings. Those that explain the verdict best come first.
pub(crate) fn list(
    plan: &Plan,
    subject: Subject<'_>,
    recording: &Recording,
    summary: &Summary,
    violations: &[ViolationRecord],
    vacuities: &[Vacuity],
) -> Checks {
    let error = verdict::error(plan, recording);
    let is_aborted = error.is_some() || recording.abort.is_some();
    let mut checks: Checks = error.map(CheckRecord::error).into_iter().collect();
    for (finding, violation) in recording.results.findings.iter().zip(violations) {
        let failed = violated_check(finding).failed(&violation.summary);
        checks.add(if violation.expected { failed.optional() } else { failed });
    }
    checks.extend(vacuities.iter().map(|vacuity| vacuity.check.clone()));
    checks.extend(recording.left_out.iter().cloned());
    if !is_aborted {
        checks.extend(unmade::checks(plan, subject, recording, summary));
    }
    let is_found = |entry: &str| violations.iter().any(|it| names(entry, &it.oracle, &it.signature));
    let is_reached = |mark: &str| recording.results.marks.iter().any(|(reached, _)| *reached == mark);
    checks.extend(declared_checks(plan).into_iter().map(|check| match check.kind {
        _ if is_aborted => check.not_checked("the run ended before its final checks"),
        CheckKind::Violation if !is_found(&check.subject) => {
            let reason = format!("the scenario expects a violation of {}, and none was found", check.subject);
            check.failed(reason)
        }
        CheckKind::Query if is_allowed(plan, &check.subject) => {
            check.not_checked("`allow` permits its rows").optional()
        }
        CheckKind::Sometimes if !is_reached(&check.subject) => check.not_checked("only a sweep of seeds must reach it"),
        _ => check,
    }));
    for vacuity in vacuities.iter().filter(|vacuity| vacuity.check.kind != CheckKind::Always) {
        checks.mark_partial(&vacuity.check);
    }
    checks
}

/// The check to which a violation belongs.
fn violated_check(finding: &Finding) -> CheckRecord {
    // Flows that differ only in `where_output` share their signatures.
    if let trace::Subject::Flow(name) = &finding.subject {
        return CheckRecord::held(CheckKind::Flow, name);
    }
    let signature = plan::Signature(&finding.signature);
    match finding.oracle {
        Query::SLUG => CheckRecord::held(CheckKind::Query, signature.detail()),
        "never" => CheckRecord::held(CheckKind::Never, signature.detail()),
        "eventually" => CheckRecord::held(CheckKind::Eventually, signature.detail()),
        "program" => CheckRecord::held(CheckKind::Service, signature.subject()),
        oracle => CheckRecord::held(CheckKind::Always, oracle),
    }
}

//! Says in one sentence why a run's checks give its verdict.

use oracle::{AbortReason, FateRow, RecordCounts, Summary};
use plan::{Plan, Terms};
use processes::Failure;

use crate::checks::{CheckRecord, Checks, Conclusion};
use crate::component::Components;
use crate::fates;
use crate::outcome::ViolationRecord;
use crate::phases::RunData;
use crate::program::{Refusal, evidence};
use crate::vacuity::Vacuity;

/// The beginning of the reason of a run that passes with an expected violation.
pub(crate) const EXPECTED_VIOLATION: &str = "PASS: the expected violation was found";

/// The reason why the run could not be carried out, if it could not.
pub(crate) fn error(plan: &Plan, components: &Components, run_data: &RunData) -> Option<String> {
    match (&run_data.setup_error, &run_data.program_failure) {
        (Some(error), _) => {
            let (topic, error) = (Terms::of(plan.system).topic, components.reporter().explain_setup_error(plan, error));
            Some(format!("the {topic}s could not be created: {error}"))
        }
        (None, Some(Failure::Run { severity: processes::Severity::Error, .. })) => program_failure(run_data),
        _ => None,
    }
}

/// The reason why a program ended the run early, if one did.
fn program_failure(run_data: &RunData) -> Option<String> {
    let Some(Failure::Run { message, problem, .. }) = &run_data.program_failure else { return None };
    // A program that a broker refuses may exit, or fail to declare its queues.
    let refusal =
        run_data.results.folds.client_error.as_ref().filter(|_| matches!(*problem, "crash-loop" | "undeclared"));
    Some(refusal.map_or(message.clone(), |error| format!("{message}; {error}")))
}

/// Returns the verdict with its reason.
pub(crate) fn describe(
    plan: &Plan,
    components: &Components,
    run_data: &RunData,
    checks: &Checks,
    violations: &[ViolationRecord],
    vacuities: &[Vacuity],
    summary: &Summary,
) -> String {
    let (cluster, reporter, label) = (components.cluster(), components.reporter(), checks.conclusion().label());
    let refusal = Refusal::describe_first(&run_data.program_log);
    if let Some(reason) = error(plan, components, run_data).or_else(|| program_failure(run_data)) {
        return format!("{label}: {refusal}{reason}");
    }
    let errors =
        reporter.describe_errors(plan, run_data, summary) + &evidence::describe_differences(plan, cluster, summary);
    let flows = run_data.results.flows.iter().filter_map(|flow| flow.success.as_ref());
    let flows: String = flows.map(|flow| format!("flow {flow}; ")).collect();
    match checks.decisive() {
        Some(check) => format!("{label}: {refusal}{}{errors}", failure(run_data, check, violations, vacuities)),
        None if plan.expect.violation.is_empty() => {
            let unchecked = evidence::describe_unchecked(plan, cluster, summary, &run_data.results.state);
            format!("{label}: {flows}{}{errors}{unchecked}", reporter.describe_counts(plan, run_data, summary))
        }
        None => match reporter.describe_expected_loss(plan, summary) {
            Some(loss) => format!("{label}: {flows}{loss}"),
            None => {
                let (expected, flows) = (plan.expect.violation.join(", "), flows.trim_end_matches("; "));
                let separator = if flows.is_empty() { "" } else { "; " };
                format!("{EXPECTED_VIOLATION}: {expected}{separator}{flows}")
            }
        },
    }
}

/// The first reason why the run does not pass.
fn failure(
    run_data: &RunData,
    decisive: &CheckRecord,
    violations: &[ViolationRecord],
    vacuities: &[Vacuity],
) -> String {
    let unexpected = violations.iter().filter(|violation| !violation.expected);
    let count = unexpected.clone().count();
    // The user's own topics come first.
    if let Some(unexpected) = unexpected.min_by_key(|violation| violation.is_internal()) {
        let more = if count > 1 { format!(" (and {} more)", count - 1) } else { String::new() };
        let mut records = run_data.results.flows.iter().filter_map(|flow| flow.record.as_ref());
        let mistake = records.find_map(|record| record.mistakes.get(&unexpected.signature));
        let mistake = mistake.map(|mistake| format!(". Mistake: {}", mistake.text)).unwrap_or_default();
        return format!("{}: {}{mistake}{more}", unexpected.oracle, unexpected.summary);
    }
    match vacuities.iter().find(|vacuity| vacuity.check == *decisive) {
        Some(vacuity) => format!("the run proved nothing: {}", vacuity.reason),
        None if decisive.conclusion() == Conclusion::Fail => decisive.reason.clone(),
        None => format!("{} was not checked: {}", decisive.name(), decisive.reason),
    }
}

/// Describes what became of the records, on any kind of broker. `total` is their number with its noun. Records that were
/// lost or missed come first, and only a run without any says `none lost`.
pub fn describe_outcomes(plan: &Plan, total: &str, fates: &[FateRow], summary: &Summary) -> String {
    let RecordCounts { lost, duplicated, out_of_order, unreadable, .. } = summary.total;
    let [mut missed, others] = fates::caveats(fates);
    match lost {
        0 => {}
        _ if plan.oracles().contains(&"lost-write") => {
            missed.insert(0, format!("{lost} lost as this configuration permits"))
        }
        _ => missed.insert(0, format!("{lost} lost (`always` leaves lost-write out)")),
    }
    let mut parts = vec![match missed.is_empty() {
        true if unreadable > 0 => format!("{total}, none lost in the live core"),
        true => format!("{total}, none lost"),
        false => format!("{}; {total}", missed.join(", ")),
    }];
    let counts = [(duplicated, "stored twice"), (out_of_order, "out of order"), (unreadable, "unreadable")];
    parts.extend(counts.iter().filter(|(count, _)| *count > 0).map(|(count, label)| format!("{count} {label}")));
    parts.extend(aborted(summary));
    parts.extend(others);
    format!("{}, no violation", parts.join(", "))
}

/// For example `40 aborted (25 by transaction.timeout.ms)`; the tables have every reason.
pub fn aborted(summary: &Summary) -> Option<String> {
    let aborts = summary.topics.iter().flat_map(|row| &row.aborts);
    let timed_out: u64 =
        aborts.filter(|(reason, _)| matches!(reason, AbortReason::TimedOut(_))).map(|(_, count)| count).sum();
    match (summary.total.aborted, timed_out) {
        (0, _) => None,
        (count, 0) => Some(format!("{count} aborted")),
        (count, timed_out) => Some(format!("{count} aborted ({timed_out} by transaction.timeout.ms)")),
    }
}

//! Says in one sentence why a run's checks give its verdict.

use judge::{AbortReason, FateRow, RecordCounts, Summary};
use outcome::{CheckRecord, Checks, Conclusion, ViolationRecord};
use plan::{Plan, Terms};

use super::vacuous_checks::Vacuity;
use super::{Abort, Recording, Subject, program_usage, record_fates};

/// The reason why the run could not be carried out, if it could not.
pub(crate) fn error(plan: &Plan, recording: &Recording) -> Option<String> {
    match (&recording.setup_error, &recording.abort) {
        (Some(error), _) => Some(format!("the {}s could not be created: {error}", Terms::of(plan.system()).topic)),
        (None, Some(Abort::Error(message))) => Some(message.clone()),
        _ => None,
    }
}

/// The violation with which a service ended the run early, if one did.
fn early_violation(recording: &Recording) -> Option<String> {
    let Some(Abort::Violation { message, problem, .. }) = &recording.abort else { return None };
    // A program that a broker refuses may exit, or fail to declare its queues.
    let refusal =
        recording.results.folds.client_error.as_ref().filter(|_| matches!(*problem, "crash-loop" | "undeclared"));
    Some(refusal.map_or(message.clone(), |error| format!("{message}; {error}")))
}

/// Returns the verdict with its reason.
pub(crate) fn describe(
    plan: &Plan,
    subject: Subject<'_>,
    recording: &Recording,
    checks: &Checks,
    violations: &[ViolationRecord],
    vacuities: &[Vacuity],
    summary: &Summary,
) -> String {
    let (Subject { cluster, reporter }, label) = (subject, checks.conclusion().label());
    let cause = &recording.components.likely_cause;
    if let Some(reason) = error(plan, recording).or_else(|| early_violation(recording)) {
        return format!("{label}: {cause}{reason}");
    }
    let errors = reporter.describe_errors(plan, recording, summary)
        + &program_usage::describe_differences(plan, cluster, summary);
    let flows = recording.results.flows.iter().filter_map(|flow| flow.success.as_ref());
    let held_flows: Vec<String> = flows.map(|flow| format!("flow {flow}")).collect();
    let flows: String = held_flows.iter().map(|flow| format!("{flow}; ")).collect();
    match checks.decisive() {
        Some(check) => format!("{label}: {cause}{}{errors}", failure(recording, check, violations, vacuities)),
        None if plan.expect.violation.is_empty() => {
            let unchecked = program_usage::describe_equal_messages(summary, &recording.results.state);
            format!("{label}: {flows}{}{errors}{unchecked}", reporter.describe_counts(plan, recording, summary))
        }
        None => match reporter.describe_expected_loss(plan, summary) {
            Some(loss) => format!("{label}: {flows}{loss}"),
            None => {
                let expected = plan.expect.violation.join(", ");
                let flows: String = held_flows.iter().map(|flow| format!("; {flow}")).collect();
                format!("{label}: the expected violation was found: {expected}{flows}")
            }
        },
    }
}

/// The first reason why the run does not pass.
fn failure(
    recording: &Recording,
    decisive: &CheckRecord,
    violations: &[ViolationRecord],
    vacuities: &[Vacuity],
) -> String {
    let unexpected = violations.iter().filter(|violation| !violation.expected);
    let count = unexpected.clone().count();
    // The user's own topics come first.
    if let Some(unexpected) = unexpected.min_by_key(|violation| violation.is_internal()) {
        let more = if count > 1 { format!(" (and {} more)", count - 1) } else { String::new() };
        let mut records = recording.results.flows.iter().filter_map(|flow| flow.record.as_ref());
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
    let [mut missed, others] = record_fates::caveats(fates);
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

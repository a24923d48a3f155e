//! Decides a run's verdict, and says why in one sentence. A run passes only if no check failed and none was vacuous.

use oracle::{AbortReason, FateRow, RecordCounts, Summary};
use scenario::Plan;

use crate::kafka::client_errors;
use crate::outcome::{Verdict, ViolationRecord};
use crate::phases::RunData;
use crate::program::{Failure, evidence};
use crate::vacuity::Vacuity;
use crate::{Terms, fates, queue};

/// The beginning of the reason of a run that passes with an expected violation.
pub(crate) const EXPECTED_VIOLATION: &str = "PASS: the expected violation was found";

/// Returns the verdict and its reason.
pub(crate) fn decide(
    plan: &Plan,
    run_data: &RunData,
    violations: &[ViolationRecord],
    vacuities: &[Vacuity],
    summary: &Summary,
) -> (Verdict, String) {
    if let Some(error) = &run_data.setup_error {
        let (topic, error) = (
            Terms::of(plan.system).topic,
            if plan.has_queues() { error.clone() } else { client_errors::setup_error(plan, error) },
        );
        return (Verdict::Error, format!("ERROR: the {topic}s could not be created: {error}"));
    }
    if let Some(Failure::Run { verdict, message, .. }) = &run_data.program_failure {
        return (*verdict, format!("{}: {message}", if *verdict == Verdict::Fail { "FAIL" } else { "ERROR" }));
    }
    let errors = errors(plan, run_data, summary) + &evidence::describe_differences(plan, summary);
    let flows = run_data.results.flows.iter().filter_map(|flow| flow.success.as_ref());
    let flows: String = flows.map(|flow| format!("; flow {flow}")).collect();
    match failure(plan, violations, vacuities) {
        Some(failure) => (Verdict::Fail, format!("FAIL: {failure}{errors}")),
        None if plan.expect.violation.is_empty() => {
            let unchecked = evidence::describe_unchecked(plan, summary, &run_data.results.state);
            (Verdict::Pass, format!("PASS: {}{flows}{errors}{unchecked}", describe_counts(plan, run_data, summary)))
        }
        None => match queue::results::describe_expected_loss(plan, summary).filter(|_| plan.has_queues()) {
            Some(loss) => (Verdict::Pass, format!("PASS: {loss}{flows}")),
            None => (Verdict::Pass, format!("{EXPECTED_VIOLATION}: {}{flows}", plan.expect.violation.join(", "))),
        },
    }
}

/// The first reason to fail the run.
fn failure(plan: &Plan, violations: &[ViolationRecord], vacuities: &[Vacuity]) -> Option<String> {
    let unexpected = violations.iter().filter(|violation| !violation.expected);
    let count = unexpected.clone().count();
    // The user's own topics come first.
    if let Some(unexpected) = unexpected.min_by_key(|violation| violation.is_internal()) {
        let more = if count > 1 { format!(" (and {} more)", count - 1) } else { String::new() };
        return Some(format!("{}: {}{more}", unexpected.oracle, unexpected.summary));
    }
    let fired = |slug: &String| violations.iter().any(|violation| violation.oracle == *slug);
    if let Some(missing) = plan.expect.violation.iter().find(|slug| !fired(slug)) {
        return Some(format!("the scenario expects a violation of {missing}, and none was found"));
    }
    vacuities.first().map(|vacuity| format!("the run proved nothing: {}", vacuity.reason))
}

/// Describes the errors that stopped services, as a suffix for the verdict: the first client that gave up, the first
/// topic without a successful write, and the aborts if no transaction committed.
fn errors(plan: &Plan, run_data: &RunData, summary: &Summary) -> String {
    if plan.has_queues() {
        return queue::results::describe_errors(plan, run_data, summary);
    }
    let clients = run_data.results.client_errors.first().map(|first| match run_data.results.client_errors.len() - 1 {
        0 => first.describe(plan),
        more => format!("{} (and {more} more)", first.describe(plan)),
    });
    let mut unwritable = summary.topics.iter().filter(|row| row.records.acked == 0);
    let writes = unwritable.find_map(|row| client_errors::write_error(plan, &run_data.results.tally, row));
    let is_all_aborted = summary.transactions_begun > 0 && summary.transactions_committed == 0;
    let aborts = aborted(summary).filter(|_| is_all_aborted);
    [clients, writes, aborts].into_iter().flatten().map(|error| format!("; {error}")).collect()
}

/// Describes the counts of a passing run, including anything that `PASS` would not suggest.
fn describe_counts(plan: &Plan, run_data: &RunData, summary: &Summary) -> String {
    if plan.has_queues() {
        return queue::results::describe_counts(plan, &run_data.results.fates, summary);
    }
    let acked = summary.total.acked;
    let called_services = summary.topics.iter().filter(|row| plan.is_called(row.topic.as_str()));
    let unanswered: u64 = called_services.map(|row| row.records.failed + row.records.unknown).sum();
    if unanswered > 0 {
        return format!("{acked} answered calls, no violation; {unanswered} more failed or had no answer");
    }
    describe_outcomes(plan, &format!("{acked} acknowledged records"), &run_data.results.fates, summary)
}

/// Describes what became of the records, on any kind of broker. `total` is their number with its noun. Records that were
/// lost or missed come first, and only a run without any says `none lost`.
pub(crate) fn describe_outcomes(plan: &Plan, total: &str, fates: &[FateRow], summary: &Summary) -> String {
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
fn aborted(summary: &Summary) -> Option<String> {
    let aborts = summary.topics.iter().flat_map(|row| &row.aborts);
    let timed_out: u64 =
        aborts.filter(|(reason, _)| matches!(reason, AbortReason::TimedOut(_))).map(|(_, count)| count).sum();
    match (summary.total.aborted, timed_out) {
        (0, _) => None,
        (count, 0) => Some(format!("{count} aborted")),
        (count, timed_out) => Some(format!("{count} aborted ({timed_out} by transaction.timeout.ms)")),
    }
}

//! Warns of producers, consumers and callers that did not work as the scenario suggests.

use callers::MAX_OPEN_CALLS;
use oracle::FateRow;
use outcome::Warning;
use plan::{Consumer, Failures, Plan, Producer, Terms};
use state::MAX_LISTED;

use crate::conclude::{Recording, ServiceRecords, Subject};
use crate::topology::nodes_of;

/// Warns of bursts that a producer did not send completely.
pub(super) fn unsent_bursts(plan: &Plan, recording: &Recording) -> Vec<Warning> {
    let warn = |Producer { name, count, .. }: &Producer| {
        let planned = plan.burst_records(name) * u64::from(*count);
        let sent: u64 = nodes_of(plan, name).iter().filter_map(|it| recording.services.sent_in_bursts.get(it)).sum();
        let message = format!(
            "{name} sent {sent} of the {planned} in its `bursts` before producers stopped, in the middle of settle. \
             Choose an earlier `at`, a lower `count` or longer phases"
        );
        (sent < planned).then(|| Warning::new("burst", name, message))
    };
    plan.producers.iter().filter_map(warn).collect()
}

/// Warns of a caller that left out requests, because it had too many open ones.
pub(super) fn skipped_requests(recording: &Recording) -> Vec<Warning> {
    let counts = recording.components.callers.iter().map(|it| (&it.name, it.calls.result().record.skipped));
    let warning = |(name, skipped): (&String, u64)| {
        let message = format!(
            "{name} left out {skipped} requests, because a node had {MAX_OPEN_CALLS} unfinished ones. \
             Lower its `rate`, `timeout` or `retries`, or raise its `count`."
        );
        Warning::new("skipped-requests", name, message)
    };
    counts.filter(|(_, skipped)| *skipped > 0).map(warning).collect()
}

/// Warns of records that retries have stored out of order.
pub(super) fn retry_order(Recording { results, .. }: &Recording) -> Vec<Warning> {
    // A scenario that names `out-of-order` has a violation instead.
    if results.findings.iter().any(|it| it.signature == "out-of-order/retried") {
        return Vec::new();
    }
    let help = "To fail such a run, write always = [\"default\", \"out-of-order\"] in [expect]";
    let reordered = results.tally.describe_retry_order().into_iter();
    reordered.map(|(source, text)| Warning::new("retry-order", source.as_str(), format!("{text}. {help}"))).collect()
}

/// Warns of different services that share a group or a queue, and so each get only a part of its records.
pub(super) fn shared_readers(plan: &Plan, subject: Subject<'_>, recording: &Recording) -> Vec<Warning> {
    let warn = |row: &FateRow| {
        let (cluster, topic) = (subject.cluster?, row.topic.as_str());
        let readers = plan.consumers.iter().filter(|it| it.topics.iter().any(|name| name == topic));
        // A service without nodes at the start replaces or joins the others on purpose.
        let readers = readers.filter(|it| it.count > 0 && cluster.is_subscriber(plan, it, row));
        let names: Vec<&str> = readers.map(|it| it.name.as_str()).collect();
        let (last, others) = names.split_last().filter(|(_, others)| !others.is_empty())?;
        let (kind, name) = (cluster.wording().subscription, cluster.subscription(row).as_str());
        let message = format!(
            "{} and {last} share the {kind} {name}, so each gets only a part of {topic}, and their row counts \
             them together. If each needs everything, give each a {kind} of its own",
            others.join(", ")
        );
        Some(Warning::new(&format!("shared-{kind}"), name, message))
    };
    recording.results.fates.iter().filter_map(warn).collect()
}

/// Warns of a consumer that did not fail on the records that its `fails` names.
pub(super) fn missing_failures(plan: &Plan, recording: &Recording) -> Vec<Warning> {
    let warning = |Consumer { name, .. }: &Consumer| {
        Some(Warning::new("never-failed", name, describe_missing_failures(plan, name, &recording.services)?))
    };
    plan.consumers.iter().filter_map(warning).collect()
}

fn describe_missing_failures(plan: &Plan, consumer: &str, services: &ServiceRecords) -> Option<String> {
    let record = Terms::of(plan.system).record;
    let failed = services.failed_numbers.get(&trace::Name::new(consumer)).cloned().unwrap_or_default();
    match plan.failure_policy(consumer).fails {
        Failures::Never => None,
        Failures::Share(share) => (share.0 > 0 && failed.is_empty()).then(|| {
            format!("{consumer} failed on no {record}, although `fails` is {share}. Raise `fails` or `rate`.")
        }),
        Failures::Messages(mut numbers) => {
            numbers.retain(|number| !failed.contains(&Some(*number)));
            let (lowest, sent) = (*numbers.iter().min()?, services.most_records_of_a_node);
            let listed: Vec<String> = numbers.iter().take(MAX_LISTED).map(u64::to_string).collect();
            let listed = listed.join(", ") + if numbers.len() > MAX_LISTED { " and more" } else { "" };
            // The records of the user's code are numbered elsewhere.
            let reason = if lowest >= sent && sent > 0 && plan.programs.is_empty() {
                format!("no node sent more than {sent}, numbered from 0. Choose a lower number, or raise `rate`.")
            } else {
                format!("it began to process no such {record}. Choose one that reaches it.")
            };
            Some(format!("{consumer} never failed on {record} {listed} of its `fails`: {reason}"))
        }
    }
}

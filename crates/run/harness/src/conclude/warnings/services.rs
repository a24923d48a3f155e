//! Warns of producers, consumers and callers that did not work as the scenario suggests.

use callers::MAX_OPEN_CALLS;
use judge::FateRow;
use outcome::Warning;
use plan::Plan;

use crate::conclude::{Recording, Subject};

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

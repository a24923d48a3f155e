//! Describes the result of a run on a queue broker: the verdict's sentence, the digest's closing lines and the table of queues.

use oracle::{ClientRow, FateRow, QueueRow, RecordCounts, Summary};
use scenario::{ClientKind, Plan, Producer, Publisher, Queue, QueueType, System};
use state::Columns;

use crate::conclude::bucket;
use crate::phases::RunData;
use crate::service_rows::service_of;
use crate::{Terms, verdict};

/// For example `1200 confirmed messages`.
fn accepted(plan: &Plan, count: u64) -> String {
    let publishers = &plan.queueing.publishers;
    if plan.system == System::ActiveMq {
        // The Java client does not wait for a response to a message that is not persistent.
        let is_silent = |it: &Publisher| !it.persistent && plan.queueing.client_kind(&it.name) == ClientKind::Jms;
        return format!("{count} {} messages", if publishers.iter().any(is_silent) { "sent" } else { "accepted" });
    }
    // The scenario does not say whether a program uses confirms.
    if !plan.programs.is_empty() {
        return format!("{count} messages confirmed or sent");
    }
    match publishers.iter().filter(|publisher| publisher.confirms).count() {
        confirming if confirming == publishers.len() => format!("{count} confirmed messages"),
        0 => format!("{count} messages sent without confirms"),
        _ => format!("{count} messages confirmed or sent without confirms"),
    }
}

/// Describes the counts of a passing run, including anything that `PASS` would not suggest.
pub fn describe_counts(plan: &Plan, fates: &[FateRow], summary: &Summary) -> String {
    let RecordCounts { acked, failed, unknown, .. } = summary.total;
    // A dead letter counts in the queue that it left, and not again in a target without consumers.
    let is_counted = |row: &&FateRow| {
        let is_original =
            |it: &ClientRow| it.topic == row.topic && !plan.failure_policies.contains_key(service_of(it.client));
        has_consumer(plan, row) || summary.clients.iter().any(is_original)
    };
    let fates: Vec<FateRow> = fates.iter().filter(is_counted).cloned().collect();
    let unconfirmed = match failed + unknown {
        0 => String::new(),
        count if plan.system == System::ActiveMq => format!("; {count} more were rejected or got no response"),
        count => format!("; {count} more got no confirm"),
    };
    verdict::describe_outcomes(plan, &accepted(plan, acked), &fates, summary) + &unconfirmed
}

/// Describes a loss that the scenario expects, if there is one.
pub fn describe_expected_loss(plan: &Plan, summary: &Summary) -> Option<String> {
    let RecordCounts { acked, lost, .. } = summary.total;
    let oracles = plan.expect.violation.join(", ");
    (lost > 0).then(|| format!("{lost} of {} lost, as the scenario expects ({oracles})", accepted(plan, acked)))
}

/// Whether the row's queue has a consumer in the plan.
pub fn has_consumer(plan: &Plan, row: &FateRow) -> bool {
    plan.consumers.iter().any(|consumer| consumer.topics.iter().any(|queue| queue == row.topic.as_str()))
}

/// Describes the errors that stopped services, as a suffix for the verdict: the first client that a broker kept refusing, or else the
/// first queue without a confirm.
pub fn describe_errors(plan: &Plan, run_data: &RunData, summary: &Summary) -> String {
    let without_confirm = summary.topics.iter().filter(|row| row.records.acked == 0).find_map(|row| {
        let (reason, _) = row.refusals.iter().chain(&row.failures).max_by_key(|(_, count)| **count)?;
        let sends = if plan.system == System::ActiveMq { "sends" } else { "publishes" };
        Some(format!("{sends} to {} failed: {reason}", row.topic))
    });
    let error = run_data.results.refusals.first().cloned().or(without_confirm);
    error.map(|error| format!("; {error}")).unwrap_or_default() + &run_data.results.reached_limits
}

/// See [`RunRecord::hops`](crate::RunRecord::hops).
pub fn hops(plan: &Plan, producer: &Producer) -> u32 {
    let mut queues = plan.queues_of(producer).into_iter().filter_map(|name| plan.queueing.queue(name));
    let leaves_broker = |queue: &Queue| match queue.queue_type {
        QueueType::Classic => false,
        QueueType::Quorum | QueueType::Mirrored => plan.cluster.brokers > 1,
        QueueType::Shared => queue.durable && plan.queueing.publisher(&producer.name).is_some_and(|it| it.persistent),
    };
    if queues.any(leaves_broker) { 3 } else { 2 }
}

/// The digest's line for each queue that was published to. It has no counts and no duplicates, since the messages in flight at a fault
/// depend on the schedule.
pub fn closing_lines(summary: &Summary) -> Vec<String> {
    let line = |row: &oracle::TopicRow| {
        let lost = if row.records.lost == 0 { "none" } else { "some" };
        let blocked = if row.longest_ns == 0 { "never" } else { bucket(row.longest_ns) };
        format!("{:<8} lost {lost}        blocked  {blocked}", row.topic.as_str())
    };
    summary.topics.iter().map(line).collect()
}

/// Renders the table of the ways in which messages left each queue. Empty without queues.
pub fn table(rows: &[QueueRow], terms: Terms) -> String {
    let note =
        format!("The last four columns count each {} message at most once, by its final state.", terms.acknowledged);
    let mut table =
        Columns::new(&["queue", "deliveries", "redelivered", "acknowledged", "dead-lettered", "dropped", "left"], 1);
    for it in rows {
        let counts = [
            it.deliveries,
            it.redelivered,
            it.consumed,
            it.dead_lettered.values().sum(),
            it.dropped.values().sum(),
            it.left,
        ];
        table.add([it.queue.to_string()].into_iter().chain(counts.map(|count| count.to_string())));
    }
    if rows.is_empty() { String::new() } else { format!("\n{}{note}\n", table.render_to_fit()) }
}

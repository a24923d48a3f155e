//! Describes the result of a run on a queue broker: the verdict's sentence, the digest's closing lines and the table of queues.

use harness::conclude::{Recording, Reporter, bucket, tables, verdict};
use harness::topology::{Topology, service_of};
use judge::{ClientRow, FateRow, QueueRow, RecordCounts, Summary};
use outcome::RunRecord;
use plan::{Plan, Terms};
use state::Columns;
use state::story::ClosingLine;

use crate::cluster::QueueCluster;

impl Reporter for QueueCluster {
    fn title(&self, plan: &Plan) -> String {
        self.0.title(plan)
    }

    fn describe_counts(&self, plan: &Plan, recording: &Recording, summary: &Summary) -> String {
        let RecordCounts { acked, failed, unknown, .. } = summary.total;
        // A dead letter counts in the queue that it left, and not again in a target without consumers.
        let is_counted = |row: &&FateRow| {
            let handles_failures =
                |client| plan.consumer(service_of(client)).is_some_and(|it| it.failures.has_own_handling());
            let is_original = |it: &ClientRow| it.topic == row.topic && !handles_failures(it.client);
            self.is_consumed(plan, row) || summary.clients.iter().any(is_original)
        };
        let fates: Vec<FateRow> = recording.results.fates.iter().filter(is_counted).cloned().collect();
        let unconfirmed = match failed + unknown {
            0 => String::new(),
            count => format!("; {count} more {}", self.0.profile().not_accepted),
        };
        verdict::describe_outcomes(plan, &self.0.describe_accepted(plan, acked), &fates, summary) + &unconfirmed
    }

    fn known_differences(&self) -> &'static [harness::conclude::KnownDifference] {
        self.0.profile().known_differences
    }

    fn describe_expected_loss(&self, plan: &Plan, summary: &Summary) -> Option<String> {
        let RecordCounts { acked, lost, .. } = summary.total;
        let oracles = plan.expect.violation.join(", ");
        (lost > 0).then(|| {
            format!("{lost} of {} lost, as the scenario expects ({oracles})", self.0.describe_accepted(plan, acked))
        })
    }

    /// Names the first client that a broker kept refusing, or else the first queue without a confirm.
    fn describe_errors(&self, _: &Plan, recording: &Recording, summary: &Summary) -> String {
        let without_confirm = summary.topics.iter().filter(|row| row.records.acked == 0).find_map(|row| {
            let (reason, _) = row.refusals.iter().chain(&row.failures).max_by_key(|(_, count)| **count)?;
            let sends = self.0.profile().sends;
            Some(format!("{sends} to {} failed: {reason}", row.topic))
        });
        let error = recording.results.folds.client_error.clone().or(without_confirm);
        error.map(|error| format!("; {error}")).unwrap_or_default() + &recording.results.folds.reached_limits
    }

    /// The digest's line for each queue that was published to. It has no counts and no duplicates, since the messages in flight at a fault
    /// depend on the schedule.
    fn closing_lines(&self, _: &Plan, summary: &Summary) -> Vec<ClosingLine> {
        let none_or_some = |count: u64| if count == 0 { "none" } else { "some" };
        if summary.topics.len() > state::MAX_ALIKE {
            let lost = none_or_some(summary.topics.iter().map(|row| row.records.lost).sum());
            return vec![ClosingLine::Result(format!("all queues: lost {lost}"))];
        }
        let line = |row: &judge::TopicRow| {
            let lost = none_or_some(row.records.lost);
            let blocked = if row.longest_ns == 0 { "never" } else { bucket(row.longest_ns) };
            let portable = format!("{:<8} lost {lost}", row.topic.as_str());
            let text = format!("{portable}        blocked  {blocked}");
            let is_default_exchange = row.topic.as_str().is_empty();
            ClosingLine::Measured { text, portable: if is_default_exchange { None } else { Some(portable) } }
        };
        summary.topics.iter().map(line).collect()
    }

    fn tables(&self, record: &RunRecord, summary: &Summary) -> String {
        let terms = Terms::of(self.0.profile().system);
        tables::of_cluster(record, summary, terms, self.wording(), &table(&summary.queues, terms))
    }
}

/// Renders the table of the ways in which messages left each queue. Empty without queues.
fn table(rows: &[QueueRow], terms: Terms) -> String {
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

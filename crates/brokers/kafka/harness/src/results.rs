//! Describes the result of a run on Kafka: the verdict's sentence, the digest's closing lines and the tables.

use harness::conclude::tables::{self, has_program};
use harness::conclude::verdict::{aborted, describe_outcomes};
use harness::conclude::{Recording, Reporter, abbreviate, bucket};
use harness::topology::Wording;
use judge::{GroupRow, RecordCounts, Summary, TopicRow};
use outcome::{RunRecord, Warning};
use plan::{Plan, System, Terms, Topic};
use state::story::ClosingLine;
use state::{MAX_ALIKE, MAX_LISTED};
use strings::counted;

use crate::client_errors;
use crate::cluster::Kafka;

pub(crate) const WORDING: Wording = Wording {
    subscription: "group",
    unacknowledged: "acks=0",
    producer_waits: "for commits and for space in buffer.memory",
    failed_writes: "records failed or in doubt",
    refused_writes: "batches refused by brokers",
    received_again: "redelivered",
    lists_producer_latencies: true,
};

impl Reporter for Kafka {
    fn title(&self, plan: &Plan) -> String {
        let topics: Vec<&Topic> = plan.topics().iter().filter(|topic| !topic.is_internal()).collect();
        let topics: String = if topics.len() > MAX_ALIKE {
            format!("; {} topics: {}", topics.len(), describe_topics(plan, &topics))
        } else {
            topics.iter().map(|topic| format!("; {}: {}", topic.name, describe_topics(plan, &[topic]))).collect()
        };
        let (brokers, metadata) = (plan.machines().brokers, plan.quorum().nodes());
        let flaws = match plan.machines().flaws.as_slice() {
            [] => String::new(),
            flaws => format!("; with flaw {}", flaws.join(", ")),
        };
        let metadata_nodes = match plan.quorum().combined {
            true => format!("{} of them controllers", metadata.count),
            false if plan.quorum().zookeepers > 0 => counted(metadata.count, "ZooKeeper node"),
            false => counted(metadata.count, "controller"),
        };
        let nodes = format!("{}, {metadata_nodes}", counted(brokers, "broker"));
        format!("{nodes}{topics}{flaws}")
    }

    fn warnings(&self, plan: &Plan, recording: &Recording) -> Vec<Warning> {
        crate::keys::check(plan, recording)
    }

    fn describe_counts(&self, plan: &Plan, recording: &Recording, summary: &Summary) -> String {
        let acked = summary.total.acked;
        let called_services = summary.topics.iter().filter(|row| plan.is_called(row.topic.as_str()));
        let unanswered: u64 = called_services.map(|row| row.records.failed + row.records.unknown).sum();
        if unanswered > 0 {
            return format!("{acked} answered calls, no violation; {unanswered} more failed or had no answer");
        }
        describe_outcomes(plan, &format!("{acked} acknowledged records"), &recording.results.fates, summary)
    }

    /// Names the first client that gave up, the first topic without a successful write, and the aborts if no transaction
    /// committed.
    fn describe_errors(&self, plan: &Plan, recording: &Recording, summary: &Summary) -> String {
        let clients = recording.results.folds.client_error.clone();
        let mut unwritable = summary.topics.iter().filter(|row| row.records.acked == 0);
        let writes = unwritable.find_map(|row| client_errors::write_error(plan, &*recording.results.tally, row));
        let is_all_aborted = summary.transactions_begun > 0 && summary.transactions_committed == 0;
        let aborts = aborted(summary).filter(|_| is_all_aborted);
        [clients, writes, aborts].into_iter().flatten().map(|error| format!("; {error}")).collect()
    }

    fn closing_lines(&self, plan: &Plan, summary: &Summary) -> Vec<ClosingLine> {
        let unused = plan.unused_topics();
        let is_used = |topic: &&Topic| !topic.is_internal() && !unused.contains(topic.name.as_str());
        let is_small =
            plan.topics().iter().filter(is_used).map(|it| it.partitions as usize).sum::<usize>() <= MAX_LISTED;
        let (called, topics): (Vec<&TopicRow>, Vec<&TopicRow>) =
            summary.topics.iter().partition(|row| plan.is_called(row.topic.as_str()));
        let mut lines = Vec::new();
        if topics.len() > MAX_ALIKE {
            let mut counts = RecordCounts::default();
            topics.iter().for_each(|row| counts.add(&row.records));
            lines.push(ClosingLine::Result(describe_harms(
                &format!("{} topics:", topics.len()),
                &counts,
                none_or_some,
            )));
            lines.extend(called.iter().map(|row| topic_line(plan, summary, row, is_small)));
        } else {
            lines.extend(summary.topics.iter().map(|row| topic_line(plan, summary, row, is_small)));
        }
        let groups: Vec<&GroupRow> = summary.groups.iter().filter(|row| !has_program(summary, row.group)).collect();
        let repeated = |count: u64| if count == 0 { "nothing" } else { "some" };
        if groups.len() > MAX_ALIKE {
            let count = groups.iter().map(|row| row.reprocessed).sum();
            lines.push(ClosingLine::Result(format!("{} groups: done twice: {}", groups.len(), repeated(count))));
            return lines;
        }
        for row in groups {
            let portable = format!("group {:<8} done twice: {}", row.group.as_str(), repeated(row.reprocessed));
            let text = format!("{portable}        a partition without owner: {}", bucket(row.unowned_longest_ns));
            lines.push(ClosingLine::Measured { text, portable: Some(portable) });
        }
        lines
    }

    fn tables(&self, record: &RunRecord, summary: &Summary) -> String {
        tables::of_cluster(record, summary, Terms::of(System::Kafka), &WORDING, "")
    }
}

/// For example `1000 partitions, 2 to 3 replicas, min ISR 2`.
fn describe_topics(plan: &Plan, topics: &[&Topic]) -> String {
    let range = |value: &dyn Fn(&Topic) -> i64| {
        let values = || topics.iter().map(|topic| value(topic));
        let [low, high] = [values().min(), values().max()].map(Option::unwrap_or_default);
        if low == high { low.to_string() } else { format!("{low} to {high}") }
    };
    let partitions = counted(topics.iter().map(|topic| topic.partitions).sum::<u32>(), "partition");
    let replicas = counted(range(&|topic| topic.replication.into()), "replica");
    let min_isr = range(&|topic| topic.effective_config(plan.machines()).integer("min.insync.replicas"));
    format!("{partitions}, {replicas}, min ISR {min_isr}")
}

fn none_or_some(count: u64) -> String {
    if count == 0 { "none" } else { "some" }.to_owned()
}

/// Says what went wrong with the records of `subject`. `show` writes a count.
fn describe_harms(subject: &str, counts: &RecordCounts, show: fn(u64) -> String) -> String {
    // The number of records behind a stuck offset depends on the schedule.
    let is_stuck = counts.lost > 0 && counts.unreadable > 0;
    let lost = if is_stuck { "some (unreadable)".to_owned() } else { show(counts.lost) };
    format!(
        "{subject:<8} lost {lost}, duplicated {}, out of order {}",
        show(counts.duplicated),
        show(counts.out_of_order)
    )
}

/// The digest's line about the records of a topic. In a small cluster it has their counts, and the outage of each partition.
fn topic_line(plan: &Plan, summary: &Summary, row: &TopicRow, is_small: bool) -> ClosingLine {
    let (topic, counts) = (row.topic.as_str(), &row.records);
    let describe_counts = |show: fn(u64) -> String| {
        if !plan.is_called(topic) {
            return describe_harms(topic, counts, show);
        }
        let [failed, unknown] = [counts.failed, counts.unknown].map(none_or_some);
        format!("calls of {topic}: {failed} failed, {unknown} without an answer")
    };
    let portable = describe_counts(none_or_some);
    if !is_small {
        return ClosingLine::Result(portable);
    }
    let blocked = summary.partitions.iter().filter(|it| it.partition.topic == row.topic && it.longest_ns > 0);
    let blocked: Vec<String> = blocked.map(|it| format!("{} {}", it.partition, bucket(it.longest_ns))).collect();
    let blocked = if blocked.is_empty() { "never".to_owned() } else { abbreviate(blocked, "more").join(", ") };
    ClosingLine::Measured {
        text: format!("{}        blocked  {blocked}", describe_counts(|count| count.to_string())),
        portable: Some(portable),
    }
}

//! Counts a run's records per service, summed over the service's instances.

pub use judge::service_of;
use oracle::{Fate, FateRow, Summary, Tally};
use plan::Plan;
use serde::{Deserialize, Serialize};
use trace::Name;

use crate::component::Cluster;

/// One service's use of one topic.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ServiceRow {
    /// The service. Services that share a consumer group or a queue share a row; without a group each instance has its own.
    pub service: String,
    /// The topic or queue, or the service that is called directly.
    pub topic: String,
    /// The counts of a producer or of a consumer.
    pub activity: Activity,
    /// Records that were stored (producer) or processed (consumer) more than once.
    pub duplicates: u64,
    /// The longest time from sending a record to its acknowledgement (producer) or the start of its processing (consumer), in nanoseconds.
    pub longest_wait_ns: u64,
}

/// The counts of records that depend on a service's role.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Activity {
    /// The service writes to the topic.
    Produces {
        /// Acknowledged records.
        acked: u64,
        /// Records that failed or have an unknown outcome.
        failed: u64,
        /// Acknowledged and lost.
        lost: u64,
    },
    /// The service reads the topic.
    Consumes {
        /// Acknowledged, and processed at least once.
        processed: u64,
        /// Acknowledged, and never processed.
        missed: u64,
    },
    /// A program writes to the topic. Records that never left its client library are unknown.
    ProgramProduces {
        /// Acknowledged records.
        acked: u64,
        /// Records that were sent, and never acknowledged.
        failed: u64,
        /// Acknowledged and lost.
        lost: u64,
    },
    /// A program reads the topic. Its processing is unknown.
    ProgramConsumes {
        /// The acknowledged records that it has fetched and committed, or the messages that it has acknowledged.
        committed: u64,
    },
}

impl Activity {
    /// Whether the service is a program, for which [`ServiceRow::duplicates`] and [`ServiceRow::longest_wait_ns`] are unknown.
    pub fn is_program(self) -> bool {
        matches!(self, Activity::ProgramProduces { .. } | Activity::ProgramConsumes { .. })
    }
}

/// The rows of producers, then those of consumers.
pub(crate) fn rows(
    plan: &Plan,
    cluster: &dyn Cluster,
    tally: &Tally,
    summary: &Summary,
    fates: &[FateRow],
) -> Vec<ServiceRow> {
    let mut pairs: Vec<(&str, Name)> = summary.clients.iter().map(|it| (service_of(it.client), it.topic)).collect();
    sorted::sort(&mut pairs);
    pairs.dedup();
    let producers = pairs.into_iter().map(|(service, topic)| producer(plan, service, topic, tally, summary));
    let consumers = fates.iter().filter_map(|row| {
        program_consumer(row, plan)
            .or_else(|| cluster.is_consumed(plan, row).then(|| consumer(row, plan, cluster, tally)))
    });
    producers.chain(consumers).collect()
}

/// Whether the service is in the row's group, and reads its topic. A program may read topics that it does not declare.
pub fn is_reading_member(plan: &Plan, service: &plan::Consumer, row: &FateRow) -> bool {
    let reads = || plan.program(&service.name).is_some() || crate::failing::sources(plan, service).contains(&row.topic);
    row.is_group && service.group.as_deref() == Some(row.reader.as_str()) && reads()
}

/// The row of a reader that is a program or has one among its members.
fn program_consumer(row: &FateRow, plan: &Plan) -> Option<ServiceRow> {
    let members = plan.consumers.iter().filter(|it| is_reading_member(plan, it, row));
    let services: Vec<&str> = if row.is_group {
        members.map(|it| it.name.as_str()).collect()
    } else {
        row.reader.as_str().split(", ").collect()
    };
    let counted = [Fate::Committed, Fate::Acknowledged, Fate::Processed, Fate::ProcessedAgain];
    services.iter().any(|service| plan.program(service).is_some()).then(|| ServiceRow {
        service: services.join(", "),
        topic: row.topic.to_string(),
        activity: Activity::ProgramConsumes { committed: counted.iter().filter_map(|fate| row.counts.get(fate)).sum() },
        duplicates: 0,
        longest_wait_ns: 0,
    })
}

fn producer(plan: &Plan, service: &str, topic: Name, tally: &Tally, summary: &Summary) -> ServiceRow {
    let instances = || summary.clients.iter().filter(|it| service_of(it.client) == service && it.topic == topic);
    let sum = |count: fn(&oracle::RecordCounts) -> u64| instances().map(|it| count(&it.records)).sum();
    let (acked, failed, lost) = (sum(|it| it.acked), sum(|it| it.failed + it.unknown), sum(|it| it.lost));
    if plan.program(service).is_some() {
        let activity = Activity::ProgramProduces { acked, failed, lost };
        return ServiceRow {
            service: service.to_owned(),
            topic: topic.to_string(),
            activity,
            duplicates: 0,
            longest_wait_ns: 0,
        };
    }
    ServiceRow {
        service: service.to_owned(),
        topic: topic.to_string(),
        activity: Activity::Produces { acked, failed, lost },
        duplicates: sum(|it| it.duplicated),
        longest_wait_ns: instances().map(|it| it.ack.max.max(tally.pending_wait(it.client, topic))).max().unwrap_or(0),
    }
}

fn consumer(row: &FateRow, plan: &Plan, cluster: &dyn Cluster, tally: &Tally) -> ServiceRow {
    let is_member = |it: &&plan::Consumer| cluster.is_subscriber(plan, it, row);
    let members: Vec<&str> = plan.consumers.iter().filter(is_member).map(|it| it.name.as_str()).collect();
    let is_instance = |client: Name| client == row.reader || members.contains(&service_of(client));
    let is_only_instance = !row.is_group && plan.clients().any(|it| it == (service_of(row.reader), 1));
    let count = |fate| row.counts.get(&fate).copied().unwrap_or(0);
    let processed = count(Fate::Processed) + count(Fate::ProcessedAgain) + count(Fate::ProcessedAndDeadLettered);
    ServiceRow {
        service: match members.as_slice() {
            [] if is_only_instance => service_of(row.reader).to_owned(),
            [] => row.reader.to_string(),
            members => members.join(", "),
        },
        topic: row.topic.to_string(),
        activity: Activity::Consumes { processed, missed: row.acked - processed },
        duplicates: count(Fate::ProcessedAgain),
        longest_wait_ns: tally.longest_wait(row, &is_instance),
    }
}

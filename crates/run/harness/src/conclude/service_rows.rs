//! Counts a run's records per service, summed over the service's instances.

use judge::{ClientRow, ClusterTally, Fate, FateRow, Summary};
use outcome::{Activity, ServiceRow};
use plan::Plan;
use sorted::Map;
use trace::Name;

use crate::topology::{Topology, is_reading_member, service_of};

/// The rows of producers, then those of consumers.
pub(crate) fn rows(
    plan: &Plan,
    cluster: &dyn Topology,
    tally: &dyn ClusterTally,
    summary: &Summary,
    fates: &[FateRow],
) -> Vec<ServiceRow> {
    let mut instances: Map<(&str, Name), Vec<&ClientRow>> = Map::new();
    for row in &summary.clients {
        instances.entry((service_of(row.client), row.topic)).or_default().push(row);
    }
    let producers = instances.iter().map(|(&(service, topic), rows)| producer(plan, service, topic, tally, rows));
    let consumers = fates.iter().filter_map(|row| {
        program_consumer(row, plan)
            .or_else(|| cluster.is_consumed(plan, row).then(|| consumer(row, plan, cluster, tally)))
    });
    producers.chain(consumers).collect()
}

/// The row of a reader that is a program or has one among its members.
fn program_consumer(row: &FateRow, plan: &Plan) -> Option<ServiceRow> {
    let members = plan.consumers.iter().filter(|it| is_reading_member(plan, it, row));
    let services: Vec<&str> = if row.is_group {
        members.map(|it| it.name.as_str()).collect()
    } else {
        row.readers.iter().map(|reader| reader.as_str()).collect()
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

fn producer(plan: &Plan, service: &str, topic: Name, tally: &dyn ClusterTally, instances: &[&ClientRow]) -> ServiceRow {
    let sum = |count: fn(&judge::RecordCounts) -> u64| instances.iter().map(|it| count(&it.records)).sum();
    let (acked, failed, lost) = (sum(|it| it.acked), sum(|it| it.failed + it.unknown), sum(|it| it.lost));
    let waits = instances.iter().map(|it| it.ack.max.max(tally.pending_wait(it.client, topic)));
    let (activity, duplicates, longest_wait_ns) = match plan.program(service) {
        Some(_) => (Activity::ProgramProduces { acked, failed, lost }, 0, 0),
        None => (Activity::Produces { acked, failed, lost }, sum(|it| it.duplicated), waits.max().unwrap_or(0)),
    };
    ServiceRow { service: service.to_owned(), topic: topic.to_string(), activity, duplicates, longest_wait_ns }
}

fn consumer(row: &FateRow, plan: &Plan, cluster: &dyn Topology, tally: &dyn ClusterTally) -> ServiceRow {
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
        longest_wait_ns: tally.longest_wait(row, &is_instance).max(tally.longest_delivery(row.topic, &is_instance)),
    }
}

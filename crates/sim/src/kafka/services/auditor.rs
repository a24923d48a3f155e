//! The fresh reader: at the end of the run it reads every partition from start to end, as a new consumer would.

use std::collections::BTreeMap;
use std::time::Duration;

use client::PolledRecord;
use host::{Address, Host};
use oracle::FreshRead;
use scenario::{Core, Plan, Topic};
use sorted::Set;
use state::ClusterState;
use trace::Partition;

use super::{SharedLedger, bootstrap};

/// How long reading one partition may take.
const PATIENCE: Duration = Duration::from_secs(30);
/// How long nothing may come while all are read at once.
const SILENCE: Duration = Duration::from_secs(5);

/// All that is read, in this order; `count` says how many partitions a topic has now.
pub fn audited(plan: &Plan, count: impl Fn(&Topic) -> u32) -> Vec<Partition> {
    let topics = plan.topics.iter().filter(|topic| !topic.is_internal());
    let partitions = |topic| (0..count(topic) as i32).map(move |index| Partition::new(&topic.name, index));
    topics.flat_map(partitions).collect()
}

/// Adds the existing partitions with acknowledged records that the plan does not name: user services may write to any topic.
pub fn add_written(partitions: &mut Vec<Partition>, state: &ClusterState) {
    let known: Set<Partition> = partitions.iter().copied().collect();
    let written = state.clients.values().flat_map(|client| client.partitions.iter()).filter(|(_, own)| own.acked > 0);
    let exists = |partition: &Partition| state.partitions.get(partition).is_some_and(|it| !it.deleted);
    let more: Set<Partition> = written.map(|(it, _)| *it).filter(|it| !known.contains(it) && exists(it)).collect();
    partitions.extend(more);
}

/// More than the audit takes, even if nothing can be read.
pub fn audit_limit(plan: &Plan) -> Duration {
    let partitions: u32 = plan.topics.iter().map(|topic| plan.most_partitions(topic)).sum();
    PATIENCE * ((partitions + 1) * sources(plan, bootstrap(plan)).len() as u32 + 1)
}

/// The brokers that the reader asks first: all at once, or each of a live core by itself. One of those may still think that it leads, if
/// the controller is outside the core and cannot reach it. One outside the core may be silent for ever, which would only cost time.
fn sources(plan: &Plan, all: Vec<Address>) -> Vec<Vec<Address>> {
    let is_in = |names: &[String], broker: &Address| names.iter().any(|name| name == broker.host.as_str());
    match &plan.core {
        Core::Nodes(names) => all.into_iter().filter(|it| is_in(names, it)).map(|it| vec![it]).collect(),
        Core::All | Core::Random => vec![all],
    }
}

/// Reads every partition: all at once, and those alone that do not come to their end so.
pub async fn audit(host: Host, plan: &Plan, ledger: SharedLedger) {
    let partitions = ledger.to_read.borrow().clone();
    let mut sources: Vec<_> =
        sources(plan, ledger.addresses(plan)).into_iter().map(|it| (it, BTreeMap::new())).collect();
    for (source, read) in &mut sources {
        *read = client::read_identities(&host, source.clone(), &partitions, SILENCE).await;
    }
    for partition in partitions {
        let mut reads = Vec::new();
        for (source, read) in &mut sources {
            let (records, error) = match read.remove(&partition) {
                Some(records) => (records, None),
                None => {
                    let (records, error) = client::read_far(&host, source.clone(), partition, PATIENCE).await;
                    (records.iter().map(PolledRecord::identity).collect(), error)
                }
            };
            reads.push(FreshRead { partition, records, error: error.map(|error| error.to_string()) });
        }
        // What a deposed leader still shows ends earlier.
        let furthest =
            reads.into_iter().max_by_key(|read| (read.error.is_none(), read.records.last().map(|last| last.0)));
        ledger.reads.borrow_mut().extend(furthest);
    }
    ledger.audited.set(true);
}

/// What was read, and that the rest was not: silence would pass for a proof.
pub fn audit_report(mut reads: Vec<FreshRead>, to_read: &[Partition]) -> Vec<FreshRead> {
    let missed = to_read.iter().copied().skip(reads.len());
    reads.extend(missed.map(|partition| unread(partition, "the auditor ran out of time".to_owned())));
    reads
}

fn unread(partition: Partition, error: String) -> FreshRead {
    FreshRead { partition, records: Vec::new(), error: Some(error) }
}

#[cfg(test)]
mod tests {
    use scenario::Scenario;

    use super::*;

    #[test]
    fn a_partition_that_the_auditor_did_not_reach_is_an_unreadable_one() {
        let text = r#"
            schema = 1
            name = "audited"
            intent = "Three partitions."
            [cluster]
            brokers = 1
            zookeepers = 1
            [[topic]]
            name = "email"
            partitions = 3
            [[producer]]
            name = "order-service"
            topic = "email"
            rate = "1/s"
            value = "10B"
        "#;
        let plan = Scenario::parse("audited.toml", text).expect("a scenario").resolve(1, None).expect("a plan");
        let first = FreshRead { partition: Partition::new("email", 0), records: Vec::new(), error: None };
        let reads = audit_report(vec![first], &audited(&plan, |topic| topic.partitions));
        let told: Vec<_> = reads.iter().map(|read| (read.partition.index, read.error.is_some())).collect();
        assert_eq!(told, [(0, false), (1, true), (2, true)]);
    }
}

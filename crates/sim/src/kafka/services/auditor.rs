//! The fresh reader: at the end of the run it reads every partition from start to end, as a new consumer would.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;

use client::PolledRecord;
use host::{Address, Host};
use oracle::FreshRead;
use scenario::{Core, Metrics, Plan, Topic};
use sorted::Set;
use state::ClusterState;
use trace::{EventId, Partition};

use super::{SharedLedger, bootstrap};
use crate::judge::Judge;
use crate::run_state::Run;

/// The node that reads everything at the end.
pub const AUDITOR: &str = "auditor";
/// How long reading one partition may take.
const PATIENCE: Duration = Duration::from_secs(30);
/// How long nothing may come while all are read at once.
const SILENCE: Duration = Duration::from_secs(5);

/// The auditor's input and progress.
#[derive(Default)]
pub struct Audit {
    to_read: RefCell<Vec<Partition>>,
    reads: RefCell<Vec<FreshRead>>,
    is_done: Cell<bool>,
}

/// Starts the auditor, and waits until it has read every partition or has timed out.
pub async fn final_read(run: &Run, judge: &Judge, audit: &Audit, cause: EventId) -> Vec<FreshRead> {
    let Run { world, plan, .. } = run;
    let count = |topic: &Topic| judge.view(|view| view.partitions(&topic.name)).unwrap_or(topic.partitions);
    let mut to_read = audited(plan, count);
    judge.view(|view| add_written(&mut to_read, view.state));
    audit.to_read.replace(to_read);
    if run.ledger.topics_ready.get().is_none() {
        return Vec::new();
    }
    world.start(AUDITOR, cause);
    let deadline = world.now_ns() + audit_limit(plan).as_nanos() as u64;
    while !audit.is_done.get() && world.now_ns() < deadline {
        world.sleep(10_000_000).await;
    }
    audit_report(audit.reads.take(), &audit.to_read.borrow())
}

/// All that is read, in this order; `count` says how many partitions a topic has now.
fn audited(plan: &Plan, count: impl Fn(&Topic) -> u32) -> Vec<Partition> {
    let topics = plan.topics.iter().filter(|topic| !topic.is_internal());
    let partitions = |topic| (0..count(topic) as i32).map(move |index| Partition::new(&topic.name, index));
    topics.flat_map(partitions).collect()
}

/// Adds the existing partitions with acknowledged records that the plan does not name: user services may write to any topic.
fn add_written(partitions: &mut Vec<Partition>, state: &ClusterState) {
    let known: Set<Partition> = partitions.iter().copied().collect();
    let written = state.clients.values().flat_map(|client| client.partitions.iter()).filter(|(_, own)| own.acked > 0);
    let exists = |partition: &Partition| state.partitions.get(partition).is_some_and(|it| !it.deleted);
    let more: Set<Partition> = written.map(|(it, _)| *it).filter(|it| !known.contains(it) && exists(it)).collect();
    partitions.extend(more);
}

/// More than the audit takes, even if nothing can be read.
fn audit_limit(plan: &Plan) -> Duration {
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
pub async fn audit(host: Host, plan: &Plan, ledger: SharedLedger, audit: &Audit) {
    let partitions = audit.to_read.borrow().clone();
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
        audit.reads.borrow_mut().extend(furthest);
    }
    audit.is_done.set(true);
}

/// What was read, and that the rest was not: silence would pass for a proof.
fn audit_report(mut reads: Vec<FreshRead>, to_read: &[Partition]) -> Vec<FreshRead> {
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

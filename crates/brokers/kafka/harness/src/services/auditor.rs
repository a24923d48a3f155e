//! Reads every partition from start to end after the run, as a new consumer would.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;

use client::PolledRecord;
use harness::context::RunContext;
use harness::judge::Judge;
use harness::judge::flows::{self, PartitionContents, StoredRecord};
use host::{Address, Host};
use judge::FreshRead;
use plan::{Core, Metrics, Plan, Topic};
use sorted::Set;
use state::ClusterState;
use trace::{EventId, Partition};

use super::{SharedState, bootstrap};

/// The name of the node that performs the final read.
pub const AUDITOR: &str = "auditor";
/// The timeout for reading a single partition.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// The read of all partitions at once ends after this long without data.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);
/// The error of a partition that the auditor did not reach.
const OUT_OF_TIME: &str = "the auditor ran out of time";

/// The auditor's input and progress.
#[derive(Default)]
pub struct Audit {
    to_read: RefCell<Vec<Partition>>,
    reads: RefCell<Vec<FreshRead>>,
    is_done: Cell<bool>,
}

/// Starts the auditor, and waits until it has read every partition or has timed out.
pub async fn final_read(run: &RunContext, judge: &Judge, audit: &Audit, cause: EventId) -> Vec<FreshRead> {
    let RunContext { world, plan, .. } = run;
    let count = |topic: &Topic| judge.view(|view| view.partitions(&topic.name)).unwrap_or(topic.partitions);
    let mut to_read = partitions_to_audit(plan, count);
    judge.view(|view| add_unplanned(&mut to_read, plan, view.state));
    let flow_ends = flows::ends(plan);
    for partition in to_read.iter().filter(|it| flow_ends.contains(&it.topic)) {
        run.state.contents.set_partition(*partition, unreadable(*partition, OUT_OF_TIME));
    }
    audit.to_read.replace(to_read);
    if run.state.topics_ready.get().is_none() {
        return Vec::new();
    }
    world.start(AUDITOR, cause);
    let deadline = world.now_ns() + audit_timeout(plan).as_nanos() as u64;
    while !audit.is_done.get() && world.now_ns() < deadline {
        world.sleep(10_000_000).await;
    }
    audit_report(audit.reads.take(), &audit.to_read.borrow())
}

/// The partitions to read, in order. `count` returns a topic's current partition count.
fn partitions_to_audit(plan: &Plan, count: impl Fn(&Topic) -> u32) -> Vec<Partition> {
    let topics = plan.topics().iter().filter(|topic| !topic.is_internal());
    let partitions = |topic| (0..count(topic) as i32).map(move |index| Partition::new(&topic.name, index));
    topics.flat_map(partitions).collect()
}

/// Adds the existing partitions that the plan does not declare: those with acknowledged records, since user services may write to
/// any topic, and then those of the topics that it leaves to programs.
fn add_unplanned(partitions: &mut Vec<Partition>, plan: &Plan, state: &ClusterState) {
    let known: Set<Partition> = partitions.iter().copied().collect();
    let written =
        state.clients.values().flat_map(|client| client.partitions.iter()).filter(|(_, counters)| counters.acked > 0);
    let exists = |partition: &Partition| state.partitions.get(partition).is_some_and(|it| !it.deleted);
    let unplanned: Set<Partition> = written.map(|(it, _)| *it).filter(|it| !known.contains(it) && exists(it)).collect();
    partitions.extend(unplanned);
    let named = state.partitions.keys().filter(|it| plan.undeclared.iter().any(|name| name == it.topic.as_str()));
    let unwritten: Vec<Partition> = named.copied().filter(|it| exists(it) && !partitions.contains(it)).collect();
    partitions.extend(unwritten);
}

/// An upper bound of the audit's duration, even if nothing can be read.
fn audit_timeout(plan: &Plan) -> Duration {
    let partitions: u32 = plan.topics().iter().map(|topic| plan.max_partitions(topic)).sum();
    let reads = if plan.keeps_contents() { 2 * partitions } else { partitions };
    READ_TIMEOUT * ((reads + 1) * sources(plan, bootstrap(plan)).len() as u32 + 1)
}

/// The bootstrap servers for each read: all brokers together, or each broker of a live core separately. A core broker
/// may be a stale leader if the controller is outside the core and cannot reach it. A broker outside the core may never
/// respond, which would only cost time.
fn sources(plan: &Plan, all: Vec<Address>) -> Vec<Vec<Address>> {
    let is_in = |names: &[String], broker: &Address| names.iter().any(|name| name == broker.host.as_str());
    match &plan.phases.core {
        Core::Nodes(names) => all.into_iter().filter(|it| is_in(names, it)).map(|it| vec![it]).collect(),
        Core::All | Core::Random => vec![all],
    }
}

/// Reads all partitions at once, then individually those that did not reach their end.
pub async fn audit(host: Host, plan: &Plan, state: SharedState, audit: &Audit) {
    let partitions = audit.to_read.borrow().clone();
    let mut sources: Vec<_> =
        sources(plan, super::addresses(plan, &state)).into_iter().map(|it| (it, BTreeMap::new())).collect();
    for (source, read) in &mut sources {
        *read = client::read_identities(&host, source.clone(), &partitions, IDLE_TIMEOUT).await;
    }
    for partition in partitions {
        let mut reads = Vec::new();
        for (source, read) in &mut sources {
            let (records, error) = match read.remove(&partition) {
                Some(records) => (records, None),
                None => {
                    let (records, error) =
                        client::read_until_error(&host, source.clone(), partition, READ_TIMEOUT).await;
                    (records.iter().map(PolledRecord::identity).collect(), error)
                }
            };
            reads.push((FreshRead { partition, records, error: error.map(|error| error.to_string()) }, source));
        }
        // A stale leader's log ends earlier.
        let furthest =
            reads.into_iter().max_by_key(|(read, _)| (read.error.is_none(), read.records.last().map(|last| last.0)));
        let Some((read, source)) = furthest else { continue };
        // A program may have copied an input to any topic.
        let may_have_copies = plan.keeps_contents() && plan.has_programs() && !read.records.is_empty();
        if plan.reads_all_places() || may_have_copies || flows::ends(plan).contains(&partition.topic) {
            state.contents.set_partition(partition, read_contents(&host, source.clone(), &read).await);
        }
        audit.reads.borrow_mut().push(read);
    }
    audit.is_done.set(true);
}

/// Reads the partition of `read` again for a flow, which needs keys and values, and only committed records.
async fn read_contents(host: &Host, source: Vec<Address>, read: &FreshRead) -> PartitionContents {
    let partition = read.partition;
    if let Some(error) = &read.error {
        return unreadable(partition, error);
    }
    let (records, last_stable_offset) = match client::read_committed(host, source, partition, READ_TIMEOUT).await {
        (records, Ok(end)) => (records, end),
        (_, Err(error)) => return unreadable(partition, &error.to_string()),
    };
    let gap = read.records.last().is_some_and(|(offset, ..)| *offset >= last_stable_offset).then(|| {
        format!(
            "a transaction was still open at {partition} offset {last_stable_offset}, which hides the later records; make \
             `settle` longer than the producer's transaction.timeout.ms"
        )
    });
    let stored = |PolledRecord { offset, leader_epoch, producer, sequence, key, value, headers, .. }| StoredRecord {
        offset,
        leader_epoch,
        origin: (producer, sequence),
        key,
        value,
        headers: headers.into_iter().filter_map(|(name, value)| Some((name.to_string(), value?))).collect(),
    };
    PartitionContents { records: records.into_iter().map(stored).collect(), gap }
}

fn unreadable(partition: Partition, error: &str) -> PartitionContents {
    PartitionContents { records: Vec::new(), gap: Some(format!("the final read of {partition} failed: {error}")) }
}

/// Adds a failed read for each partition that was not reached, so that a missing read cannot count as a pass.
fn audit_report(mut reads: Vec<FreshRead>, to_read: &[Partition]) -> Vec<FreshRead> {
    let missed = to_read.iter().copied().skip(reads.len());
    reads.extend(missed.map(|partition| FreshRead { partition, records: Vec::new(), error: Some(OUT_OF_TIME.into()) }));
    reads
}

#[cfg(test)]
mod tests {
    use scenario::Scenario;

    use super::*;

    #[test]
    fn partition_that_the_auditor_did_not_reach_is_reported_unreadable() {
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
        let plan = Scenario::parse("audited.toml", text, &Default::default())
            .expect("the scenario parses")
            .resolve(1, None)
            .expect("the scenario resolves");
        let first = FreshRead { partition: Partition::new("email", 0), records: Vec::new(), error: None };
        let reads = audit_report(vec![first], &partitions_to_audit(&plan, |topic| topic.partitions));
        let results: Vec<_> = reads.iter().map(|read| (read.partition.index, read.error.is_some())).collect();
        assert_eq!(results, [(0, false), (1, true), (2, true)]);
    }
}

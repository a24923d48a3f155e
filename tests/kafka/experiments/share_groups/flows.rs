//! The built-in service under a steady flow of records.

use std::collections::{BTreeMap, BTreeSet};

use outcome::Verdict;
use sim::Outcome;
use trace::{EventKind, Name, Partition};

use super::{CASE, assert_within};

const SIX_PARTITIONS: [&str; 2] =
    ["topic.t.partitions=6", "topic.t.assignment=[[1,2,3],[2,3,1],[3,1,2],[1,2,3],[2,3,1],[3,1,2]]"];
const COMMIT_SYNC: &str = "consumer.m.commit='after-processing'";
/// A fault that keeps every member working on a batch for some seconds.
const BUSY: &str = "{ at = '0s', kind = 'slow-consumer', consumer = 'm', process = '90ms', for = '3s' }";
const SHORT: &str = "phases.chaos='10s'";

#[track_caller]
fn run(set: &[&[&str]]) -> Outcome {
    let outcome = super::super::outcome(CASE, &set.concat());
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    outcome
}

#[derive(Clone, Copy)]
struct Delivery {
    seconds: f64,
    node: Name,
    partition: Partition,
    offset: i64,
    count: u16,
}

fn deliveries(outcome: &Outcome) -> impl Iterator<Item = Delivery> {
    outcome.events.iter().filter_map(|event| match event.kind {
        EventKind::ShareRecordReceived { partition, offset, delivery_count: count, .. } => {
            Some(Delivery { seconds: event.at as f64 / 1e9, node: event.node, partition, offset, count })
        }
        _ => None,
    })
}

/// The errors of acknowledgements, in order.
pub fn errors(outcome: &Outcome) -> Vec<&'static str> {
    let errors = outcome.events.iter().filter_map(|event| match event.kind {
        EventKind::ShareAcknowledged { error, .. } => Some(error.as_str()),
        _ => None,
    });
    errors.filter(|error| !error.is_empty()).collect()
}

/// The delivery counts of the records that had been delivered before.
fn repeated(outcome: &Outcome) -> Vec<u16> {
    let mut seen = BTreeSet::new();
    deliveries(outcome).filter(|it| !seen.insert((it.partition, it.offset))).map(|it| it.count).collect()
}

/// The longest pause of each partition in seconds, shortest first.
fn pauses(outcome: &Outcome) -> Vec<f64> {
    let mut partitions: BTreeMap<Partition, (f64, f64)> = BTreeMap::new();
    for it in deliveries(outcome) {
        let (last, longest) = partitions.entry(it.partition).or_insert((it.seconds, 0.0));
        (*last, *longest) = (it.seconds, longest.max(it.seconds - *last));
    }
    let mut pauses: Vec<f64> = partitions.into_values().map(|(_, longest)| longest).collect();
    pauses.sort_by(f64::total_cmp);
    pauses
}

/// The number of partitions from which each member got records after the warm-up, in ascending order.
fn partitions_per_member(outcome: &Outcome) -> Vec<usize> {
    let mut members: BTreeMap<Name, BTreeSet<Partition>> = BTreeMap::new();
    deliveries(outcome)
        .filter(|it| it.seconds > 15.0)
        .for_each(|it| _ = members.entry(it.node).or_default().insert(it.partition));
    let mut counts: Vec<usize> = members.values().map(BTreeSet::len).collect();
    counts.sort_unstable();
    counts
}

#[test]
#[ignore = "slow"]
fn the_first_records_come_with_the_second_heartbeat() {
    let outcome = run(&[&[SHORT]]);
    let joined = outcome.events.iter().find(|event| matches!(event.kind, EventKind::MemberJoined { .. })).unwrap();
    assert_within(deliveries(&outcome).next().unwrap().seconds - joined.at as f64 / 1e9, 5.0..=6.7);
}

#[test]
#[ignore = "slow"]
fn members_share_partitions_only_if_they_outnumber_them() {
    let two_partitions = ["topic.t.partitions=2", "topic.t.assignment=[[1,2,3],[2,3,1]]"];
    let six = run(&[&two_partitions, &[SHORT, "consumer.m.count=6", "consumer.m.process='120ms'"]]);
    assert_eq!((partitions_per_member(&six), repeated(&six)), (vec![1; 6], vec![]));
    assert_eq!(partitions_per_member(&run(&[&SIX_PARTITIONS, &[SHORT, "consumer.m.count=4"]])), [1, 1, 2, 2]);
}

#[test]
#[ignore = "slow"]
fn a_busy_member_that_shuts_down_repeats_its_last_batch_unless_it_commits() {
    let leave = format!("fault=[{BUSY}, {{ at = '2s', kind = 'remove-member', consumer = 'm' }}]");
    let set = [SHORT, "consumer.m.count=2", &leave];
    let automatic = repeated(&run(&[&set]));
    assert!(!automatic.is_empty() && automatic.iter().all(|count| *count == 2), "{automatic:?}");
    assert_eq!(repeated(&run(&[&set, &[COMMIT_SYNC]])), [0; 0]);
}

#[test]
#[ignore = "slow"]
fn the_partitions_of_a_killed_or_stopped_member_pause_until_its_session_expires() {
    for fault in ["kind = 'kill-client', down = '58s'", "kind = 'pause', for = '58s'"] {
        let fault = format!("fault=[{{ at = '0s', node = 'm-1', {fault} }}]");
        let pauses = pauses(&run(&[&SIX_PARTITIONS, &["consumer.m.count=2", &fault]]));
        assert_within(pauses[2], 0.0..=5.0);
        // The session began at the member's last heartbeat, and the other member learns of its end with a heartbeat.
        pauses[3..].iter().for_each(|pause| assert_within(*pause, 40.0..=51.0));
    }
}

fn kill(broker: u32) -> String {
    format!("fault=[{{ at = '0s', kind = 'crash', node = 'broker-{broker}', down = '25s' }}]")
}

#[test]
#[ignore = "slow"]
fn a_killed_leader_pauses_the_group_as_long_as_the_producer_and_its_last_batch_comes_again_as_a_first_delivery() {
    for commit in ["consumer.m.commit='auto'", COMMIT_SYNC] {
        let faults = format!("fault=[{BUSY}, {{ at = '1s', kind = 'crash', node = 'broker-1', down = '25s' }}]");
        let outcome = run(&[&[&faults, commit, "phases.chaos='35s'"]]);
        assert_within(pauses(&outcome)[0] - outcome.record.blocked_seconds["t"], -1.5..=1.5);
        let repeated = repeated(&outcome);
        assert!(!repeated.is_empty() && repeated.iter().all(|count| *count == 1), "{repeated:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_killed_coordinator_pauses_the_group_but_not_the_producer_and_repeats_nothing() {
    // Broker 2 coordinates the group and follows the state topic, and broker 3 is the share coordinator.
    for (broker, other, seconds) in [(2, 3, 8.0..=12.4), (3, 2, 8.0..=15.2)] {
        let assignment = format!("topic.t.assignment=[[1,{other}]]");
        let outcome = run(&[&[&kill(broker), "topic.t.replication=2", &assignment, COMMIT_SYNC, "phases.chaos='35s'"]]);
        assert_within(pauses(&outcome)[0], seconds);
        assert_within(outcome.record.blocked_seconds.get("t").copied().unwrap_or(0.0), 0.0..=1.0);
        assert_eq!((repeated(&outcome), errors(&outcome)), (vec![], vec![]));
    }
}

#[test]
#[ignore = "slow"]
fn a_service_that_renews_its_locks_gets_no_record_twice() {
    let slow = "fault=[{ at = '0s', kind = 'slow-consumer', consumer = 'm', process = '35s', for = '1s' }]";
    assert!(!repeated(&run(&[&[slow]])).is_empty());
    assert_eq!(repeated(&run(&[&[slow, "consumer.m.renew_every='10s'"]])), [0; 0]);
}

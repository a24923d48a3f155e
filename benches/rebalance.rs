//! Measures how long a large group takes to rebalance with each strategy, when a member joins 100 others that share
//! 1,000 partitions. benches/README.md has the results.
//!
//! A run is one simulated cluster from boot to verdict. The results are in simulated time, which depends only on the
//! seed; only wall time depends on the machine. Members learn of a rebalance from heartbeat responses, so each seed
//! joins at a different point in the heartbeat interval.

// The benchmark measures wall time with `Instant`.
#![allow(clippy::disallowed_types)]

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use outcome::Verdict;
use plan::Plan;
use scenario::Scenario;
use sim::RunRequest;
use trace::{Event, EventKind, GroupState, Mode, Name, Partition};

const PARTITIONS: usize = 1_000;
const MEMBERS: usize = 100;
const STRATEGIES: [&str; 3] = ["range", "sticky", "cooperative-sticky"];
const SEEDS: u64 = 5;
/// The default of `heartbeat.interval.ms`, in milliseconds.
const HEARTBEAT: u64 = 3_000;

fn plan(strategy: &str, seed: u64) -> Plan {
    let join_at = 5_000 + seed * HEARTBEAT / SEEDS;
    let text = format!(
        r#"
schema = 1
name = "rebalance"
intent = "A member joins a large group."
[cluster]
brokers = 3
zookeepers = 1
[[topic]]
name = "load"
partitions = {PARTITIONS}
replication = 1
[[topic]]
name = "__consumer_offsets"
partitions = 1
replication = 3
[[producer]]
name = "load-service"
topic = "load"
rate = "100/s"
keys = 5000
value = "100B"
[[consumer]]
name = "worker"
group = "workers"
count = {MEMBERS}
topics = ["load"]
process = "1ms"
commit = "after-processing"
config = {{ auto.offset.reset = "earliest", partition.assignment.strategy = "{strategy}" }}
[phases]
warmup = "20s"
chaos = "20s"
settle = "10s"
[[fault]]
id = "join"
at = "{join_at}ms"
kind = "add-member"
consumer = "worker"
[expect]
allow = ["redelivery"]
"#
    );
    let scenario =
        Scenario::parse("rebalance.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    scenario.resolve(seed, None).unwrap_or_else(|error| panic!("{error}"))
}

/// The cost of a rebalance. Times are in simulated nanoseconds.
#[derive(Default)]
struct Cost {
    /// The time at which the new member joined; `None` before that.
    joined: Option<u64>,
    /// The time from the join until every partition had its new owner.
    took: u64,
    /// The time at which the coordinator began waiting for all members to rejoin.
    waiting_since: u64,
    /// The total time that the coordinator waited for members to rejoin, over all generations.
    waited: u64,
    generations: u64,
    owners: BTreeMap<Partition, Name>,
    /// Partitions without an owner, each with the time of its revocation and its previous owner.
    revoked_at: BTreeMap<Partition, (u64, Name)>,
    /// The time that each revoked partition spent without an owner.
    unowned: BTreeMap<Partition, u64>,
    /// Partitions that moved to another member.
    moved: BTreeSet<Partition>,
}

impl Cost {
    fn of(events: &[Event]) -> Cost {
        let mut cost = Cost::default();
        let mut members = 0;
        for event in events {
            match &event.kind {
                EventKind::MemberJoined { .. } => {
                    members += 1;
                    if members > MEMBERS {
                        assert_eq!(cost.owners.len(), PARTITIONS, "the group was not stable before the join");
                        cost.joined = Some(event.at);
                    }
                }
                EventKind::GroupStateChanged { state, .. } if cost.joined.is_some() => {
                    cost.on_state_change(event.at, *state)
                }
                EventKind::PartitionsAssigned { partitions, .. } => cost.on_assigned(event, partitions),
                EventKind::PartitionsRevoked { partitions, .. } => cost.on_revoked(event, partitions),
                _ => {}
            }
        }
        assert_eq!(members, MEMBERS + 1, "one member joins, none is lost");
        assert_eq!(cost.owners.len(), PARTITIONS, "every partition has an owner in the end");
        cost
    }

    fn on_state_change(&mut self, at: u64, state: GroupState) {
        match state {
            GroupState::PreparingRebalance => self.waiting_since = at,
            GroupState::CompletingRebalance => {
                self.waited += at - self.waiting_since;
                self.generations += 1;
            }
            _ => {}
        }
    }

    fn on_assigned(&mut self, event: &Event, partitions: &[Partition]) {
        self.owners.extend(partitions.iter().map(|partition| (*partition, event.node)));
        let Some(joined) = self.joined.filter(|_| !partitions.is_empty()) else { return };
        self.took = event.at - joined;
        for partition in partitions {
            let (since, owner) =
                self.revoked_at.remove(partition).expect("a partition is revoked before it is reassigned");
            *self.unowned.entry(*partition).or_default() += event.at - since;
            if owner != event.node {
                self.moved.insert(*partition);
            }
        }
    }

    fn on_revoked(&mut self, event: &Event, partitions: &[Partition]) {
        for partition in partitions {
            self.owners.remove(partition);
            if self.joined.is_some() {
                self.revoked_at.insert(*partition, (event.at, event.node));
            }
        }
    }
}

/// Runs one seed. Returns the cost, the number of events, and the wall time in seconds.
fn measure(strategy: &str, seed: u64) -> (Cost, u64, f64) {
    let request = RunRequest { trace: Mode::Full, ..RunRequest::default() };
    let (plan, began) = (plan(strategy, seed), Instant::now());
    let outcome = sim::run(&plan, request).unwrap_or_else(|error| panic!("{error}"));
    let wall = began.elapsed().as_secs_f64();
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{strategy}, seed {seed}: {}", outcome.record.reason);
    (Cost::of(&outcome.events), outcome.record.events, wall)
}

/// Formats the mean, minimum and maximum of one measure over all runs.
fn spread(costs: &[Cost], of: impl Fn(&Cost) -> f64) -> String {
    let values: Vec<f64> = costs.iter().map(of).collect();
    let (lowest, highest) =
        (values.iter().copied().fold(f64::MAX, f64::min), values.iter().copied().fold(0.0, f64::max));
    format!("{:.2} s ({lowest:.2} to {highest:.2})", values.iter().sum::<f64>() / values.len() as f64)
}

fn main() {
    let columns = [
        "strategy",
        "rebalance",
        "of it waiting for joins",
        "generations",
        "partitions given up",
        "moved",
        "longest without an owner",
        "average of all partitions",
        "events a run",
        "wall time a run",
    ];
    println!("| {} |\n|{}", columns.join(" | "), "---|".repeat(columns.len()));
    let seconds = |ns: u64| ns as f64 / 1e9;
    for strategy in STRATEGIES {
        let (mut costs, mut events, mut wall) = (Vec::new(), 0, 0.0);
        for seed in 0..SEEDS {
            let (cost, more, took) = measure(strategy, seed);
            (events, wall) = (events + more, wall + took);
            costs.push(cost);
        }
        let list = |of: &dyn Fn(&Cost) -> u64| {
            let values: BTreeSet<u64> = costs.iter().map(of).collect();
            values.iter().map(u64::to_string).collect::<Vec<_>>().join(", ")
        };
        let cells = [
            strategy.to_owned(),
            spread(&costs, |cost| seconds(cost.took)),
            spread(&costs, |cost| seconds(cost.waited)),
            list(&|cost| cost.generations),
            list(&|cost| cost.unowned.len() as u64),
            list(&|cost| cost.moved.len() as u64),
            spread(&costs, |cost| seconds(cost.unowned.values().max().copied().unwrap_or(0))),
            spread(&costs, |cost| seconds(cost.unowned.values().sum()) / PARTITIONS as f64),
            format!("{}", events / SEEDS),
            format!("{:.1} s", wall / SEEDS as f64),
        ];
        println!("| {} |", cells.join(" | "));
    }
}

//! Whatever the network does: an epoch has one leader, and what is committed stays.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use odradek_quorum::{Answer, Ballot, End, Now, Replica, Stored, Timing};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

/// A replica with its log: the epoch of each record.
struct Node {
    replica: Replica,
    log: Vec<i32>,
    disk: Stored,
    up: bool,
}

#[derive(Clone, Debug)]
enum Message {
    Asks(i32, i32, Ballot),
    Answers(i32, i32, Ballot, Answer),
    /// A follower fetches: its log, as far as the leader must know it.
    Fetches(i32, i32, i32, Vec<i32>),
    /// The leader's log, of its epoch.
    Copies(i32, i32, i32, Vec<i32>),
}

/// What happens next, by numbers that always mean something.
#[derive(Clone, Copy, Debug)]
enum Step {
    Wait(u16),
    Deliver(u8),
    Lose(u8),
    Repeat(u8),
    Fetch(u8),
    Write(u8),
    Crash(u8),
    Start(u8),
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        2 => (1..900u16).prop_map(Step::Wait),
        40 => any::<u8>().prop_map(Step::Deliver),
        2 => any::<u8>().prop_map(Step::Lose),
        2 => any::<u8>().prop_map(Step::Repeat),
        8 => any::<u8>().prop_map(Step::Fetch),
        4 => any::<u8>().prop_map(Step::Write),
        1 => any::<u8>().prop_map(Step::Crash),
        2 => any::<u8>().prop_map(Step::Start),
    ]
}

struct World {
    nodes: BTreeMap<i32, Node>,
    wire: Vec<Message>,
    now: Duration,
    draws: u64,
    leaders: BTreeMap<i32, i32>,
    committed: Vec<i32>,
}

const TIMING: Timing = Timing { fetch: Duration::from_millis(2_000) };

fn end(log: &[i32]) -> End {
    End { epoch: log.last().copied().unwrap_or(0), offset: log.len() as i64 }
}

impl World {
    fn new(count: i32) -> World {
        let voters: BTreeSet<i32> = (1..=count).collect();
        let mut world = World {
            nodes: BTreeMap::new(),
            wire: Vec::new(),
            now: Duration::ZERO,
            draws: 0,
            leaders: BTreeMap::new(),
            committed: Vec::new(),
        };
        for id in voters.clone() {
            let now = world.moment(&[]);
            let replica = Replica::new(id, voters.clone(), TIMING, Stored::default(), now);
            world.nodes.insert(id, Node { replica, log: Vec::new(), disk: Stored::default(), up: true });
        }
        world
    }

    fn moment(&mut self, log: &[i32]) -> Now {
        self.draws = self.draws.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let patience = Duration::from_millis(1_000 + (self.draws >> 33) % 1_000);
        Now { time: self.now, end: end(log), patience }
    }

    /// Does something at a node that runs, and looks at what came of it.
    fn at<T>(&mut self, id: i32, act: impl FnOnce(&mut Node, Now) -> T) -> Option<T> {
        let log = self.nodes[&id].log.clone();
        let now = self.moment(&log);
        let node = self.nodes.get_mut(&id).expect("a node");
        if !node.up {
            return None;
        }
        let led = node.replica.leads().then(|| node.replica.epoch());
        let result = act(node, now);
        assert_eq!(node.replica.conflict(), None);
        node.disk = node.replica.stored();
        let epoch = node.replica.epoch();
        if node.replica.leads() && led != Some(epoch) {
            let before = self.leaders.insert(epoch, id);
            assert!(before.is_none_or(|before| before == id), "{before:?} and {id} lead epoch {epoch}");
            assert!(node.log.starts_with(&self.committed), "{id} leads epoch {epoch} without all that is committed");
            node.log.push(epoch);
            node.replica.reached(id, node.log.len() as i64, now.time);
        }
        if let Some(committed) = node.replica.committed() {
            let committed = &node.log[..committed as usize];
            assert!(committed.starts_with(&self.committed) || self.committed.starts_with(committed));
            if committed.len() > self.committed.len() {
                self.committed = committed.to_vec();
            }
        }
        if let Some((ballot, others)) = node.replica.ballot(end(&node.log)) {
            let asks = others.into_iter().map(|other| Message::Asks(id, other, ballot));
            let new: Vec<Message> = asks.filter(|ask| !self.wire.iter().any(|sent| same(sent, ask))).collect();
            self.wire.extend(new);
        }
        Some(result)
    }

    fn deliver(&mut self, message: Message) {
        match message {
            Message::Asks(from, to, ballot) => {
                if let Some(answer) = self.at(to, |node, now| node.replica.vote(&ballot, now)) {
                    self.wire.push(Message::Answers(to, from, ballot, answer));
                }
            }
            Message::Answers(from, to, ballot, answer) => {
                self.at(to, |node, now| node.replica.answered(from, &ballot, answer, now));
            }
            Message::Fetches(from, to, epoch, log) => {
                let copy = self.at(to, |node, now| {
                    let late = node.replica.learn(epoch, None, now);
                    let leads = node.replica.leads() && !late;
                    // Only what agrees with the leader's log counts.
                    if leads && node.log.starts_with(&log) {
                        node.replica.reached(from, log.len() as i64, now.time);
                    }
                    (leads || late).then(|| (node.replica.epoch(), node.replica.leader(), node.log.clone()))
                });
                if let Some(Some((epoch, leader, log))) = copy
                    && leader == Some(to)
                {
                    self.wire.push(Message::Copies(to, from, epoch, log));
                }
            }
            Message::Copies(from, to, epoch, log) => {
                self.at(to, |node, now| {
                    if !node.replica.learn(epoch, Some(from), now) && node.replica.leader() == Some(from) {
                        node.replica.fetched(now.time);
                        // An older copy of the same leader's log says nothing new.
                        if !node.log.starts_with(&log) {
                            node.log = log;
                        }
                    }
                });
            }
        }
    }

    fn apply(&mut self, step: Step) {
        let ids: Vec<i32> = self.nodes.keys().copied().collect();
        let pick = |number: u8| ids[usize::from(number) % ids.len()];
        match step {
            Step::Wait(milliseconds) => {
                self.now += Duration::from_millis(u64::from(milliseconds));
                for id in ids {
                    self.at(id, |node, now| node.replica.tick(now));
                }
            }
            Step::Deliver(number) | Step::Lose(number) | Step::Repeat(number) if !self.wire.is_empty() => {
                let place = usize::from(number) % self.wire.len();
                let message = match step {
                    Step::Repeat(_) => self.wire[place].clone(),
                    _ => self.wire.remove(place),
                };
                if !matches!(step, Step::Lose(_)) {
                    self.deliver(message);
                }
            }
            Step::Fetch(number) => {
                let id = pick(number);
                let Node { replica, log, up, .. } = &self.nodes[&id];
                if let Some(leader) = replica.leader().filter(|leader| *up && *leader != id) {
                    self.wire.push(Message::Fetches(id, leader, replica.epoch(), log.clone()));
                }
            }
            Step::Write(number) => {
                let id = pick(number);
                self.at(id, |node, now| {
                    if node.replica.leads() {
                        node.log.push(node.replica.epoch());
                        node.replica.reached(id, node.log.len() as i64, now.time);
                    }
                });
            }
            Step::Crash(number) => self.nodes.get_mut(&pick(number)).expect("a node").up = false,
            Step::Start(number) if !self.nodes[&pick(number)].up => {
                let id = pick(number);
                let log = self.nodes[&id].log.clone();
                let now = self.moment(&log);
                let voters = ids.iter().copied().collect();
                let node = self.nodes.get_mut(&id).expect("a node");
                (node.replica, node.up) = (Replica::new(id, voters, TIMING, node.disk, now), true);
            }
            _ => {}
        }
    }
}

fn same(one: &Message, other: &Message) -> bool {
    matches!((one, other), (Message::Asks(a, b, c), Message::Asks(x, y, z)) if (a, b, c) == (x, y, z))
}

/// Runs drawn schedules, always the same ones; returns how many epochs had a leader.
fn run(replicas: i32) -> usize {
    let config = Config { cases: 60, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let led = std::cell::Cell::new(0);
    let schedule = proptest::collection::vec(step(), 600);
    let outcome = runner.run(&schedule, |steps| {
        let mut world = World::new(replicas);
        steps.into_iter().for_each(|step| world.apply(step));
        led.set(led.get() + world.leaders.len());
        Ok(())
    });
    outcome.unwrap_or_else(|error| panic!("{error}"));
    led.get()
}

#[test]
fn an_epoch_has_one_leader_and_what_is_committed_stays_with_three_replicas() {
    let led = run(3);
    assert!(led > 60, "only {led} elections were won");
}

#[test]
fn an_epoch_has_one_leader_and_what_is_committed_stays_with_five_replicas() {
    let led = run(5);
    assert!(led > 60, "only {led} elections were won");
}

//! Checks Raft's safety properties on an unreliable network: each epoch has at most one leader, and committed records
//! are never lost.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use odradek_quorum::{ElectionState, OffsetAndEpoch, Replica, ReplicaContext, Timing, VoteRequest, VoteResponse};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

/// A replica with its log. Each record is represented by its epoch.
struct Node {
    replica: Replica,
    log: Vec<i32>,
    disk: ElectionState,
    up: bool,
}

#[derive(Clone, Debug)]
enum Message {
    Vote(i32, i32, VoteRequest),
    VoteResponse(i32, i32, VoteRequest, VoteResponse),
    /// Sender, receiver, epoch, and the follower's whole log.
    Fetch(i32, i32, i32, Vec<i32>),
    /// Sender, receiver, epoch, and the leader's whole log.
    FetchResponse(i32, i32, i32, Vec<i32>),
}

/// One step of a schedule. Node and message numbers are taken modulo their count, so every value is valid.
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
    in_flight: Vec<Message>,
    now: Duration,
    rng_state: u64,
    leaders: BTreeMap<i32, i32>,
    committed: Vec<i32>,
}

const TIMING: Timing = Timing { fetch: Duration::from_millis(2_000) };

fn log_end(log: &[i32]) -> OffsetAndEpoch {
    OffsetAndEpoch { epoch: log.last().copied().unwrap_or(0), offset: log.len() as i64 }
}

impl World {
    fn new(count: i32) -> World {
        let voters: BTreeSet<i32> = (1..=count).collect();
        let mut world = World {
            nodes: BTreeMap::new(),
            in_flight: Vec::new(),
            now: Duration::ZERO,
            rng_state: 0,
            leaders: BTreeMap::new(),
            committed: Vec::new(),
        };
        for id in voters.clone() {
            let now = world.context(&[]);
            let replica = Replica::new(id, voters.clone(), TIMING, ElectionState::default(), now);
            world.nodes.insert(id, Node { replica, log: Vec::new(), disk: ElectionState::default(), up: true });
        }
        world
    }

    fn context(&mut self, log: &[i32]) -> ReplicaContext {
        self.rng_state = self.rng_state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let election_timeout = Duration::from_millis(1_000 + (self.rng_state >> 33) % 1_000);
        ReplicaContext { time: self.now, end: log_end(log), patience: election_timeout }
    }

    /// Runs `action` on a node if it is up, then checks the safety properties and sends its vote requests.
    fn with_node<T>(&mut self, id: i32, action: impl FnOnce(&mut Node, ReplicaContext) -> T) -> Option<T> {
        let log = self.nodes[&id].log.clone();
        let now = self.context(&log);
        let node = self.nodes.get_mut(&id).expect("the node exists");
        if !node.up {
            return None;
        }
        let led_epoch = node.replica.is_leader().then(|| node.replica.epoch());
        let result = action(node, now);
        assert_eq!(node.replica.conflict(), None);
        node.disk = node.replica.election_state();
        let epoch = node.replica.epoch();
        if node.replica.is_leader() && led_epoch != Some(epoch) {
            let before = self.leaders.insert(epoch, id);
            assert!(before.is_none_or(|before| before == id), "{before:?} and {id} both lead epoch {epoch}");
            assert!(node.log.starts_with(&self.committed), "{id} leads epoch {epoch} without all committed records");
            node.log.push(epoch);
            node.replica.update_end_offset(id, node.log.len() as i64, now.time);
        }
        if let Some(committed) = node.replica.high_watermark() {
            let committed = &node.log[..committed as usize];
            assert!(committed.starts_with(&self.committed) || self.committed.starts_with(committed));
            if committed.len() > self.committed.len() {
                self.committed = committed.to_vec();
            }
        }
        if let Some((request, others)) = node.replica.pending_vote_request(log_end(&node.log)) {
            let requests = others.into_iter().map(|other| Message::Vote(id, other, request));
            let new: Vec<Message> = requests
                .filter(|message| !self.in_flight.iter().any(|sent| is_same_vote_request(sent, message)))
                .collect();
            self.in_flight.extend(new);
        }
        Some(result)
    }

    fn deliver(&mut self, message: Message) {
        match message {
            Message::Vote(from, to, request) => {
                if let Some(response) = self.with_node(to, |node, now| node.replica.handle_vote_request(&request, now))
                {
                    self.in_flight.push(Message::VoteResponse(to, from, request, response));
                }
            }
            Message::VoteResponse(from, to, request, response) => {
                self.with_node(to, |node, now| node.replica.handle_vote_response(from, &request, response, now));
            }
            Message::Fetch(from, to, epoch, log) => {
                let copy = self.with_node(to, |node, now| {
                    let is_stale = node.replica.observe_epoch(epoch, None, now);
                    let is_current_leader = node.replica.is_leader() && !is_stale;
                    // The follower's offset counts only if its log is a prefix of the leader's.
                    if is_current_leader && node.log.starts_with(&log) {
                        node.replica.update_end_offset(from, log.len() as i64, now.time);
                    }
                    (is_current_leader || is_stale)
                        .then(|| (node.replica.epoch(), node.replica.leader(), node.log.clone()))
                });
                if let Some(Some((epoch, leader, log))) = copy
                    && leader == Some(to)
                {
                    self.in_flight.push(Message::FetchResponse(to, from, epoch, log));
                }
            }
            Message::FetchResponse(from, to, epoch, log) => {
                self.with_node(to, |node, now| {
                    if !node.replica.observe_epoch(epoch, Some(from), now) && node.replica.leader() == Some(from) {
                        node.replica.handle_fetch_response(now.time);
                        // Ignore a delayed response that carries a prefix of the local log.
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
                    self.with_node(id, |node, now| node.replica.tick(now));
                }
            }
            Step::Deliver(number) | Step::Lose(number) | Step::Repeat(number) if !self.in_flight.is_empty() => {
                let index = usize::from(number) % self.in_flight.len();
                let message = match step {
                    Step::Repeat(_) => self.in_flight[index].clone(),
                    _ => self.in_flight.remove(index),
                };
                if !matches!(step, Step::Lose(_)) {
                    self.deliver(message);
                }
            }
            Step::Fetch(number) => {
                let id = pick(number);
                let Node { replica, log, up, .. } = &self.nodes[&id];
                if let Some(leader) = replica.leader().filter(|leader| *up && *leader != id) {
                    self.in_flight.push(Message::Fetch(id, leader, replica.epoch(), log.clone()));
                }
            }
            Step::Write(number) => {
                let id = pick(number);
                self.with_node(id, |node, now| {
                    if node.replica.is_leader() {
                        node.log.push(node.replica.epoch());
                        node.replica.update_end_offset(id, node.log.len() as i64, now.time);
                    }
                });
            }
            Step::Crash(number) => self.nodes.get_mut(&pick(number)).expect("the node exists").up = false,
            Step::Start(number) if !self.nodes[&pick(number)].up => {
                let id = pick(number);
                let log = self.nodes[&id].log.clone();
                let now = self.context(&log);
                let voters = ids.iter().copied().collect();
                let node = self.nodes.get_mut(&id).expect("the node exists");
                (node.replica, node.up) = (Replica::new(id, voters, TIMING, node.disk, now), true);
            }
            _ => {}
        }
    }
}

fn is_same_vote_request(one: &Message, other: &Message) -> bool {
    matches!((one, other), (Message::Vote(a, b, c), Message::Vote(x, y, z)) if (a, b, c) == (x, y, z))
}

/// Runs a fixed set of random schedules, and returns how many epochs had a leader.
fn run(replicas: i32) -> usize {
    let config = Config { cases: 60, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let leader_epochs = std::cell::Cell::new(0);
    let schedule = proptest::collection::vec(step(), 600);
    let outcome = runner.run(&schedule, |steps| {
        let mut world = World::new(replicas);
        steps.into_iter().for_each(|step| world.apply(step));
        leader_epochs.set(leader_epochs.get() + world.leaders.len());
        Ok(())
    });
    outcome.unwrap_or_else(|error| panic!("{error}"));
    leader_epochs.get()
}

#[test]
fn three_replicas_have_one_leader_per_epoch_and_keep_committed_records() {
    let elections = run(3);
    assert!(elections > 60, "only {elections} elections were won");
}

#[test]
fn five_replicas_have_one_leader_per_epoch_and_keep_committed_records() {
    let elections = run(5);
    assert!(elections > 60, "only {elections} elections were won");
}

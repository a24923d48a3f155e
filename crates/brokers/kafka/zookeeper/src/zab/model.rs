//! Tests Zab in an in-memory model with random faults: links that break and lose messages, power losses between any two
//! effects, disks that keep any prefix of unsynced entries, and lost votes.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use proptest::prelude::*;
use trace::{EventId, ZabRole};

use super::{Config, Effect, Entry, History, LinkId, Message, PersistentState, Zab};
use crate::Nanos;
use crate::election::Notification;
use crate::types::Zxid;

const NO_CAUSE: EventId = EventId::ROOT;
const MILLISECOND: Nanos = 1_000_000;
const TICK: Nanos = 2000 * MILLISECOND;

/// A SplitMix64 generator.
struct Random(u64);

impl Random {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % bound
    }

    fn chance(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }
}

/// A member's disk: a snapshot (zxid and transaction count), a log with a durable prefix, and the two epochs.
#[derive(Default)]
struct Disk {
    accepted_epoch: u32,
    current_epoch: u32,
    snapshot: (Zxid, usize),
    log: Vec<Entry>,
    durable: usize,
    /// The last zxid and entry count of the fsync in progress. Cleared when the log is truncated or replaced.
    syncing: Option<(Zxid, usize)>,
}

impl Disk {
    fn on_log_replaced(&mut self) {
        self.durable = self.log.len();
        self.syncing = None;
    }
}

#[derive(Default)]
struct Node {
    zab: Option<Zab>,
    disk: Disk,
    /// The number of transactions in the node's state.
    delivered: usize,
    next_link: LinkId,
}

/// One end of a connection: the node's id and its link id.
type Endpoint = (u32, LinkId);

struct Connection {
    ends: [Endpoint; 2],
    /// The messages in flight to the end with the same index.
    queues: [VecDeque<Message>; 2],
    /// Whether each end has closed or crashed.
    closed: [bool; 2],
}

struct World {
    random: Random,
    now: Nanos,
    nodes: BTreeMap<u32, Node>,
    connections: Vec<Connection>,
    votes: BTreeMap<(u32, u32), Notification>,
    connecting: Vec<(u32, u32, u64)>,
    /// The total order, up to the last transaction that any member has delivered.
    committed: Vec<Entry>,
    leaders: BTreeMap<u32, u32>,
    proposals: u64,
    crash_permille: u64,
    /// Counts the rare cases that the run reached.
    coverage: Coverage,
}

#[derive(Default, Debug)]
struct Coverage {
    truncations: usize,
    snapshots: usize,
    lost_entries: usize,
    crashes: usize,
}

impl World {
    fn new(members: u32, seed: u64, crash_permille: u64) -> World {
        let mut world = World {
            random: Random(seed),
            now: 0,
            nodes: (1..=members).map(|id| (id, Node::default())).collect(),
            connections: Vec::new(),
            votes: BTreeMap::new(),
            connecting: Vec::new(),
            committed: Vec::new(),
            leaders: BTreeMap::new(),
            proposals: 0,
            crash_permille,
            coverage: Coverage::default(),
        };
        (1..=members).for_each(|id| world.start(id));
        world
    }

    fn start(&mut self, id: u32) {
        let members = self.nodes.keys().copied().collect();
        let node = self.nodes.get_mut(&id).expect("unknown member id");
        if node.zab.is_some() {
            return;
        }
        let disk = &mut node.disk;
        disk.durable = disk.log.len();
        node.delivered = disk.snapshot.1;
        let config = Config { me: id, members, tick: TICK, init_limit: 10, sync_limit: 5 };
        let history = History::new(disk.snapshot.0, disk.log.iter().cloned());
        let persisted =
            PersistentState { accepted_epoch: disk.accepted_epoch, current_epoch: disk.current_epoch, history };
        node.zab = Some(Zab::new(config, persisted, self.now, NO_CAUSE));
        self.run_effects(id);
    }

    fn crash(&mut self, id: u32, power_loss: bool) {
        let node = self.nodes.get_mut(&id).expect("unknown member id");
        node.zab = None;
        node.disk.syncing = None;
        self.coverage.crashes += 1;
        if power_loss {
            let unsynced = (node.disk.log.len() - node.disk.durable) as u64;
            let kept = self.random.below(unsynced + 1);
            self.coverage.lost_entries += (unsynced - kept) as usize;
            node.disk.log.truncate(node.disk.durable + kept as usize);
        }
        for connection in &mut self.connections {
            for side in 0..2 {
                if connection.ends[side].0 == id {
                    connection.closed[side] = true;
                }
            }
        }
        self.votes.retain(|(from, _), _| *from != id);
        self.connecting.retain(|(from, ..)| *from != id);
    }

    /// Executes a member's effects. The member may crash before any of them.
    fn run_effects(&mut self, id: u32) {
        loop {
            let Some(zab) = &mut self.nodes.get_mut(&id).expect("unknown member id").zab else { return };
            let effects = zab.take_effects();
            if effects.is_empty() {
                return;
            }
            for (_, effect) in effects {
                if self.crash_permille > 0 && self.random.below(1000) < self.crash_permille {
                    let power_loss = self.random.chance(50);
                    return self.crash(id, power_loss);
                }
                self.run_effect(id, effect);
            }
        }
    }

    fn run_effect(&mut self, id: u32, effect: Effect) {
        let node = self.nodes.get_mut(&id).expect("unknown member id");
        let disk = &mut node.disk;
        match effect {
            Effect::Notify(to, vote) => drop(self.votes.insert((id, to), vote)),
            Effect::Connect(leader, attempt) => self.connecting.push((id, leader, attempt)),
            Effect::Send(link, message) => self.send((id, link), message),
            Effect::SendSnapshot(link) => {
                let zxid = node.zab.as_ref().expect("the member is not running").delivered();
                let state = Bytes::copy_from_slice(&(node.delivered as u64).to_be_bytes());
                self.send((id, link), Message::Snap { zxid, state });
            }
            Effect::Close(link) => {
                if let Some((connection, side)) = self.find((id, link)) {
                    self.connections[connection].closed[side] = true;
                }
            }
            Effect::AcceptEpoch(epoch) => disk.accepted_epoch = epoch,
            Effect::EnterEpoch(epoch) => disk.current_epoch = epoch,
            Effect::Append(entry) => disk.log.push(entry),
            Effect::Flush => disk.durable = disk.log.len(),
            Effect::Truncate(zxid) => {
                self.coverage.truncations += 1;
                disk.log.retain(|entry| entry.zxid <= zxid);
                disk.on_log_replaced();
            }
            Effect::InstallSnapshot(zxid, state) => {
                let count =
                    u64::from_be_bytes(state[..].try_into().expect("a snapshot must hold an 8-byte count")) as usize;
                self.coverage.snapshots += 1;
                assert_eq!(self.committed[count - 1].zxid, zxid, "a snapshot must end at a committed transaction");
                disk.snapshot = (zxid, count);
                disk.log.clear();
                disk.on_log_replaced();
                node.delivered = count;
            }
            Effect::Deliver(entry) => {
                if let Some(committed) = self.committed.get(node.delivered) {
                    assert_eq!(*committed, entry, "member {id} delivers another transaction at {}", node.delivered);
                } else {
                    self.committed.push(entry);
                }
                node.delivered += 1;
            }
            Effect::Role(ZabRole::Leading, epoch) => {
                let leader = *self.leaders.entry(epoch).or_insert(id);
                assert_eq!(leader, id, "epoch {epoch} has two leaders");
            }
            Effect::Role(..) | Effect::Proposed(_) | Effect::Serve | Effect::StopServing => {}
            Effect::FromFollower(..) | Effect::FromLeader(Message::Sync { .. } | Message::Revalidate { .. }) => {}
            Effect::FromLeader(_) => {
                let link = node.zab.as_ref().and_then(Zab::any_leader_link);
                if let Some(link) = link {
                    self.send((id, link), Message::Ping { sessions: Vec::new() });
                }
            }
        }
    }

    fn find(&self, end: Endpoint) -> Option<(usize, usize)> {
        self.connections
            .iter()
            .enumerate()
            .find_map(|(index, connection)| (0..2).find(|side| connection.ends[*side] == end).map(|side| (index, side)))
    }

    fn send(&mut self, from: Endpoint, message: Message) {
        if let Some((connection, side)) = self.find(from)
            && !self.connections[connection].closed[side]
        {
            self.connections[connection].queues[1 - side].push_back(message);
        }
    }

    fn with_zab(&mut self, id: u32, action: impl FnOnce(&mut Zab, Nanos)) {
        let now = self.now;
        if let Some(zab) = &mut self.nodes.get_mut(&id).expect("unknown member id").zab {
            action(zab, now);
            self.run_effects(id);
        }
    }

    fn connect(&mut self, index: usize, should_fail: bool) {
        let (from, to, attempt) = self.connecting.remove(index);
        if should_fail || self.nodes[&to].zab.is_none() {
            return self.with_zab(from, |zab, now| zab.on_connect_failed(now, NO_CAUSE, attempt));
        }
        let mut end = |id: u32| {
            let node = self.nodes.get_mut(&id).expect("unknown member id");
            node.next_link += 1;
            (id, node.next_link)
        };
        let ends = [end(from), end(to)];
        self.connections.push(Connection { ends, queues: Default::default(), closed: [false; 2] });
        self.with_zab(from, |zab, now| zab.on_connected(now, NO_CAUSE, attempt, ends[0].1));
    }

    /// Delivers the next message to one side of a connection, or reports that the other side has closed.
    fn deliver(&mut self, index: usize, side: usize) {
        let connection = &mut self.connections[index];
        let (id, link) = connection.ends[side];
        if connection.closed[side] {
            connection.queues[side].clear();
        } else if let Some(message) = connection.queues[side].pop_front() {
            self.with_zab(id, |zab, now| zab.on_message(now, NO_CAUSE, link, message));
        } else if connection.closed[1 - side] {
            connection.closed[side] = true;
            self.with_zab(id, |zab, now| zab.on_closed(now, NO_CAUSE, link));
        }
        self.connections.retain(|connection| connection.closed != [true; 2]);
    }

    /// Starts an fsync, or completes the one in progress.
    fn sync(&mut self, id: u32) {
        let disk = &mut self.nodes.get_mut(&id).expect("unknown member id").disk;
        match disk.syncing.take() {
            None => disk.syncing = disk.log.last().map(|last| (last.zxid, disk.log.len())),
            Some((zxid, entries)) => {
                disk.durable = disk.durable.max(entries);
                self.with_zab(id, |zab, now| zab.on_synced(now, NO_CAUSE, zxid));
            }
        }
    }

    fn propose(&mut self, id: u32) {
        self.proposals += 1;
        let payload = Bytes::copy_from_slice(&self.proposals.to_be_bytes());
        self.with_zab(id, |zab, now| {
            zab.propose(now, NO_CAUSE, payload);
        });
    }

    fn snapshot(&mut self, id: u32) {
        let node = self.nodes.get_mut(&id).expect("unknown member id");
        let Some(zab) = &mut node.zab else { return };
        let zxid = zab.delivered();
        zab.trim(zxid);
        let before = node.disk.log.len();
        node.disk.log.retain(|entry| entry.zxid > zxid);
        let covered = before - node.disk.log.len();
        node.disk.durable = node.disk.durable.saturating_sub(covered);
        if let Some((_, entries)) = &mut node.disk.syncing {
            *entries = entries.saturating_sub(covered);
        }
        node.disk.snapshot = (zxid, node.delivered);
    }

    fn random_member(&mut self) -> u32 {
        self.random.below(self.nodes.len() as u64) as u32 + 1
    }

    /// Advances a random vote, connection attempt or connection. Returns false if there is none.
    fn deliver_random(&mut self, faults: bool) -> bool {
        let choices = self.votes.len() + self.connecting.len() + self.connections.len() * 2;
        if choices == 0 {
            return false;
        }
        let mut choice = self.random.below(choices as u64) as usize;
        if choice < self.votes.len() {
            let key = *self.votes.keys().nth(choice).expect("in range");
            let vote = self.votes.remove(&key).expect("in range");
            if !(faults && self.random.chance(5)) {
                self.with_zab(key.1, |zab, now| zab.on_notification(now, NO_CAUSE, vote));
            }
            return true;
        }
        choice -= self.votes.len();
        if choice < self.connecting.len() {
            let should_fail = faults && self.random.chance(10);
            self.connect(choice, should_fail);
            return true;
        }
        choice -= self.connecting.len();
        self.deliver(choice / 2, choice % 2);
        true
    }

    fn tick_all(&mut self, elapsed: Nanos) {
        self.now += elapsed;
        for id in 1..=self.nodes.len() as u32 {
            self.with_zab(id, |zab, now| {
                if zab.deadline() <= now {
                    zab.tick(now);
                }
            });
        }
    }

    fn random_step(&mut self) {
        match self.random.below(1000) {
            0..650 => drop(self.deliver_random(true)),
            650..760 => {
                let id = self.random_member();
                self.sync(id);
            }
            760..860 => {
                let id = self.random_member();
                self.propose(id);
            }
            860..960 => {
                let elapsed = self.random.below(120) * MILLISECOND;
                self.tick_all(elapsed);
            }
            960..970 => {
                let id = self.random_member();
                self.snapshot(id);
            }
            970..980 => {
                let id = self.random_member();
                let power_loss = self.random.chance(70);
                if self.crash_permille > 0 {
                    self.crash(id, power_loss);
                }
            }
            980..996 => {
                let id = self.random_member();
                self.start(id);
            }
            996..999 => self.break_connection(),
            // A long silence, on the scale of the timeouts.
            _ => self.tick_all(3 * TICK),
        }
    }

    /// Breaks a random connection and loses its messages in flight.
    fn break_connection(&mut self) {
        if self.connections.is_empty() {
            return;
        }
        let index = self.random.below(self.connections.len() as u64) as usize;
        let ends = self.connections[index].ends;
        self.connections.remove(index);
        for (id, link) in ends {
            self.with_zab(id, |zab, now| zab.on_closed(now, NO_CAUSE, link));
        }
    }

    /// Stops all faults, and runs until every member serves clients and has delivered a new transaction. Panics if that
    /// never happens.
    fn heal(&mut self) {
        self.crash_permille = 0;
        for id in 1..=self.nodes.len() as u32 {
            self.start(id);
        }
        let committed_before = self.committed.len();
        for _ in 0..60_000 {
            for _ in 0..4 {
                self.deliver_random(false);
            }
            for id in 1..=self.nodes.len() as u32 {
                self.sync(id);
            }
            self.tick_all(5 * MILLISECOND);
            if self.committed.len() == committed_before || self.random.chance(1) {
                let leader = self
                    .nodes
                    .iter()
                    .find(|(_, node)| node.zab.as_ref().is_some_and(|zab| zab.is_serving() && zab.is_leading()));
                if let Some(leader) = leader.map(|(id, _)| *id)
                    && self.random.chance(2)
                {
                    self.propose(leader);
                }
            }
            let all_caught_up = self.nodes.values().all(|node| node.delivered == self.committed.len());
            if all_caught_up
                && self.committed.len() > committed_before
                && self.nodes.values().all(|node| node.zab.as_ref().is_some_and(Zab::is_serving))
            {
                return;
            }
        }
        let delivered: Vec<usize> = self.nodes.values().map(|node| node.delivered).collect();
        panic!(
            "no progress after healing: {delivered:?} delivered of {} ({committed_before} before)",
            self.committed.len()
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn committed_transactions_form_one_order_and_none_is_lost(
        seed: u64,
        members in prop::sample::select(vec![1u32, 3, 3, 3, 5]),
        crash_permille in prop::sample::select(vec![0u64, 1, 5, 40]),
        steps in 200usize..4000,
    ) {
        let mut world = World::new(members, seed, crash_permille);
        for _ in 0..steps {
            world.random_step();
        }
        world.heal();
    }
}

/// Guards against a vacuous model that never reaches the hard cases.
#[test]
fn random_steps_cover_truncation_snapshots_data_loss_and_leader_changes() {
    let mut worlds: Vec<World> = (0..40).map(|seed| World::new(3, seed, 2)).collect();
    for world in &mut worlds {
        (0..3000).for_each(|_| world.random_step());
        world.heal();
    }
    let sum = |count: fn(&World) -> usize| worlds.iter().map(count).sum::<usize>();
    assert!(sum(|world| world.coverage.truncations) > 20, "too few truncations");
    assert!(sum(|world| world.coverage.snapshots) > 5, "too few snapshots sent");
    assert!(sum(|world| world.coverage.lost_entries) > 20, "too few unsynced entries lost");
    assert!(sum(|world| world.leaders.len()) > 100, "too few leader changes");
    assert!(sum(|world| world.committed.len()) > 500, "too few committed transactions");
}

#[test]
fn a_fault_free_ensemble_commits_after_one_election() {
    let mut world = World::new(3, 1, 0);
    world.heal();
    assert_eq!(world.leaders.len(), 1, "expected exactly one election");
}

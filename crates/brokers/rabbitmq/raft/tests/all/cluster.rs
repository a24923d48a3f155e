//! Drives the members of one group with a model of the network and the disk, and checks Raft's safety properties.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use host::{Entropy, Time};
use odradek_rabbitmq_raft::codec::{Reader, Writer};
use odradek_rabbitmq_raft::*;

pub fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

#[derive(Default)]
pub struct Node {
    pub member: Option<Member>,
    pub disk: DurableState,
    /// The time of the fsync, the sequence number and the record of each pending write.
    unsynced: VecDeque<(Time, u64, Record)>,
    pub fsync: Duration,
    /// The state machine: the last applied index, and a checksum of all applied commands.
    pub state: (u64, u32),
    pub snapshots_received: usize,
}

pub struct Cluster {
    pub now: Time,
    pub entropy: Entropy,
    pub nodes: Vec<Node>,
    config: Config,
    /// The messages in flight, by arrival time and number.
    network: BTreeMap<(Time, usize), (MemberId, MemberId, Bytes)>,
    pub messages_sent: usize,
    /// The links on which messages are lost.
    pub cut: Vec<(MemberId, MemberId)>,
    /// The share of messages that are lost, and the share that are late, in parts per million.
    pub unreliability: u32,
    leaders: BTreeMap<u64, MemberId>,
    /// Each committed entry, with the checksum after it.
    pub committed: Vec<(Entry, u32)>,
    /// The first safety property that was violated.
    pub violation: Option<&'static str>,
}

impl Cluster {
    pub fn new(size: u32, seed: u64, configure: impl FnOnce(&mut Config)) -> Cluster {
        let mut config = Config::new(0, (0..size).collect());
        configure(&mut config);
        let mut cluster = Cluster {
            now: Time::ZERO,
            entropy: Entropy::new(seed, &["raft"]),
            nodes: (0..size).map(|_| Node { fsync: ms(2), ..Node::default() }).collect(),
            config,
            network: BTreeMap::new(),
            messages_sent: 0,
            cut: Vec::new(),
            unreliability: 0,
            leaders: BTreeMap::new(),
            committed: Vec::new(),
            violation: None,
        };
        cluster.ids().for_each(|id| cluster.start(id));
        cluster
    }

    /// Returns a group in which member 0 leads.
    pub fn elected(size: u32, seed: u64, configure: impl FnOnce(&mut Config)) -> Cluster {
        let mut cluster = Cluster::new(size, seed, configure);
        cluster.input(0, Member::start_election);
        cluster.run(50);
        assert_eq!(cluster.leader(), Some(0));
        cluster
    }

    pub fn ids(&self) -> std::ops::Range<MemberId> {
        0..self.nodes.len() as u32
    }

    pub fn node(&mut self, id: MemberId) -> &mut Node {
        &mut self.nodes[id as usize]
    }

    pub fn member(&self, id: MemberId) -> &Member {
        self.nodes[id as usize].member.as_ref().unwrap()
    }

    /// The running leader with the highest term.
    pub fn leader(&self) -> Option<MemberId> {
        let leaders = self.nodes.iter().flat_map(|node| &node.member).filter(|member| member.role() == Role::Leader);
        leaders.max_by_key(|member| member.term()).map(|member| member.config().id)
    }

    fn draw_now(&mut self) -> Now {
        Now { time: self.now, random: self.entropy.below(u64::MAX) }
    }

    pub fn start(&mut self, id: MemberId) {
        let (config, now) = (Config { id, ..self.config.clone() }, self.draw_now());
        let node = self.node(id);
        (node.member, node.state) = (Some(Member::new(config, node.disk.clone(), now)), (0, 0));
        self.drain(id);
        self.report(id, PeerStatus::Up);
    }

    /// Stops a member. A random prefix of its pending writes survives.
    pub fn crash(&mut self, id: MemberId) {
        let surviving = self.entropy.below(self.nodes[id as usize].unsynced.len() as u64 + 1);
        let node = self.node(id);
        node.member = None;
        node.unsynced.drain(..).take(surviving as usize).for_each(|(_, _, record)| node.disk.apply(record).unwrap());
        self.report(id, PeerStatus::Down);
    }

    /// Reports the status of a member to all others.
    pub fn report(&mut self, id: MemberId, status: PeerStatus) {
        self.ids().for_each(|other| self.input(other, |member, now| member.on_peer_status(id, status, now)));
    }

    pub fn isolate(&mut self, id: MemberId) {
        self.cut.extend(self.ids().flat_map(|other| [(id, other), (other, id)]));
    }

    pub fn propose(&mut self, id: MemberId, count: usize) {
        let first = self.entropy.below(1 << 40);
        let commands = (first..).take(count).map(|number| Writer::new().u64(number).finish());
        self.input(id, |member, _| commands.for_each(|command| _ = member.propose(command)));
    }

    /// Gives an input to a member if it is running, and carries out the outputs.
    pub fn input(&mut self, id: MemberId, input: impl FnOnce(&mut Member, Now)) {
        let now = self.draw_now();
        if let Some(member) = &mut self.node(id).member {
            input(member, now);
            self.drain(id);
        }
    }

    fn drain(&mut self, id: MemberId) {
        while let Some(output) = self.node(id).member.as_mut().unwrap().next_output() {
            self.carry_out(id, output);
            let Node { member: Some(member), state: (index, checksum), .. } = self.node(id) else { unreachable!() };
            if member.needs_snapshot() {
                member.compact(*index, Writer::new().u32(*checksum).finish());
            }
        }
    }

    fn check(&mut self, holds: bool, property: &'static str) {
        if !holds {
            self.violation.get_or_insert(property);
        }
    }

    fn carry_out(&mut self, id: MemberId, output: Output) {
        match output {
            Output::Send { to, message } => self.send(id, to, &message),
            Output::Write { sequence, record } => {
                let synced = self.now + self.node(id).fsync;
                self.node(id).unsynced.push_back((synced, sequence, record));
            }
            Output::Apply { index, entry } => self.apply(id, index, entry),
            Output::Restore(Snapshot { last, data }) => {
                let checksum = Reader::new(data).u32().unwrap();
                self.check(self.committed[last.index as usize - 1].1 == checksum, "state machine safety");
                self.node(id).state = (last.index, checksum);
            }
            Output::RoleChanged { role: Role::Leader, term, .. } => {
                let is_only_leader = self.leaders.insert(term, id).is_none();
                self.check(is_only_leader, "election safety");
            }
            Output::RoleChanged { .. } | Output::LeaderChanged(_) => {}
        }
    }

    fn apply(&mut self, id: MemberId, index: u64, entry: Entry) {
        let (previous, checksum) = self.node(id).state;
        assert_eq!(index, previous + 1);
        let checksum = crc32c::crc32c_append(checksum, entry.command.as_deref().unwrap_or(b"noop"));
        self.node(id).state = (index, checksum);
        if index > self.committed.len() as u64 {
            let holds = |log: &Log| log.base().index >= index || log.entry(index) == Some(&entry);
            let copies = self.nodes.iter().filter(|node| holds(&node.disk.log)).count();
            self.check(2 * copies > self.nodes.len(), "a majority has fsynced a committed entry");
            self.check(self.member(id).role() == Role::Leader, "the leader applies an entry first");
            self.committed.push((entry, checksum));
        } else {
            self.check(self.committed[index as usize - 1] == (entry, checksum), "state machine safety");
        }
    }

    fn send(&mut self, from: MemberId, to: MemberId, message: &Message) {
        let is_term_durable = self.node(from).disk.term >= message.term;
        self.check(is_term_durable, "a term is fsynced before it is sent");
        self.messages_sent += 1;
        if !self.cut.contains(&(from, to)) && !self.entropy.chance(self.unreliability) {
            let delay = if self.entropy.chance(self.unreliability) { self.entropy.below(2000) } else { 1 };
            let bytes = message.encode(&mut Writer::new()).finish();
            self.network.insert((self.now + ms(delay), self.messages_sent), (from, to, bytes));
        }
    }

    fn next_event(&self) -> Time {
        let timers = self.nodes.iter().flat_map(|node| &node.member).map(Member::deadline);
        let fsyncs = self.nodes.iter().filter_map(|node| node.unsynced.front()).map(|write| write.0);
        timers.chain(fsyncs).chain(self.network.keys().next().map(|key| key.0)).min().unwrap_or(Time::NEVER)
    }

    fn step(&mut self) {
        let time = self.now;
        if let Some(arrival) = self.network.first_entry().filter(|arrival| arrival.key().0 <= time) {
            let (from, to, bytes) = arrival.remove();
            let message = Message::decode(&mut Reader::new(bytes)).unwrap();
            self.node(to).snapshots_received += usize::from(matches!(message.body, Body::InstallSnapshot(_)));
            return self.input(to, |member, now| member.on_message(from, message, now));
        }
        for id in self.ids() {
            let (node, mut written) = (self.node(id), None);
            while let Some((_, sequence, record)) = node.unsynced.pop_front_if(|write| write.0 <= time) {
                node.disk.apply(record).unwrap();
                written = Some(sequence);
            }
            self.input(id, |member, now| {
                written.into_iter().for_each(|sequence| member.on_written(sequence, now));
                member.on_timer(now);
            });
        }
    }

    /// Runs for at most `millis`, and returns the milliseconds after which `condition` held.
    pub fn run_until(&mut self, millis: u64, condition: impl Fn(&Cluster) -> bool) -> Option<u64> {
        let (start, end) = (self.now, self.now + ms(millis));
        while !condition(self) {
            let next = self.next_event();
            self.now = next.clamp(self.now, end);
            if next > end {
                return None;
            }
            self.step();
        }
        Some(self.now.since(start).as_millis() as u64)
    }

    pub fn run(&mut self, millis: u64) {
        self.run_until(millis, |_| false);
    }

    /// Asserts safety, and that each running member follows one leader and has applied that leader's whole log.
    pub fn assert_converged(&self) {
        assert_eq!(self.violation, None);
        let leader = self.leader().expect("a leader");
        let expected = (self.member(leader).log().last().index, self.committed.last().unwrap().1);
        assert_eq!(expected.0, self.committed.len() as u64);
        for node in &self.nodes {
            if let Some(member) = &node.member {
                assert_eq!((member.leader(), node.state), (Some(leader), expected));
            }
        }
    }
}

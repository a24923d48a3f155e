//! Hashes abstract states, and keeps each that a run reaches once.

use sorted::{Map, Set};
use trace::{Name, Partition};

use super::{Coverage, ReachedState};

/// The owner of a state and of a sequence of events. Its identity is no part of a hash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Subject {
    /// A partition as its controller and all its replicas see it.
    Partition(Partition),
    /// One broker's replica of a partition.
    Replica(Name, Partition),
    /// A broker's process.
    Broker(Name),
    /// A client's process.
    Client(Name),
    /// KRaft's quorum or the ZooKeeper ensemble as a whole.
    Quorum,
    /// One member of the quorum or the ensemble.
    QuorumMember(Name),
    /// A consumer group.
    Group(Name),
    /// A `transactional.id`.
    Transaction(Name),
    /// A share group's partition.
    SharePartition(Name, Partition),
    /// A queue with its leaders and consumers.
    Queue(Name),
    /// A Raft group as a whole.
    RaftGroup(u64),
    /// One node's member of a Raft group.
    RaftMember(Name, u64),
    /// The lock of a shared store.
    Lock,
}

impl Subject {
    /// The value of `ReachedState::area`.
    pub fn area(self) -> &'static str {
        match self {
            Subject::Partition(_) => "partition",
            Subject::Replica(..) => "replica",
            Subject::Broker(_) => "broker",
            Subject::Client(_) => "client",
            Subject::Quorum | Subject::QuorumMember(_) => "quorum",
            Subject::Group(_) => "group",
            Subject::Transaction(_) => "transaction",
            Subject::SharePartition(..) => "share",
            Subject::Queue(_) => "queue",
            Subject::RaftGroup(_) | Subject::RaftMember(..) => "raft",
            Subject::Lock => "lock",
        }
    }
}

/// The states that a run has reached so far.
#[derive(Default)]
pub struct Reached {
    states: Vec<ReachedState>,
    ids: Set<u64>,
    /// The hash of each subject's current state.
    current: Map<Subject, u64>,
    now_ns: u64,
    chaos_began_ns: Option<u64>,
}

impl Reached {
    pub(crate) fn advance_to(&mut self, now_ns: u64) {
        self.now_ns = now_ns;
    }

    pub(crate) fn begin_chaos(&mut self) {
        self.chaos_began_ns = Some(self.now_ns);
    }

    /// Records the state that `parts` describe, unless the run has reached it before.
    pub fn add(&mut self, area: &'static str, parts: &[u64]) {
        let id = hash(&[hash_text(area), hash(parts)]) >> 11;
        if self.ids.insert(id) {
            let at_ms = self.chaos_began_ns.map_or(0, |began| (self.now_ns - began) / 1_000_000);
            self.states.push(ReachedState { area: area.to_owned(), id, at_ms });
        }
    }

    /// Sets a subject's state. If that is a change, records the state and the transition to it.
    pub fn enter(&mut self, subject: Subject, parts: &[u64]) {
        let state = hash(parts);
        let previous = self.current.insert(subject, state);
        if previous != Some(state) {
            self.add(subject.area(), &[state]);
            previous.into_iter().for_each(|previous| self.add(subject.area(), &[previous, state]));
        }
    }

    pub(crate) fn finish(self) -> Coverage {
        Coverage { states: self.states }
    }
}

/// Hashes numbers with the finalizer of SplitMix64. The standard library's hashes may change between releases.
pub fn hash(parts: &[u64]) -> u64 {
    parts.iter().fold(0, |hash: u64, part| {
        let mixed = (hash ^ part).wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    })
}

/// Hashes a text with FNV-1a. Digits are left out, because they are ids, offsets or times.
pub(crate) fn hash_text(text: &str) -> u64 {
    let letters = text.bytes().filter(|byte| !byte.is_ascii_digit());
    strings::fnv::hash64(letters)
}

/// Returns `count`, or `max` for any larger count.
pub fn bucket(count: usize, max: usize) -> u64 {
    count.min(max) as u64
}

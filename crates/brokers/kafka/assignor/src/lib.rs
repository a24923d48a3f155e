//! Partition assignors for Kafka consumer groups: pure functions from members' subscriptions to an assignment. The
//! group leader calls [`assign`] during a rebalance; with the consumer protocol (KIP-848), the coordinator does.

mod cooperative;
mod range;
mod round_robin;
mod sticky;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use trace::{Name, Partition};

/// A value of `partition.assignment.strategy`, under its protocol name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Strategy {
    /// `range`: each member gets a contiguous range of each topic's partitions.
    Range,
    /// `roundrobin`: partitions are dealt to the members in turn.
    RoundRobin,
    /// `sticky` (KIP-54): balanced, and preserves the previous assignment where possible. Eager: all partitions are
    /// revoked before each rebalance.
    Sticky,
    /// `cooperative-sticky` (KIP-429): like `sticky`, but members keep consuming the partitions that do not move.
    CooperativeSticky,
}

impl Strategy {
    /// The protocol name in JoinGroup.
    pub const fn name(self) -> &'static str {
        match self {
            Strategy::Range => "range",
            Strategy::RoundRobin => "roundrobin",
            Strategy::Sticky => "sticky",
            Strategy::CooperativeSticky => "cooperative-sticky",
        }
    }

    /// Whether members keep their partitions during a rebalance.
    pub const fn is_cooperative(self) -> bool {
        matches!(self, Strategy::CooperativeSticky)
    }
}

impl FromStr for Strategy {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        [Strategy::Range, Strategy::RoundRobin, Strategy::Sticky, Strategy::CooperativeSticky]
            .into_iter()
            .find(|strategy| strategy.name() == text)
            .ok_or(())
    }
}

/// A group member and its subscription.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Member {
    /// The member id assigned by the coordinator.
    pub id: Name,
    /// The `group.instance.id` of a static member.
    pub instance: Option<Name>,
    /// The subscribed topics.
    pub topics: BTreeSet<Name>,
    /// The partitions that the member claims to own.
    pub owned: Vec<Partition>,
    /// The generation in which `owned` was assigned, or -1 (KIP-792).
    pub generation: i32,
}

/// The assigned partitions by member id.
pub type Assignment = BTreeMap<Name, BTreeSet<Partition>>;

/// Assigns the partitions of the subscribed topics. `counts` has each topic's partition count.
///
/// `trust_stale_claims` enables the flaw `sticky-double-ownership`: a member that missed a generation keeps the
/// partitions that it claims.
pub fn assign(
    strategy: Strategy,
    members: &[Member],
    counts: &BTreeMap<Name, i32>,
    trust_stale_claims: bool,
) -> Assignment {
    let input = AssignmentInput::new(members, counts);
    let assigned = match strategy {
        Strategy::Range => range::assign(&input),
        Strategy::RoundRobin => round_robin::assign(&input),
        Strategy::Sticky => sticky::assign(&input, trust_stale_claims),
        Strategy::CooperativeSticky => {
            let mut assigned = sticky::assign(&input, trust_stale_claims);
            cooperative::remove_transferring(&input, &mut assigned);
            assigned
        }
    };
    let with_names =
        |partitions: Vec<IndexedPartition>| partitions.into_iter().map(|indexed| input.partition(indexed)).collect();
    input.members.iter().zip(assigned).map(|(member, partitions)| (member.id, with_names(partitions))).collect()
}

/// A partition whose topic is an index into [`AssignmentInput::topics`]. Indexes are cheaper to compare than names.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct IndexedPartition {
    topic: usize,
    index: i32,
}

/// Each member's partitions, in the order of [`AssignmentInput::members`].
type MemberPartitions = Vec<Vec<IndexedPartition>>;

struct Topic {
    name: Name,
    partitions: i32,
    /// Indexes of the subscribed members, in ascending order.
    subscribers: Vec<usize>,
}

/// The members and the subscribed topics, sorted in the order of assignment.
struct AssignmentInput<'a> {
    members: Vec<&'a Member>,
    topics: Vec<Topic>,
}

impl<'a> AssignmentInput<'a> {
    fn new(members: &'a [Member], counts: &BTreeMap<Name, i32>) -> AssignmentInput<'a> {
        let mut members: Vec<&Member> = members.iter().collect();
        // Static members come first, sorted by instance id, so that a restart with a new member id changes nothing
        // (KIP-345).
        members.sort_by_key(|member| (member.instance.is_none(), member.instance, member.id));
        let topics = counts.iter().map(|(name, partitions)| Topic {
            name: *name,
            partitions: *partitions,
            subscribers: (0..members.len()).filter(|member| members[*member].topics.contains(name)).collect(),
        });
        let topics = topics.filter(|topic| topic.partitions > 0 && !topic.subscribers.is_empty()).collect();
        AssignmentInput { members, topics }
    }

    fn partition(&self, indexed: IndexedPartition) -> Partition {
        Partition { topic: self.topics[indexed.topic].name, index: indexed.index }
    }

    /// Returns the partition's indexed form, if it exists and the member subscribes to its topic.
    fn index_of(&self, member: usize, partition: Partition) -> Option<IndexedPartition> {
        // The topics come from a `BTreeMap`, so they are sorted.
        let topic = self.topics.binary_search_by_key(&partition.topic, |topic| topic.name).ok()?;
        let exists = (0..self.topics[topic].partitions).contains(&partition.index);
        let is_subscribed = self.topics[topic].subscribers.binary_search(&member).is_ok();
        (exists && is_subscribed).then_some(IndexedPartition { topic, index: partition.index })
    }

    fn all_partitions(&self) -> impl Iterator<Item = IndexedPartition> {
        let partitions_of =
            |(topic, it): (usize, &Topic)| (0..it.partitions).map(move |index| IndexedPartition { topic, index });
        self.topics.iter().enumerate().flat_map(partitions_of)
    }

    fn empty_assignment(&self) -> MemberPartitions {
        vec![Vec::new(); self.members.len()]
    }
}

//! Consumer groups: their members, what these own, what is committed.

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, GroupState, Name, Partition};

/// A consumer group, as its coordinator tells.
#[derive(Clone, Debug)]
pub struct ConsumerGroup {
    /// The broker that coordinates it, as far as one told.
    pub coordinator: Name,
    /// Its state.
    pub state: GroupState,
    /// Its generation.
    pub generation: i32,
    /// How many generations it went through.
    pub generations: u64,
    /// Its members by id. Nobody tells that one is gone of whom only a coordinator knew that crashed.
    pub members: Map<Name, GroupMember>,
    /// How many members its coordinator counts.
    pub size: u32,
    /// Whose `group.instance.id` another has taken over: that one's MemberJoined follows at once.
    replaced: Option<Name>,
    /// What is committed.
    pub committed: Map<Partition, CommittedOffset>,
    /// The event that last changed its state or its members.
    pub event: EventId,
}

/// A member of a group.
#[derive(Clone, Debug)]
pub struct GroupMember {
    /// The node it runs on.
    pub client: Name,
    /// Its `group.instance.id`, or empty.
    pub instance: Name,
    /// What it owns by the last assignment.
    pub assigned: Vec<Partition>,
}

/// A committed offset.
#[derive(Clone, Copy, Debug)]
pub struct CommittedOffset {
    /// The offset of the next record to be read.
    pub offset: i64,
    /// Its `OffsetCommitted`.
    pub event: EventId,
}

/// What a consumer believes of its own membership.
#[derive(Clone, Debug, Default)]
pub struct Membership {
    /// Its group.
    pub group: Option<Name>,
    /// Its generation, or -1.
    pub generation: i32,
    /// What it reads.
    pub owned: Set<Partition>,
}

impl GroupMember {
    /// Its partitions in words: `orders/0, orders/3`.
    pub fn owns(&self) -> String {
        match self.assigned.is_empty() {
            true => "nothing".to_owned(),
            false => self.assigned.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "),
        }
    }
}

impl ConsumerGroup {
    pub(crate) fn new(coordinator: Name) -> ConsumerGroup {
        ConsumerGroup {
            coordinator,
            state: GroupState::Empty,
            generation: 0,
            generations: 0,
            members: Map::new(),
            size: 0,
            replaced: None,
            committed: Map::new(),
            event: EventId::ROOT,
        }
    }

    fn apply(&mut self, event: &Event) {
        if !matches!(event.kind, EventKind::OffsetCommitted { .. } | EventKind::OffsetForgotten { .. }) {
            self.event = event.id;
        }
        match &event.kind {
            EventKind::GroupStateChanged { state, generation, members, .. } => {
                self.generations += u64::from(*generation > self.generation);
                (self.state, self.generation, self.size) = (*state, *generation, *members);
                if matches!(state, GroupState::Empty | GroupState::Dead) {
                    self.members.clear();
                }
            }
            EventKind::MemberJoined { member, instance, client, .. } => {
                // KIP-345: who comes back under its instance id was never gone.
                match self.replaced.take() {
                    Some(former) => drop(self.members.remove(&former)),
                    None => self.size = self.size.saturating_add(1),
                }
                let joined = GroupMember { client: *client, instance: *instance, assigned: Vec::new() };
                self.members.insert(*member, joined);
            }
            EventKind::MemberLeft { member, reason, .. } if reason.as_str() == "replaced" => {
                self.replaced = Some(*member);
            }
            EventKind::MemberLeft { member, .. } => {
                self.members.remove(member);
                self.size = self.size.saturating_sub(1);
            }
            EventKind::MemberAssigned { member, partitions, .. } => {
                if let Some(member) = self.members.get_mut(member) {
                    member.assigned = partitions.to_vec();
                }
            }
            EventKind::OffsetCommitted { partition, offset, .. } => {
                self.committed.insert(*partition, CommittedOffset { offset: *offset, event: event.id });
            }
            EventKind::OffsetForgotten { partition, .. } => {
                self.committed.remove(partition);
            }
            _ => {}
        }
    }
}

/// What a digest compares of a group before and after.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct GroupOutline {
    pub coordinator: Name,
    generations: u64,
    /// The nodes of its members.
    members: Set<Name>,
}

impl ConsumerGroup {
    pub(crate) fn outline(&self) -> GroupOutline {
        let members = self.members.values().map(|member| member.client).collect();
        GroupOutline { coordinator: self.coordinator, generations: self.generations, members }
    }
}

/// What became of a group: its outlines in order, the first from before.
pub(crate) fn change(way: &[&Option<GroupOutline>]) -> Option<String> {
    let names =
        |members: &mut dyn Iterator<Item = &Name>| members.map(|name| name.as_str()).collect::<Vec<_>>().join(", ");
    let after = way.last()?.as_ref()?;
    let Some(before) = way.first()? else {
        let members = names(&mut after.members.iter());
        return Some(if members.is_empty() { "created".to_owned() } else { format!("created by {members}") });
    };
    let mut words = Vec::new();
    let coordinators = way.iter().filter_map(|outline| Some(outline.as_ref()?.coordinator)).collect::<Vec<_>>();
    match coordinators.windows(2).filter(|pair| pair[0] != pair[1]).count() {
        0 => {}
        1 => words.push(format!("coordinator {} -> {}", before.coordinator, after.coordinator)),
        times => words.push(format!("coordinator changed {times} times, now {}", after.coordinator)),
    }
    if after.members != before.members {
        for (from, other, verb) in [(before, after, "left"), (after, before, "joined")] {
            let members = names(&mut from.members.iter().filter(|member| !other.members.contains(member)));
            words.extend((!members.is_empty()).then(|| format!("{members} {verb}")));
        }
    } else if after.generations != before.generations {
        words.push("rebalanced".to_owned());
    }
    (!words.is_empty()).then(|| words.join("; "))
}

/// The group that a coordinator's event is about.
pub(crate) fn group_of(kind: &EventKind) -> Option<Name> {
    match kind {
        EventKind::GroupStateChanged { group, .. }
        | EventKind::MemberJoined { group, .. }
        | EventKind::MemberLeft { group, .. }
        | EventKind::MemberAssigned { group, .. }
        | EventKind::OffsetCommitted { group, .. }
        | EventKind::OffsetForgotten { group, .. } => Some(*group),
        _ => None,
    }
}

/// Folds a coordinator's event.
pub(crate) fn apply(groups: &mut Map<Name, ConsumerGroup>, event: &Event) {
    if let Some(name) = group_of(&event.kind) {
        let group = groups.entry(name).or_insert_with(|| ConsumerGroup::new(event.node));
        group.coordinator = event.node;
        group.apply(event);
    }
}

impl Membership {
    /// Folds an event of the consumer.
    pub(crate) fn apply(&mut self, kind: &EventKind) {
        match kind {
            EventKind::GroupJoined { group, generation, .. } => {
                (self.group, self.generation) = (Some(*group), *generation);
            }
            EventKind::PartitionsAssigned { partitions, .. } => self.owned.extend(partitions.iter().copied()),
            EventKind::PartitionsRevoked { partitions, lost, .. } => {
                partitions.iter().for_each(|partition| {
                    self.owned.remove(partition);
                });
                if *lost {
                    self.generation = -1;
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(node: &str, kind: EventKind) -> Event {
        Event { id: EventId(1), at: 0, node: Name::new(node), cause: EventId::ROOT, kind }
    }

    fn folded(events: &[Event]) -> ConsumerGroup {
        let mut groups = Map::new();
        events.iter().for_each(|event| apply(&mut groups, event));
        groups.remove(&Name::new("mail")).expect("the group was told of")
    }

    fn names() -> (Name, Name, Name) {
        (Name::new("mail"), Name::new("m-1"), Name::new(""))
    }

    fn joined(node: &str) -> Event {
        let (group, member, instance) = names();
        event(
            node,
            EventKind::MemberJoined { group, member, instance, client: Name::new("mail-service-0"), generation: 0 },
        )
    }

    fn state(node: &str, state: GroupState, generation: i32) -> Event {
        let (group, ..) = names();
        event(node, EventKind::GroupStateChanged { group, state, generation, members: 1 })
    }

    #[test]
    fn a_group_knows_its_members_and_what_they_own() {
        let (group, member, _) = names();
        let partitions = vec![Partition::new("orders", 0)].into_boxed_slice();
        let assigned = EventKind::MemberAssigned { group, member, generation: 1, partitions };
        let mail = folded(&[joined("broker-1"), state("broker-1", GroupState::Stable, 1), event("broker-1", assigned)]);
        assert_eq!((mail.generation, mail.generations, mail.state), (1, 1, GroupState::Stable));
        assert_eq!(mail.members[&member].assigned, vec![Partition::new("orders", 0)]);
    }

    #[test]
    fn a_static_member_that_comes_back_under_another_id_was_never_gone() {
        let (group, client, instance) = (Name::new("mail"), Name::new("mail-service-0"), Name::new("i"));
        let joined = |id: &str| {
            let member = Name::new(id);
            event("broker-1", EventKind::MemberJoined { group, member, instance, client, generation: 1 })
        };
        let (member, reason) = (Name::new("i-1"), Name::new("replaced"));
        let left = event("broker-1", EventKind::MemberLeft { group, member, reason, generation: 1 });
        let between = folded(&[joined("i-1"), left.clone()]);
        assert_eq!((between.members.len(), between.size), (1, 1));
        let after = folded(&[joined("i-1"), left, joined("i-2")]);
        assert_eq!((after.members.keys().collect::<Vec<_>>(), after.size), (vec![&Name::new("i-2")], 1));
    }

    #[test]
    fn a_member_that_only_a_dead_coordinator_knew_does_not_count() {
        let (group, client, instance) = (Name::new("mail"), Name::new("mail-service-0"), Name::new(""));
        let joined = |node: &str, id: &str| {
            event(node, EventKind::MemberJoined { group, member: Name::new(id), instance, client, generation: 0 })
        };
        let left = EventKind::MemberLeft { group, member: Name::new("c"), reason: instance, generation: 0 };
        let before = [joined("broker-1", "a"), joined("broker-1", "b"), state("broker-2", GroupState::Stable, 1)];
        assert_eq!(folded(&before).size, 1, "its successor read of one");
        let after = [&before[..], &[joined("broker-2", "c")]].concat();
        assert_eq!(folded(&after).size, 2);
        assert_eq!(folded(&[&after[..], &[event("broker-2", left)]].concat()).size, 1);
    }

    #[test]
    fn an_empty_group_has_no_members_and_another_coordinator_takes_over() {
        let mail = folded(&[
            joined("broker-1"),
            state("broker-1", GroupState::Stable, 1),
            state("broker-2", GroupState::Empty, 2),
        ]);
        assert!(mail.members.is_empty());
        assert_eq!(mail.coordinator, Name::new("broker-2"));
    }

    #[test]
    fn a_committed_offset_stays_until_it_is_forgotten() {
        let (group, member, _) = names();
        let partition = Partition::new("orders", 0);
        let commit = EventKind::OffsetCommitted { group, partition, offset: 7, member, generation: 1, at: 0 };
        let forgotten = EventKind::OffsetForgotten { group, partition, offset: 7, reason: Name::new("expired") };
        assert_eq!(folded(&[event("broker-1", commit.clone())]).committed[&partition].offset, 7);
        assert!(folded(&[event("broker-1", commit), event("broker-1", forgotten)]).committed.is_empty());
    }
}

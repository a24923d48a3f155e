//! Tracks consumer groups: their members, assignments and committed offsets.

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, GroupState, GroupType, Name, Partition};

use super::partition_for;
use crate::fold::ClusterState;

const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// A consumer group, as reported by its coordinator.
#[derive(Clone, Debug)]
pub struct ConsumerGroup {
    /// The broker that last emitted an event about the group.
    pub coordinator: Name,
    /// The group's state in the rebalance protocol.
    pub state: GroupState,
    /// The current generation id or group epoch.
    pub generation: i32,
    /// How many times the generation id has increased.
    pub generations: u64,
    /// Members by member id. May include stale members: no event removes one that only a crashed coordinator knew.
    pub members: Map<Name, GroupMember>,
    /// The member count according to the coordinator.
    pub size: u32,
    /// A static member whose `group.instance.id` was just taken over. The successor's `MemberJoined` follows
    /// immediately.
    replaced: Option<Name>,
    /// The members that a coordinator has not listed yet, while it reports a group that it has loaded or converted.
    unlisted: Set<Name>,
    /// The committed offset of each partition.
    pub committed: Map<Partition, CommittedOffset>,
    /// The last event that changed the group's state or members.
    pub event: EventId,
}

/// A member of a group.
#[derive(Clone, Debug)]
pub struct GroupMember {
    /// The node that runs the member.
    pub client: Name,
    /// The member's `group.instance.id`, or empty for a dynamic member.
    pub instance: Name,
    /// The partitions of the member's latest assignment, with those that it has yet to revoke (KIP-848).
    pub assigned: Vec<Partition>,
}

/// A committed offset.
#[derive(Clone, Copy, Debug)]
pub struct CommittedOffset {
    /// The offset of the next record to be read.
    pub offset: i64,
    /// The `OffsetCommitted` event.
    pub event: EventId,
}

/// A consumer's own view of its group membership.
#[derive(Clone, Debug, Default)]
pub struct Membership {
    /// The group that the consumer last joined.
    pub group: Option<Name>,
    /// The generation that the consumer joined, or -1 after it lost its partitions.
    pub generation: i32,
    /// The partitions that the consumer currently owns.
    pub owned: Set<Partition>,
}

impl GroupMember {
    /// The assigned partitions as text, such as `orders/0, orders/3`, or `nothing`.
    pub fn describe_assignment(&self) -> String {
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
            unlisted: Set::new(),
            committed: Map::new(),
            event: EventId::ROOT,
        }
    }

    /// Whether only the number of members is known, as on an original broker.
    pub fn has_unknown_members(&self) -> bool {
        self.members.is_empty() && self.size > 0
    }

    fn apply(&mut self, event: &Event) {
        if !matches!(event.kind, EventKind::OffsetCommitted { .. } | EventKind::OffsetForgotten { .. }) {
            self.event = event.id;
        }
        match &event.kind {
            EventKind::GroupStateChanged { state, generation, members, .. } => {
                self.generations += u64::from(*generation > self.generation);
                (self.state, self.generation, self.size) = (*state, *generation, *members);
                let unlisted = std::mem::take(&mut self.unlisted);
                self.members.retain(|id, _| !unlisted.contains(id));
                if matches!(state, GroupState::Empty | GroupState::Dead) {
                    self.members.clear();
                }
            }
            EventKind::MemberJoined { member, instance, client, .. } => {
                // A static member that rejoins with its instance id does not change the group's size (KIP-345).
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
            EventKind::GroupTypeChanged { group_type: GroupType::Consumer, .. } => {
                self.unlisted = self.members.keys().copied().collect();
            }
            EventKind::MemberReconciled { member, assigned, revoking, .. } => {
                self.unlisted.remove(member);
                if let Some(member) = self.members.get_mut(member) {
                    member.assigned = assigned.iter().chain(revoking).copied().collect();
                    sorted::sort(&mut member.assigned);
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

/// The group that a coordinator's event is about.
pub(crate) fn group_of(kind: &EventKind) -> Option<Name> {
    match kind {
        EventKind::GroupStateChanged { group, .. }
        | EventKind::MemberJoined { group, .. }
        | EventKind::MemberLeft { group, .. }
        | EventKind::MemberAssigned { group, .. }
        | EventKind::GroupTypeChanged { group, .. }
        | EventKind::MemberReconciled { group, .. }
        | EventKind::OffsetCommitted { group, .. }
        | EventKind::OffsetForgotten { group, .. } => Some(*group),
        _ => None,
    }
}

/// The latest load of a partition of `__consumer_offsets`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CoordinatorLoad {
    broker: Name,
    leader_epoch: i32,
    event: EventId,
}

impl ClusterState {
    /// Applies a group coordinator's event, unless a successor has loaded the group. A paused or isolated coordinator
    /// still expires members and completes old commits.
    pub(super) fn apply_coordinator(&mut self, event: &Event) {
        if let EventKind::CoordinatorLoaded { partition, leader_epoch, .. } = event.kind
            && self.coordinators.get(&partition).is_none_or(|known| known.leader_epoch <= leader_epoch)
        {
            self.coordinators.insert(partition, CoordinatorLoad { broker: event.node, leader_epoch, event: event.id });
        }
        let Some(group) = group_of(&event.kind) else { return };
        let load = self.offsets_partition(group).and_then(|partition| self.coordinators.get(&partition));
        match (load.filter(|load| load.broker != event.node), &event.kind) {
            (None, _) => apply(&mut self.groups, event),
            // A completed commit is replicated, so the successor has loaded it. It holds until the successor's first.
            (Some(successor), EventKind::OffsetCommitted { partition, .. }) => {
                if let Some(group) = self.groups.get_mut(&group)
                    && group.committed.get(partition).is_none_or(|known| known.event < successor.event)
                {
                    group.apply(event);
                }
            }
            (Some(_), _) => {}
        }
    }

    /// The partition of `__consumer_offsets` that stores a group.
    pub(crate) fn offsets_partition(&self, group: Name) -> Option<Partition> {
        let all = Partition::new(OFFSETS_TOPIC, 0)..=Partition::new(OFFSETS_TOPIC, i32::MAX);
        let (last, _) = self.partitions.range(all).next_back()?;
        Some(Partition { topic: last.topic, index: partition_for(group.as_str(), last.index + 1)? })
    }
}

/// Applies a group coordinator's event.
fn apply(groups: &mut Map<Name, ConsumerGroup>, event: &Event) {
    if let Some(name) = group_of(&event.kind) {
        let group = groups.entry(name).or_insert_with(|| ConsumerGroup::new(event.node));
        group.coordinator = event.node;
        group.apply(event);
    }
}

impl Membership {
    /// Applies a consumer's event.
    pub(crate) fn apply(&mut self, kind: &EventKind) {
        match kind {
            EventKind::GroupJoined { group, generation, .. } => {
                (self.group, self.generation) = (Some(*group), *generation);
            }
            EventKind::PartitionsAssigned { generation, partitions, .. } => {
                self.generation = *generation;
                self.owned.extend(partitions.iter().copied());
            }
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

    fn fold_group(events: &[Event]) -> ConsumerGroup {
        let mut groups = Map::new();
        events.iter().for_each(|event| apply(&mut groups, event));
        groups.remove(&Name::new("mail")).expect("the events mention the group")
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
    fn join_and_assignment_events_set_members_and_partitions() {
        let (group, member, _) = names();
        let partitions = vec![Partition::new("orders", 0)].into_boxed_slice();
        let assigned = EventKind::MemberAssigned { group, member, generation: 1, partitions };
        let mail =
            fold_group(&[joined("broker-1"), state("broker-1", GroupState::Stable, 1), event("broker-1", assigned)]);
        assert_eq!((mail.generation, mail.generations, mail.state), (1, 1, GroupState::Stable));
        assert_eq!(mail.members[&member].assigned, vec![Partition::new("orders", 0)]);
    }

    #[test]
    fn a_static_member_rejoining_with_a_new_id_keeps_the_group_size() {
        let (group, client, instance) = (Name::new("mail"), Name::new("mail-service-0"), Name::new("i"));
        let joined = |id: &str| {
            let member = Name::new(id);
            event("broker-1", EventKind::MemberJoined { group, member, instance, client, generation: 1 })
        };
        let (member, reason) = (Name::new("i-1"), Name::new("replaced"));
        let left = event("broker-1", EventKind::MemberLeft { group, member, reason, generation: 1 });
        let between = fold_group(&[joined("i-1"), left.clone()]);
        assert_eq!((between.members.len(), between.size), (1, 1));
        let after = fold_group(&[joined("i-1"), left, joined("i-2")]);
        assert_eq!((after.members.keys().collect::<Vec<_>>(), after.size), (vec![&Name::new("i-2")], 1));
    }

    #[test]
    fn group_size_excludes_members_known_only_to_a_crashed_coordinator() {
        let (group, client, instance) = (Name::new("mail"), Name::new("mail-service-0"), Name::new(""));
        let joined = |node: &str, id: &str| {
            event(node, EventKind::MemberJoined { group, member: Name::new(id), instance, client, generation: 0 })
        };
        let left = EventKind::MemberLeft { group, member: Name::new("c"), reason: instance, generation: 0 };
        let before = [joined("broker-1", "a"), joined("broker-1", "b"), state("broker-2", GroupState::Stable, 1)];
        assert_eq!(fold_group(&before).size, 1, "the new coordinator loaded one member");
        let after = [&before[..], &[joined("broker-2", "c")]].concat();
        assert_eq!(fold_group(&after).size, 2);
        assert_eq!(fold_group(&[&after[..], &[event("broker-2", left)]].concat()).size, 1);
    }

    #[test]
    fn empty_state_from_a_new_coordinator_clears_members_and_updates_the_coordinator() {
        let mail = fold_group(&[
            joined("broker-1"),
            state("broker-1", GroupState::Stable, 1),
            state("broker-2", GroupState::Empty, 2),
        ]);
        assert!(mail.members.is_empty());
        assert_eq!(mail.coordinator, Name::new("broker-2"));
    }

    #[test]
    fn a_loaded_consumer_group_keeps_only_the_members_that_are_listed() {
        let (group, member, _) = names();
        let loaded = event("broker-2", EventKind::GroupTypeChanged { group, group_type: GroupType::Consumer });
        let (assigned, revoking) = ([Partition::new("orders", 1)].into(), [Partition::new("orders", 0)].into());
        let listed = event("broker-2", EventKind::MemberReconciled { group, member, epoch: 2, assigned, revoking });
        let stable = state("broker-2", GroupState::Stable, 2);
        let mail = fold_group(&[joined("broker-1"), loaded.clone(), listed, stable.clone()]);
        assert_eq!(mail.members[&member].describe_assignment(), "orders/0, orders/1");
        assert!(fold_group(&[joined("broker-1"), loaded, stable]).members.is_empty());
    }

    #[test]
    fn events_of_a_deposed_coordinator_do_not_change_the_group() {
        let (group, member, _) = names();
        let (offsets, partition) = (Partition::new(OFFSETS_TOPIC, 0), Partition::new("orders", 0));
        let loaded = |node, leader_epoch| {
            event(node, EventKind::CoordinatorLoaded { partition: offsets, leader_epoch, groups: 1, offsets: 0 })
        };
        let commit = |node, offset| {
            event(node, EventKind::OffsetCommitted { group, partition, offset, member, generation: 1, at: 0 })
        };
        let replicas = trace::BrokerList::new([1, 2]);
        let events = [
            event("broker-1", EventKind::PartitionCreated { partition: offsets, replicas }),
            loaded("broker-2", 1),
            state("broker-2", GroupState::Stable, 2),
            commit("broker-2", 90),
            loaded("broker-1", 0),
            state("broker-1", GroupState::Empty, 2),
            commit("broker-1", 11),
        ];
        let fold = |skipped: u64| {
            let mut cluster = ClusterState::default();
            for (id, event) in (1..).zip(&events).filter(|(id, _)| *id != skipped) {
                cluster.apply(&Event { id: EventId(id), ..event.clone() });
            }
            cluster.groups[&group].clone()
        };
        assert_eq!(fold(4).committed[&partition].offset, 11, "the successor has no commit of its own");
        let mail = fold(0);
        assert_eq!((mail.coordinator.as_str(), mail.state), ("broker-2", GroupState::Stable));
        assert_eq!(mail.committed[&partition].offset, 90);
    }

    #[test]
    fn a_committed_offset_stays_until_it_is_forgotten() {
        let (group, member, _) = names();
        let partition = Partition::new("orders", 0);
        let commit = EventKind::OffsetCommitted { group, partition, offset: 7, member, generation: 1, at: 0 };
        let forgotten = EventKind::OffsetForgotten { group, partition, offset: 7, reason: Name::new("expired") };
        assert_eq!(fold_group(&[event("broker-1", commit.clone())]).committed[&partition].offset, 7);
        assert!(fold_group(&[event("broker-1", commit), event("broker-1", forgotten)]).committed.is_empty());
    }
}

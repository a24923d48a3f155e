//! Folds consumer groups from their coordinators' events. Each broker has its own view, since a deposed coordinator
//! keeps running for a while.

use trace::{Event, EventId, EventKind, GroupState, GroupType, Name};

use super::member_epochs::MemberEpochs;
use crate::sparse::Table;

/// A current or past member of a group. Only the consumer protocol reuses a member id, when a member rejoins.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Member {
    /// The node on which the member runs.
    pub client: Name,
    /// The `group.instance.id`, or empty.
    pub instance: Name,
    /// The coordinator that reported the join.
    pub coordinator: Name,
    pub joined: EventId,
    /// The last generation that gave the member an assignment (even an empty one), or -1.
    pub assigned_in: i32,
    pub left: Option<Departure>,
}

/// A member's departure from its group.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Departure {
    pub coordinator: Name,
    pub event: EventId,
}

/// A group as one broker sees it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CoordinatorView {
    pub state: GroupState,
    pub generation: i32,
    /// The last `GroupStateChanged` event.
    pub event: EventId,
}

impl CoordinatorView {
    pub fn has_members(&self) -> bool {
        !matches!(self.state, GroupState::Empty | GroupState::Dead)
    }
}

/// A consumer group's members, and each coordinator's view of it.
#[derive(Clone, Default, Debug)]
pub(crate) struct Group {
    /// The state that any coordinator reported last.
    pub latest_state: Option<GroupState>,
    pub members: Table<Name, Member>,
    views: Table<Name, CoordinatorView>,
    /// By broker, for the brokers on which the group has the consumer protocol.
    member_epochs: Table<Name, MemberEpochs>,
}

impl Group {
    /// This broker's view, if it has coordinated the group.
    pub fn view(&self, broker: Name) -> Option<&CoordinatorView> {
        self.views.get(&broker)
    }

    /// The members in this broker's view, if the group has the consumer protocol there.
    pub fn member_epochs(&self, broker: Name) -> Option<&MemberEpochs> {
        self.member_epochs.get(&broker)
    }

    /// The members that have an assignment from the current or previous generation in this broker's view.
    pub fn live_members(&self, broker: Name) -> impl Iterator<Item = (Name, &Member)> {
        let view = self.view(broker).filter(|view| view.has_members());
        // During a rebalance, members keep the previous generation's assignment.
        let min_generation = view.map_or(i32::MAX, |view| view.generation - 1);
        let epochs = self.member_epochs(broker);
        let members = self.members.iter().filter(move |(name, it)| match epochs {
            Some(epochs) => epochs.get(**name).is_some_and(|it| it.epoch > 0),
            None => it.left.is_none() && it.assigned_in >= min_generation.max(0),
        });
        members.map(|(name, member)| (*name, member))
    }

    /// Discards this broker's view, because it reloads the group from the log.
    pub(super) fn reload(&mut self, broker: Name) {
        self.views.swap_remove(&broker);
        self.member_epochs.swap_remove(&broker);
        // Members that this broker evicted as a deposed coordinator may have stayed in the group.
        let evicted =
            self.members.values_mut().filter(|member| member.left.is_some_and(|left| left.coordinator == broker));
        evicted.for_each(|member| member.left = None);
    }

    fn set_state(&mut self, event: &Event, state: GroupState, generation: i32) {
        self.latest_state = Some(state);
        self.views.insert(event.node, CoordinatorView { state, generation, event: event.id });
    }
}

/// Applies an event about a group's state or members, and ignores any other.
pub(super) fn apply(groups: &mut Table<Name, Group>, event: &Event) {
    match &event.kind {
        EventKind::GroupStateChanged { group, state, generation, .. } => {
            groups.entry(*group).or_default().set_state(event, *state, *generation);
        }
        EventKind::MemberJoined { group, member, instance, client, .. } => {
            let (client, instance, coordinator, joined) = (*client, *instance, event.node, event.id);
            let joined = Member { client, instance, coordinator, joined, assigned_in: -1, left: None };
            let group = groups.entry(*group).or_default();
            group.members.insert(*member, joined);
            if let Some(epochs) = group.member_epochs.get_mut(&event.node) {
                epochs.join(*member, event.id);
            }
        }
        EventKind::GroupTypeChanged { group, group_type: GroupType::Consumer } => {
            groups.entry(*group).or_default().member_epochs.insert(event.node, MemberEpochs::default());
        }
        EventKind::GroupTypeChanged { group, group_type: GroupType::Classic } => {
            groups.entry(*group).or_default().member_epochs.swap_remove(&event.node);
        }
        EventKind::MemberReconciled { group, member, epoch, assigned, revoking } => {
            let Some(group) = groups.get_mut(group) else { return };
            let Some(epochs) = group.member_epochs.get_mut(&event.node) else { return };
            epochs.reconcile((*member, *epoch), assigned, revoking, event.id);
            // A join that was replicated just as its coordinator died has no event, so its node is unknown.
            let (client, instance, coordinator, joined) = (*member, Name::new(""), event.node, event.id);
            let unreported = Member { client, instance, coordinator, joined, assigned_in: -1, left: None };
            let member = group.members.entry(*member).or_insert(unreported);
            (member.assigned_in, member.left) = (*epoch, None);
        }
        EventKind::MemberLeft { group, member, .. } => {
            let group = groups.entry(*group).or_default();
            if let Some(epochs) = group.member_epochs.get_mut(&event.node) {
                epochs.leave(*member);
            }
            if let Some(member) = group.members.get_mut(member) {
                member.left = Some(Departure { coordinator: event.node, event: event.id });
            }
        }
        EventKind::MemberAssigned { group, member, generation, .. } => {
            if let Some(member) = groups.entry(*group).or_default().members.get_mut(member) {
                // A deposed coordinator may have evicted the member, but this one did not.
                (member.assigned_in, member.left) = (*generation, None);
            }
        }
        _ => {}
    }
}

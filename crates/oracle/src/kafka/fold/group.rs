//! Folds consumer groups from their coordinators' events. Each broker has its own view, since a deposed coordinator
//! keeps running for a while.

use trace::{Event, EventId, EventKind, GroupState, Name};

use crate::sparse::Table;

/// A current or past member of a group. Member ids are never reused.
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
    pub members: Table<Name, Member>,
    views: Table<Name, CoordinatorView>,
}

impl Group {
    /// This broker's view, if it has coordinated the group.
    pub fn view(&self, broker: Name) -> Option<&CoordinatorView> {
        self.views.get(&broker)
    }

    /// The members that have an assignment from the current or previous generation in this broker's view.
    pub fn live_members(&self, broker: Name) -> impl Iterator<Item = (Name, &Member)> {
        let view = self.view(broker).filter(|view| view.has_members());
        // During a rebalance, members keep the previous generation's assignment.
        let min_generation = view.map_or(i32::MAX, |view| view.generation - 1);
        let members =
            self.members.iter().filter(move |(_, it)| it.left.is_none() && it.assigned_in >= min_generation.max(0));
        members.map(|(name, member)| (*name, member))
    }

    /// Discards this broker's view, because it reloads the group from the log.
    pub(super) fn reload(&mut self, broker: Name) {
        self.views.swap_remove(&broker);
        // Members that this broker evicted as a deposed coordinator may have stayed in the group.
        let evicted =
            self.members.values_mut().filter(|member| member.left.is_some_and(|left| left.coordinator == broker));
        evicted.for_each(|member| member.left = None);
    }

    fn set_state(&mut self, event: &Event, state: GroupState, generation: i32) {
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
            groups.entry(*group).or_default().members.insert(*member, joined);
        }
        EventKind::MemberLeft { group, member, .. } => {
            if let Some(member) = groups.entry(*group).or_default().members.get_mut(member) {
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

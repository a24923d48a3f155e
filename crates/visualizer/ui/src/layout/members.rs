//! Describes the state of a consumer that its process does not show.

use state::ClusterState;
use trace::{GroupState, Name, Partition};

use crate::model::{Channel, Model};

/// The state of a running client.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct MemberState {
    /// Whether the client is working on records that it has polled.
    pub is_busy: bool,
    /// Whether the client has had partitions, and its group's coordinator no longer lists it.
    pub is_out_of_group: bool,
    /// Whether the client's group is rebalancing.
    pub is_rebalancing: bool,
}

impl MemberState {
    /// The label of a member that is only busy.
    pub(crate) const BUSY: &str = "busy";

    /// The state after the event `index`, at `time` (ns).
    pub fn of(model: &Model, state: &ClusterState, (index, time): (usize, u64), node: Name) -> MemberState {
        let first = Channel::Partition(Partition::new("", i32::MIN));
        let reads = model.traffic().reads.range((node, first)..).take_while(|((it, _), _)| *it == node);
        let mut used = reads.filter(|(_, route)| !route.is_open.until(index).is_empty());
        let group = used.find_map(|(_, route)| state.groups.get(&route.group?));
        // The names of clients outside the trace are not those of the members, and the last phase stops all clients.
        let is_known = state.nodes.contains_key(&node) && model.groups().stopped.is_none_or(|stopped| index < stopped);
        let group = group.filter(|group| is_known && !group.has_unknown_members());
        MemberState {
            is_busy: model.activity().busy_at(node, time).is_some(),
            is_out_of_group: group.is_some_and(|group| group.members.values().all(|member| member.client != node)),
            is_rebalancing: group.is_some_and(|group| is_rebalancing(group.state)),
        }
    }

    /// A few words, unless the client simply reads.
    pub fn label(self) -> Option<&'static str> {
        match self {
            MemberState { is_out_of_group: true, is_busy: true, .. } => Some("busy, out of its group"),
            MemberState { is_out_of_group: true, .. } => Some("out of its group"),
            MemberState { is_busy: true, .. } => Some(MemberState::BUSY),
            MemberState { is_rebalancing: true, .. } => Some("rebalancing"),
            _ => None,
        }
    }
}

pub(crate) fn is_rebalancing(state: GroupState) -> bool {
    !matches!(state, GroupState::Stable | GroupState::Empty | GroupState::Dead)
}

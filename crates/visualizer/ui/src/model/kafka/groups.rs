//! Indexes consumer groups over time: their generations and the owners of each partition.

use std::collections::BTreeMap;

use state::ClusterState;
use trace::{Event, EventKind, GroupState, Name, Partition, Phase};

/// A period in which a client believed it owned a partition. Another client may have been assigned the partition before
/// this one noticed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Owned {
    /// The owner's node.
    pub client: Name,
    /// The index of the event at which the period starts.
    pub from: usize,
    /// The index of the event that ended the period. `None` if it lasts to the end of the trace.
    pub to: Option<usize>,
}

/// A period in which a group was stable, or was rebalancing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Generation {
    /// The generation id.
    pub number: i32,
    /// The number of members.
    pub members: u32,
    /// Whether all members had received their assignment.
    pub stable: bool,
    /// The index of the event at which the period starts. The next period ends it.
    pub from: usize,
}

/// The history of one consumer group.
#[derive(Default, Debug)]
pub struct GroupHistory {
    /// The generations and the rebalances between them, in order.
    pub generations: Vec<Generation>,
    /// Each partition's owners, sorted by start.
    pub owners: BTreeMap<Partition, Vec<Owned>>,
}

/// The history of all consumer groups.
#[derive(Default)]
pub struct Groups {
    /// Keyed by group id.
    pub all: BTreeMap<Name, GroupHistory>,
    /// The index of the event at which the clients stopped. Partitions without an owner are expected from there on.
    pub stopped: Option<usize>,
}

impl Groups {
    /// Indexes an event. `before` is the state before it.
    pub fn push(&mut self, index: usize, event: &Event, before: &ClusterState) {
        if self.stopped.is_some() {
            return;
        }
        match &event.kind {
            EventKind::GroupStateChanged { group, state, generation, members } => {
                let (number, members, stable) = (*generation, *members, *state == GroupState::Stable);
                let generations = &mut self.all.entry(*group).or_default().generations;
                // A rebalance passes through two states but counts as one period.
                if stable || generations.last().is_none_or(|last| last.stable) {
                    generations.push(Generation { number, members, stable, from: index });
                }
            }
            EventKind::PartitionsAssigned { group, partitions, .. } => {
                let owners = &mut self.all.entry(*group).or_default().owners;
                for partition in partitions {
                    let owned = Owned { client: event.node, from: index, to: None };
                    owners.entry(*partition).or_default().push(owned);
                }
            }
            EventKind::PartitionsRevoked { group, partitions, .. } => {
                partitions.iter().for_each(|partition| self.end_ownership(*group, *partition, event.node, index));
            }
            EventKind::NodeStopped { .. } => {
                let Some(client) = before.clients.get(&event.node) else { return };
                let Some(group) = client.membership.group else { return };
                client
                    .membership
                    .owned
                    .iter()
                    .for_each(|partition| self.end_ownership(group, *partition, event.node, index));
            }
            EventKind::PhaseBegan { phase: Phase::Verify } => self.stopped = Some(index),
            _ => {}
        }
    }

    fn end_ownership(&mut self, group: Name, partition: Partition, client: Name, index: usize) {
        let owners = self.all.get_mut(&group).and_then(|group| group.owners.get_mut(&partition));
        let open = owners.into_iter().flatten().rev().find(|owned| owned.client == client && owned.to.is_none());
        if let Some(owned) = open {
            owned.to = Some(index);
        }
    }
}

#[cfg(test)]
mod tests {
    use trace::StopReason;

    use super::*;
    use crate::model::tests::{TraceBuilder, orders};

    #[test]
    fn ownership_ends_on_revocation_or_when_the_owner_stops() {
        let (group, member) = (Name::new("mail"), Name::new("m"));
        let partitions = || vec![orders()].into_boxed_slice();
        let assigned = || EventKind::PartitionsAssigned { group, member, generation: 1, partitions: partitions() };
        let joined = |generation| {
            let (leads, protocol) = (true, Name::new("range"));
            EventKind::GroupJoined { group, member, generation, leads, protocol }
        };
        let mut builder = TraceBuilder::new();
        builder.emit("mail-0", 0, joined(1));
        builder.emit("mail-0", 0, assigned());
        let revoked =
            EventKind::PartitionsRevoked { group, member, generation: 1, lost: false, partitions: partitions() };
        builder.emit("mail-0", 0, revoked);
        builder.emit("mail-1", 0, joined(2));
        builder.emit("mail-1", 0, assigned());
        builder.emit("mail-1", 0, EventKind::NodeStopped { reason: StopReason::Crash });
        let model = builder.model();
        let owners = &model.groups().all[&group].owners[&orders()];
        let spans: Vec<_> = owners.iter().map(|owned| (owned.client.as_str(), owned.from, owned.to)).collect();
        assert_eq!(spans, [("mail-0", 1, Some(2)), ("mail-1", 4, Some(5))]);
    }
}

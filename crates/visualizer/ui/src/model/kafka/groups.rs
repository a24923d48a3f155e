//! Indexes consumer groups over time: their generations and the owners of each partition.

use std::collections::BTreeMap;

use state::ClusterState;
use trace::{Event, EventKind, GroupState, Name, Partition, Phase};

use crate::model::Model;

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

/// A period in which a group was stable, empty or rebalancing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Generation {
    /// The generation id.
    pub number: i32,
    /// The number of members.
    pub members: u32,
    /// Whether no rebalance was in progress.
    pub stable: bool,
    /// The index of the event at which the period starts. The next period ends it.
    pub from: usize,
}

impl Generation {
    /// Whether the group had no members and waited for none.
    pub fn is_empty(&self) -> bool {
        self.stable && self.members == 0
    }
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
                let is_empty = matches!(state, GroupState::Empty | GroupState::Dead);
                let (stable, members) = (is_empty || *state == GroupState::Stable, if is_empty { 0 } else { *members });
                let next = Generation { number: *generation, members, stable, from: index };
                let generations = &mut self.all.entry(*group).or_default().generations;
                // A rebalance passes through two states, and a new coordinator reports the current generation again.
                let continues = |last: &Generation| match (last.stable, stable) {
                    (true, true) => {
                        (last.number, last.members) == (next.number, members) || (last.is_empty() && is_empty)
                    }
                    (was_stable, is_stable) => was_stable == is_stable,
                };
                if !generations.last().is_some_and(continues) {
                    generations.push(next);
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

impl Model {
    /// The number of a group's generations that had members: that of the verdict, or else counted in the same way.
    pub fn generations(&self, group: Name) -> u64 {
        let counted = || {
            let changes = self.history.group_changes.iter().map(|index| &self.events[*index as usize]);
            figures::kafka::count_generations(changes).get(&group).copied().unwrap_or(0)
        };
        self.outcome().and_then(|outcome| outcome.generations(group.as_str())).unwrap_or_else(counted)
    }
}

#[cfg(test)]
mod tests {
    use trace::StopReason;

    use super::*;
    use crate::model::tests::{TraceBuilder, orders};

    #[test]
    fn a_new_coordinator_adds_no_generation_and_an_empty_group_is_not_rebalancing() {
        use GroupState::{CompletingRebalance, Dead, Empty, PreparingRebalance, Stable};
        let (group, mut builder) = (Name::new("mail"), TraceBuilder::new());
        let states = [(PreparingRebalance, 0, 1), (CompletingRebalance, 1, 1), (Stable, 1, 1), (Stable, 1, 1)];
        for (state, generation, members) in
            states.into_iter().chain([(PreparingRebalance, 1, 0), (Empty, 2, 0), (Dead, 2, 0)])
        {
            builder.emit("broker-1", 0, EventKind::GroupStateChanged { group, state, generation, members });
        }
        let model = builder.model();
        let periods = model.groups().all[&group].generations.iter().map(|it| (it.from, it.stable, it.is_empty()));
        assert_eq!(
            periods.collect::<Vec<_>>(),
            [(0, false, false), (2, true, false), (4, false, false), (5, true, true)]
        );
        assert_eq!(model.generations(group), 1);
    }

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

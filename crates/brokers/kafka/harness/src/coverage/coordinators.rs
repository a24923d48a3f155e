//! Abstracts the states of groups, transactions and share partitions.

use harness::coverage::{Process, Processes, Reached, Subject, bucket};
use sorted::Map;
use trace::{Event, EventKind, GroupType, Name, Partition};

/// The groups, transactions and share partitions of a cluster.
#[derive(Default)]
pub struct Coordinators {
    groups: Map<Name, Group>,
    /// The producer id and epoch of each transactional id, and the broker that stored them.
    transactions: Map<Name, (i64, i16, Name)>,
    shares: Map<(Name, Partition), SharePartition>,
}

#[derive(Default)]
struct Group {
    group_type: Option<GroupType>,
    coordinator: Option<Name>,
    /// The node of each member.
    members: Map<Name, Name>,
}

#[derive(Default)]
struct SharePartition {
    loads: usize,
    /// The delivery count of the last acquired records.
    delivery_count: u16,
}

impl Coordinators {
    pub fn observe(&mut self, event: &Event, processes: &Processes, reached: &mut Reached) {
        match &event.kind {
            EventKind::GroupTypeChanged { group, group_type } => self.group(*group).group_type = Some(*group_type),
            EventKind::MemberJoined { group, member, client, .. } => {
                self.group(*group).members.insert(*member, *client);
            }
            EventKind::MemberLeft { group, member, .. } => _ = self.group(*group).members.remove(member),
            EventKind::GroupStateChanged { group: name, state, members, .. } => {
                let group = self.group(*name);
                let state = [
                    group.group_type.unwrap_or(GroupType::Classic) as u64,
                    *state as u64,
                    (*members).min(2).into(),
                    group.members.values().any(|node| processes.get(*node) != Process::Running).into(),
                    group.coordinator.replace(event.node).is_some_and(|old| old != event.node).into(),
                ];
                reached.enter(Subject::Group(*name), &state);
            }
            EventKind::TransactionStored { id, producer_id, producer_epoch, state, partitions } => {
                let stored = (*producer_id, *producer_epoch, event.node);
                let (old_id, old_epoch, old_coordinator) = self.transactions.insert(*id, stored).unwrap_or(stored);
                let state = [
                    *state as u64,
                    bucket(partitions.len(), 2),
                    (old_id != *producer_id).into(),
                    producer_epoch.abs_diff(old_epoch).min(2).into(),
                    (old_coordinator != event.node).into(),
                ];
                reached.enter(Subject::Transaction(*id), &state);
            }
            EventKind::SharePartitionLoaded { group, partition, .. } => self.share(*group, *partition).loads += 1,
            EventKind::ShareRecordsAcquired { group, partition, delivery_count, .. } => {
                self.share(*group, *partition).delivery_count = *delivery_count;
            }
            EventKind::ShareRecordsSettled { group, partition, outcome, is_finished, .. } => {
                let share = self.share(*group, *partition);
                let deliveries = share.delivery_count.min(3).into();
                let state = [*outcome as u64, (*is_finished).into(), deliveries, bucket(share.loads, 2)];
                reached.enter(Subject::SharePartition(*group, *partition), &state);
            }
            _ => {}
        }
    }

    fn group(&mut self, name: Name) -> &mut Group {
        self.groups.entry(name).or_default()
    }

    fn share(&mut self, group: Name, partition: Partition) -> &mut SharePartition {
        self.shares.entry((group, partition)).or_default()
    }
}

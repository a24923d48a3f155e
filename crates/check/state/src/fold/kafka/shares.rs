//! Tracks the records of share groups (KIP-932). Their members are in [`ConsumerGroup`](super::ConsumerGroup).

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, GroupType, Name, Partition, ShareOutcome};

use crate::fold::ClusterState;

/// The records of a share group, as the leaders of its partitions report them.
#[derive(Clone, Debug, Default)]
pub struct ShareGroup {
    /// The partitions that a leader has loaded for the group.
    pub partitions: Map<Partition, SharePartition>,
    /// Deliveries that members received with a delivery count above 1.
    pub redelivered: u64,
    /// Records that members accepted.
    pub accepted: u64,
    /// Records that members rejected.
    pub rejected: u64,
    /// Acquisitions of a record that ended because the lock expired.
    pub expired_locks: u64,
    /// Records that reached the delivery limit.
    pub given_up: u64,
    /// The last event that changed the group's records.
    pub event: EventId,
}

/// A share group's progress in one partition.
#[derive(Clone, Debug, Default)]
pub struct SharePartition {
    /// The broker that loaded the partition last. Only its acquisitions count.
    leader: Option<Name>,
    /// The share coordinator that stored the partition's state last.
    pub coordinator: Option<Name>,
    /// The first offset that this leader has not given out.
    pub next_offset: i64,
    /// The unfinished offsets below `next_offset`, each with the node that holds it, or `None` if it is available again.
    pub in_flight: Map<i64, Option<Name>>,
    /// The finished records from the stored start offset on, which the next leader will pass over.
    finished: Set<i64>,
    state_epoch: i32,
    /// The unfinished offsets whose lock has expired under this leader, each with the event.
    expired: Map<i64, EventId>,
}

impl SharePartition {
    /// The first offset that is not finished.
    pub fn start_offset(&self) -> i64 {
        let mut ahead = (self.next_offset..).filter(|offset| !self.finished.contains(offset));
        self.in_flight.keys().next().copied().or_else(|| ahead.next()).unwrap_or(self.next_offset)
    }

    /// The number of records that members hold.
    pub fn unacked(&self) -> u64 {
        self.in_flight.values().flatten().count() as u64
    }

    /// The number of offsets below `end` that wait for a member. Markers that no member has reached are included.
    pub fn ready(&self, end: i64) -> u64 {
        let finished = self.finished.iter().filter(|offset| (self.next_offset..end).contains(offset)).count() as u64;
        let untouched = u64::try_from(end - self.next_offset).unwrap_or(0) - finished;
        untouched + self.in_flight.len() as u64 - self.unacked()
    }

    /// The first unfinished offset whose lock has expired, and the event.
    pub(crate) fn first_expired_lock(&self) -> Option<(i64, EventId)> {
        self.expired.iter().next().map(|(offset, event)| (*offset, *event))
    }

    fn is_led_by(&self, broker: Name) -> bool {
        self.leader == Some(broker)
    }

    fn settle(&mut self, (first, last): (i64, i64), outcome: ShareOutcome, is_finished: bool, event: EventId) {
        for offset in first..=last {
            if is_finished {
                self.in_flight.remove(&offset);
                self.expired.remove(&offset);
            } else if let Some(holder) = self.in_flight.get_mut(&offset) {
                *holder = None;
                if outcome == ShareOutcome::LockExpired {
                    self.expired.insert(offset, event);
                }
            }
        }
        if outcome == ShareOutcome::Gap && first <= self.next_offset {
            self.next_offset = self.next_offset.max(last + 1);
        } else if outcome != ShareOutcome::Gap && is_finished {
            self.finished.extend(first..=last);
        }
    }
}

impl ShareGroup {
    /// The number of records that members hold.
    pub fn unacked(&self) -> u64 {
        self.partitions.values().map(SharePartition::unacked).sum()
    }

    /// The number of records that a node holds.
    pub fn held_by(&self, client: Name) -> u64 {
        self.partitions.values().flat_map(|it| it.in_flight.values()).filter(|holder| **holder == Some(client)).count()
            as u64
    }

    fn apply(&mut self, event: &Event, partition: Partition) {
        self.event = event.id;
        let state = self.partitions.entry(partition).or_default();
        match event.kind {
            EventKind::SharePartitionLoaded { start_offset, .. } => {
                (state.leader, state.next_offset) = (Some(event.node), start_offset);
                state.in_flight.clear();
                state.expired.clear();
            }
            EventKind::ShareStateStored { start_offset, state_epoch, .. } => {
                if std::mem::replace(&mut state.state_epoch, state_epoch) < state_epoch {
                    *state =
                        SharePartition { state_epoch, next_offset: start_offset.max(0), ..SharePartition::default() };
                }
                state.coordinator = Some(event.node);
                state.finished.retain(|offset| *offset >= start_offset);
                state.next_offset = state.next_offset.max(start_offset);
            }
            EventKind::ShareRecordsAcquired { first, last, client, .. } if state.is_led_by(event.node) => {
                state.in_flight.extend((first..=last).map(|offset| (offset, Some(client))));
                state.next_offset = state.next_offset.max(last + 1);
            }
            EventKind::ShareRecordsSettled { first, last, outcome, is_finished, .. } => {
                if is_finished || state.is_led_by(event.node) {
                    state.settle((first, last), outcome, is_finished, event.id);
                }
                let count = (first..=last).count() as u64;
                match outcome {
                    ShareOutcome::Accepted => self.accepted += count,
                    ShareOutcome::Rejected => self.rejected += count,
                    ShareOutcome::LockExpired => self.expired_locks += count,
                    ShareOutcome::Released | ShareOutcome::SessionClosed | ShareOutcome::Gap => {}
                }
                self.given_up += if gives_up(&event.kind) { count } else { 0 };
            }
            _ => {}
        }
    }
}

/// Whether the event finishes records of a share group because they have reached the delivery limit.
pub fn gives_up(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::ShareRecordsSettled {
            outcome: ShareOutcome::Released | ShareOutcome::LockExpired | ShareOutcome::SessionClosed,
            is_finished: true,
            ..
        }
    )
}

impl ClusterState {
    /// The number of offsets below the high watermarks that wait for a member of the share group.
    pub fn share_ready(&self, group: &ShareGroup) -> u64 {
        let end = |partition| self.partitions.get(partition)?.replicas.values().map(|it| it.high_watermark).max();
        group.partitions.iter().map(|(partition, state)| state.ready(end(partition).unwrap_or(0))).sum()
    }

    /// Applies an event about the records of a share group, and ignores any other.
    pub(super) fn apply_share(&mut self, event: &Event) {
        match event.kind {
            EventKind::SharePartitionLoaded { group, partition, .. }
            | EventKind::ShareStateStored { group, partition, .. }
            | EventKind::ShareRecordsAcquired { group, partition, .. }
            | EventKind::ShareRecordsSettled { group, partition, .. } => {
                self.share_groups.entry(group).or_default().apply(event, partition);
            }
            EventKind::GroupTypeChanged { group, group_type: GroupType::Share } => {
                self.share_groups.entry(group).or_default();
            }
            EventKind::ShareRecordReceived { group, partition, delivery_count, .. } => {
                let repeats = u64::from(delivery_count > 1);
                self.share_groups.entry(group).or_default().redelivered += repeats;
                let client = self.hints.slot(&mut self.clients, event.node);
                client.membership.group = Some(group);
                client.polled += 1;
                client.redelivered += repeats;
                self.hints.slot(&mut client.partitions, partition).polled += 1;
            }
            EventKind::ShareRecordProcessed { succeeded, .. } => {
                self.hints.slot(&mut self.clients, event.node).processed += u64::from(succeeded);
            }
            EventKind::PartitionCreated { partition, .. } => {
                self.share_groups.values_mut().for_each(|group| drop(group.partitions.remove(&partition)));
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_leader_makes_held_records_ready_and_keeps_finished_ones() {
        let (group, partition, member) = (Name::new("mail"), Partition::new("email", 0), Name::new("a"));
        let mut state = ClusterState::default();
        let mut apply = |broker: &str, kind| {
            state.apply(&Event { id: EventId(1), at: 0, node: Name::new(broker), cause: EventId::ROOT, kind });
            let share = &state.share_groups[&group].partitions[&partition];
            (share.start_offset(), share.ready(10), share.unacked())
        };
        let loaded = |leader_epoch| EventKind::SharePartitionLoaded { group, partition, start_offset: 0, leader_epoch };
        let acquired = |first, last| EventKind::ShareRecordsAcquired {
            group,
            partition,
            first,
            last,
            member,
            client: member,
            delivery_count: 1,
        };
        let settled = |first, last, outcome, is_finished| EventKind::ShareRecordsSettled {
            group,
            partition,
            first,
            last,
            member,
            outcome,
            is_finished,
        };
        assert_eq!(apply("broker-1", loaded(0)), (0, 10, 0));
        assert_eq!(apply("broker-1", acquired(0, 5)), (0, 4, 6));
        assert_eq!(apply("broker-1", settled(0, 1, ShareOutcome::Accepted, true)), (2, 4, 4));
        assert_eq!(apply("broker-1", settled(2, 2, ShareOutcome::Released, false)), (2, 5, 3));
        assert_eq!(apply("broker-2", loaded(1)), (2, 8, 0));
        assert_eq!(apply("broker-1", acquired(6, 9)), (2, 8, 0), "a deposed leader is ignored");
    }

    #[test]
    fn expired_lock_is_kept_until_its_record_is_finished() {
        let mut share = SharePartition::default();
        share.in_flight.extend((0..3).map(|offset| (offset, Some(Name::new("a")))));
        share.settle((0, 0), ShareOutcome::Released, false, EventId(1));
        share.settle((1, 2), ShareOutcome::LockExpired, false, EventId(2));
        assert_eq!(share.first_expired_lock(), Some((1, EventId(2))));
        share.settle((1, 2), ShareOutcome::Accepted, true, EventId(3));
        assert_eq!(share.first_expired_lock(), None);
    }
}

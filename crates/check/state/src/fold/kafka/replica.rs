//! Tracks each replica's role and log from its broker's events.

use trace::{BrokerList, Event, EventId, EventKind, Name, Partition, broker_id};

use super::Batches;
use crate::fold::ClusterState;

/// A replica's own view of its role.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum ReplicaRole {
    /// The replica has no role yet, or is stopped.
    #[default]
    Offline,
    /// The replica acts as the partition's leader.
    Leader,
    /// The replica follows the broker with this id.
    Follower(i32),
}

/// One batch in a replica's log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BatchState {
    /// Offset of the first record.
    pub base_offset: i64,
    /// The number of offsets that the batch covers.
    pub records: u32,
    /// The leader epoch in the batch header.
    pub leader_epoch: i32,
    /// The CRC in the batch header.
    pub crc: u32,
}

impl BatchState {
    /// The offset after the last record.
    pub fn end(&self) -> i64 {
        self.base_offset.saturating_add(i64::from(self.records))
    }

    /// Whether two replicas hold the same batch, judged by base offset, leader epoch and CRC.
    pub fn is_same(&self, other: &BatchState) -> bool {
        (self.base_offset, self.leader_epoch, self.crc) == (other.base_offset, other.leader_epoch, other.crc)
    }
}

/// One broker's replica of a partition.
#[derive(Clone, Debug, Default)]
pub struct ReplicaState {
    /// The replica's own view of its role.
    pub role: ReplicaRole,
    /// The highest leader epoch that the replica knows.
    pub leader_epoch: i32,
    /// Log start offset.
    pub log_start: i64,
    /// Log end offset (LEO).
    pub log_end: i64,
    /// The replica's own high watermark.
    pub high_watermark: i64,
    /// The log is fsynced below this offset.
    pub recovery_point: i64,
    /// The first offset that the log cleaner has not reached. Below it, compaction may have removed records from
    /// `batches`.
    pub cleaned: i64,
    /// The replica's most recent event.
    pub event: EventId,
    /// The ISR that the replica uses while it is the leader.
    pub isr: BrokerList,
    /// The batches known from the replica's events, in offset order.
    pub batches: Batches,
}

impl ReplicaState {
    /// Appends a batch, first dropping any batches that it overwrites.
    pub(crate) fn append(&mut self, batch: BatchState) {
        self.truncate(batch.base_offset);
        self.log_end = batch.end();
        self.batches.push(batch);
    }

    /// Drops everything from offset `to` on.
    pub(crate) fn truncate(&mut self, to: i64) {
        while self.batches.last().is_some_and(|last| last.end() > to) {
            self.batches.pop();
        }
        self.log_end = to;
        self.recovery_point = self.recovery_point.min(to);
        self.cleaned = self.cleaned.min(to);
    }

    /// The batch that holds `offset`.
    pub fn batch_at(&self, offset: i64) -> Option<&BatchState> {
        self.batches.get(self.batches.index_of(offset)).filter(|batch| batch.base_offset <= offset)
    }
}

impl ClusterState {
    fn replica_mut(&mut self, node: Name, partition: Partition) -> Option<&mut ReplicaState> {
        let id = broker_id(node)?;
        Some(self.partitions.entry(partition).or_default().replicas.entry(id).or_default())
    }

    pub(crate) fn apply_replica(&mut self, event: &Event) {
        let Some(partition) = replica_partition(&event.kind) else { return };
        if let EventKind::ReplicaStopped { deleted: true, .. } = event.kind
            && let Some(state) = self.partitions.get_mut(&partition).filter(|state| state.was_moved_off(event.node))
        {
            state.replicas.retain(|id, _| Some(*id) != broker_id(event.node));
            return;
        }
        let Some(replica) = self.replica_mut(event.node, partition) else { return };
        replica.event = event.id;
        match &event.kind {
            EventKind::LogLoaded { log_start, log_end, high_watermark, .. } => {
                replica.truncate(*log_end);
                replica.log_start = *log_start;
                replica.high_watermark = *high_watermark;
            }
            EventKind::BecameLeader { leader_epoch, isr, .. } => {
                replica.role = ReplicaRole::Leader;
                replica.leader_epoch = *leader_epoch;
                replica.isr = *isr;
            }
            EventKind::BecameFollower { leader_epoch, leader, .. } => {
                replica.role = ReplicaRole::Follower(*leader);
                replica.leader_epoch = *leader_epoch;
            }
            EventKind::ReplicaStopped { deleted, .. } => {
                replica.role = ReplicaRole::Offline;
                if *deleted {
                    *replica = ReplicaState::default();
                }
            }
            EventKind::Appended { base_offset, records, leader_epoch, crc, .. } => replica.append(BatchState {
                base_offset: *base_offset,
                records: *records,
                leader_epoch: *leader_epoch,
                crc: *crc,
            }),
            EventKind::Truncated { to, .. } => replica.truncate(*to),
            EventKind::LogStartMoved { to, .. } => replica.log_start = *to,
            EventKind::LogCleaned { upto, .. } => replica.cleaned = replica.cleaned.max(*upto),
            EventKind::Flushed { to, .. } => replica.recovery_point = *to,
            EventKind::HighWatermarkMoved { to, .. } => replica.high_watermark = *to,
            _ => {}
        }
    }
}

/// The partition of an event that a replica emitted.
fn replica_partition(kind: &EventKind) -> Option<Partition> {
    match kind {
        EventKind::LogLoaded { partition, .. }
        | EventKind::BecameLeader { partition, .. }
        | EventKind::BecameFollower { partition, .. }
        | EventKind::ReplicaStopped { partition, .. }
        | EventKind::Appended { partition, .. }
        | EventKind::Truncated { partition, .. }
        | EventKind::LogStartMoved { partition, .. }
        | EventKind::LogCleaned { partition, .. }
        | EventKind::Flushed { partition, .. }
        | EventKind::HighWatermarkMoved { partition, .. } => Some(*partition),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(base_offset: i64, records: u32) -> BatchState {
        BatchState { base_offset, records, leader_epoch: 0, crc: 0 }
    }

    #[test]
    fn truncation_drops_whole_batches_from_the_end() {
        let mut replica = ReplicaState::default();
        replica.append(batch(0, 10));
        replica.append(batch(10, 5));
        replica.truncate(10);
        assert_eq!((replica.log_end, replica.batches.len()), (10, 1));
        assert_eq!(replica.batch_at(9), Some(&batch(0, 10)));
        assert_eq!(replica.batch_at(10), None);
    }
}

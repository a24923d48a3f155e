//! Tracks the record counts and positions of Kafka's producers and consumers.

use trace::{EventId, EventKind, EventRange, Partition};

use super::Membership;
use crate::fold::{Blocked, ClusterState, Progress};
use crate::table::Table;

/// The state of one producer or consumer.
#[derive(Clone, Debug, Default)]
pub struct ClientState {
    /// Records handed to the producer.
    pub sent: u64,
    /// Records acknowledged.
    pub acked: u64,
    /// Records that were definitely not written.
    pub failed: u64,
    /// Records that may or may not have been written.
    pub unknown: u64,
    /// Records polled, repeats included.
    pub polled: u64,
    /// Records processed, repeats included.
    pub processed: u64,
    /// Deliveries from a queue with the flag `redelivered`.
    pub redelivered: u64,
    /// Counts and positions per partition, sorted.
    pub partitions: Table<Partition, ClientPartition>,
    /// The consumer's own view of its group membership.
    pub membership: Membership,
    /// The client's most recent event.
    pub event: EventId,
}

/// A client's counts and position in one partition.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClientPartition {
    /// Records acknowledged.
    pub acked: u64,
    /// Records polled, repeats included.
    pub polled: u64,
    /// The offset after the last record polled; `None` before the first.
    pub position: Option<i64>,
    /// The offset after the last record processed.
    pub processed_to: i64,
    /// The times at which records were processed.
    pub progress: Progress,
    /// The producer's pending records and outages.
    pub blocked: Blocked,
}

impl ClusterState {
    #[inline(always)]
    pub(crate) fn apply_client(&mut self, range: EventRange<'_>, partition: Partition) {
        let (event, count) = (range.first(), range.count() as u64);
        let client = self.hints.slot(&mut self.clients, event.node);
        client.event = range.last_id();
        let client_partition = self.hints.slot(&mut client.partitions, partition);
        match &event.kind {
            EventKind::RecordSent { .. } => {
                client.sent += 1;
                client_partition.blocked.on_sent(event.at);
            }
            EventKind::RecordAcked { .. } => {
                client.acked += count;
                client_partition.acked += count;
                client_partition.blocked.on_batch_acked(event.at, count);
            }
            EventKind::RecordFailed { .. } => {
                client.failed += 1;
                client_partition.blocked.on_failed(event.at);
            }
            EventKind::RecordUnknown { .. } => {
                client.unknown += 1;
                client_partition.blocked.on_failed(event.at);
            }
            EventKind::ProducerFull { .. } => {
                client
                    .partitions
                    .values_mut()
                    .for_each(|client_partition| client_partition.blocked.on_buffer_full(event.at));
            }
            EventKind::ProducerFreed { .. } => {
                client
                    .partitions
                    .values_mut()
                    .for_each(|client_partition| client_partition.blocked.on_buffer_freed(event.at));
            }
            EventKind::RecordPolled { offset, .. } => {
                client.polled += count;
                client_partition.polled += count;
                client_partition.position = Some(range.end(*offset));
            }
            EventKind::PositionReset { to, .. } => client_partition.position = Some(*to),
            EventKind::RecordProcessed { offset, .. } => {
                client.processed += count;
                client_partition.processed_to = range.end(*offset);
                client_partition.progress.advance(event.at);
            }
            _ => {}
        }
    }
}

//! Tracks the record counts and positions of Kafka's producers and consumers.

use trace::{EventId, EventKind, EventRange, Partition};

use super::Membership;
use crate::{Blocked, ClusterState, Table};

/// A producer or consumer.
#[derive(Clone, Debug, Default)]
pub struct ClientState {
    /// Records given to the producer.
    pub sent: u64,
    /// Records acknowledged.
    pub acked: u64,
    /// Records surely not written.
    pub failed: u64,
    /// Records of unknown outcome.
    pub unknown: u64,
    /// Records polled, repeats included.
    pub polled: u64,
    /// Records processed, repeats included.
    pub processed: u64,
    /// The same by partition, sorted.
    pub partitions: Table<Partition, ClientPartition>,
    /// A group's member: what it believes.
    pub membership: Membership,
    /// The last event that it told.
    pub event: EventId,
}

/// What a client did with one partition.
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
    /// A producer's records without an outcome, and for how long none was acknowledged.
    pub blocked: Blocked,
}

impl ClusterState {
    #[inline(always)]
    pub(crate) fn apply_client(&mut self, range: EventRange<'_>, partition: Partition) {
        let (event, count) = (range.first(), range.count() as u64);
        let client = self.hints.slot(&mut self.clients, event.node);
        client.event = range.last_id();
        let own = self.hints.slot(&mut client.partitions, partition);
        match &event.kind {
            EventKind::RecordSent { .. } => {
                client.sent += 1;
                own.blocked.sent(event.at);
            }
            EventKind::RecordAcked { .. } => {
                client.acked += count;
                own.acked += count;
                own.blocked.acked_together(event.at, count);
            }
            EventKind::RecordFailed { .. } => {
                client.failed += 1;
                own.blocked.given_up(event.at);
            }
            EventKind::RecordUnknown { .. } => {
                client.unknown += 1;
                own.blocked.given_up(event.at);
            }
            EventKind::ProducerFull { .. } => {
                client.partitions.values_mut().for_each(|own| own.blocked.filled(event.at));
            }
            EventKind::ProducerFreed { .. } => {
                client.partitions.values_mut().for_each(|own| own.blocked.freed(event.at));
            }
            EventKind::RecordPolled { offset, .. } => {
                client.polled += count;
                own.polled += count;
                own.position = Some(range.end(*offset));
            }
            EventKind::PositionReset { to, .. } => own.position = Some(*to),
            EventKind::RecordProcessed { offset, .. } => {
                client.processed += count;
                own.processed_to = range.end(*offset);
            }
            _ => {}
        }
    }
}

//! Identifies records, and finds the offsets at which they were stored. Brokers' events have only offsets.

use trace::{Event, EventKind, Name, Partition};

/// The number of causes between a client's event and the broker's event for the same request.
const MAX_HOPS: usize = 4;

/// Identifies a record independently of its offset.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RecordId {
    /// The client that sent the record.
    pub producer: Name,
    /// The client's own number for the record, from 0.
    pub sequence: u64,
}

impl RecordId {
    /// The record that a client's event is about, if it is about a single record.
    pub fn of(event: &Event) -> Option<RecordId> {
        match &event.kind {
            EventKind::RecordSent { sequence, .. }
            | EventKind::RecordAcked { sequence, .. }
            | EventKind::RecordFailed { sequence, .. }
            | EventKind::RecordUnknown { sequence, .. } => Some(RecordId { producer: event.node, sequence: *sequence }),
            EventKind::RecordPolled { producer, sequence, .. }
            | EventKind::RecordProcessed { producer, sequence, .. }
            | EventKind::ProcessingFailed { producer, sequence, .. }
            | EventKind::RecordAbandoned { producer, sequence, .. }
            | EventKind::ShareRecordReceived { producer, sequence, .. }
            | EventKind::ShareRecordProcessed { producer, sequence, .. } => {
                Some(RecordId { producer: *producer, sequence: *sequence })
            }
            _ => None,
        }
    }
}

impl std::fmt::Display for RecordId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "record {} of {}", self.sequence, self.producer)
    }
}

/// The position of one copy of a record. An offset may hold another record in each leader epoch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Location {
    /// The partition.
    pub partition: Partition,
    /// The offset.
    pub offset: i64,
    /// The leader epoch, or -1 if it is unknown.
    pub epoch: i32,
}

/// The record whose location an event shows. `events` has the earlier events, sorted by id.
pub fn locate(events: &[Event], event: &Event) -> Option<(RecordId, Location)> {
    let mut causes = std::iter::successors(Some(event), |effect| Some(&events[state::index_of(events, effect.cause)?]))
        .skip(1)
        .take(MAX_HOPS);
    match event.kind {
        EventKind::RecordAcked { partition, offset: offset @ 0.., .. } => {
            let epoch = causes.find_map(|cause| match cause.kind {
                EventKind::ProduceAcked { partition: of, leader_epoch, .. } if of == partition => Some(leader_epoch),
                _ => None,
            });
            Some((RecordId::of(event)?, Location { partition, offset, epoch: epoch.unwrap_or(-1) }))
        }
        EventKind::RecordPolled { partition, offset, leader_epoch: epoch, .. } => {
            Some((RecordId::of(event)?, Location { partition, offset, epoch }))
        }
        // A single-record batch straight from its client identifies the record even if it is never acknowledged.
        EventKind::Appended {
            partition, base_offset: offset, records: 1, leader_epoch: epoch, leading: true, ..
        } => {
            let sent =
                causes.find(|it| matches!(it.kind, EventKind::RecordSent { partition: of, .. } if of == partition));
            Some((RecordId::of(sent?)?, Location { partition, offset, epoch }))
        }
        _ => None,
    }
}

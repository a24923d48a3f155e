//! Follows records from their producers through the logs of the replicas to their readers, or to their loss.

mod event;
mod locations;
mod tracker;

use std::collections::BTreeMap;
use std::ops::Range;

use trace::{BrokerList, Event, EventKind, Name, NodeName, Partition};

pub use self::event::{AbortReason, LifeEvent, LifeStep, describe_outcome};
pub use self::locations::{Location, RecordId, locate};
use self::tracker::Tracker;

/// The locations and the steps of one record.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Trail {
    /// A retry may store a record twice.
    pub locations: Vec<Location>,
    /// In the order of the events.
    pub steps: Vec<LifeStep>,
    /// The brokers that have the record after the last event, each with its offset there.
    pub holders: BTreeMap<Name, i64>,
}

/// The group of each consumer that has one.
#[derive(Default)]
pub struct Readers(BTreeMap<Name, Name>);

impl Readers {
    /// Finds the groups in the consumers' own events.
    pub fn of(events: &[Event]) -> Readers {
        let membership = |event: &Event| match event.kind {
            EventKind::PartitionsAssigned { group, .. } | EventKind::ShareRecordReceived { group, .. } => {
                Some((event.node, group))
            }
            _ => None,
        };
        Readers(events.iter().filter_map(membership).collect())
    }

    /// The group of a consumer, or else the consumer itself. `None` for the final read.
    pub fn get(&self, node: Name) -> Option<Name> {
        NodeName::of(node).index()?;
        Some(self.0.get(&node).copied().unwrap_or(node))
    }
}

/// The facts about partitions that the steps of a record mention.
#[derive(Default)]
struct Partitions {
    /// The broker that last became the leader.
    leaders: BTreeMap<Partition, Name>,
    /// The ISR as each leader knows it. A deposed leader keeps its own.
    isrs: BTreeMap<(Partition, Name), BrokerList>,
    /// The leader epochs that began with an unclean election.
    unclean_epochs: Vec<(Partition, i32)>,
    /// The last high watermark of each leader, and the last committed offset of each group.
    marks: BTreeMap<(Partition, Name), i64>,
}

impl Partitions {
    /// Applies an event, and returns the offsets of its partition whose records it may affect.
    fn apply(&mut self, event: &Event) -> Range<i64> {
        const ALL: Range<i64> = 0..i64::MAX;
        let mut advance = |partition, owner, to: i64| match self.marks.insert((partition, owner), to) {
            Some(from) if from <= to => from..to,
            _ => 0..to,
        };
        match event.kind {
            EventKind::Appended { base_offset, records, .. } | EventKind::ProduceAcked { base_offset, records, .. } => {
                base_offset..base_offset.saturating_add(i64::from(records))
            }
            EventKind::HighWatermarkMoved { partition, to, leading: true, .. } => advance(partition, event.node, to),
            EventKind::OffsetCommitted { group, partition, offset, .. } => advance(partition, group, offset),
            EventKind::ShareRecordsSettled { first, last, .. } => first..last.saturating_add(1),
            EventKind::LeadershipDecided { partition, leader_epoch, unclean: true, .. } => {
                self.unclean_epochs.push((partition, leader_epoch));
                0..0
            }
            EventKind::IsrChanged { partition, isr, .. } => {
                self.isrs.insert((partition, event.node), isr);
                0..0
            }
            EventKind::BecameLeader { partition, isr, .. } => {
                self.leaders.insert(partition, event.node);
                self.isrs.insert((partition, event.node), isr);
                ALL
            }
            EventKind::PositionReset { .. }
            | EventKind::Truncated { .. }
            | EventKind::LogLoaded { .. }
            | EventKind::LogStartMoved { .. }
            | EventKind::ReplicaStopped { .. } => ALL,
            _ => 0..0,
        }
    }
}

/// The trail of each of these records. `events` must be sorted by id, and needs no frames but those of `Produce`.
pub fn follow(events: &[Event], records: &[RecordId]) -> Vec<Trail> {
    let by_id: BTreeMap<RecordId, usize> = records.iter().copied().zip(0..).collect();
    let mut trackers: Vec<Tracker> = records.iter().map(|_| Tracker::default()).collect();
    let mut by_offset: BTreeMap<(Partition, i64), Vec<usize>> = BTreeMap::new();
    for (id, location) in events.iter().filter_map(|event| locate(events, event)) {
        if let Some(&record) = by_id.get(&id)
            && trackers[record].add_location(location)
        {
            by_offset.entry((location.partition, location.offset)).or_default().push(record);
        }
    }
    let readers = Readers::of(events);
    let mut partitions = Partitions::default();
    for (index, event) in events.iter().enumerate() {
        if let Some(id) = RecordId::of(event) {
            if let Some(&record) = by_id.get(&id) {
                trackers[record].on_client_event(index, event, &readers);
            }
            continue;
        }
        let offsets = partitions.apply(event);
        if offsets.is_empty() {
            continue;
        }
        let Some(partition) = event.kind.partition() else { continue };
        for ((_, offset), records) in by_offset.range((partition, offsets.start)..(partition, offsets.end)) {
            for &record in records {
                trackers[record].on_partition_event(index, event, *offset, &partitions, &readers);
            }
        }
    }
    trackers.into_iter().map(|tracker| tracker.trail).collect()
}

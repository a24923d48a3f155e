//! Evidence that a record was removed as the scenario ordered: by a topic's deletion, by retention or by compaction.

use std::ops::Range;

use judge::{Context, TopicSpec};
use plan::FaultType;
use sorted::Map;
use trace::{Event, EventId, EventKind, FaultTarget, Name, Partition};

use crate::deletions::Deletions;
use crate::records::Record;
use crate::sparse::Table;

/// Retention may delete a record this much before it is due, in nanoseconds: clocks drift, and timestamps are rounded.
const RETENTION_TOLERANCE: u64 = 1_000_000_000;

/// Whether retention deleted a record when it was due, or too early.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Expiry {
    Due,
    Early,
}

/// A partition from one creation of its topic to the next.
#[derive(Default)]
struct Generation {
    created: EventId,
    /// Whether this generation follows a deletion that the scenario ordered.
    follows_deletion: bool,
    /// By broker: each new log start offset, with its time in nanoseconds. The offsets ascend.
    log_starts: Map<Name, Vec<(i64, u64)>>,
    /// The first offset that compaction has not reached.
    cleaned: i64,
    /// The time of the last compaction, in nanoseconds.
    cleaned_at: u64,
}

/// Deletions, retention and compaction of all partitions.
pub(super) struct Removals {
    topics: Map<Name, TopicSpec>,
    services_delete_topics: bool,
    /// The last `delete-topic` fault of each topic.
    delete_faults: Table<Name, EventId>,
    deletions: Deletions,
    /// The last `PartitionCreated` of each partition.
    creations: Table<Partition, EventId>,
    /// Oldest first; never empty.
    generations: Table<Partition, Vec<Generation>>,
    /// Each broker's last `BecameLeader` for a partition.
    leaderships: Table<(Partition, Name), EventId>,
    /// The offsets that a leader acknowledged after the deletion of its topic, of which it had not learned yet.
    stale_acks: Table<Partition, Vec<(Range<i64>, EventId)>>,
}

impl Removals {
    pub fn new(context: &Context) -> Removals {
        Removals {
            topics: context.topics.clone(),
            services_delete_topics: context.services_delete_topics,
            delete_faults: Table::default(),
            deletions: Deletions::default(),
            creations: Table::default(),
            generations: Table::default(),
            leaderships: Table::default(),
            stale_acks: Table::default(),
        }
    }

    /// Notes a `ProduceAcked` event of a broker that has led since before the topic's deletion.
    #[inline]
    pub fn on_produce_acked(&mut self, event: &Event) {
        let EventKind::ProduceAcked { partition, base_offset, records, .. } = event.kind else { return };
        if self.deletions.is_empty() {
            return;
        }
        let leads_since = self.leaderships.get(&(partition, event.node)).copied();
        if leads_since.is_some() && self.has_requested_deletion(partition.topic, leads_since) {
            let offsets = base_offset..base_offset.saturating_add(i64::from(records));
            self.stale_acks.entry(partition).or_default().push((offsets, event.id));
        }
    }

    pub fn observe(&mut self, event: &Event) {
        if let EventKind::BecameLeader { partition, .. } = event.kind {
            self.leaderships.insert((partition, event.node), event.id);
        }
        match &event.kind {
            EventKind::FaultBegan { kind, target: FaultTarget::Topic { name, .. }, .. }
                if FaultType::parse(kind.as_str()) == Some(FaultType::DeleteTopic) =>
            {
                self.delete_faults.insert(*name, event.id);
            }
            EventKind::ZnodeChanged { .. } | EventKind::TopicDeleted { .. } | EventKind::TopicIdDeleted { .. } => {
                self.deletions.observe(event);
            }
            EventKind::PartitionCreated { partition, .. } => {
                // A controller that dies may leave no event of the deletion, so the fault alone is enough here.
                let (topic, before) = (partition.topic, self.creations.insert(*partition, event.id));
                let follows_deletion =
                    self.delete_faults.get(&topic).copied() > before || self.has_requested_deletion(topic, before);
                let generation = Generation { created: event.id, follows_deletion, ..Generation::default() };
                self.generations.entry(*partition).or_default().push(generation);
            }
            // A controller that dies may also leave no event of the creation. A broker that still has the deleted topic
            // may lead it too, so a later `PartitionCreated` also starts a generation.
            EventKind::BecameLeader { partition, .. } if !self.deletions.is_in_progress(partition.topic) => {
                let latest = self.generations.get(partition).and_then(|all| all.last()).map(|it| it.created);
                if self.has_requested_deletion(partition.topic, latest) {
                    let generation = Generation { created: event.id, follows_deletion: true, ..Generation::default() };
                    self.generations.entry(*partition).or_default().push(generation);
                }
            }
            EventKind::LogStartMoved { partition, to }
            | EventKind::LogLoaded { partition, log_start: to @ 1.., .. } => {
                let starts = self.current_generation(*partition).log_starts.entry(event.node).or_default();
                if starts.last().is_none_or(|(known, _)| to > known) {
                    starts.push((*to, event.at));
                }
            }
            EventKind::LogCleaned { partition, upto, .. } => {
                let generation = self.current_generation(*partition);
                (generation.cleaned, generation.cleaned_at) = (generation.cleaned.max(*upto), event.at);
            }
            _ => {}
        }
    }

    fn current_generation(&mut self, partition: Partition) -> &mut Generation {
        let all = self.generations.entry(partition).or_insert_with(|| vec![Generation::default()]);
        all.last_mut().expect("a partition has a generation")
    }

    fn all(&self, partition: Partition) -> &[Generation] {
        self.generations.get(&partition).map_or(&[], Vec::as_slice)
    }

    /// Whether an ordered deletion of the topic is in progress, or was completed after `since`.
    fn has_requested_deletion(&self, topic: Name, since: Option<EventId>) -> bool {
        let is_requested = self.services_delete_topics || self.delete_faults.contains_key(&topic);
        is_requested && (self.deletions.is_in_progress(topic) || self.deletions.completed(topic) > since)
    }

    /// Whether the partition belongs to a topic. A direct call between services has the callee's name as its topic.
    pub fn is_topic(&self, partition: Partition) -> bool {
        self.topics.contains_key(&partition.topic) || self.generations.contains_key(&partition)
    }

    /// The index of the generation in which the record was acknowledged.
    pub fn generation(&self, partition: Partition, record: &Record) -> usize {
        self.all(partition).iter().rposition(|it| it.created < record.resolved).unwrap_or(0)
    }

    /// Whether the record was sent to a topic that the scenario deleted.
    pub fn is_deleted(&self, partition: Partition, record: &Record) -> bool {
        let mut later = self.all(partition).iter().filter(|it| it.created > record.sent);
        let latest = self.all(partition).last().map(|it| it.created);
        let is_its_ack = |(offsets, ack): &(Range<i64>, EventId)| {
            offsets.contains(&record.offset) && (record.sent..record.resolved).contains(ack)
        };
        later.any(|it| it.follows_deletion)
            || self.has_requested_deletion(partition.topic, latest)
            || self.stale_acks.get(&partition).is_some_and(|acks| acks.iter().any(is_its_ack))
    }

    /// Whether retention deleted the record, and when. The last replica that deleted it decides, since any replica may lead.
    pub fn expiry(&self, partition: Partition, record: &Record) -> Option<Expiry> {
        let retention = match self.topics.get(&partition.topic) {
            Some(topic) if !topic.expires => u64::MAX,
            topic => topic.map_or(0, |topic| topic.retention_ns),
        };
        let due = record.sent_at.saturating_add(retention.saturating_sub(RETENTION_TOLERANCE));
        let deletion = |starts: &Vec<(i64, u64)>| match record.offset {
            // With acks=0 the offset is unknown, so any deletion may have removed the record.
            ..0 => starts.last().copied(),
            offset => starts.get(starts.partition_point(|(start, _)| *start <= offset)).copied(),
        };
        let generation = self.all(partition).get(self.generation(partition, record))?;
        let deleted_at = generation.log_starts.values().filter_map(deletion).map(|(_, at)| at).max()?;
        Some(if deleted_at >= due { Expiry::Due } else { Expiry::Early })
    }

    /// Whether compaction has run in the partition's current log.
    pub fn was_compacted(&self, partition: Partition) -> bool {
        self.all(partition).last().is_some_and(|it| it.cleaned > 0)
    }

    /// Whether compaction has passed a tombstone, and has run after the tombstone's `delete.retention.ms`.
    pub fn may_remove_tombstone(&self, partition: Partition, tombstone: &Record) -> bool {
        let retention = self.topics.get(&partition.topic).map_or(0, |topic| topic.delete_retention_ns);
        let due = tombstone.sent_at.saturating_add(retention.saturating_sub(RETENTION_TOLERANCE));
        let has_passed = |it: &Generation| tombstone.offset < it.cleaned && due <= it.cleaned_at;
        self.topics.get(&partition.topic).is_none_or(|topic| topic.compacted)
            && self.all(partition).last().is_some_and(has_passed)
    }

    /// Whether the topic is compacted, and compaction has passed the record in the partition's current log.
    pub fn is_compacted(&self, partition: Partition, record: &Record) -> bool {
        let has_passed = |it: &Generation| it.created < record.resolved && record.offset.max(0) < it.cleaned;
        self.topics.get(&partition.topic).is_none_or(|topic| topic.compacted)
            && self.all(partition).last().is_some_and(has_passed)
    }
}

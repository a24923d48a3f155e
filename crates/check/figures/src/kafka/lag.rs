//! Computes consumer lag as `lag()` in a scenario's conditions does.
//!
//! The lag is the number of records below the high watermark that a group has not committed, or that a consumer without a
//! group has not processed, or that a share group has not finished.
//! Transaction markers do not count, nor do aborted records with `read_committed`.

use std::collections::{BTreeMap, BTreeSet};

use plan::Plan;
use state::ClusterState;
use trace::{Event, EventId, EventKind, Name, Partition, TransactionState};

/// Half-open offset ranges, as a map from the start to the end and the marker's event.
type Ranges = BTreeMap<i64, (i64, EventId)>;

/// A group, or a consumer node, as the plan declares it.
#[derive(Clone, Default)]
struct ReaderSpec {
    group: Option<Name>,
    topics: BTreeSet<Name>,
    is_program: bool,
    reads_committed: bool,
}

/// Computes the lag of any reader, in the state after any of the events that it has observed.
#[derive(Default)]
pub struct Lag {
    readers: BTreeMap<Name, ReaderSpec>,
    /// The offset ranges that each transactional producer has written since its last marker, by producer id.
    open: BTreeMap<i64, Vec<(Partition, i64, i64)>>,
    markers: BTreeMap<Partition, Ranges>,
    aborted: BTreeMap<Partition, Ranges>,
}

impl Lag {
    /// Starts before the first event. Without a plan, a reader's partitions are those that it has used.
    pub fn new(plan: Option<&Plan>) -> Lag {
        let mut readers: BTreeMap<Name, ReaderSpec> = BTreeMap::new();
        for (plan, consumer) in plan.into_iter().flat_map(|plan| plan.consumers.iter().map(move |it| (plan, it))) {
            let is_program = consumer.program.is_some();
            // A program's level is unknown, so aborted records are not held against it.
            let level = match consumer.share_group() {
                Some(group) => plan.group_config(group).text("share.isolation.level"),
                None => consumer.config.text("isolation.level"),
            };
            let reads_committed = is_program || level.as_deref() == Some("read_committed");
            let group = consumer.group.as_deref().map(Name::new);
            let spec = ReaderSpec { group, topics: BTreeSet::new(), is_program, reads_committed };
            let nodes = plan.group(&consumer.name).unwrap_or_default();
            for reader in nodes.iter().map(|node| Name::new(node)).chain(group) {
                let topics = consumer.topics.iter().map(|topic| Name::new(topic));
                readers.entry(reader).or_insert_with(|| spec.clone()).topics.extend(topics);
            }
        }
        Lag { readers, ..Lag::default() }
    }

    /// Notes the markers and the aborted records of the next event.
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::TransactionStored { producer_id, state: TransactionState::Ongoing, .. } => {
                self.open.entry(producer_id).or_default();
            }
            EventKind::Appended {
                leading: true, partition, base_offset, producer_id, records, sequence: 0.., ..
            } => {
                if let Some(open) = self.open.get_mut(&producer_id) {
                    open.push((partition, base_offset, base_offset.saturating_add(i64::from(records))));
                }
            }
            EventKind::TransactionMarked { partition, offset, producer_id, committed, .. } => {
                self.markers
                    .entry(partition)
                    .or_default()
                    .entry(offset)
                    .or_insert((offset.saturating_add(1), event.id));
                let ended = self.open.entry(producer_id).or_default().extract_if(.., |(of, ..)| *of == partition);
                let aborted = ended.filter(|_| !committed).map(|(_, from, to)| (from, (to, event.id)));
                self.aborted.entry(partition).or_default().extend(aborted);
            }
            _ => {}
        }
    }

    /// The lag in one partition. `reader` is a group or a consumer's node; a member stands for its group. `None` if the
    /// partition has no log, or the reader's position is not visible.
    pub fn in_partition(&self, state: &ClusterState, reader: Name, partition: Partition) -> Option<i64> {
        self.count(state, reader, self.group_of(state, reader), partition)
    }

    /// The sum over all partitions of the reader, or of its group. `None` if the lag is known in none of them.
    pub fn total(&self, state: &ClusterState, reader: Name) -> Option<i64> {
        let group = self.group_of(state, reader);
        let mut topics = self.readers.get(&group.unwrap_or(reader)).map(|it| it.topics.clone()).unwrap_or_default();
        if let Some(group) = group.and_then(|group| state.groups.get(&group)).filter(|_| topics.is_empty()) {
            let assigned = group.members.values().flat_map(|member| &member.assigned);
            topics.extend(assigned.chain(group.committed.keys()).map(|partition| partition.topic));
        } else if let Some(client) = state.clients.get(&reader).filter(|_| topics.is_empty()) {
            let read = client.partitions.iter().filter(|(_, it)| it.position.is_some());
            topics.extend(read.map(|(partition, _)| partition.topic));
        }
        let partitions = state.partitions.keys().filter(|partition| topics.contains(&partition.topic));
        partitions.filter_map(|partition| self.count(state, reader, group, *partition)).reduce(i64::saturating_add)
    }

    fn group_of(&self, state: &ClusterState, reader: Name) -> Option<Name> {
        let joined = || {
            let mut groups = state.groups.iter();
            let found =
                groups.find(|(name, group)| **name == reader || group.members.values().any(|it| it.client == reader));
            found.map(|(name, _)| *name).or_else(|| state.clients.get(&reader)?.membership.group)
        };
        self.readers.get(&reader).and_then(|spec| spec.group).or_else(joined)
    }

    fn count(&self, state: &ClusterState, reader: Name, group: Option<Name>, partition: Partition) -> Option<i64> {
        let spec = self.readers.get(&reader).or_else(|| self.readers.get(&group?));
        let share = group.and_then(|group| state.share_groups.get(&group)?.partitions.get(&partition));
        let from = match (group, share) {
            (_, Some(share)) => share.next_offset,
            (Some(group), None) => {
                state.groups.get(&group).and_then(|it| it.committed.get(&partition)).map_or(0, |it| it.offset)
            }
            (None, None) => {
                let own = state.clients.get(&reader).and_then(|client| client.partitions.get(&partition));
                let processed = own.filter(|it| it.position.is_some()).map(|it| it.processed_to);
                processed.or(spec.filter(|spec| !spec.is_program).map(|_| 0))?
            }
        };
        let log = state.partitions.get(&partition).filter(|it| !it.deleted)?;
        // Unread records remain while a partition has no leader.
        let highest = || log.replicas.values().map(|replica| replica.high_watermark).max();
        let to = log.leading_replica().map(|leader| leader.high_watermark).or_else(highest)?;
        let aborted = self.aborted.get(&partition).filter(|_| spec.is_none_or(|spec| spec.reads_committed));
        let overlapping = self.markers.get(&partition).into_iter().chain(aborted).flat_map(|ranges| {
            let ranges = ranges.range(..to).rev().take_while(|(_, (end, _))| *end > from);
            ranges.filter(|(_, (_, marker))| *marker <= state.last)
        });
        let skipped = overlapping.map(|(first, (end, _))| to.min(*end).saturating_sub(from.max(*first)).max(0));
        let unfinished = share.map_or(to.saturating_sub(from), |share| (share.ready(to) + share.unacked()) as i64);
        Some(skipped.fold(unfinished, i64::saturating_sub).max(0))
    }
}

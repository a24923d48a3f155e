//! Loads a partition's groups when this broker becomes its leader, and unloads them when it resigns.

use std::rc::Rc;
use std::time::Duration;

use host::Time;
use sorted::Map;
use trace::{EventId, EventKind, Name, Partition};
use wire::batch::{Batch, EndTransactionMarker, MarkerKind, Record, records};
use wire::codec::Malformed;

use super::classic::Group;
use super::consumer::loading::LoadedConsumerGroups;
use super::context::GroupContext;
use super::coordinator::{GroupCoordinator, Shard};
use super::offsets::{CommittedOffset, StagedOffset};
use super::records::{GroupValue, Key, OffsetValue};
use super::runtime::{perform_effects, resume_consumer_group};
use super::timers::{run_group_timers, run_offset_expiration};
use crate::Flaw;
use crate::coordinator::internal_topic;
use crate::coordinator::share_groups::{self, group::ShareGroup};
use crate::partitions::replica::Replica;
use crate::util::{OFFSETS_TOPIC, is_legal_topic};

/// The state replayed so far from a partition of `__consumer_offsets`.
#[derive(Default)]
struct LoadedState {
    groups: Map<String, GroupValue>,
    consumer_groups: LoadedConsumerGroups,
    share_groups: Map<String, ShareGroup>,
    offsets: Map<(String, Partition), CommittedOffset>,
    /// Offsets committed within open transactions, by producer.
    staged: Map<i64, Map<(String, Partition), CommittedOffset>>,
}

impl LoadedState {
    fn replay_batch(&mut self, batch: &Batch) {
        let header = &batch.header;
        let found = records(&batch.bytes).unwrap_or_default();
        if header.is_control() {
            let marker = found.first().and_then(|record| EndTransactionMarker::from_record(record).ok().flatten());
            let Some((staged, marker)) = self.staged.remove(&header.producer_id).zip(marker) else { return };
            if marker.kind == MarkerKind::Commit {
                self.offsets.extend(staged);
            }
            return;
        }
        self.consumer_groups.replay(&found);
        share_groups::records::replay_all(&mut self.share_groups, &found);
        // Transactional batches contain only offsets.
        let before = header.is_transactional().then(|| std::mem::take(&mut self.offsets));
        for record in found {
            // Skips unreadable records, as Kafka does.
            let _ = self.apply(record);
        }
        if let Some(before) = before {
            let staged = std::mem::replace(&mut self.offsets, before);
            self.staged.entry(header.producer_id).or_default().extend(staged);
        }
    }

    fn apply(&mut self, record: Record) -> Result<(), Malformed> {
        let Some(key) = record.key.map(Key::decode).transpose()?.flatten() else { return Ok(()) };
        match (key, record.value) {
            (Key::Group { group }, None) => {
                self.groups.remove(&group);
            }
            (Key::Group { group }, Some(value)) => {
                self.groups.insert(group, GroupValue::decode(value)?);
            }
            (Key::Offset { topic, .. }, _) if !is_legal_topic(&topic) => {}
            (Key::Offset { group, topic, partition }, value) => {
                let key = (group, Partition::new(&topic, partition));
                match value {
                    None => self.offsets.remove(&key),
                    Some(value) => {
                        let value = OffsetValue::decode(value)?;
                        self.offsets.insert(key, CommittedOffset { value, at: record.offset })
                    }
                };
            }
        }
        Ok(())
    }

    fn into_groups(self, now: Time) -> Map<String, Group> {
        let restore = |(name, value): (String, GroupValue)| {
            let group = Group::restore(&name, value, now);
            (name, group)
        };
        let mut groups: Map<String, Group> = self.groups.into_iter().map(restore).collect();
        for ((name, partition), committed) in self.offsets {
            let group = groups.entry(name).or_insert_with_key(|name| Group::new(name));
            group.offsets.put(partition, committed);
        }
        for (producer, staged) in self.staged {
            for ((name, partition), committed) in staged {
                let group = groups.entry(name).or_insert_with_key(|name| Group::new(name));
                // The log does not record which member committed.
                let staged = StagedOffset { committed, member: Name::new(""), generation: -1 };
                group.offsets.begin_transaction(producer);
                group.offsets.stage(producer, partition, staged);
            }
        }
        groups
    }
}

/// Starts loading a partition of `__consumer_offsets` that this broker now leads.
pub fn on_election(groups: &Rc<GroupCoordinator>, replica: &Rc<Replica>, cause: EventId) {
    let (index, leader_epoch) = (replica.partition.index, replica.leader_epoch());
    let previous_epoch = groups.shards.borrow().get(&index).map(|shard| shard.leader_epoch);
    match previous_epoch {
        // This broker also led the previous epoch, so its state is still current.
        Some(before) if leader_epoch <= before + 1 => {
            groups.shards.borrow_mut().get_mut(&index).expect("the shard was just found").leader_epoch = leader_epoch;
            return;
        }
        // Other brokers led in between without this broker noticing.
        Some(_) => on_resignation(groups, index, leader_epoch, cause),
        None => {}
    }
    let mut shards = groups.shards.borrow_mut();
    let load = groups.next_load();
    // Starts the timers only when the broker first becomes a coordinator.
    if load == 1 {
        groups.local.host.spawn("group-timers", run_group_timers(groups.clone()));
        groups.local.host.spawn("offset-expiration", run_offset_expiration(groups.clone()));
    }
    let shard = Shard {
        leader_epoch,
        load,
        loaded: false,
        groups: Map::new(),
        writes: Map::new(),
        has_unapplied_commit: false,
    };
    shards.insert(index, shard);
    groups.local.host.spawn("group-load", run_load(groups.clone(), replica.clone(), load, cause));
}

/// Unloads a partition of `__consumer_offsets` that this broker no longer leads, and fails its waiting requests.
pub fn on_resignation(groups: &Rc<GroupCoordinator>, index: i32, leader_epoch: i32, cause: EventId) {
    let Some(shard) = groups.shards.borrow_mut().remove(&index) else { return };
    groups.share_groups.unload(index);
    if !shard.loaded {
        return;
    }
    let partition = Partition::new(OFFSETS_TOPIC, index);
    let unloaded = groups.local.host.emit(cause, EventKind::CoordinatorUnloaded { partition, leader_epoch });
    let mut leftover_offsets = Vec::new();
    for (name, mut group) in shard.groups {
        let mut context = GroupContext::new(&groups.config, groups.local.host.now(), groups.local.host.wall());
        group.unload(&mut context);
        perform_effects(groups, index, shard.load, &name, context.effects, unloaded);
        let offsets = group.offsets.all().iter();
        leftover_offsets.extend(offsets.map(|(partition, committed)| (name.clone(), *partition, committed.clone())));
    }
    if groups.local.flaws.is_on(Flaw::LoadStaleCache) {
        groups.stale_offsets.borrow_mut().insert(index, leftover_offsets);
    }
}

async fn run_load(groups: Rc<GroupCoordinator>, replica: Rc<Replica>, load: u64, cause: EventId) {
    let host = &groups.local.host;
    host.buggify_delay("broker/coordinator-loads-late", Duration::from_secs(2), cause).await;
    let Some(mut state) = read(&groups, &replica, load, cause).await else { return };
    let index = replica.partition.index;
    let consumer_groups = std::mem::take(&mut state.consumer_groups).into_groups(&groups);
    let share_groups = std::mem::take(&mut state.share_groups);
    let mut restored = state.into_groups(host.now());
    for (name, consumer) in &consumer_groups {
        restored
            .entry(name.clone())
            .or_insert_with_key(|name| Group::new(name))
            .become_consumer_group(consumer.clone());
    }
    for (name, partition, committed) in groups.stale_offsets.borrow_mut().remove(&index).unwrap_or_default() {
        let group = restored.entry(name).or_insert_with_key(|name| Group::new(name));
        group.offsets.remove(partition);
        group.offsets.put(partition, committed);
    }
    let leader_epoch = replica.leader_epoch();
    let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    let loaded = EventKind::CoordinatorLoaded {
        partition: replica.partition,
        leader_epoch,
        groups: count(restored.len()),
        offsets: count(restored.values().map(|group| group.offsets.all().len()).sum()),
    };
    let loaded = host.emit(cause, loaded);
    for group in restored.values_mut() {
        let announcement = group.consumer.iter().flat_map(|it| it.announcement());
        group.last_event = announcement.chain([group.state_event()]).fold(loaded, |cause, kind| host.emit(cause, kind));
    }
    if let Some(shard) = groups.shards.borrow_mut().get_mut(&index) {
        (shard.groups, shard.loaded) = (restored, true);
        groups.check_loaded_offsets(replica.partition, shard);
    }
    consumer_groups.into_iter().for_each(|(name, group)| resume_consumer_group(&groups, index, &name, group, loaded));
    groups.share_groups.on_loaded(&groups.partitions, &replica, share_groups, loaded);
    groups.deadline_moved.notify_one();
}

/// Replays a whole partition. `None` if the load is obsolete or the disk failed.
async fn read(groups: &Rc<GroupCoordinator>, replica: &Rc<Replica>, load: u64, cause: EventId) -> Option<LoadedState> {
    let is_current = || groups.load_of(replica.partition.index) == Some(load);
    let max_bytes = usize::try_from(groups.local.settings.offsets_load_buffer_size).unwrap_or(usize::MAX);
    let mut state = LoadedState::default();
    let read = internal_topic::read(&groups.partitions, replica, max_bytes, cause, is_current, |batch| {
        state.replay_batch(&batch)
    });
    read.await.then_some(state)
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use trace::GroupState;

    fn record(offset: i64, key: &Key, value: Option<Bytes>) -> Record {
        Record { offset, timestamp: 0, key: Some(key.encode()), value, headers: Vec::new() }
    }

    #[test]
    fn loading_keeps_the_last_record_of_each_key() {
        let group = |group: &str| Key::Group { group: group.to_owned() };
        let offset = |topic: &str| Key::Offset { group: "mail".to_owned(), topic: topic.to_owned(), partition: 0 };
        let value = |offset| {
            let (leader_epoch, metadata, commit_timestamp, expire_timestamp) = (-1, String::new(), 0, None);
            Some(OffsetValue { offset, leader_epoch, metadata, commit_timestamp, expire_timestamp }.encode())
        };
        let generation = |generation| Some(GroupValue { generation, ..GroupValue::default() }.encode());
        let mut contents = LoadedState::default();
        for (at, (key, value)) in [
            (offset("orders"), value(5)),
            (group("mail"), generation(1)),
            (group("gone"), generation(7)),
            (offset("orders"), value(9)),
            (offset("bills"), value(1)),
            (group("mail"), generation(2)),
            (group("gone"), None),
            (offset("bills"), None),
            (offset("no topic"), value(1)),
        ]
        .into_iter()
        .enumerate()
        {
            contents.apply(record(at as i64, &key, value)).unwrap();
        }
        let groups = contents.into_groups(Time::ZERO);
        assert_eq!(groups.keys().collect::<Vec<_>>(), ["mail"]);
        let mail = &groups["mail"];
        assert_eq!((mail.generation(), mail.state()), (2, GroupState::Empty));
        let offsets: Vec<(Partition, i64, i64)> =
            mail.offsets.all().iter().map(|(partition, it)| (*partition, it.value.offset, it.at)).collect();
        assert_eq!(offsets, [(Partition::new("orders", 0), 9, 3)]);
    }
}

//! Loads, reads and writes the share state in the partitions of `__share_group_state` that this broker leads.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use sorted::Map;
use trace::{EventId, EventKind, Name, Partition};
use wire::kafka::ErrorCode;

use super::records;
use super::state::{PartitionState, SharePartitionKey, StateUpdate, StoredState, UNSET_OFFSET};
use crate::config::milliseconds;
use crate::coordinator::history::ShardHistory;
use crate::coordinator::internal_topic::{self, partition_count, partition_for};
use crate::coordinator::replicated::{Change, ReplicatedMap};
use crate::metadata::view::MetadataView;
use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;
use crate::util::SHARE_STATE_TOPIC;

/// The time between two prunings of a partition (`share.coordinator.state.topic.prune.interval.ms`).
const PRUNE_INTERVAL: Duration = Duration::from_secs(300);

type States = ReplicatedMap<SharePartitionKey, StoredState>;

/// A partition of `__share_group_state` that this broker leads.
struct Shard {
    leader_epoch: i32,
    /// `None` while the partition is being loaded.
    states: Option<Rc<States>>,
}

/// The partition of `__share_group_state` that a coordinator key belongs to.
pub fn state_partition(view: &MetadataView, coordinator_key: &str) -> Partition {
    let configured = || i32::try_from(view.settings().share_coordinator_state_topic_num_partitions).unwrap_or(i32::MAX);
    let count = partition_count(view, SHARE_STATE_TOPIC).unwrap_or_else(configured);
    Partition::new(SHARE_STATE_TOPIC, partition_for(coordinator_key, count))
}

/// A broker's share coordinator. Its operations advance `cause` to their last event.
pub struct ShareCoordinator {
    partitions: Rc<Partitions>,
    shards: RefCell<Map<i32, Shard>>,
}

impl ShareCoordinator {
    pub fn new(partitions: Rc<Partitions>) -> ShareCoordinator {
        ShareCoordinator { partitions, shards: RefCell::default() }
    }

    /// Starts loading a partition that this broker now leads.
    pub fn on_election(self: &Rc<Self>, replica: &Rc<Replica>, cause: EventId) {
        let (index, leader_epoch) = (replica.partition.index, replica.leader_epoch());
        self.on_resignation(index);
        self.shards.borrow_mut().insert(index, Shard { leader_epoch, states: None });
        self.partitions.local.host.spawn("share-state", self.clone().run_shard(replica.clone(), leader_epoch, cause));
    }

    /// Unloads a partition that this broker no longer leads.
    pub fn on_resignation(&self, index: i32) {
        if let Some(states) = self.shards.borrow_mut().remove(&index).and_then(|shard| shard.states) {
            states.unload();
        }
    }

    /// Loads a partition, and then prunes it for as long as this broker leads it.
    async fn run_shard(self: Rc<Self>, replica: Rc<Replica>, leader_epoch: i32, cause: EventId) {
        let (index, settings) = (replica.partition.index, &self.partitions.local.settings);
        let is_current = || self.shards.borrow().get(&index).is_some_and(|shard| shard.leader_epoch == leader_epoch);
        let max_bytes = usize::try_from(settings.share_coordinator_load_buffer_size).unwrap_or(usize::MAX);
        let mut states = Map::new();
        let read = internal_topic::read(&self.partitions, &replica, max_bytes, cause, is_current, |batch| {
            for record in wire::batch::records(&batch.bytes).unwrap_or_default() {
                // Skips unreadable records, as the other coordinators do.
                let _ = records::replay(&mut states, record.key.unwrap_or_default(), record.value);
            }
        });
        if !read.await {
            return;
        }
        if let Some(history) = ShardHistory::at_log_end(&self.partitions, replica.partition) {
            history.check_load((), &states);
        }
        let timeout = milliseconds(settings.share_coordinator_write_timeout_ms);
        let states = Rc::new(States::new(self.partitions.clone(), replica.clone(), timeout, states));
        self.shards.borrow_mut().insert(index, Shard { leader_epoch, states: Some(states.clone()) });
        let mut pruned_end = replica.log_start();
        let host = &self.partitions.local.host;
        let seconds = host.buggify_threshold("thresholds/share-state-pruning", PRUNE_INTERVAL.as_secs(), 2..16, cause);
        loop {
            host.boot_clock().sleep(Duration::from_secs(seconds)).await;
            if !is_current() {
                return;
            }
            if replica.log_end() > pruned_end {
                pruned_end = self.prune(&states, &replica, cause).await.unwrap_or(pruned_end);
            }
        }
    }

    /// Writes a snapshot of each state, or a tombstone if its topic is deleted, and deletes the records before them.
    /// Returns the offset after the snapshots.
    async fn prune(&self, states: &States, replica: &Replica, mut cause: EventId) -> Result<i64, ErrorCode> {
        let first_kept = replica.high_watermark();
        let keys = states.keys().await;
        let count = keys.len() as i64;
        for key in keys {
            let rewrite = |entry: &mut Option<StoredState>, change: &mut Change| {
                if self.find_partition(&key).is_err() {
                    change.records.extend(entry.take().map(|_| records::tombstone(&key)));
                } else if let Some(stored) = entry {
                    self.snapshot(&key, stored, change);
                }
                Ok(())
            };
            states.append(&key, &mut cause, rewrite).await?;
        }
        states.replicate(&mut cause).await?;
        self.partitions.delete_records(replica, first_kept, cause).map(|start| start + count)
    }

    fn states_of(&self, key: &SharePartitionKey) -> Result<Rc<States>, ErrorCode> {
        if key.partition < 0 || key.group.is_empty() || key.group.len() > i16::MAX as usize {
            return Err(ErrorCode::InvalidRequest);
        }
        let index = state_partition(&self.partitions.view, &key.coordinator_key()).index;
        let shards = self.shards.borrow();
        shards.get(&index).ok_or(ErrorCode::NotCoordinator)?.states.clone().ok_or(ErrorCode::CoordinatorLoadInProgress)
    }

    fn find_partition(&self, key: &SharePartitionKey) -> Result<Partition, ErrorCode> {
        let cache = self.partitions.view.cache();
        let topic = cache.topic_by_id(key.topic_id).filter(|topic| topic.partitions.contains_key(&key.partition));
        Ok(Partition { topic: topic.ok_or(ErrorCode::UnknownTopicOrPartition)?.name, index: key.partition })
    }

    /// Runs an operation that returns the new state, and emits its event once the change is replicated.
    async fn store(
        &self,
        key: &SharePartitionKey,
        cause: &mut EventId,
        operation: impl FnOnce(&mut Option<StoredState>, &mut Change) -> Result<(), ErrorCode>,
    ) -> Result<(), ErrorCode> {
        let (states, partition) = (self.states_of(key)?, self.find_partition(key)?);
        let store = states.update(key, cause, |entry, change| {
            operation(entry, change)?;
            change.replicated_event = entry.as_ref().map(|StoredState { state, .. }| EventKind::ShareStateStored {
                group: Name::bounded(&key.group),
                partition,
                start_offset: state.start_offset,
                state_epoch: state.state_epoch,
            });
            Ok(())
        });
        store.await?;
        if let Some(history) = ShardHistory::at_log_end(&self.partitions, states.partition())
            && !states.is_appending()
        {
            history.record((), &*states.entries());
        }
        Ok(())
    }

    /// Creates the state, or resets it to a start offset.
    ///
    /// # Errors
    /// `FENCED_STATE_EPOCH`, `UNKNOWN_TOPIC_OR_PARTITION`, or an error of the coordinator.
    pub async fn initialize(
        &self,
        key: &SharePartitionKey,
        state_epoch: i32,
        start_offset: i64,
        cause: &mut EventId,
    ) -> Result<(), ErrorCode> {
        let created = self.partitions.local.host.wall();
        let initialize = |entry: &mut Option<StoredState>, change: &mut Change| {
            if let Some(stored) = entry {
                // A repeated request must not undo the progress since the first.
                if start_offset == UNSET_OFFSET || state_epoch == stored.state.state_epoch {
                    return Ok(());
                }
                stored.check_epochs(-1, state_epoch)?;
            }
            let snapshot_epoch = entry.as_ref().map_or(0, |stored| stored.snapshot_epoch.wrapping_add(1));
            let leader_epoch = entry.as_ref().map_or(-1, |stored| stored.leader_epoch);
            let state = PartitionState { state_epoch, start_offset, batches: Vec::new() };
            let stored = entry.insert(StoredState { state, leader_epoch, snapshot_epoch, updates: 0, created });
            change.records.push(records::snapshot(key, stored, created));
            Ok(())
        };
        self.store(key, cause, initialize).await
    }

    /// Reads the state for a partition's leader. A new leader epoch is stored, which fences the previous leader.
    ///
    /// # Errors
    /// As [`ShareCoordinator::write`].
    pub async fn read(
        &self,
        key: &SharePartitionKey,
        leader_epoch: i32,
        cause: &mut EventId,
    ) -> Result<PartitionState, ErrorCode> {
        let states = self.states_of(key)?;
        self.find_partition(key)?;
        let read = states.update(key, cause, |entry, change| {
            let stored = entry.as_mut().ok_or(ErrorCode::InvalidRequest)?;
            stored.check_epochs(leader_epoch, -1)?;
            if leader_epoch > stored.leader_epoch {
                let update =
                    StateUpdate { state_epoch: -1, leader_epoch, start_offset: UNSET_OFFSET, batches: Vec::new() };
                self.apply(key, stored, &update, change);
            }
            Ok(stored.state.clone())
        });
        read.await
    }

    /// Merges an update into the state.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if the state is not initialised, `FENCED_LEADER_EPOCH`, `FENCED_STATE_EPOCH`,
    /// `UNKNOWN_TOPIC_OR_PARTITION`, or an error of the coordinator.
    pub async fn write(
        &self,
        key: &SharePartitionKey,
        update: &StateUpdate,
        cause: &mut EventId,
    ) -> Result<(), ErrorCode> {
        let write = |entry: &mut Option<StoredState>, change: &mut Change| {
            let stored = entry.as_mut().ok_or(ErrorCode::InvalidRequest)?;
            stored.check_epochs(update.leader_epoch, update.state_epoch)?;
            self.apply(key, stored, update, change);
            Ok(())
        };
        self.store(key, cause, write).await
    }

    fn apply(&self, key: &SharePartitionKey, stored: &mut StoredState, update: &StateUpdate, change: &mut Change) {
        stored.apply(update);
        if stored.updates > self.partitions.local.settings.share_coordinator_snapshot_update_records_per_snapshot {
            self.snapshot(key, stored, change);
        } else {
            change.records.push(records::update(key, stored, &update.batches));
        }
    }

    fn snapshot(&self, key: &SharePartitionKey, stored: &mut StoredState, change: &mut Change) {
        (stored.snapshot_epoch, stored.updates) = (stored.snapshot_epoch.wrapping_add(1), 0);
        change.records.push(records::snapshot(key, stored, self.partitions.local.host.wall()));
    }

    /// Reads the state without fencing anyone; `None` if it is not initialised.
    ///
    /// # Errors
    /// An error of the coordinator.
    pub async fn summary(
        &self,
        key: &SharePartitionKey,
        cause: &mut EventId,
    ) -> Result<Option<StoredState>, ErrorCode> {
        self.states_of(key)?.update(key, cause, |entry, _| Ok(entry.clone())).await
    }

    /// Deletes the state, if it exists.
    ///
    /// # Errors
    /// An error of the coordinator.
    pub async fn delete(&self, key: &SharePartitionKey, cause: &mut EventId) -> Result<(), ErrorCode> {
        let delete = |entry: &mut Option<StoredState>, change: &mut Change| {
            change.records.extend(entry.take().map(|_| records::tombstone(key)));
            Ok(())
        };
        self.states_of(key)?.update(key, cause, delete).await
    }
}

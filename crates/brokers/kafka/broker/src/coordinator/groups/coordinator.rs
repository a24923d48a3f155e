//! Holds the groups that this broker coordinates, by partition of `__consumer_offsets`.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use host::{Notify, Time};
use sorted::Map;
use tokio::sync::oneshot;
use trace::{EventId, Partition};
use wire::kafka::ErrorCode;

use super::classic::Group;
use super::consumer::config::ConsumerConfig;
use super::consumer::pending::WriteState;
use super::context::{GroupConfig, JoinGroupResult, RequestId, SyncGroupResult};
use super::offsets::CommittedOffset;
use crate::coordinator::internal_topic::partition_for;
use crate::coordinator::share_groups::registry::ShareGroups;
use crate::local::LocalNode;
use crate::partitions::table::Partitions;
use crate::util::OFFSETS_TOPIC;

/// The groups of one partition of `__consumer_offsets`.
pub(super) struct Shard {
    /// The partition's current leader epoch.
    pub leader_epoch: i32,
    /// Identifies the load that fills this shard. An older load that is still running is ignored.
    pub load: u64,
    /// Whether loading has finished.
    pub loaded: bool,
    pub groups: Map<String, Group>,
    /// The writes of the consumer groups, by group id.
    pub writes: Map<String, Rc<RefCell<WriteState>>>,
    /// Whether a commit since the load has failed or was transactional.
    pub has_unapplied_commit: bool,
}

/// A committed offset with its group and partition.
type StaleOffset = (String, Partition, CommittedOffset);

/// The waiting requests by request id.
pub(super) type PendingResponses<T> = RefCell<Map<RequestId, oneshot::Sender<(T, EventId)>>>;

/// A broker's group coordinator.
pub struct GroupCoordinator {
    pub local: Rc<LocalNode>,
    /// The broker's replicas, including those of `__consumer_offsets`.
    pub partitions: Rc<Partitions>,
    pub share_groups: ShareGroups,
    pub(super) config: GroupConfig,
    /// How many partitions `__consumer_offsets` has.
    partition_count: Cell<i32>,
    pub(super) shards: RefCell<Map<i32, Shard>>,
    /// Offsets left over from an unloaded partition. Empty unless the flaw `LoadStaleCache` is on.
    pub(super) stale_offsets: RefCell<Map<i32, Vec<StaleOffset>>>,
    pub(super) pending_joins: PendingResponses<JoinGroupResult>,
    pub(super) pending_syncs: PendingResponses<SyncGroupResult>,
    last_request_id: Cell<RequestId>,
    last_load_id: Cell<u64>,
    /// Notified when a group's deadline is earlier than `next_deadline`.
    pub(super) deadline_moved: Notify,
    pub(super) next_deadline: Cell<Time>,
}

impl GroupCoordinator {
    pub fn new(partitions: Rc<Partitions>) -> GroupCoordinator {
        let local = partitions.local.clone();
        GroupCoordinator {
            config: GroupConfig::new(&local.settings, local.flaws),
            partition_count: Cell::new(i32::try_from(local.settings.offsets_topic_num_partitions).unwrap_or(i32::MAX)),
            local,
            partitions,
            share_groups: ShareGroups::default(),
            shards: RefCell::default(),
            stale_offsets: RefCell::default(),
            pending_joins: PendingResponses::default(),
            pending_syncs: PendingResponses::default(),
            last_request_id: Cell::new(0),
            last_load_id: Cell::new(0),
            deadline_moved: Notify::new(),
            next_deadline: Cell::new(Time::NEVER),
        }
    }

    /// Fixes the partition count of `__consumer_offsets`, so that a changed `offsets.topic.num.partitions` does not
    /// move groups.
    pub fn set_partition_count(&self, partitions: i32) {
        self.partition_count.set(partitions);
    }

    /// The partition of `__consumer_offsets` that a group belongs to.
    pub fn partition_for(&self, group: &str) -> Partition {
        Partition::new(OFFSETS_TOPIC, partition_for(group, self.partition_count.get()))
    }

    /// The index of the group's partition, if this broker coordinates it.
    ///
    /// # Errors
    /// `NOT_COORDINATOR`, `COORDINATOR_LOAD_IN_PROGRESS`.
    pub fn shard_of(&self, group: &str) -> Result<i32, ErrorCode> {
        let index = partition_for(group, self.partition_count.get());
        match self.shards.borrow().get(&index) {
            None => Err(ErrorCode::NotCoordinator),
            Some(shard) if !shard.loaded => Err(ErrorCode::CoordinatorLoadInProgress),
            Some(_) => Ok(index),
        }
    }

    /// The settings that apply to a consumer group.
    pub fn consumer_config(&self, group: &str) -> ConsumerConfig {
        ConsumerConfig::new(&self.local.settings, self.partitions.view.group_settings(group))
    }

    /// Whether a share group has this id.
    pub fn is_share_group(&self, group: &str) -> bool {
        let shard = self.share_groups.shard(partition_for(group, self.partition_count.get()));
        shard.is_some_and(|shard| shard.groups.entries().contains_key(group))
    }

    /// Whether a partition is being loaded.
    pub fn is_loading(&self) -> bool {
        self.shards.borrow().values().any(|shard| !shard.loaded)
    }

    /// Calls `read` with the group, or with `None` if it does not exist.
    ///
    /// # Errors
    /// As [`GroupCoordinator::shard_of`].
    pub fn with_group<T>(&self, group: &str, read: impl FnOnce(Option<&Group>) -> T) -> Result<T, ErrorCode> {
        let index = self.shard_of(group)?;
        let shards = self.shards.borrow();
        Ok(read(shards.get(&index).and_then(|shard| shard.groups.get(group))))
    }

    /// Calls `read` for each group of the loaded partitions.
    pub fn map_groups<T>(&self, mut read: impl FnMut(&str, &Group) -> T) -> Vec<T> {
        let shards = self.shards.borrow();
        let loaded = shards.values().filter(|shard| shard.loaded);
        loaded.flat_map(|shard| &shard.groups).map(|(name, group)| read(name, group)).collect()
    }

    pub(super) fn next_load(&self) -> u64 {
        self.last_load_id.set(self.last_load_id.get() + 1);
        self.last_load_id.get()
    }

    /// The id of a partition's current load. `None` if this broker does not coordinate the partition.
    pub fn load_of(&self, index: i32) -> Option<u64> {
        self.shards.borrow().get(&index).map(|shard| shard.load)
    }

    /// Creates a group unless it exists.
    pub fn create_if_absent(&self, index: i32, name: &str) {
        if let Some(shard) = self.shards.borrow_mut().get_mut(&index)
            && !shard.groups.contains_key(name)
        {
            shard.groups.insert(name.to_owned(), Group::new(name));
        }
    }

    /// Returns a request id that has not been used before.
    pub fn next_request_id(&self) -> RequestId {
        self.last_request_id.set(self.last_request_id.get() + 1);
        self.last_request_id.get()
    }
}

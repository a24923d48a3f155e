//! The groups that this broker coordinates, by partition of `__consumer_offsets`.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use host::{Notify, Time};
use sorted::Map;
use tokio::sync::oneshot;
use trace::{EventId, Partition};
use wire::kafka::ErrorCode;

use super::classic::Group;
use super::offsets::Committed;
use super::turn::{JoinAnswer, Rules, SyncAnswer, Ticket};
use crate::coordinator::internal_topic::partition_for;
use crate::local::LocalNode;
use crate::partitions::table::Partitions;
use crate::util::OFFSETS_TOPIC;

/// The groups of one partition of `__consumer_offsets`.
pub(super) struct Shard {
    /// The leader epoch that is obeyed.
    pub leader_epoch: i32,
    /// Which load fills it: an older one that still runs is of no interest.
    pub load: u64,
    /// Whether everything has been read.
    pub loaded: bool,
    pub groups: Map<String, Group>,
}

/// A committed offset and whose it is.
type Left = (String, Partition, Committed);

/// Who waits for an answer, by ticket.
pub(super) type Waiting<T> = RefCell<Map<Ticket, oneshot::Sender<(T, EventId)>>>;

/// A broker's group coordinator.
pub struct Groups {
    /// The broker.
    pub local: Rc<LocalNode>,
    /// Its replicas, those of `__consumer_offsets` among them.
    pub partitions: Rc<Partitions>,
    pub(super) rules: Rules,
    /// How many partitions `__consumer_offsets` has.
    count: Cell<i32>,
    pub(super) shards: RefCell<Map<i32, Shard>>,
    /// Offsets that an earlier coordinatorship left behind: none, except with a flaw.
    pub(super) stale: RefCell<Map<i32, Vec<Left>>>,
    pub(super) joining: Waiting<JoinAnswer>,
    pub(super) syncing: Waiting<SyncAnswer>,
    tickets: Cell<Ticket>,
    loads: Cell<u64>,
    /// Notified when a group is due before the time that the timer waits for.
    pub(super) earlier: Notify,
    pub(super) next_due: Cell<Time>,
}

impl Groups {
    /// It coordinates nothing yet.
    pub fn new(partitions: Rc<Partitions>) -> Groups {
        let local = partitions.local.clone();
        Groups {
            rules: Rules::new(&local.settings, local.flaws),
            count: Cell::new(i32::try_from(local.settings.offsets_topic_num_partitions).unwrap_or(i32::MAX)),
            local,
            partitions,
            shards: RefCell::default(),
            stale: RefCell::default(),
            joining: Waiting::default(),
            syncing: Waiting::default(),
            tickets: Cell::new(0),
            loads: Cell::new(0),
            earlier: Notify::new(),
            next_due: Cell::new(Time::NEVER),
        }
    }

    /// `__consumer_offsets` exists and has so many partitions: what `offsets.topic.num.partitions` says now does not move groups.
    pub fn found_partitions(&self, partitions: i32) {
        self.count.set(partitions);
    }

    /// The partition of `__consumer_offsets` that a group belongs to.
    pub fn partition_for(&self, group: &str) -> Partition {
        Partition::new(OFFSETS_TOPIC, partition_for(group, self.count.get()))
    }

    /// The index of that partition, if this broker coordinates it.
    ///
    /// # Errors
    /// `NOT_COORDINATOR`, `COORDINATOR_LOAD_IN_PROGRESS`.
    pub fn shard_of(&self, group: &str) -> Result<i32, ErrorCode> {
        let index = partition_for(group, self.count.get());
        match self.shards.borrow().get(&index) {
            None => Err(ErrorCode::NotCoordinator),
            Some(shard) if !shard.loaded => Err(ErrorCode::CoordinatorLoadInProgress),
            Some(_) => Ok(index),
        }
    }

    /// Whether a partition is being loaded.
    pub fn is_loading(&self) -> bool {
        self.shards.borrow().values().any(|shard| !shard.loaded)
    }

    /// Looks at a group.
    ///
    /// # Errors
    /// As [`Groups::shard_of`].
    pub fn look<T>(&self, group: &str, at: impl FnOnce(Option<&Group>) -> T) -> Result<T, ErrorCode> {
        let index = self.shard_of(group)?;
        let shards = self.shards.borrow();
        Ok(at(shards.get(&index).and_then(|shard| shard.groups.get(group))))
    }

    /// Looks at all groups of loaded partitions.
    pub fn look_at_all<T>(&self, mut at: impl FnMut(&str, &Group) -> T) -> Vec<T> {
        let shards = self.shards.borrow();
        let loaded = shards.values().filter(|shard| shard.loaded);
        loaded.flat_map(|shard| &shard.groups).map(|(name, group)| at(name, group)).collect()
    }

    pub(super) fn next_load(&self) -> u64 {
        self.loads.set(self.loads.get() + 1);
        self.loads.get()
    }

    /// Which load filled a partition; none if this broker does not coordinate it.
    pub fn load_of(&self, index: i32) -> Option<u64> {
        self.shards.borrow().get(&index).map(|shard| shard.load)
    }

    /// Creates a group unless there is one.
    pub fn ensure(&self, index: i32, name: &str) {
        if let Some(shard) = self.shards.borrow_mut().get_mut(&index)
            && !shard.groups.contains_key(name)
        {
            shard.groups.insert(name.to_owned(), Group::new(name));
        }
    }

    /// A number for something that waits, never given twice.
    pub fn ticket(&self) -> Ticket {
        self.tickets.set(self.tickets.get() + 1);
        self.tickets.get()
    }
}

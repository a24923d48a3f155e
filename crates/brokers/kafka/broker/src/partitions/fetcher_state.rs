//! The state of one replica fetcher: each partition's stage, and the partitions that the next request must consider.

use std::rc::Rc;

use host::Time;
use sorted::{Map, Set};
use trace::{EventId, Partition};

use super::idle::IdlePartitions;
use super::replica::Replica;
use crate::Flaw;
use crate::local::LocalNode;

/// The stage of a fetched partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stage {
    /// The follower must first find where its log diverges from the leader's.
    Truncating,
    Fetching,
}

impl Stage {
    /// The initial stage of a new follower. `same_leader` is whether it followed the same broker before.
    pub fn first(local: &LocalNode, replica: &Replica, same_leader: bool) -> Stage {
        if same_leader && local.flaws.is_on(Flaw::SameLeaderSkipTruncate) {
            return Stage::Fetching;
        }
        // Without an epoch to send, the log can only be truncated to the high watermark.
        let skips_truncation = local.settings.truncates_on_fetch() && replica.latest_epoch().is_some();
        if skips_truncation { Stage::Fetching } else { Stage::Truncating }
    }
}

/// A replica, and its leader epoch when a request for it was built.
pub type FetchTarget = (Rc<Replica>, i32);

/// The fetch state of one partition.
pub struct PartitionFetchState {
    pub replica: Rc<Replica>,
    pub leader_epoch: i32,
    pub stage: Stage,
    /// The end of the partition's backoff.
    pub not_before: Time,
    /// Whether the log had reached the leader's high watermark at the last response.
    pub in_sync: bool,
}

/// The partitions that a broker fetches from one leader.
#[derive(Default)]
pub struct FetcherState {
    pub partitions: Map<Partition, PartitionFetchState>,
    /// The partitions that may have a new position in the next request, or may be dropped from it.
    pub active: Set<Partition>,
    /// The event that causes the next request.
    pub cause: EventId,
}

impl FetcherState {
    /// Adds a replica in its current leader epoch.
    pub fn add(&mut self, replica: Rc<Replica>, stage: Stage, cause: EventId) {
        let (partition, leader_epoch) = (replica.partition, replica.leader_epoch());
        self.partitions.insert(
            partition,
            PartitionFetchState { replica, leader_epoch, stage, not_before: Time::ZERO, in_sync: false },
        );
        self.active.insert(partition);
        self.cause = cause;
    }

    pub fn remove(&mut self, partition: Partition) {
        self.partitions.remove(&partition);
        self.active.insert(partition);
    }

    /// The active partitions in this stage that are not backing off.
    pub fn ready(&self, stage: Stage, now: Time) -> Vec<FetchTarget> {
        let active = self.active.iter().filter_map(|partition| self.partitions.get(partition));
        let ready = active.filter(|it| it.stage == stage && it.not_before <= now);
        ready.map(|it| (it.replica.clone(), it.leader_epoch)).collect()
    }

    /// Deactivates the requested partitions that are in sync, until their replicas change.
    pub fn skip_idle(&mut self, requested: &Map<Partition, FetchTarget>, idle: &Rc<IdlePartitions>) {
        self.active.retain(|partition| {
            let Some(fetch_state) = self.partitions.get(partition) else { return false };
            let is_idle = fetch_state.in_sync && requested.contains_key(partition);
            if is_idle {
                fetch_state.replica.mark_idle(idle);
            }
            !is_idle
        });
    }
}

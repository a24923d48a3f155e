//! Applies metadata changes from ZooKeeper or KRaft to this broker: makes replicas leaders or followers, stops them,
//! and loads or unloads the coordinators' state.

use std::cell::Cell;
use std::rc::Rc;

use sorted::Set;
use trace::{EventId, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;

use crate::config::TopicSettings;
use crate::coordinator::groups::{GroupCoordinator, loading, timers};
use crate::coordinator::internal_topic::partition_count;
use crate::coordinator::share_state::ShareCoordinator;
use crate::coordinator::transactions::{self, TransactionCoordinator};
use crate::local::LocalNode;
use crate::metadata::store::{ConfigOverrides, ConfigResource};
use crate::metadata::view::MetadataView;
use crate::partitions::assignment::{Assignment, Transition, transition};
use crate::partitions::cleaner::start_cleaner;
use crate::partitions::fetcher::Fetchers;
use crate::partitions::fetcher_state::Stage;
use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;
use crate::util::{OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC};

/// Applies metadata changes to the broker's replicas, fetchers and coordinators.
pub struct MetadataApplier {
    pub local: Rc<LocalNode>,
    /// The broker's copy of the cluster metadata.
    pub view: Rc<MetadataView>,
    pub partitions: Rc<Partitions>,
    /// The group coordinator.
    pub groups: Rc<GroupCoordinator>,
    /// The transaction coordinator.
    pub transactions: Rc<TransactionCoordinator>,
    /// The share coordinator.
    pub share_state: Rc<ShareCoordinator>,
    fetchers: Fetchers,
    stopping: Cell<bool>,
}

impl MetadataApplier {
    /// Also creates the transaction coordinator, the share coordinator and the replica fetchers.
    pub fn new(partitions: Rc<Partitions>, groups: Rc<GroupCoordinator>) -> MetadataApplier {
        MetadataApplier {
            transactions: Rc::new(TransactionCoordinator::new(partitions.clone(), groups.clone())),
            share_state: Rc::new(ShareCoordinator::new(partitions.clone())),
            local: partitions.local.clone(),
            view: partitions.view.clone(),
            fetchers: Fetchers::new(partitions.clone()),
            partitions,
            groups,
            stopping: Cell::new(false),
        }
    }

    /// Fixes the partition counts of the internal topics that exist. As in Kafka, a KRaft broker does this once, when it has caught up
    /// with the metadata log: a changed setting must not move groups and transactional ids away from their stored state.
    pub fn count_internal_partitions(&self) {
        if let Some(count) = partition_count(&self.view, OFFSETS_TOPIC) {
            self.groups.set_partition_count(count);
        }
        if let Some(count) = partition_count(&self.view, TRANSACTIONS_TOPIC) {
            self.transactions.set_partition_count(count);
        }
    }

    /// Starts no new fetching from now on, because the broker is shutting down.
    pub fn stop_following(&self) {
        self.stopping.set(true);
    }

    /// Makes the replica a leader or a follower, if the assignment has a newer leader epoch.
    ///
    /// # Errors
    /// `INCONSISTENT_TOPIC_ID` if the topic was recreated, or an error of [`transition`].
    pub fn apply_assignment(
        &self,
        replica: &Rc<Replica>,
        topic_id: Uuid,
        assignment: &Assignment,
        cause: EventId,
    ) -> Result<(), ErrorCode> {
        let known = replica.topic_id.get();
        if !known.is_nil() && !topic_id.is_nil() && known != topic_id {
            return Err(ErrorCode::InconsistentTopicId);
        }
        let next = transition(self.local.id, replica.leader_epoch(), assignment)?;
        let same_leader = replica.follows(assignment.leader, replica.leader_epoch());
        self.fetchers.remove(replica.partition);
        match next {
            Transition::Lead => {
                self.partitions.become_leader(replica, assignment, cause)?;
                match replica.partition.topic.as_str() {
                    OFFSETS_TOPIC => loading::on_election(&self.groups, replica, replica.role_event.get()),
                    SHARE_STATE_TOPIC => self.share_state.on_election(replica, replica.role_event.get()),
                    TRANSACTIONS_TOPIC => {
                        transactions::loading::on_election(&self.transactions, replica, replica.role_event.get())
                    }
                    _ => {}
                }
            }
            Transition::Follow(leader) => {
                let event = self.partitions.become_follower(replica, assignment, cause);
                self.resign(replica.partition, assignment.leader_epoch, event);
                let address = self.view.cache().address(leader);
                if let Some(address) = address
                    && !self.stopping.get()
                {
                    let stage = Stage::first(&self.local, replica, same_leader);
                    self.fetchers.add(leader, address, replica.clone(), stage, event);
                }
            }
        }
        Ok(())
    }

    /// Resigns as the coordinator for a partition of an internal topic.
    fn resign(&self, partition: Partition, leader_epoch: i32, cause: EventId) {
        match partition.topic.as_str() {
            OFFSETS_TOPIC => loading::on_resignation(&self.groups, partition.index, leader_epoch, cause),
            SHARE_STATE_TOPIC => self.share_state.on_resignation(partition.index),
            TRANSACTIONS_TOPIC => transactions::loading::on_resignation(&self.transactions, partition.index),
            _ => {}
        }
    }

    /// Stops a replica and, with `delete`, deletes its files.
    ///
    /// # Errors
    /// `KAFKA_STORAGE_ERROR`.
    pub fn stop_replica(&self, replica: &Rc<Replica>, delete: bool, cause: EventId) -> Result<(), ErrorCode> {
        self.fetchers.remove(replica.partition);
        self.resign(replica.partition, replica.leader_epoch(), cause);
        self.partitions.stop(replica.partition, delete, cause)
    }

    /// Stops the replicas in failed log directories. Returns each with the event of its directory's failure.
    pub fn stop_offline_replicas(&self) -> Vec<(Rc<Replica>, EventId)> {
        let mut stopped = Vec::new();
        for (directory, cause) in self.partitions.directories.failed() {
            for replica in self.partitions.all().into_iter().filter(|replica| replica.directory == directory) {
                self.fetchers.remove(replica.partition);
                self.resign(replica.partition, replica.leader_epoch(), cause);
                self.partitions.take_offline(&replica, cause);
                stopped.push((replica, cause));
            }
        }
        stopped
    }

    /// Drops the topic settings and committed offsets of partitions whose topics are being deleted.
    pub fn on_partitions_deleted(&self, deleted: Set<Partition>, cause: EventId) {
        // A topic recreated under the same name may have other settings.
        deleted.iter().for_each(|partition| self.view.remove_topic_settings(partition.topic.as_str()));
        if !deleted.is_empty() {
            let remove_offsets =
                timers::remove_deleted_partitions(self.groups.clone(), deleted.into_iter().collect(), cause);
            self.local.host.spawn("group-forget", remove_offsets);
        }
    }

    /// Applies dynamic settings of this broker or of all brokers, and updates the replicas that inherit them.
    pub fn apply_broker_settings(&self, owner: ConfigResource<'_>, overrides: ConfigOverrides, cause: EventId) {
        if !self.view.set_broker_overrides(owner, overrides) {
            return;
        }
        for replica in self.partitions.all() {
            self.partitions.configure(&replica, self.view.topic_settings(replica.partition.topic.as_str()));
            self.partitions.advance_high_watermark(&replica, cause);
        }
        start_cleaner(&self.partitions);
    }

    /// Applies a topic's settings to its local replicas. Returns false if they are unchanged.
    pub fn apply_topic_settings(&self, topic: &str, settings: TopicSettings, cause: EventId) -> bool {
        if *self.view.topic_settings(topic) == settings {
            return false;
        }
        let settings = Rc::new(settings);
        self.view.set_topic_settings(topic, settings.clone());
        for replica in self.partitions.all().into_iter().filter(|it| it.partition.topic.as_str() == topic) {
            self.partitions.configure(&replica, settings.clone());
            // A lower `min.insync.replicas` may complete waiting acks=all requests.
            self.partitions.advance_high_watermark(&replica, cause);
        }
        start_cleaner(&self.partitions);
        true
    }
}

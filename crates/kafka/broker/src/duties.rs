//! What the metadata makes this broker do for partitions: lead them, follow their leaders, stop; and coordinate groups.
//!
//! Whichever store the metadata comes from, its changes are carried out here.

use std::cell::Cell;
use std::rc::Rc;

use sorted::Set;
use trace::{EventId, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;

use crate::config::TopicSettings;
use crate::coordinator::groups::{Groups, loading, timers};
use crate::coordinator::internal_topic::partition_count;
use crate::coordinator::transactions::{self, Transactions};
use crate::local::Local;
use crate::metadata::store::{Own, Owner};
use crate::metadata::view::View;
use crate::partitions::assignment::{Assignment, Transition, transition};
use crate::partitions::cleaner::start_cleaner;
use crate::partitions::fetcher::Fetchers;
use crate::partitions::following::Stage;
use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;
use crate::util::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};

/// The broker's duties.
pub struct Duties {
    /// The broker.
    pub local: Rc<Local>,
    /// What it knows of the cluster.
    pub view: Rc<View>,
    /// Its replicas.
    pub partitions: Rc<Partitions>,
    /// The groups it coordinates.
    pub groups: Rc<Groups>,
    /// The transactions it coordinates.
    pub transactions: Rc<Transactions>,
    fetchers: Fetchers,
    stopping: Cell<bool>,
}

impl Duties {
    /// None yet.
    pub fn new(partitions: Rc<Partitions>, groups: Rc<Groups>) -> Duties {
        Duties {
            transactions: Rc::new(Transactions::new(partitions.clone(), groups.clone())),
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
            self.groups.found_partitions(count);
        }
        if let Some(count) = partition_count(&self.view, TRANSACTIONS_TOPIC) {
            self.transactions.found_partitions(count);
        }
    }

    /// The broker is about to end: it begins to follow no one.
    pub fn stop_following(&self) {
        self.stopping.set(true);
    }

    /// Leads or follows from here on, if the assignment is newer than what the replica knows.
    ///
    /// # Errors
    /// `INCONSISTENT_TOPIC_ID` for a topic that was created again, or what [`transition`] says.
    pub fn assign(
        &self,
        replica: &Rc<Replica>,
        topic_id: Uuid,
        by: &Assignment,
        cause: EventId,
    ) -> Result<(), ErrorCode> {
        let known = replica.topic_id.get();
        if !known.is_nil() && !topic_id.is_nil() && known != topic_id {
            return Err(ErrorCode::InconsistentTopicId);
        }
        let next = transition(self.local.id, replica.leader_epoch(), by)?;
        let same_leader = replica.follows(by.leader, replica.leader_epoch());
        self.fetchers.remove(replica.partition);
        match next {
            Transition::Lead => {
                self.partitions.become_leader(replica, by, cause)?;
                match replica.partition.topic.as_str() {
                    OFFSETS_TOPIC => loading::elected(&self.groups, replica, replica.became.get()),
                    TRANSACTIONS_TOPIC => {
                        transactions::loading::elected(&self.transactions, replica, replica.became.get())
                    }
                    _ => {}
                }
            }
            Transition::Follow(leader) => {
                let event = self.partitions.become_follower(replica, by, cause);
                self.resign(replica.partition, by.leader_epoch, event);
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

    /// Coordinates no more what a partition holds.
    fn resign(&self, partition: Partition, leader_epoch: i32, cause: EventId) {
        match partition.topic.as_str() {
            OFFSETS_TOPIC => loading::resigned(&self.groups, partition.index, leader_epoch, cause),
            TRANSACTIONS_TOPIC => transactions::loading::resigned(&self.transactions, partition.index),
            _ => {}
        }
    }

    /// Gives a partition up, and deletes its files if so asked.
    ///
    /// # Errors
    /// `KAFKA_STORAGE_ERROR`.
    pub fn stop(&self, replica: &Rc<Replica>, delete: bool, cause: EventId) -> Result<(), ErrorCode> {
        self.fetchers.remove(replica.partition);
        self.resign(replica.partition, replica.leader_epoch(), cause);
        self.partitions.stop(replica.partition, delete, cause)
    }

    /// Gives up the replicas whose log directories have failed, and returns each with the event that came upon that.
    pub fn give_up_lost(&self) -> Vec<(Rc<Replica>, EventId)> {
        let mut given_up = Vec::new();
        for (place, cause) in self.partitions.directories.failed() {
            for replica in self.partitions.all().into_iter().filter(|replica| replica.directory == place) {
                self.fetchers.remove(replica.partition);
                self.resign(replica.partition, replica.leader_epoch(), cause);
                self.partitions.lose(&replica, cause);
                given_up.push((replica, cause));
            }
        }
        given_up
    }

    /// Partitions are gone because their topics are being deleted.
    pub fn forget(&self, gone: Set<Partition>, cause: EventId) {
        // A topic of the same name may come with other settings.
        gone.iter().for_each(|partition| self.view.forget_topic_settings(partition.topic.as_str()));
        if !gone.is_empty() {
            let forget = timers::forget_partitions(self.groups.clone(), gone.into_iter().collect(), cause);
            self.local.host.spawn("group-forget", forget);
        }
    }

    /// Settings were changed for all brokers, or for this one: topics inherit others from now on.
    pub fn inherit(&self, of: Owner<'_>, own: Own, cause: EventId) {
        if !self.view.change_settings(of, own) {
            return;
        }
        for replica in self.partitions.all() {
            self.partitions.configure(&replica, self.view.topic_settings(replica.partition.topic.as_str()));
            self.partitions.advance(&replica, cause);
        }
        start_cleaner(&self.partitions);
    }

    /// From now on the topic's replicas here have these settings. Returns false if they had them before.
    pub fn configure(&self, topic: &str, settings: TopicSettings, cause: EventId) -> bool {
        if *self.view.topic_settings(topic) == settings {
            return false;
        }
        let settings = Rc::new(settings);
        self.view.set_topic_settings(topic, settings.clone());
        for replica in self.partitions.all().into_iter().filter(|it| it.partition.topic.as_str() == topic) {
            self.partitions.configure(&replica, settings.clone());
            // A smaller min.insync.replicas may be all that acks=all waited for.
            self.partitions.advance(&replica, cause);
        }
        start_cleaner(&self.partitions);
        true
    }
}

//! Holds the transactions that this broker coordinates, by partition of `__transaction_state`, and writes their
//! transitions.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::{Address, StoreState};
use sorted::Map;
use tokio::sync::Mutex;
use trace::{EventId, EventKind, Name, Partition};
use wire::batch::BatchBuilder;
use wire::kafka::ErrorCode;

use super::records::encode_key;
use super::transaction::{Phase, Transaction};
use crate::config::milliseconds;
use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::history::ShardHistory;
use crate::coordinator::internal_topic::{self, AppendTarget, partition_count, partition_for};
use crate::local::LocalNode;
use crate::partitions::table::Partitions;
use crate::rpc::Rpc;
use crate::util::TRANSACTIONS_TOPIC;

/// The maximum number of connections to each other broker. Kafka has one, and batches the waiting markers into one
/// request.
const MAX_CONNECTIONS: usize = 8;

/// A transactional id's state, and whether a transition is being written.
#[derive(Default)]
pub(super) struct Entry {
    /// `None` until the first state is written.
    pub current: Option<Transaction>,
    pub write_in_progress: bool,
}

/// The transactions of one partition of `__transaction_state`.
pub(super) struct Shard {
    pub leader_epoch: i32,
    /// Identifies the load that fills this shard. An older load that is still running is ignored.
    pub load: u64,
    /// Whether loading has finished.
    pub loaded: bool,
    pub entries: Map<String, Entry>,
    /// Whether a write has failed since the load. The log may then have a state that `entries` lacks.
    pub has_failed_write: bool,
}

impl Shard {
    /// Hashes the fields that the log stores.
    pub fn hash_transactions(&self) -> u64 {
        let transactions = self.entries.iter().filter_map(|(id, entry)| Some((id, entry.current.as_ref()?)));
        StoreState::hash_all(
            transactions.map(|(id, it)| (id, it.producer, it.timeout_ms, it.phase, &it.partitions, it.started)),
        )
    }
}

/// A broker's transaction coordinator.
pub struct TransactionCoordinator {
    pub local: Rc<LocalNode>,
    /// The broker's replicas, including those of `__transaction_state`.
    pub partitions: Rc<Partitions>,
    /// The group coordinator, for transactional offset commits.
    pub groups: Rc<GroupCoordinator>,
    /// The partition count of `__transaction_state` when the broker started, if that is known.
    fixed_partition_count: Cell<Option<i32>>,
    /// Whether ZooKeeper had the topic when the broker started. Its partition count comes with UpdateMetadata, after
    /// LeaderAndIsr.
    pub topic_existed: Cell<bool>,
    pub(super) shards: RefCell<Map<i32, Shard>>,
    pub(super) last_load_id: Cell<u64>,
    /// Set by the flaw `partial-become-follower` when the ZooKeeper session expires. The coordinator then unloads no
    /// partitions.
    pub never_resigns: Cell<bool>,
    /// Connections to other brokers, for markers and verification. Each carries one request at a time.
    peers: RefCell<Map<i32, Vec<Rc<Mutex<Rpc>>>>>,
}

/// The result of a state transition.
pub struct TxnTransition {
    /// The state after the transition.
    pub current: Transaction,
    /// The event that completed the transition.
    pub event: EventId,
    /// The partition index and the load id. `None` if nothing changed.
    pub(super) written: Option<(i32, u64)>,
}

impl TransactionCoordinator {
    pub fn new(partitions: Rc<Partitions>, groups: Rc<GroupCoordinator>) -> TransactionCoordinator {
        TransactionCoordinator {
            local: partitions.local.clone(),
            partitions,
            groups,
            fixed_partition_count: Cell::new(None),
            topic_existed: Cell::new(false),
            shards: RefCell::default(),
            last_load_id: Cell::new(0),
            never_resigns: Cell::new(false),
            peers: RefCell::default(),
        }
    }

    /// Returns a connection to another broker, preferably an idle one.
    pub(super) fn peer(&self, broker: i32, address: Address) -> Rc<Mutex<Rpc>> {
        let mut peers = self.peers.borrow_mut();
        let connections = peers.entry(broker).or_default();
        let free = connections.iter().find(|connection| connection.try_lock().is_ok());
        if let Some(connection) = free.or_else(|| connections.first().filter(|_| connections.len() >= MAX_CONNECTIONS))
        {
            return connection.clone();
        }
        let name = format!("broker-{}-txn-marker-sender", self.local.id);
        let connection = Rc::new(Mutex::new(Rpc::new(self.local.host.clone(), name, address)));
        connections.push(connection.clone());
        connection
    }

    /// Drops the connections to a broker that did not respond, because its address may have changed.
    pub(super) fn disconnect(&self, broker: i32) {
        self.peers.borrow_mut().remove(&broker);
    }

    /// Fixes the partition count of `__transaction_state`, whatever `transaction.state.log.num.partitions` says.
    pub fn set_partition_count(&self, partitions: i32) {
        self.fixed_partition_count.set(Some(partitions));
    }

    /// The partition count of the existing topic.
    fn known_partition_count(&self) -> Option<i32> {
        self.fixed_partition_count.get().or_else(|| partition_count(&self.partitions.view, TRANSACTIONS_TOPIC))
    }

    /// The partition of `__transaction_state` that a transactional id belongs to.
    pub fn partition_for(&self, id: &str) -> Partition {
        let configured = i32::try_from(self.local.settings.transaction_state_log_num_partitions).unwrap_or(i32::MAX);
        Partition::new(TRANSACTIONS_TOPIC, partition_for(id, self.known_partition_count().unwrap_or(configured)))
    }

    /// The index of the transactional id's partition, if this broker coordinates it.
    ///
    /// # Errors
    /// `NOT_COORDINATOR`, `COORDINATOR_LOAD_IN_PROGRESS`.
    fn shard_of(&self, id: &str) -> Result<i32, ErrorCode> {
        let index = self.partition_for(id).index;
        match self.shards.borrow().get(&index) {
            None => Err(ErrorCode::NotCoordinator),
            Some(shard) if !shard.loaded => Err(ErrorCode::CoordinatorLoadInProgress),
            // The index came from the setting, which may have changed since the topic was created.
            Some(_) if self.topic_existed.get() && self.known_partition_count().is_none() => {
                Err(ErrorCode::CoordinatorLoadInProgress)
            }
            Some(_) => Ok(index),
        }
    }

    /// The state of a transactional id, or `None` if it is unknown.
    ///
    /// # Errors
    /// If this broker does not coordinate it.
    pub fn get(&self, id: &str) -> Result<Option<Transaction>, ErrorCode> {
        let index = self.shard_of(id)?;
        let shards = self.shards.borrow();
        Ok(shards.get(&index).and_then(|shard| shard.entries.get(id)?.current.clone()))
    }

    /// Lists all transactions that this broker coordinates.
    ///
    /// # Errors
    /// `COORDINATOR_LOAD_IN_PROGRESS` while any partition is loading.
    pub fn list(&self) -> Result<Vec<(String, Transaction)>, ErrorCode> {
        let shards = self.shards.borrow();
        if shards.values().any(|shard| !shard.loaded) {
            return Err(ErrorCode::CoordinatorLoadInProgress);
        }
        let entries = shards.values().flat_map(|shard| &shard.entries);
        Ok(entries.filter_map(|(id, entry)| Some((id.clone(), entry.current.clone()?))).collect())
    }

    /// The ids whose transactions match, except those with a write in progress or in a partition that is loading.
    pub(super) fn idle_ids(&self, matches: impl Fn(&Transaction) -> bool) -> Vec<String> {
        let shards = self.shards.borrow();
        let entries = shards.values().filter(|shard| shard.loaded).flat_map(|shard| &shard.entries);
        let idle =
            entries.filter(|(_, entry)| !entry.write_in_progress && entry.current.as_ref().is_some_and(&matches));
        idle.map(|(id, _)| id.clone()).collect()
    }

    /// The coordinator epoch of a partition, if `load` is still its current load.
    pub(super) fn coordinator_epoch(&self, index: i32, load: u64) -> Option<i32> {
        let shards = self.shards.borrow();
        shards.get(&index).filter(|shard| shard.load == load).map(|shard| shard.leader_epoch)
    }

    /// The coordinator epoch, if `load` is still current and the `prepared` transaction has not completed. A marker
    /// sent after that would end the producer's next transaction.
    pub(super) fn epoch_if_still_prepared(
        &self,
        (index, load): (i32, u64),
        id: &str,
        prepared: &Transaction,
    ) -> Option<i32> {
        let shards = self.shards.borrow();
        let shard = shards.get(&index).filter(|shard| shard.load == load)?;
        let current = shard.entries.get(id)?.current.as_ref()?;
        current.is_still_prepared(prepared).then_some(shard.leader_epoch)
    }

    /// Writes the state that `decide` returns, and applies it once it is replicated. `None` leaves the state unchanged.
    ///
    /// # Errors
    /// The error of `decide`; `CONCURRENT_TRANSACTIONS` while another transition is being written; `NOT_COORDINATOR`
    /// and other coordinator errors.
    pub async fn transition(
        &self,
        id: &str,
        cause: EventId,
        decide: impl FnOnce(Option<&Transaction>) -> Result<Option<Transaction>, ErrorCode>,
    ) -> Result<TxnTransition, ErrorCode> {
        let index = self.shard_of(id)?;
        let (next, load, leader_epoch) = {
            let mut shards = self.shards.borrow_mut();
            let shard = shards.get_mut(&index).ok_or(ErrorCode::NotCoordinator)?;
            let known = shard.entries.get(id);
            if known.is_some_and(|entry| entry.write_in_progress) {
                return Err(ErrorCode::ConcurrentTransactions);
            }
            let current = known.and_then(|entry| entry.current.as_ref());
            let Some(next) = decide(current)? else {
                let current = current.ok_or(ErrorCode::InvalidProducerIdMapping)?.clone();
                return Ok(TxnTransition { current, event: cause, written: None });
            };
            shard.entries.entry(id.to_owned()).or_default().write_in_progress = true;
            (next, shard.load, shard.leader_epoch)
        };
        let timeout = milliseconds(i64::from(next.timeout_ms));
        let written = self.write((index, leader_epoch), id, Some(next.encode()), timeout, cause).await;
        let mut shards = self.shards.borrow_mut();
        // The partition may have moved or been reloaded during the write.
        let shard = shards.get_mut(&index).filter(|shard| shard.load == load).ok_or(ErrorCode::NotCoordinator)?;
        let entry = shard.entries.get_mut(id).expect("an entry with a write in progress is never removed");
        entry.write_in_progress = false;
        let event = self.local.host.emit(written?, stored_event(id, &next));
        entry.current = Some(next.clone());
        if let Some(history) = ShardHistory::at_log_end(&self.partitions, Partition::new(TRANSACTIONS_TOPIC, index))
            && !shard.has_failed_write
            && !shard.entries.values().any(|entry| entry.write_in_progress)
        {
            history.record((), shard.hash_transactions());
        }
        Ok(TxnTransition { current: next, event, written: Some((index, load)) })
    }

    /// The flaw `epoch-exhaustion`: a failed attempt to fence the producer still consumes an epoch.
    pub(super) fn consume_epoch(&self, id: &str) {
        let mut shards = self.shards.borrow_mut();
        let mut entries = shards.values_mut().filter_map(|shard| shard.entries.get_mut(id)?.current.as_mut());
        if let Some(current) = entries.find(|current| current.phase == Phase::Ongoing) {
            current.producer.1 = current.producer.1.saturating_add(1);
        }
    }

    /// Removes a transactional id that has been unused for `transactional.id.expiration.ms`.
    ///
    /// # Errors
    /// If the tombstone cannot be written.
    pub async fn remove_if_expired(&self, id: &str, cause: EventId) -> Result<(), ErrorCode> {
        let (index, wall) = (self.shard_of(id)?, self.local.host.wall());
        let (load, leader_epoch) = {
            let mut shards = self.shards.borrow_mut();
            let shard = shards.get_mut(&index).ok_or(ErrorCode::NotCoordinator)?;
            let expiration_ms = self.local.settings.transactional_id_expiration_ms;
            let is_unused =
                |entry: &Entry| entry.current.as_ref().is_some_and(|current| current.is_unused(wall, expiration_ms));
            match shard.entries.get_mut(id).filter(|entry| !entry.write_in_progress && is_unused(entry)) {
                Some(entry) => entry.write_in_progress = true,
                None => return Ok(()),
            }
            (shard.load, shard.leader_epoch)
        };
        let timeout = milliseconds(self.local.settings.request_timeout_ms);
        let written = self.write((index, leader_epoch), id, None, timeout, cause).await;
        let mut shards = self.shards.borrow_mut();
        let shard = shards.get_mut(&index).filter(|shard| shard.load == load).ok_or(ErrorCode::NotCoordinator)?;
        match &written {
            Ok(_) => drop(shard.entries.remove(id)),
            Err(_) => {
                shard
                    .entries
                    .get_mut(id)
                    .expect("an entry with a write in progress is never removed")
                    .write_in_progress = false
            }
        }
        written.map(drop)
    }

    async fn write(
        &self,
        (index, leader_epoch): (i32, i32),
        id: &str,
        value: Option<Bytes>,
        timeout: Duration,
        cause: EventId,
    ) -> Result<EventId, ErrorCode> {
        let mut batch = BatchBuilder::default();
        batch.append(self.local.host.wall(), Some(&encode_key(id)), value.as_deref(), &[]);
        let to = AppendTarget {
            topic: TRANSACTIONS_TOPIC,
            index,
            acks: -1,
            timeout,
            required_leader_epoch: Some(leader_epoch),
        };
        let written = internal_topic::append(&self.partitions, to, batch.build(0, -1), cause).await;
        if let Some(shard) = self.shards.borrow_mut().get_mut(&index) {
            shard.has_failed_write |= written.is_err();
        }
        match written {
            Ok((_, event)) => Ok(event),
            Err(ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError) => Err(ErrorCode::NotCoordinator),
            Err(
                ErrorCode::UnknownTopicOrPartition
                | ErrorCode::NotEnoughReplicas
                | ErrorCode::NotEnoughReplicasAfterAppend
                | ErrorCode::RequestTimedOut,
            ) => Err(ErrorCode::CoordinatorNotAvailable),
            Err(_) => Err(ErrorCode::UnknownServerError),
        }
    }
}

/// The trace event for a transaction's stored state.
pub(super) fn stored_event(id: &str, current: &Transaction) -> EventKind {
    EventKind::TransactionStored {
        id: Name::new(id),
        producer_id: current.producer.0,
        producer_epoch: current.producer.1,
        state: current.phase.into(),
        partitions: current.partitions.iter().copied().collect(),
    }
}

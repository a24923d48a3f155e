//! The transactions that this broker coordinates, by partition of `__transaction_state`.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::Address;
use sorted::Map;
use tokio::sync::Mutex;
use trace::{EventId, EventKind, Name, Partition};
use wire::batch::BatchBuilder;
use wire::kafka::ErrorCode;

use super::records::encode_key;
use super::transaction::{Phase, Transaction};
use crate::config::milliseconds;
use crate::coordinator::groups::Groups;
use crate::coordinator::internal_topic::{self, Target, partition_count, partition_for};
use crate::local::LocalNode;
use crate::partitions::table::Partitions;
use crate::rpc::Rpc;
use crate::util::TRANSACTIONS_TOPIC;

/// How many connections there are to each other broker at most. Kafka has one, and puts what waits for it into one request.
const CONNECTIONS: usize = 8;

/// A transactional id, and whether its next step is being written.
#[derive(Default)]
pub(super) struct Entry {
    /// None until the first one is written.
    pub now: Option<Transaction>,
    pub busy: bool,
}

/// The transactions of one partition of `__transaction_state`.
pub(super) struct Shard {
    pub leader_epoch: i32,
    /// Which load fills it: an older one that still runs is of no interest.
    pub load: u64,
    /// Whether everything has been read.
    pub loaded: bool,
    pub entries: Map<String, Entry>,
}

/// A broker's transaction coordinator.
pub struct Transactions {
    /// The broker.
    pub local: Rc<LocalNode>,
    /// Its replicas, those of `__transaction_state` among them.
    pub partitions: Rc<Partitions>,
    /// The groups whose offsets are committed within transactions.
    pub groups: Rc<Groups>,
    /// The partition count of `__transaction_state` when the broker started, if that is known.
    count: Cell<Option<i32>>,
    /// Whether ZooKeeper had the topic when the broker started. Its partition count comes with UpdateMetadata, after LeaderAndIsr.
    pub topic_existed: Cell<bool>,
    pub(super) shards: RefCell<Map<i32, Shard>>,
    pub(super) loads: Cell<u64>,
    /// The flaw `partial-become-follower`, once the broker has lost its session: from then on it does not give up what it coordinates.
    pub clings: Cell<bool>,
    /// Connections to other brokers, which are sent markers and asked about transactions. Each carries one request at a time.
    peers: RefCell<Map<i32, Vec<Rc<Mutex<Rpc>>>>>,
}

/// What one step came to.
pub struct Step {
    /// The transaction as it is now.
    pub now: Transaction,
    /// The event that made it so.
    pub event: EventId,
    /// Where it is kept and by which load; none if nothing has changed.
    pub(super) written: Option<(i32, u64)>,
}

impl Transactions {
    /// It coordinates nothing yet.
    pub fn new(partitions: Rc<Partitions>, groups: Rc<Groups>) -> Transactions {
        Transactions {
            local: partitions.local.clone(),
            partitions,
            groups,
            count: Cell::new(None),
            topic_existed: Cell::new(false),
            shards: RefCell::default(),
            loads: Cell::new(0),
            clings: Cell::new(false),
            peers: RefCell::default(),
        }
    }

    /// A connection to another broker: one that is free, if there is one.
    pub(super) fn peer(&self, broker: i32, address: Address) -> Rc<Mutex<Rpc>> {
        let mut peers = self.peers.borrow_mut();
        let connections = peers.entry(broker).or_default();
        let free = connections.iter().find(|connection| connection.try_lock().is_ok());
        if let Some(connection) = free.or_else(|| connections.first().filter(|_| connections.len() >= CONNECTIONS)) {
            return connection.clone();
        }
        let name = format!("broker-{}-txn-marker-sender", self.local.id);
        let connection = Rc::new(Mutex::new(Rpc::new(self.local.host.clone(), name, address)));
        connections.push(connection.clone());
        connection
    }

    /// A broker did not answer. It may be reached elsewhere next time.
    pub(super) fn forget_peer(&self, broker: i32) {
        self.peers.borrow_mut().remove(&broker);
    }

    /// Fixes the partition count of `__transaction_state`, whatever `transaction.state.log.num.partitions` says.
    pub fn found_partitions(&self, partitions: i32) {
        self.count.set(Some(partitions));
    }

    /// The partition count of the existing topic.
    fn known_count(&self) -> Option<i32> {
        self.count.get().or_else(|| partition_count(&self.partitions.view, TRANSACTIONS_TOPIC))
    }

    /// The partition of `__transaction_state` that a transactional id belongs to.
    pub fn partition_for(&self, id: &str) -> Partition {
        let configured = i32::try_from(self.local.settings.transaction_state_log_num_partitions).unwrap_or(i32::MAX);
        Partition::new(TRANSACTIONS_TOPIC, partition_for(id, self.known_count().unwrap_or(configured)))
    }

    /// The index of that partition, if this broker coordinates it.
    ///
    /// # Errors
    /// `NOT_COORDINATOR`, `COORDINATOR_LOAD_IN_PROGRESS`.
    fn shard_of(&self, id: &str) -> Result<i32, ErrorCode> {
        let index = self.partition_for(id).index;
        match self.shards.borrow().get(&index) {
            None => Err(ErrorCode::NotCoordinator),
            Some(shard) if !shard.loaded => Err(ErrorCode::CoordinatorLoadInProgress),
            // The index came from the setting, which may have changed since the topic was created.
            Some(_) if self.topic_existed.get() && self.known_count().is_none() => {
                Err(ErrorCode::CoordinatorLoadInProgress)
            }
            Some(_) => Ok(index),
        }
    }

    /// The state of a transactional id; none if no one has used it.
    ///
    /// # Errors
    /// If this broker does not coordinate it.
    pub fn get(&self, id: &str) -> Result<Option<Transaction>, ErrorCode> {
        let index = self.shard_of(id)?;
        let shards = self.shards.borrow();
        Ok(shards.get(&index).and_then(|shard| shard.entries.get(id)?.now.clone()))
    }

    /// All that this broker coordinates.
    ///
    /// # Errors
    /// `COORDINATOR_LOAD_IN_PROGRESS` if some are not read yet.
    pub fn all(&self) -> Result<Vec<(String, Transaction)>, ErrorCode> {
        let shards = self.shards.borrow();
        if shards.values().any(|shard| !shard.loaded) {
            return Err(ErrorCode::CoordinatorLoadInProgress);
        }
        let entries = shards.values().flat_map(|shard| &shard.entries);
        Ok(entries.filter_map(|(id, entry)| Some((id.clone(), entry.now.clone()?))).collect())
    }

    /// The ids whose transactions match, except those that have a step being written. A partition that still loads has none.
    pub(super) fn idle_ids(&self, matches: impl Fn(&Transaction) -> bool) -> Vec<String> {
        let shards = self.shards.borrow();
        let entries = shards.values().filter(|shard| shard.loaded).flat_map(|shard| &shard.entries);
        let idle = entries.filter(|(_, entry)| !entry.busy && entry.now.as_ref().is_some_and(&matches));
        idle.map(|(id, _)| id.clone()).collect()
    }

    /// The epoch in which this broker coordinates a partition, as long as it is by the same load.
    pub(super) fn epoch(&self, index: i32, load: u64) -> Option<i32> {
        let shards = self.shards.borrow();
        shards.get(&index).filter(|shard| shard.load == load).map(|shard| shard.leader_epoch)
    }

    /// The epoch of this coordinator, as long as the load that found or decided how a transaction ends is the last one, and the transaction
    /// has not ended since. A marker that came later would end the producer's next one.
    pub(super) fn still_ends(&self, (index, load): (i32, u64), id: &str, ending: &Transaction) -> Option<i32> {
        let shards = self.shards.borrow();
        let shard = shards.get(&index).filter(|shard| shard.load == load)?;
        let now = shard.entries.get(id)?.now.as_ref()?;
        now.is_same_end(ending).then_some(shard.leader_epoch)
    }

    /// Lets a transactional id take its next step: `decide` says which, or none if it stays as it is. The step counts once it is
    /// replicated.
    ///
    /// # Errors
    /// What `decide` says; `CONCURRENT_TRANSACTIONS` while another step is written; `NOT_COORDINATOR` and the like.
    pub async fn step(
        &self,
        id: &str,
        cause: EventId,
        decide: impl FnOnce(Option<&Transaction>) -> Result<Option<Transaction>, ErrorCode>,
    ) -> Result<Step, ErrorCode> {
        let index = self.shard_of(id)?;
        let (next, load, leader_epoch) = {
            let mut shards = self.shards.borrow_mut();
            let shard = shards.get_mut(&index).ok_or(ErrorCode::NotCoordinator)?;
            let known = shard.entries.get(id);
            if known.is_some_and(|entry| entry.busy) {
                return Err(ErrorCode::ConcurrentTransactions);
            }
            let now = known.and_then(|entry| entry.now.as_ref());
            let Some(next) = decide(now)? else {
                let now = now.ok_or(ErrorCode::InvalidProducerIdMapping)?.clone();
                return Ok(Step { now, event: cause, written: None });
            };
            shard.entries.entry(id.to_owned()).or_default().busy = true;
            (next, shard.load, shard.leader_epoch)
        };
        let patience = milliseconds(i64::from(next.timeout_ms));
        let written = self.write((index, leader_epoch), id, Some(next.encode()), patience, cause).await;
        let mut shards = self.shards.borrow_mut();
        // Another coordinator may have read what was written, or this one again.
        let shard = shards.get_mut(&index).filter(|shard| shard.load == load).ok_or(ErrorCode::NotCoordinator)?;
        let entry = shard.entries.get_mut(id).expect("what is busy is not forgotten");
        entry.busy = false;
        let event = self.local.host.emit(written?, stored(id, &next));
        entry.now = Some(next.clone());
        Ok(Step { now: next, event, written: Some((index, load)) })
    }

    /// The flaw `epoch-exhaustion`: an attempt to fence the producer has failed, and its epoch is gone.
    pub(super) fn use_up_epoch(&self, id: &str) {
        let mut shards = self.shards.borrow_mut();
        let mut entries = shards.values_mut().filter_map(|shard| shard.entries.get_mut(id)?.now.as_mut());
        if let Some(now) = entries.find(|now| now.phase == Phase::Ongoing) {
            now.producer.1 = now.producer.1.saturating_add(1);
        }
    }

    /// Forgets a transactional id if no one has used it for `transactional.id.expiration.ms`.
    ///
    /// # Errors
    /// If that cannot be written now.
    pub async fn forget(&self, id: &str, cause: EventId) -> Result<(), ErrorCode> {
        let (index, wall) = (self.shard_of(id)?, self.local.host.wall());
        let (load, leader_epoch) = {
            let mut shards = self.shards.borrow_mut();
            let shard = shards.get_mut(&index).ok_or(ErrorCode::NotCoordinator)?;
            let expiration_ms = self.local.settings.transactional_id_expiration_ms;
            let is_unused = |entry: &Entry| entry.now.as_ref().is_some_and(|now| now.is_unused(wall, expiration_ms));
            match shard.entries.get_mut(id).filter(|entry| !entry.busy && is_unused(entry)) {
                Some(entry) => entry.busy = true,
                None => return Ok(()),
            }
            (shard.load, shard.leader_epoch)
        };
        let patience = milliseconds(self.local.settings.request_timeout_ms);
        let written = self.write((index, leader_epoch), id, None, patience, cause).await;
        let mut shards = self.shards.borrow_mut();
        let shard = shards.get_mut(&index).filter(|shard| shard.load == load).ok_or(ErrorCode::NotCoordinator)?;
        match &written {
            Ok(_) => drop(shard.entries.remove(id)),
            Err(_) => shard.entries.get_mut(id).expect("what is busy is not forgotten").busy = false,
        }
        written.map(drop)
    }

    async fn write(
        &self,
        (index, leader_epoch): (i32, i32),
        id: &str,
        value: Option<Bytes>,
        patience: Duration,
        cause: EventId,
    ) -> Result<EventId, ErrorCode> {
        let mut batch = BatchBuilder::default();
        batch.append(self.local.host.wall(), Some(&encode_key(id)), value.as_deref(), &[]);
        let to = Target { topic: TRANSACTIONS_TOPIC, index, acks: -1, patience, decided_in: Some(leader_epoch) };
        match internal_topic::append(&self.partitions, to, batch.build(0, -1), cause).await {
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

/// What the trace says of a transaction.
pub(super) fn stored(id: &str, now: &Transaction) -> EventKind {
    EventKind::TransactionStored {
        id: Name::new(id),
        producer_id: now.producer.0,
        producer_epoch: now.producer.1,
        state: now.phase.into(),
        partitions: now.partitions.iter().copied().collect(),
    }
}

//! Reads and writes ZooKeeper for the controller. Every write checks the version of `/controller_epoch` in the same
//! transaction, which fences a deposed controller (KAFKA-6082).

use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use sorted::Map;
use trace::{EventId, Partition};
use zookeeper::{CreateMode, Op, OpResult, Reply, ZkError};

use crate::Flaw;
use crate::metadata::controller_context::LiveBroker;
use crate::metadata::election::LeaderAndIsr;
use crate::metadata::reassignment::Placement;
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::metadata::zookeeper::znodes::{self, Content, PartitionState, Registration, TopicAssignment};

/// The reason why the controller must resign.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResignReason {
    SessionExpired,
    /// Another broker is the controller.
    ControllerMoved,
}

/// The result of a conditional write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WriteResult {
    /// Stored with this znode version.
    Stored(i32, EventId),
    /// Another writer changed the znode, so the caller must read it again.
    Conflict,
}

/// A partition's state and the event of the read. `None` if the znode is missing or malformed.
pub type StoredState = Option<(LeaderAndIsr, EventId)>;

/// The controller's ZooKeeper client.
#[derive(Clone)]
pub struct ControllerStore {
    zookeeper: Rc<ZooKeeper>,
    /// Version of `/controller_epoch` while this broker is the controller.
    pub epoch_version: i32,
}

impl ControllerStore {
    /// `epoch_version` is the version of `/controller_epoch` that this controller's election wrote.
    pub fn new(zookeeper: Rc<ZooKeeper>, epoch_version: i32) -> ControllerStore {
        ControllerStore { zookeeper, epoch_version }
    }

    /// Retries while the connection is lost. A repeated write is either harmless or causes a conflict that
    /// [`ControllerStore::check_earlier_attempt`] resolves.
    async fn with_retries<T, F>(&self, operation: impl Fn() -> F) -> Result<Result<Reply<T>, ZkError>, ResignReason>
    where
        F: Future<Output = Result<Reply<T>, ZkError>>,
    {
        const RETRY_BACKOFF: Duration = Duration::from_millis(100);
        loop {
            match operation().await {
                Err(ZkError::ConnectionLoss) => self.zookeeper.local.host.sleep(RETRY_BACKOFF).await,
                Err(ZkError::SessionExpired | ZkError::Closed) => return Err(ResignReason::SessionExpired),
                other => return Ok(other),
            }
        }
    }

    /// Reads a znode's data and stat. `None` if it does not exist.
    pub async fn get(
        &self,
        cause: EventId,
        path: &str,
    ) -> Result<Option<(Bytes, zookeeper::Stat, EventId)>, ResignReason> {
        let read = self.with_retries(|| self.zookeeper.client.get_data(cause, path, false)).await?;
        Ok(read.ok().map(|reply| (reply.value.0, reply.value.1, reply.cause)))
    }

    /// Watches a znode, whether or not it exists.
    pub async fn watch(&self, cause: EventId, path: &str) -> Result<(), ResignReason> {
        self.with_retries(|| self.zookeeper.client.exists(cause, path, true)).await.map(drop)
    }

    /// Lists and watches a znode's children. Empty if the znode does not exist.
    pub async fn children(&self, cause: EventId, path: &str) -> Result<(Vec<String>, EventId), ResignReason> {
        let read = self.with_retries(|| self.zookeeper.client.get_children(cause, path, true)).await?;
        Ok(read.map_or((Vec::new(), cause), |reply| (reply.value.0, reply.cause)))
    }

    /// Lists a znode's children without a watch.
    async fn unwatched_children(&self, cause: EventId, path: &str) -> Result<Vec<String>, ResignReason> {
        let read = self.with_retries(|| self.zookeeper.client.get_children(cause, path, false)).await?;
        Ok(read.map_or(Vec::new(), |reply| reply.value.0))
    }

    /// Reads all broker registrations, and watches for changes.
    pub async fn brokers(&self, cause: EventId) -> Result<Map<i32, LiveBroker>, ResignReason> {
        let (ids, _) = self.children(cause, znodes::BROKER_IDS).await?;
        let ids: Vec<i32> = ids.iter().filter_map(|id| id.parse().ok()).collect();
        let paths: Vec<String> = ids.iter().map(|id| znodes::broker(*id)).collect();
        let reads = join_all(paths.iter().map(|path| self.get(cause, path))).await;
        let mut brokers = Map::new();
        for (id, read) in ids.into_iter().zip(reads) {
            let Some((data, stat, _)) = read? else { continue };
            if let Some(registration) = Registration::decode(&data) {
                let (address, rack) = (registration.address(), registration.rack);
                brokers.insert(id, LiveBroker { address, epoch: stat.czxid as i64, rack });
            }
        }
        Ok(brokers)
    }

    /// Reads a topic's assignment. `None` if it is missing or malformed.
    pub async fn assignment(&self, cause: EventId, topic: &str) -> Result<Option<TopicAssignment>, ResignReason> {
        let read = self.get(cause, &znodes::topic(topic)).await?;
        Ok(read.and_then(|(data, _, _)| TopicAssignment::decode(&data)))
    }

    /// Reads the partitions' states.
    pub async fn leaderships(
        &self,
        cause: EventId,
        partitions: &[Partition],
    ) -> Result<Vec<StoredState>, ResignReason> {
        let paths: Vec<String> = partitions.iter().map(|partition| znodes::state(*partition)).collect();
        let reads = join_all(paths.iter().map(|path| self.get(cause, path))).await;
        let decode = |read: Option<(Bytes, zookeeper::Stat, EventId)>| {
            let (data, stat, cause) = read?;
            let state = PartitionState::decode(&data)?;
            let leadership = LeaderAndIsr {
                leader: state.leader,
                leader_epoch: state.leader_epoch,
                isr: state.isr,
                controller_epoch: state.controller_epoch,
                partition_epoch: stat.version,
            };
            Some((leadership, cause))
        };
        reads.into_iter().map(|read| read.map(decode)).collect()
    }

    fn epoch_check(&self) -> Op {
        Op::Check { path: znodes::CONTROLLER_EPOCH.to_owned(), version: self.epoch_version }
    }

    async fn fenced_multi(
        &self,
        cause: EventId,
        operations: Vec<Op>,
    ) -> Result<Result<Reply<Vec<OpResult>>, ZkError>, ResignReason> {
        if self.zookeeper.local.flaws.is_on(Flaw::ZombieControllerZkWrite) {
            let unfenced = || self.zookeeper.client.multi(cause, operations.clone());
            return Ok(self.zookeeper.retry_until_connected(unfenced).await);
        }
        let with_epoch_check = || {
            let mut with_epoch_check = vec![self.epoch_check()];
            with_epoch_check.extend(operations.iter().cloned());
            self.zookeeper.client.multi(cause, with_epoch_check)
        };
        match self.with_retries(with_epoch_check).await? {
            Err(ZkError::Multi { index: 0, .. }) => Err(ResignReason::ControllerMoved),
            other => Ok(other),
        }
    }

    /// Writes a partition's state if the znode still has the version that the decision was based on.
    pub async fn write(
        &self,
        cause: EventId,
        partition: Partition,
        next: &LeaderAndIsr,
    ) -> Result<WriteResult, ResignReason> {
        let version =
            if self.zookeeper.local.flaws.is_on(Flaw::ControllerBlindWrite) { -1 } else { next.partition_epoch };
        let set = Op::SetData { path: znodes::state(partition), data: partition_state(next).encode(), version };
        Ok(match self.fenced_multi(cause, vec![set]).await? {
            Ok(reply) => match reply.value.last() {
                Some(OpResult::Set(stat)) => WriteResult::Stored(stat.version, reply.cause),
                _ => WriteResult::Conflict,
            },
            Err(_) => self.check_earlier_attempt(cause, partition, next).await?,
        })
    }

    /// Detects a conflict with an earlier attempt whose response was lost. No other writer produces this content, which
    /// has this controller's epoch and a new leader epoch.
    async fn check_earlier_attempt(
        &self,
        cause: EventId,
        partition: Partition,
        expected: &LeaderAndIsr,
    ) -> Result<WriteResult, ResignReason> {
        let found = self.get(cause, &znodes::state(partition)).await?;
        Ok(match found {
            Some((data, stat, read)) if PartitionState::decode(&data).as_ref() == Some(&partition_state(expected)) => {
                WriteResult::Stored(stat.version, read)
            }
            _ => WriteResult::Conflict,
        })
    }

    /// Creates a new partition's state znode.
    pub async fn create(
        &self,
        cause: EventId,
        partition: Partition,
        first: &LeaderAndIsr,
    ) -> Result<WriteResult, ResignReason> {
        let topic = partition.topic.as_str();
        for path in [znodes::partitions(topic), znodes::partition(partition)] {
            let create = Op::Create { path, data: Bytes::new(), mode: CreateMode::Persistent };
            // Another partition or an earlier attempt may have created it.
            self.fenced_multi(cause, vec![create]).await?.ok();
        }
        let (path, data) = (znodes::state(partition), partition_state(first).encode());
        let create = Op::Create { path, data, mode: CreateMode::Persistent };
        Ok(match self.fenced_multi(cause, vec![create]).await? {
            Ok(reply) => WriteResult::Stored(0, reply.cause),
            Err(_) => self.check_earlier_attempt(cause, partition, first).await?,
        })
    }

    /// Stores a topic's additional partitions; `None` if there is no such topic.
    pub async fn add_partitions(
        &self,
        cause: EventId,
        topic: &str,
        added: &Map<i32, Vec<i32>>,
    ) -> Result<Option<EventId>, ResignReason> {
        let path = znodes::topic(topic);
        loop {
            let Some((data, stat, read)) = self.get(cause, &path).await? else { return Ok(None) };
            let Some(mut assignment) = TopicAssignment::decode(&data) else { return Ok(None) };
            let before = assignment.partitions.len();
            assignment.partitions.extend(added.iter().map(|(index, replicas)| (*index, replicas.clone())));
            if assignment.partitions.len() == before {
                // An earlier attempt succeeded and its response was lost, since this znode has no other writer.
                return Ok(Some(read));
            }
            let set = Op::SetData { path: path.clone(), data: assignment.encode(), version: stat.version };
            if let Ok(reply) = self.fenced_multi(read, vec![set]).await? {
                return Ok(Some(reply.cause));
            }
        }
    }

    /// Writes a partition's replicas to its topic's znode.
    pub async fn write_placement(
        &self,
        cause: EventId,
        partition: Partition,
        placement: &Placement,
    ) -> Result<EventId, ResignReason> {
        let path = znodes::topic(partition.topic.as_str());
        loop {
            let Some((data, stat, read)) = self.get(cause, &path).await? else { return Ok(cause) };
            let Some(mut assignment) = TopicAssignment::decode(&data) else { return Ok(cause) };
            assignment.set_placement(partition.index, placement);
            let set = Op::SetData { path: path.clone(), data: assignment.encode(), version: stat.version };
            if let Ok(reply) = self.fenced_multi(read, vec![set]).await? {
                return Ok(reply.cause);
            }
        }
    }

    /// Deletes a znode if it exists.
    pub async fn delete(&self, cause: EventId, path: &str) -> Result<(), ResignReason> {
        let delete = Op::Delete { path: path.to_owned(), version: -1 };
        self.fenced_multi(cause, vec![delete]).await?.ok();
        Ok(())
    }

    /// Deletes all znodes of a topic, the deletion marker last.
    pub async fn delete_topic(&self, cause: EventId, topic: &str) -> Result<(), ResignReason> {
        let partitions = znodes::partitions(topic);
        for index in self.unwatched_children(cause, &partitions).await? {
            self.delete(cause, &format!("{partitions}/{index}/state")).await?;
            self.delete(cause, &format!("{partitions}/{index}")).await?;
        }
        for path in [partitions, znodes::topic(topic), znodes::topic_config(topic), znodes::delete_topic(topic)] {
            self.delete(cause, &path).await?;
        }
        Ok(())
    }
}

fn partition_state(state: &LeaderAndIsr) -> PartitionState {
    PartitionState {
        controller_epoch: state.controller_epoch,
        leader: state.leader,
        version: 1,
        leader_epoch: state.leader_epoch,
        isr: state.isr.clone(),
    }
}

//! Writes topic creations and deletions to ZooKeeper, where the controller watches for them.

use bytes::Bytes;
use sorted::Map;
use trace::EventId;
use zookeeper::{CreateMode, Op, ZkError};

use super::shared::ZooKeeper;
use super::znodes::{self, Content, TopicAssignment, TopicConfig};
use crate::metadata::store::{NewTopic, StoreError};

pub(super) async fn exists(zookeeper: &ZooKeeper, name: &str, cause: EventId) -> Result<bool, StoreError> {
    let found = zookeeper.client.exists(cause, &znodes::topic(name), false).await;
    found.map(|reply| reply.value.is_some()).map_err(store_error)
}

/// Stores a new topic's settings before its assignment, so that a broker that sees the topic can read its settings.
pub(super) async fn create(zookeeper: &ZooKeeper, topic: NewTopic, cause: EventId) -> Result<EventId, StoreError> {
    write(zookeeper, topic, cause).await.map_err(store_error)
}

async fn write(zookeeper: &ZooKeeper, topic: NewTopic, cause: EventId) -> Result<EventId, ZkError> {
    let client = &zookeeper.client;
    let config = TopicConfig { version: 1, config: topic.settings }.encode();
    let path = znodes::topic_config(&topic.name);
    let configured = match client.create(cause, &path, config.clone(), CreateMode::Persistent).await {
        Ok(reply) => reply.cause,
        Err(ZkError::NodeExists) => client.set_data(cause, &path, config, -1).await?.cause,
        Err(error) => return Err(error),
    };
    let (adding_replicas, removing_replicas) = (Map::new(), Map::new());
    let (topic_id, partitions) = (topic.id, topic.partitions);
    let assignment = TopicAssignment { version: 3, topic_id, partitions, adding_replicas, removing_replicas };
    let (path, data) = (znodes::topic(&topic.name), assignment.encode());
    match client.multi(configured, vec![Op::Create { path, data, mode: CreateMode::Persistent }]).await {
        Ok(reply) => Ok(reply.cause),
        Err(ZkError::Multi { error, .. }) => Err(ZkError::Refused(error)),
        Err(error) => Err(error),
    }
}

/// Marks a topic for deletion. Succeeds if it is already marked.
pub(super) async fn delete(zookeeper: &ZooKeeper, name: &str, cause: EventId) -> Result<EventId, StoreError> {
    let path = znodes::delete_topic(name);
    match zookeeper.client.create(cause, &path, Bytes::new(), CreateMode::Persistent).await {
        Ok(reply) => Ok(reply.cause),
        Err(ZkError::NodeExists) => Ok(cause),
        Err(error) => Err(store_error(error)),
    }
}

fn store_error(error: ZkError) -> StoreError {
    match error {
        ZkError::NodeExists => StoreError::Exists,
        error => StoreError::Failed(format!("ZooKeeper: {error:?}")),
    }
}

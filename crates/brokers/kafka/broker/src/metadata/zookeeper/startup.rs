//! Prepares ZooKeeper and reads the stored settings and quotas when a broker starts.

use bytes::Bytes;
use trace::EventId;
use zookeeper::CreateMode;

use super::notifications::{Changed, reload};
use super::shared::ZooKeeper;
use super::znodes::{self, ClusterId, Content, TopicAssignment};
use crate::metadata::store::ConfigResource;
use crate::util::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};

impl ZooKeeper {
    /// Creates the persistent nodes and the cluster id if they are missing, and reads all settings and quotas.
    pub async fn prepare(&self) {
        let cause = self.local.started;
        for path in znodes::PERSISTENT {
            let create = || self.client.create(cause, path, Bytes::new(), CreateMode::Persistent);
            // The znode may already exist.
            let _ = self.retry_until_connected(create).await;
        }
        let proposed = ClusterId { version: "1".to_owned(), id: znodes::id_to_text(self.local.new_id("cluster-id")) };
        let create = || self.client.create(cause, znodes::CLUSTER_ID, proposed.encode(), CreateMode::Persistent);
        let _ = self.retry_until_connected(create).await;
        let stored = self.retry_until_connected(|| self.client.get_data(cause, znodes::CLUSTER_ID, false)).await;
        let id = stored.ok().and_then(|reply| ClusterId::decode(&reply.value.0)).map(|stored| stored.id);
        self.view.set_cluster_id(id);
        let broker_configs =
            self.retry_until_connected(|| self.client.get_children(cause, znodes::BROKER_CONFIGS, false)).await;
        if broker_configs.is_ok_and(|reply| !reply.value.0.is_empty()) {
            for owner in [ConfigResource::AllBrokers, ConfigResource::Broker(self.local.id)] {
                reload(self, Changed::Settings(owner), cause).await;
            }
        }
        reload(self, Changed::Quotas, cause).await;
        let topics = self.retry_until_connected(|| self.client.get_children(cause, znodes::TOPIC_CONFIGS, false)).await;
        for topic in topics.map_or(Vec::new(), |reply| reply.value.0) {
            self.load_topic_settings(&topic, cause).await;
            if topic == OFFSETS_TOPIC {
                self.count_offsets_partitions(cause).await;
            } else if topic == TRANSACTIONS_TOPIC {
                self.applier.transactions.topic_existed.set(true);
            }
        }
    }

    async fn count_offsets_partitions(&self, cause: EventId) {
        let path = znodes::topic(OFFSETS_TOPIC);
        let stored = self.retry_until_connected(|| self.client.get_data(cause, &path, false)).await;
        if let Some(topic) = stored.ok().and_then(|reply| TopicAssignment::decode(&reply.value.0)) {
            self.applier.groups.set_partition_count(topic.partitions.len() as i32);
        }
    }
}

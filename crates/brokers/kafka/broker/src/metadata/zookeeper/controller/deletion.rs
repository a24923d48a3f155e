//! Deletes topics: first the replicas, then the znodes. Deletion waits for replicas on dead brokers.

use trace::{EventId, Name, Partition};

use super::active::ActiveController;
use super::requests::RequestBatch;
use super::store::ResignReason;
use crate::metadata::zookeeper::znodes;

impl ActiveController {
    pub(super) async fn on_deletions_changed(&mut self, cause: EventId) -> Result<(), ResignReason> {
        let (marked_topics, cause) = self.store.children(cause, znodes::DELETE_TOPICS).await?;
        let mut batch = RequestBatch::default();
        for name in marked_topics {
            let topic = Name::new(&name);
            if !self.context.topics.contains_key(&topic) {
                self.store.delete(cause, &znodes::delete_topic(&name)).await?;
                continue;
            }
            let Some((partitions, replicas)) = self.context.begin_deletion(topic) else { continue };
            for (partition, replica) in replicas {
                batch.add_stop_replica(replica, partition, true);
            }
            batch.add_update_metadata(&self.context, partitions);
        }
        self.send(batch, cause);
        Ok(())
    }

    pub(super) async fn on_replicas_deleted(
        &mut self,
        broker: i32,
        deleted: Vec<Partition>,
        cause: EventId,
    ) -> Result<(), ResignReason> {
        for topic in self.context.on_replicas_deleted(broker, &deleted) {
            self.store.delete_topic(cause, topic.as_str()).await?;
            self.context.remove_topic(topic);
        }
        Ok(())
    }
}

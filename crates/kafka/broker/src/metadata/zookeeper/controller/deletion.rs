//! Topic deletion: replicas first, the topic's znodes when none is left. A dead broker's replica is waited for.

use trace::{EventId, Name, Partition};

use super::active::Active;
use super::requests::Batch;
use super::store::Lost;
use crate::metadata::zookeeper::znodes;

impl Active {
    pub(super) async fn deletions_changed(&mut self, cause: EventId) -> Result<(), Lost> {
        let (wanted, cause) = self.store.children(cause, znodes::DELETE_TOPICS).await?;
        let mut batch = Batch::default();
        for name in wanted {
            let topic = Name::new(&name);
            if !self.image.topics.contains_key(&topic) {
                self.store.delete(cause, &znodes::delete_topic(&name)).await?;
                continue;
            }
            let Some((partitions, replicas)) = self.image.begin_deletion(topic) else { continue };
            for (partition, replica) in replicas {
                batch.stop(replica, partition, true);
            }
            batch.metadata(&self.image, partitions);
        }
        self.send(batch, cause);
        Ok(())
    }

    pub(super) async fn replicas_deleted(
        &mut self,
        broker: i32,
        deleted: Vec<Partition>,
        cause: EventId,
    ) -> Result<(), Lost> {
        for topic in self.image.replicas_deleted(broker, &deleted) {
            self.store.delete_topic(cause, topic.as_str()).await?;
            self.image.forget(topic);
        }
        Ok(())
    }
}

//! Log directories that have failed: the controller asks which replicas are gone, and elects leaders elsewhere (KIP-112).

use sorted::Set;
use trace::{EventId, Partition};

use super::active::Active;
use super::requests::Batch;
use super::store::Lost;
use crate::metadata::zookeeper::znodes::{self, Content, LogDirEvent};

impl Active {
    /// Orders its leaderships again from each broker that has lost a directory: the answer names the replicas that it cannot have.
    pub(super) async fn directories_failed(&mut self, cause: EventId) -> Result<(), Lost> {
        let (names, cause) = self.store.children(cause, znodes::LOG_DIR_EVENTS).await?;
        let mut brokers = Set::new();
        for name in names {
            let path = format!("{}/{name}", znodes::LOG_DIR_EVENTS);
            let event = self.store.get(cause, &path).await?.and_then(|(data, _, _)| LogDirEvent::decode(&data));
            brokers.extend(event.map(|event| event.broker));
            self.store.delete(cause, &path).await?;
        }
        let mut batch = Batch::default();
        for broker in brokers {
            for partition in self.image.partitions_on(broker) {
                batch.leadership_to(broker, partition);
            }
        }
        self.send(batch, cause);
        Ok(())
    }

    /// A broker does not have these replicas any more, though it lives.
    pub(super) async fn replicas_lost(&mut self, broker: i32, lost: &[Partition], cause: EventId) -> Result<(), Lost> {
        let before = self.image.lost.len();
        self.image.lost.extend(lost.iter().map(|partition| (broker, *partition)));
        if self.image.lost.len() == before {
            return Ok(());
        }
        let mut batch = Batch::default();
        self.settle(&mut batch, cause).await?;
        batch.metadata(&self.image, lost.iter().copied());
        self.send(batch, cause);
        Ok(())
    }
}

//! Handles failed log directories: finds the offline replicas and elects leaders on other brokers (KIP-112).

use sorted::Set;
use trace::{EventId, Partition};

use super::active::ActiveController;
use super::requests::RequestBatch;
use super::store::ResignReason;
use crate::metadata::zookeeper::znodes::{self, Content, LogDirEvent};

impl ActiveController {
    /// Resends LeaderAndIsr to each broker with a failed directory. Its response lists the offline replicas.
    pub(super) async fn on_directories_failed(&mut self, cause: EventId) -> Result<(), ResignReason> {
        let (names, cause) = self.store.children(cause, znodes::LOG_DIR_EVENTS).await?;
        let mut brokers = Set::new();
        for name in names {
            let path = format!("{}/{name}", znodes::LOG_DIR_EVENTS);
            let event = self.store.get(cause, &path).await?.and_then(|(data, _, _)| LogDirEvent::decode(&data));
            brokers.extend(event.map(|event| event.broker));
            self.store.delete(cause, &path).await?;
        }
        let mut batch = RequestBatch::default();
        for broker in brokers {
            for partition in self.context.partitions_on(broker) {
                batch.add_leader_and_isr_for(broker, partition);
            }
        }
        self.send(batch, cause);
        Ok(())
    }

    /// Handles replicas that went offline on a live broker.
    pub(super) async fn on_replicas_lost(
        &mut self,
        broker: i32,
        lost: &[Partition],
        cause: EventId,
    ) -> Result<(), ResignReason> {
        let before = self.context.lost.len();
        self.context.lost.extend(lost.iter().map(|partition| (broker, *partition)));
        if self.context.lost.len() == before {
            return Ok(());
        }
        let mut batch = RequestBatch::default();
        self.reconcile(&mut batch, cause).await?;
        batch.add_update_metadata(&self.context, lost.iter().copied());
        self.send(batch, cause);
        Ok(())
    }
}

//! Stores leaders' ISR changes. Since Kafka 2.7 leaders [send AlterPartition](super::alter_partition). Before that they
//! write to ZooKeeper conditionally and then notify the controller.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use host::Time;
use sorted::Set;
use tokio::sync::mpsc;
use trace::{EventId, EventKind, Partition};
use zookeeper::{CreateMode, ZkError};

use super::alter_partition;
use super::shared::ZooKeeper;
use super::znodes::{self, Content};
use crate::Flaw;
use crate::partitions::proposal::Proposal;

/// The pause before a write with an unknown outcome is retried.
const RETRY_BACKOFF: Duration = Duration::from_millis(100);

/// ISR changes that the controller has not been notified of yet.
#[derive(Default)]
pub struct PendingIsrChanges {
    partitions: Set<Partition>,
    last_change: Time,
    last_notification: Time,
    cause: EventId,
}

impl PendingIsrChanges {
    /// The controller is notified after 5 s without a change, or 60 s after the last notification (fixed in Kafka).
    const LINGER: Duration = Duration::from_secs(5);
    const MAX_DELAY: Duration = Duration::from_secs(60);

    fn add(&mut self, partition: Partition, now: Time, cause: EventId) {
        self.partitions.insert(partition);
        (self.last_change, self.cause) = (now, cause);
    }

    fn take_if_due(&mut self, now: Time) -> Option<(Set<Partition>, EventId)> {
        let due = now - self.last_change > Self::LINGER || now - self.last_notification > Self::MAX_DELAY;
        if self.partitions.is_empty() || !due {
            return None;
        }
        self.last_notification = now;
        Some((std::mem::take(&mut self.partitions), self.cause))
    }
}

/// Stores ISR changes in order.
pub async fn run_isr_writer(
    zookeeper: Rc<ZooKeeper>,
    mut proposals: mpsc::UnboundedReceiver<Proposal>,
    pending_changes: Rc<RefCell<PendingIsrChanges>>,
) {
    if zookeeper.local.settings.uses_alter_partition() {
        return alter_partition::send_to_controller(&zookeeper, proposals).await;
    }
    while let Some(proposal) = proposals.recv().await {
        let Some((partition_epoch, cause)) = store(&zookeeper, &proposal).await else { continue };
        if let Some(event) = zookeeper.applier.partitions.on_isr_stored(&proposal, partition_epoch, cause) {
            pending_changes.borrow_mut().add(proposal.replica.partition, zookeeper.local.host.now(), event);
        }
    }
}

/// Writes the change and returns the znode's new version. `None` if the write was rejected or the change is no longer
/// pending.
async fn store(zookeeper: &ZooKeeper, proposal: &Proposal) -> Option<(i32, EventId)> {
    let Proposal { replica, change, event } = proposal;
    let path = znodes::state(replica.partition);
    let new_state = znodes::PartitionState {
        controller_epoch: change.controller_epoch,
        leader: zookeeper.local.id,
        version: 1,
        leader_epoch: change.leader_epoch,
        isr: change.isr.clone(),
    };
    let skips_version_check = zookeeper.local.flaws.is_on(Flaw::IsrBlindWrite);
    let expected = if skips_version_check { -1 } else { change.partition_epoch };
    zookeeper.local.host.buggify_delay("broker/isr-stored-late", Duration::from_secs(1), *event).await;
    while replica.is_isr_change_pending(change) {
        match zookeeper.client.set_data(*event, &path, new_state.encode(), expected).await {
            Ok(reply) => return Some((reply.value.version, reply.cause)),
            Err(ZkError::ConnectionLoss | ZkError::SessionExpired) => {
                zookeeper.local.host.sleep(RETRY_BACKOFF).await;
            }
            Err(ZkError::BadVersion) => match zookeeper.client.get_data(*event, &path, false).await {
                // An earlier attempt succeeded, but its response was lost.
                Ok(reply) if znodes::PartitionState::decode(&reply.value.0).as_ref() == Some(&new_state) => {
                    return Some((reply.value.1.version, reply.cause));
                }
                Ok(reply) => return emit_refused(zookeeper, proposal, reply.cause),
                Err(_) => zookeeper.local.host.sleep(RETRY_BACKOFF).await,
            },
            Err(_) => return emit_refused(zookeeper, proposal, *event),
        }
    }
    None
}

/// Traces a write that lost to another writer. The change stays pending until the controller sends the current state.
fn emit_refused(zookeeper: &ZooKeeper, proposal: &Proposal, cause: EventId) -> Option<(i32, EventId)> {
    let (partition, leader_epoch) = (proposal.replica.partition, proposal.change.leader_epoch);
    zookeeper.local.host.emit(cause, EventKind::IsrRefused { partition, leader_epoch });
    None
}

/// Notifies the controller of changed ISRs.
pub async fn run_isr_notifier(zookeeper: Rc<ZooKeeper>, pending_changes: Rc<RefCell<PendingIsrChanges>>) {
    const CHECK_INTERVAL: Duration = Duration::from_millis(2_500);
    loop {
        zookeeper.local.host.sleep(CHECK_INTERVAL).await;
        let due = pending_changes.borrow_mut().take_if_due(zookeeper.local.host.now());
        let Some((partitions, cause)) = due else { continue };
        let to_topic_partition = |partition: &Partition| znodes::TopicPartition {
            topic: partition.topic.to_string(),
            partition: partition.index,
        };
        let notification = znodes::IsrChangeNotification {
            version: 1,
            partitions: partitions.iter().map(to_topic_partition).collect(),
        };
        let path = format!("{}/isr_change_", znodes::ISR_CHANGES);
        let data = notification.encode();
        // Retrying after a lost response is safe, because a duplicate notification is harmless.
        while zookeeper.client.create(cause, &path, data.clone(), CreateMode::PersistentSequential).await.is_err() {
            zookeeper.local.host.sleep(RETRY_BACKOFF).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn isr_changes_are_reported_after_the_linger_or_the_maximum_delay() {
        let mut pending_changes = PendingIsrChanges::default();
        let at = |seconds: u64| Time::from_millis(seconds * 1_000);
        assert!(pending_changes.take_if_due(at(100)).is_none(), "no ISR has changed");
        pending_changes.add(Partition::new("orders", 0), at(100), EventId(1));
        let (partitions, cause) =
            pending_changes.take_if_due(at(100)).expect("the last notification is over a minute old");
        assert_eq!((partitions.len(), cause), (1, EventId(1)));
        pending_changes.add(Partition::new("orders", 0), at(101), EventId(2));
        pending_changes.add(Partition::new("orders", 1), at(104), EventId(3));
        assert!(pending_changes.take_if_due(at(107)).is_none(), "the linger has not elapsed");
        assert_eq!(pending_changes.take_if_due(at(110)).unwrap().0.len(), 2);
    }
}

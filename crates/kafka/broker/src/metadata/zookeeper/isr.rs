//! ISR changes on their way: since version 2.7 leaders [ask the controller](super::alter_partition); before, they write to ZooKeeper on
//! condition, and leave word for the controller.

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

/// Before a write whose outcome is unknown is tried again.
const RETRY: Duration = Duration::from_millis(100);

/// Partitions whose ISR changed and of which the controller does not know yet, with the times that decide when it is told.
#[derive(Default)]
pub struct Unannounced {
    partitions: Set<Partition>,
    last_change: Time,
    last_announcement: Time,
    cause: EventId,
}

impl Unannounced {
    /// Word is sent when changes have settled for 5 s, or the last word is 60 s old (Kafka's fixed values).
    const LINGER: Duration = Duration::from_secs(5);
    const MAX_DELAY: Duration = Duration::from_secs(60);

    fn changed(&mut self, partition: Partition, now: Time, cause: EventId) {
        self.partitions.insert(partition);
        (self.last_change, self.cause) = (now, cause);
    }

    fn take_if_due(&mut self, now: Time) -> Option<(Set<Partition>, EventId)> {
        let due = now - self.last_change > Self::LINGER || now - self.last_announcement > Self::MAX_DELAY;
        if self.partitions.is_empty() || !due {
            return None;
        }
        self.last_announcement = now;
        Some((std::mem::take(&mut self.partitions), self.cause))
    }
}

/// Stores ISR changes one after the other.
pub async fn run_isr_writer(
    zookeeper: Rc<ZooKeeper>,
    mut proposals: mpsc::UnboundedReceiver<Proposal>,
    unannounced: Rc<RefCell<Unannounced>>,
) {
    if zookeeper.local.settings.uses_alter_partition() {
        return alter_partition::ask_controller(&zookeeper, proposals).await;
    }
    while let Some(proposal) = proposals.recv().await {
        let Some((partition_epoch, cause)) = store(&zookeeper, &proposal).await else { continue };
        if let Some(event) = zookeeper.applier.partitions.on_isr_stored(&proposal, partition_epoch, cause) {
            unannounced.borrow_mut().changed(proposal.replica.partition, zookeeper.local.host.now(), event);
        }
    }
}

/// Writes the change. Returns the version it is stored as, or none if it was refused or no one waits for it any more.
async fn store(zookeeper: &ZooKeeper, proposal: &Proposal) -> Option<(i32, EventId)> {
    let Proposal { replica, change, event } = proposal;
    let path = znodes::state(replica.partition);
    let wanted = znodes::PartitionState {
        controller_epoch: change.controller_epoch,
        leader: zookeeper.local.id,
        version: 1,
        leader_epoch: change.leader_epoch,
        isr: change.isr.clone(),
    };
    let blind = zookeeper.local.flaws.has(Flaw::IsrBlindWrite);
    let expected = if blind { -1 } else { change.partition_epoch };
    zookeeper.local.host.buggify_delay("broker/isr-stored-late", Duration::from_secs(1), *event).await;
    while replica.is_isr_change_pending(change) {
        match zookeeper.client.set_data(*event, &path, wanted.encode(), expected).await {
            Ok(reply) => return Some((reply.value.version, reply.cause)),
            Err(ZkError::ConnectionLoss | ZkError::SessionExpired) => {
                zookeeper.local.host.sleep(RETRY).await;
            }
            Err(ZkError::BadVersion) => match zookeeper.client.get_data(*event, &path, false).await {
                // An earlier try whose answer was lost.
                Ok(reply) if znodes::PartitionState::decode(&reply.value.0).as_ref() == Some(&wanted) => {
                    return Some((reply.value.1.version, reply.cause));
                }
                Ok(reply) => return refused(zookeeper, proposal, reply.cause),
                Err(_) => zookeeper.local.host.sleep(RETRY).await,
            },
            Err(_) => return refused(zookeeper, proposal, *event),
        }
    }
    None
}

/// Another writer was faster: the change stays pending until the controller says what counts.
fn refused(zookeeper: &ZooKeeper, proposal: &Proposal, cause: EventId) -> Option<(i32, EventId)> {
    let (partition, leader_epoch) = (proposal.replica.partition, proposal.change.leader_epoch);
    zookeeper.local.host.emit(cause, EventKind::IsrRefused { partition, leader_epoch });
    None
}

/// Tells the controller of changed ISRs.
pub async fn run_isr_notifier(zookeeper: Rc<ZooKeeper>, unannounced: Rc<RefCell<Unannounced>>) {
    const CHECK: Duration = Duration::from_millis(2_500);
    loop {
        zookeeper.local.host.sleep(CHECK).await;
        let due = unannounced.borrow_mut().take_if_due(zookeeper.local.host.now());
        let Some((partitions, cause)) = due else { continue };
        let named = |partition: &Partition| znodes::TopicPartition {
            topic: partition.topic.to_string(),
            partition: partition.index,
        };
        let notification =
            znodes::IsrChangeNotification { version: 1, partitions: partitions.iter().map(named).collect() };
        let path = format!("{}/isr_change_", znodes::ISR_CHANGES);
        let data = notification.encode();
        // Told twice does no harm: a lost answer is answered by another try.
        while zookeeper.client.create(cause, &path, data.clone(), CreateMode::PersistentSequential).await.is_err() {
            zookeeper.local.host.sleep(RETRY).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn isr_changes_are_announced_when_they_settle_or_word_is_old() {
        let mut unannounced = Unannounced::default();
        let at = |seconds: u64| Time::from_millis(seconds * 1_000);
        assert!(unannounced.take_if_due(at(100)).is_none(), "nothing to tell");
        unannounced.changed(Partition::new("orders", 0), at(100), EventId(1));
        let (told, cause) = unannounced.take_if_due(at(100)).expect("the last word is over a minute old");
        assert_eq!((told.len(), cause), (1, EventId(1)));
        unannounced.changed(Partition::new("orders", 0), at(101), EventId(2));
        unannounced.changed(Partition::new("orders", 1), at(104), EventId(3));
        assert!(unannounced.take_if_due(at(107)).is_none(), "it lingers");
        assert_eq!(unannounced.take_if_due(at(110)).unwrap().0.len(), 2);
    }
}

//! ISRs as leaders see them: followers that fall behind leave, and what was stored counts.

use std::rc::Rc;
use std::time::Duration;

use trace::{EventId, EventKind};

use super::assignment::Assignment;
use super::proposal::Proposal;
use super::replica::Replica;
use super::table::Partitions;
use crate::config::milliseconds;
use crate::util::broker_list;

/// Puts followers out of ISRs that have not caught up in time. Checked every half of the time allowed, as in Kafka.
pub async fn run_isr_shrinker(partitions: Rc<Partitions>) {
    const SHORTEST: Duration = Duration::from_millis(100);
    let (host, settings) = (&partitions.local.host, &partitions.local.settings);
    let lag_max = settings.replica_lag_time_max();
    loop {
        host.sleep(milliseconds(settings.replica_lag_time_max_ms / 2).max(SHORTEST)).await;
        for replica in partitions.all() {
            let Some((change, late)) = replica.shrink(host.now(), lag_max) else { continue };
            let answers = partitions.answers.borrow();
            let waited_for = late.iter().filter_map(|id| answers.get(id)).max().copied();
            drop(answers);
            let cause = waited_for.unwrap_or(replica.became.get());
            partitions.propose(&replica, change, cause);
        }
    }
}

impl Partitions {
    /// A change was stored: the leader goes on with the new ISR. Returns the event, or none if the change is of no interest any more.
    pub fn isr_stored(&self, proposal: &Proposal, partition_epoch: i32, cause: EventId) -> Option<EventId> {
        let Proposal { replica, change, .. } = proposal;
        if !replica.isr_stored(change, partition_epoch) {
            return None;
        }
        let (partition, leader_epoch) = (replica.partition, change.leader_epoch);
        let isr = broker_list(&change.isr);
        let changed = EventKind::IsrChanged { partition, isr, leader_epoch, partition_epoch };
        let event = self.local.host.emit(cause, changed);
        // A shrunk ISR may free the high watermark (KAFKA-13091); an acks=all request may lack replicas now.
        if self.advance(replica, event).is_none() {
            self.produced.changed(partition, event);
        }
        Some(event)
    }

    /// The metadata has another ISR for the epoch in which this replica leads: a follower that the controller fenced has left it.
    pub fn isr_told(&self, replica: &Replica, by: &Assignment, cause: EventId) {
        if !replica.isr_told(by, self.local.host.now()) {
            return;
        }
        let Assignment { leader_epoch, partition_epoch, .. } = *by;
        let changed = EventKind::IsrChanged {
            partition: replica.partition,
            isr: broker_list(&by.isr),
            leader_epoch,
            partition_epoch,
        };
        let event = self.local.host.emit(cause, changed);
        if self.advance(replica, event).is_none() {
            self.produced.changed(replica.partition, event);
        }
    }
}

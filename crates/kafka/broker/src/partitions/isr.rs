//! ISR changes on the leader: removes lagging followers, and applies stored changes.

use std::rc::Rc;
use std::time::Duration;

use trace::{EventId, EventKind};

use super::assignment::Assignment;
use super::proposal::Proposal;
use super::replica::Replica;
use super::table::Partitions;
use crate::config::milliseconds;
use crate::util::broker_list;

/// Proposes to remove lagging followers from ISRs. As in Kafka, checks every half of `replica.lag.time.max.ms`.
pub async fn run_isr_shrinker(partitions: Rc<Partitions>) {
    const MIN_INTERVAL: Duration = Duration::from_millis(100);
    let (host, settings) = (&partitions.local.host, &partitions.local.settings);
    let lag_max = settings.replica_lag_time_max();
    loop {
        host.sleep(milliseconds(settings.replica_lag_time_max_ms / 2).max(MIN_INTERVAL)).await;
        for replica in partitions.all() {
            let Some((change, lagging)) = replica.maybe_shrink_isr(host.now(), lag_max) else { continue };
            let last_responses = partitions.last_responses.borrow();
            let last_response = lagging.iter().filter_map(|id| last_responses.get(id)).max().copied();
            drop(last_responses);
            let cause = last_response.unwrap_or(replica.role_event.get());
            partitions.propose(&replica, change, cause);
        }
    }
}

impl Partitions {
    /// Applies an ISR change that was stored. Returns the event, or `None` if the change is no longer pending.
    pub fn on_isr_stored(&self, proposal: &Proposal, partition_epoch: i32, cause: EventId) -> Option<EventId> {
        let Proposal { replica, change, .. } = proposal;
        if !replica.on_isr_stored(change, partition_epoch) {
            return None;
        }
        let (partition, leader_epoch) = (replica.partition, change.leader_epoch);
        let isr = broker_list(&change.isr);
        let changed = EventKind::IsrChanged { partition, isr, leader_epoch, partition_epoch };
        let event = self.local.host.emit(cause, changed);
        // A smaller ISR may let the high watermark advance (KAFKA-13091), or leave an acks=all request with too few
        // replicas.
        if self.advance_high_watermark(replica, event).is_none() {
            self.produce_purgatory.changed(partition, event);
        }
        Some(event)
    }

    /// Applies an ISR from the metadata within the current leader epoch, as when the controller removes a fenced
    /// follower.
    pub fn on_metadata_isr(&self, replica: &Replica, assignment: &Assignment, cause: EventId) {
        if !replica.on_metadata_isr(assignment, self.local.host.now()) {
            return;
        }
        let Assignment { leader_epoch, partition_epoch, .. } = *assignment;
        let changed = EventKind::IsrChanged {
            partition: replica.partition,
            isr: broker_list(&assignment.isr),
            leader_epoch,
            partition_epoch,
        };
        let event = self.local.host.emit(cause, changed);
        if self.advance_high_watermark(replica, event).is_none() {
            self.produce_purgatory.changed(replica.partition, event);
        }
    }
}

//! ISR changes and the high watermark. This file removes lagging followers from ISRs, and applies stored changes.
//!
//! A record is committed when all in-sync replicas (the ISR) have it, and the high watermark is the end of the
//! committed records. The controller elects leaders from the ISR in the metadata store, but the leader computes the
//! high watermark from its own copy. The two must stay compatible while a change is in flight. `Leader` (`leader.rs`)
//! makes the decisions without I/O, and `Partitions` (`table.rs` and this file) acts on them.
//!
//! # Steps
//!
//! - A follower's fetch offset shows that it has all earlier records, unless its log diverges (`apis/fetch.rs`).
//!   `on_follower_fetch` records the offset, and the last time at which the follower was caught up.
//! - After such a fetch, `maybe_expand_isr` may propose to add the follower. `run_isr_shrinker` proposes to remove
//!   those that are behind and have not caught up within `replica.lag.time.max.ms` (`maybe_shrink_isr`).
//! - The change is then pending. The store's `run_isr_writer` sends it to the controller in AlterPartition (KIP-497)
//!   or, for a version before Kafka 2.7, writes it to ZooKeeper on the condition that the znode's version is unchanged.
//! - `on_isr_stored` applies a stored change, and `withdraw` drops one with an ineligible member. After a conflict the
//!   change stays pending until new metadata replaces the state (`Leader::new`, `on_metadata_isr`). `handle_response`
//!   in `alter_partition.rs` maps the error codes to these cases.
//! - `advance_high_watermark` runs after an append, a follower's progress, an ISR change and an election. When the high
//!   watermark moves, it wakes the acks=all writes and the consumers' fetches that wait for it.
//!
//! # Invariants
//!
//! 1. A leader has at most one pending change, and never proposes an ISR without itself. `Leader::propose` asserts
//!    both.
//! 2. A change is stored only if the leader's epochs are still current (`alter_isr` in `metadata/election.rs`,
//!    `check_isr` in KRaft's controller, or the znode's version). So a deposed leader cannot shrink the ISR.
//! 3. The high watermark advances only to an offset that every member of the maximal ISR has reached, which is the
//!    union of the stored and the pending ISR (`Leader::high_watermark`). So the outcome of the change does not matter.
//! 4. A follower is proposed only if its broker is eligible, and it has reached both the high watermark and the start
//!    of the leader's epoch (`maybe_expand_isr`). A new leader's high watermark can be behind the committed records.
//! 5. A leader's high watermark never decreases, and does not advance while the ISR is smaller than
//!    `min.insync.replicas`, capped at the number of replicas (`Leader::high_watermark`). KRaft's eligible leader
//!    replicas (KIP-966) rely on this.
//! 6. An acks=all write needs enough in-sync replicas both at the append (`append.rs`) and when the high watermark
//!    passes it, and succeeds only if the replica has led without interruption in between (`Replica::ack_outcome`).
//! 7. A follower advances its high watermark only up to the leader's and to its own log end
//!    (`update_follower_high_watermark`). `follower.rs` decides where it truncates after a change of leader.
//!
//! As in Kafka, a replica need not have flushed the records that it reports. So a power loss can take committed records
//! from a member of the ISR, and an unclean election can lose them altogether. Several flaws break these invariants on
//! purpose.
//!
//! # Differences from Kafka
//!
//! - The minimum of invariant 5 applies whichever version is configured. Kafka has it since KAFKA-15583; the flaw
//!   `hw-advances-under-min-isr` gives the earlier behaviour.
//! - A follower skips idle partitions, and each of its fetches counts as caught up for them (`idle.rs`).
//! - A follower's broker epoch (KIP-903) travels in a custom tagged field of Fetch version 12 (`replica_state.rs`).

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

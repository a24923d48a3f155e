//! Part of `liveness`: detects records whose sequence numbers may be meant for a deleted topic of the same name. The
//! new topic rejects them with `OUT_OF_ORDER_SEQUENCE_NUMBER` until `delivery.timeout.ms` expires, and they block the
//! idempotent producer's later records for the partition.

use trace::{Name, Partition};

use crate::fold::World;
use crate::records::{Outcome, Record, Records};

/// Whether a pending record of the producer for this partition may have a sequence number for the deleted topic.
pub(super) fn is_blocked_by_stale_sequence(
    world: &World,
    records: &Records,
    (producer, partition): (Name, Partition),
    now: u64,
) -> bool {
    retried_records(world, records, (producer, partition), now)
        .any(|(_, record)| world.may_target_former_topic(partition, record.sent))
}

/// The pending records of the producer's running process for this partition whose delivery timeout has not passed.
pub(super) fn retried_records<'a>(
    world: &World,
    records: &'a Records,
    (producer, partition): (Name, Partition),
    now: u64,
) -> impl Iterator<Item = (u64, &'a Record)> {
    let earliest = world.timing.writers.get(&producer).map_or(0, |it| now.saturating_sub(it.delivery));
    records.senders.get(&producer).into_iter().flat_map(move |sender| {
        let pending =
            sender.records.iter().filter(|(_, it)| it.outcome == Outcome::Pending && it.sent > sender.last_stop());
        pending.filter(move |(_, it)| it.sent_at >= earliest && records.partition(it.partition) == partition)
    })
}

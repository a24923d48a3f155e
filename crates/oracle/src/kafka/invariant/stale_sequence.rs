//! Part of `liveness`: detects records whose sequence numbers may be meant for a deleted topic of the same name. The
//! new topic rejects them with `OUT_OF_ORDER_SEQUENCE_NUMBER` until `delivery.timeout.ms` expires, and they block the
//! idempotent producer's later records for the partition.

use trace::{Name, Partition};

use crate::kafka::fold::World;
use crate::kafka::records::{Outcome, Records};

/// Whether a pending record of the producer for this partition may have a sequence number for the deleted topic.
pub(super) fn is_blocked_by_stale_sequence(
    world: &World,
    records: &Records,
    producer: Name,
    partition: Partition,
) -> bool {
    let Some(sender) = records.senders.get(&producer) else { return false };
    let is_pending = |outcome| outcome == Outcome::Pending;
    let mut pending = sender.records.iter().map(|(_, record)| record).filter(|record| is_pending(record.outcome));
    pending.any(|it| records.partition(it.partition) == partition && world.may_target_former_topic(partition, it.sent))
}

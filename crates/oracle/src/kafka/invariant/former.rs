//! Records that an idempotent producer may have numbered for a former topic of the same name. The new topic refuses them with
//! `OUT_OF_ORDER_SEQUENCE_NUMBER` until `delivery.timeout.ms` has passed, and all that the producer has for the partition waits behind them.

use trace::{Name, Partition};

use crate::kafka::fold::World;
use crate::kafka::records::{Outcome, Records};

/// Whether such a record holds the producer up at this partition.
pub(super) fn holds_up(world: &World, records: &Records, producer: Name, partition: Partition) -> bool {
    let Some(sender) = records.senders.get(&producer) else { return false };
    let is_pending = |outcome| outcome == Outcome::Pending;
    let mut pending = sender.records.iter().map(|(_, record)| record).filter(|record| is_pending(record.outcome));
    pending.any(|it| records.partition(it.partition) == partition && world.may_concern_the_former(partition, it.sent))
}

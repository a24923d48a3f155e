//! Share groups (KIP-932): the state of every offset for each group, the records' fates, and the checks.
//!
//! A share group is a reader like a consumer group, so [`as_consumer_event`] lets the tally and some oracles of consumers count
//! its records. The other checks carry the names that they have for queues.

pub(crate) mod assignments;
pub(crate) mod delivery;
pub(crate) mod fates;
mod ledger;
pub(crate) mod one_holder;
pub(crate) mod window;

use plan::OracleId;
use trace::{Event, EventKind};

pub(crate) use ledger::{Release, ShareLedger, SharePartition};

/// The oracles that judge only share groups.
pub(crate) const ORACLES: [OracleId; 3] = [OracleId::OneHolder, OracleId::ShareWindow, OracleId::Delivery];

/// The oracles of consumers that also get the result of [`as_consumer_event`]. They assume no order of offsets.
pub(crate) const CONSUMER_ORACLES: [OracleId; 4] =
    [OracleId::InconsistentOffsets, OracleId::AbortedRead, OracleId::PrecommittedRead, OracleId::Redelivery];

/// Translates a share consumer's receipt of a record to `RecordPolled`, and its successful work to `RecordProcessed`.
pub(crate) fn as_consumer_event(event: &Event) -> Option<Event> {
    let kind = match event.kind {
        EventKind::ShareRecordReceived { partition, offset, sequence, producer, .. } => {
            EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch: -1, key: 0 }
        }
        EventKind::ShareRecordProcessed { partition, offset, sequence, producer, succeeded: true, .. } => {
            EventKind::RecordProcessed { partition, offset, sequence, producer, key: 0 }
        }
        _ => return None,
    };
    Some(Event { id: event.id, at: event.at, node: event.node, cause: event.cause, kind })
}

#[cfg(test)]
mod tests;

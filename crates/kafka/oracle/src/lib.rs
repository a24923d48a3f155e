//! Everything that only Kafka needs: the folded cluster state, the oracles, and the accounting of records by partition
//! and offset.

pub(crate) mod accounting;
mod deletions;
mod expirations;
pub(crate) mod failures;
pub(crate) mod fates;
pub(crate) mod final_read;
pub(crate) mod fold;
pub(crate) mod group_tally;
pub(crate) mod history;
pub(crate) mod invariant;
pub(crate) mod keys;
pub(crate) mod late_end_txn;
mod lineage;
mod moves;
pub(crate) mod programs;
mod read_spans;
pub(crate) mod records;
pub(crate) mod share;
pub(crate) mod tally;
#[cfg(test)]
pub(crate) mod testing;
mod waits;

use trace::EventKind;

/// Whether the event is a Metadata or OffsetForLeaderEpoch frame, from which a client may learn that a topic was
/// recreated.
pub(crate) fn is_metadata_frame(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::FrameSent(info) | EventKind::FrameDelivered(info)
            if matches!(info.api.as_str(), "Metadata" | "OffsetForLeaderEpoch")
    )
}

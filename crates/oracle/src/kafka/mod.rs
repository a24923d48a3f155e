//! Everything that only Kafka needs: the folded cluster state, the oracles, and the accounting of records by partition
//! and offset.

pub(crate) mod accounting;
mod deletions;
mod derived;
pub(crate) mod fates;
pub(crate) mod fold;
pub(crate) mod group_tally;
pub(crate) mod history;
pub(crate) mod invariant;
mod moves;
pub(crate) mod records;
pub(crate) mod stored;
#[cfg(test)]
pub(crate) mod story;
pub(crate) mod tally;

use trace::EventKind;

/// Whether the event is a Metadata or OffsetForLeaderEpoch frame, from which a client may learn that a topic was
/// recreated.
pub(crate) fn is_about_metadata(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::FrameSent(info) | EventKind::FrameDelivered(info)
            if matches!(info.api.as_str(), "Metadata" | "OffsetForLeaderEpoch")
    )
}

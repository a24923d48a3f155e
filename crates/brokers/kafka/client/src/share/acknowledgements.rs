//! Collects a share consumer's acknowledgements, and merges them into ranges.

use std::collections::BTreeMap;

use trace::{Partition, ShareOutcome};
use uuid::Uuid;

/// The application's decision about a record. The discriminant is the value on the wire.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AcknowledgeType {
    /// The record was processed.
    Accept = 1,
    /// The record should be delivered again, unless it has reached the delivery limit.
    Release = 2,
    /// The record must not be delivered again.
    Reject = 3,
    /// The record's lock restarts, and a later poll returns the record again (KIP-1222).
    Renew = 4,
}

impl AcknowledgeType {
    /// The outcome in events; `None` for a renewal, which settles nothing.
    pub(super) fn outcome(self) -> Option<ShareOutcome> {
        match self {
            AcknowledgeType::Accept => Some(ShareOutcome::Accepted),
            AcknowledgeType::Release => Some(ShareOutcome::Released),
            AcknowledgeType::Reject => Some(ShareOutcome::Rejected),
            AcknowledgeType::Renew => None,
        }
    }
}

/// A partition with the id of its topic, by which share requests name it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct TopicIdPartition {
    pub(super) partition: Partition,
    pub(super) topic_id: Uuid,
}

/// Consecutive offsets with one decision.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct AcknowledgedRange {
    pub(super) first: i64,
    pub(super) last: i64,
    /// `None` for a gap: acquired offsets without a record.
    pub(super) kind: Option<AcknowledgeType>,
}

impl AcknowledgedRange {
    /// The acknowledge type on the wire.
    pub(super) fn code(self) -> i8 {
        self.kind.map_or(0, |kind| kind as i8)
    }
}

/// One partition's decisions by offset. `None` is a gap.
pub(super) type Decisions = BTreeMap<i64, Option<AcknowledgeType>>;

/// The acknowledgements for one broker.
pub(super) type Acknowledgements = BTreeMap<TopicIdPartition, Decisions>;

/// Adds `newer` to `older`. The newer decision about an offset replaces the older one.
pub(super) fn merge(older: &mut Acknowledgements, newer: Acknowledgements) {
    newer.into_iter().for_each(|(partition, decisions)| older.entry(partition).or_default().extend(decisions));
}

pub(super) fn has_renewal(acknowledgements: &Acknowledgements) -> bool {
    acknowledgements.values().flat_map(Decisions::values).any(|kind| *kind == Some(AcknowledgeType::Renew))
}

/// Merges consecutive offsets with the same decision, in ascending order.
pub(super) fn ranges(decisions: &Decisions) -> Vec<AcknowledgedRange> {
    let mut ranges: Vec<AcknowledgedRange> = Vec::new();
    for (&offset, &kind) in decisions {
        match ranges.last_mut().filter(|range| range.last + 1 == offset && range.kind == kind) {
            Some(range) => range.last = offset,
            None => ranges.push(AcknowledgedRange { first: offset, last: offset, kind }),
        }
    }
    ranges
}

/// An acknowledgement batch on the wire: the first offset, the last offset, and one type for all or one for each offset.
pub(super) type WireBatch = (i64, i64, Vec<i8>);

/// Java sends a range as a batch of its own only if it has more offsets than this.
const MAX_OFFSETS_IN_MIXED_BATCH: i64 = 10;

/// Builds the batches of a request. As in Java, adjacent short ranges share a batch.
pub(super) fn wire_batches(decisions: &Decisions) -> Vec<WireBatch> {
    let mut batches: Vec<WireBatch> = Vec::new();
    let mut is_open = false;
    for range in ranges(decisions) {
        let length = range.last - range.first + 1;
        let is_short = length <= MAX_OFFSETS_IN_MIXED_BATCH;
        match batches.last_mut().filter(|(_, last, _)| is_open && is_short && last + 1 == range.first) {
            Some((first, last, types)) => {
                types.resize((*last - *first + 1) as usize, types[0]);
                types.extend(std::iter::repeat_n(range.code(), length as usize));
                *last = range.last;
            }
            None => batches.push((range.first, range.last, vec![range.code()])),
        }
        is_open = is_short;
    }
    batches
}

#[cfg(test)]
mod tests {
    use super::AcknowledgeType::{Accept, Release};
    use super::*;

    #[test]
    fn short_ranges_share_a_batch_and_long_or_distant_ones_do_not() {
        let mut decisions: Decisions = (0..20).chain([30]).map(|offset| (offset, Some(Accept))).collect();
        decisions.extend([(2, Some(Release)), (3, None)]);
        assert_eq!(wire_batches(&decisions), [(0, 3, vec![1, 1, 2, 0]), (4, 19, vec![1]), (30, 30, vec![1])]);
    }
}

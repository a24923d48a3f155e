//! Lists each wait of a reader, including those that get no line in the story. The app shows these.

use trace::{Name, Partition};

use super::{Stall, Work};
use crate::fold::OUTAGE_THRESHOLD_NS;

/// A period of more than a second in which a reader finished no record, although records were stored for it or were
/// on their way.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadWait {
    /// A consumer group, or a service without one.
    pub reader: Name,
    /// A queue is partition 0 of its name.
    pub partition: Partition,
    /// The start, in nanoseconds.
    pub from: u64,
    /// The end, in nanoseconds.
    pub to: u64,
}

impl ReadWait {
    /// The wait of a stall that lasts until `to`, if it is established.
    pub(super) fn of(stall: &Stall, to: u64) -> Option<ReadWait> {
        let is_established = stall.key.work == Work::Read && (stall.is_certain || stall.is_reported());
        if !is_established || to - stall.from <= OUTAGE_THRESHOLD_NS {
            return None;
        }
        let partition = Partition { topic: stall.key.target, index: stall.key.partition.unwrap_or(0) };
        Some(ReadWait { reader: stall.key.subject, partition, from: stall.from, to })
    }
}

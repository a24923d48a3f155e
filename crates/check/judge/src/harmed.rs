//! The single records behind a run's counts of harms.

use trace::{Name, Subject};

use crate::Fate;

/// A way in which a record is harmed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Harm {
    /// As [`RecordCounts::lost`](crate::RecordCounts::lost).
    Lost,
    /// As [`RecordCounts::duplicated`](crate::RecordCounts::duplicated).
    Duplicated,
    /// As [`RecordCounts::out_of_order`](crate::RecordCounts::out_of_order).
    Reordered,
    /// A reader has not processed the record exactly once.
    Fate {
        /// The record's fate for that reader.
        fate: Fate,
        /// `None` for a queue, whose consumers are one reader together.
        reader: Option<Name>,
    },
}

/// A record or a message with one of its harms.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HarmedRecord {
    /// The harm.
    pub harm: Harm,
    /// The partition or the queue.
    pub place: Subject,
    /// The node that sent the record.
    pub sender: Name,
    /// The record's number at its sender.
    pub sequence: u64,
    /// The offset of the last copy in the final read, or else the acknowledged one. `None` if there is neither, and in a queue.
    pub offset: Option<u64>,
}

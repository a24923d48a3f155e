//! The life of one record: every step from its producer to its readers, or to its loss. `kafka/life.rs` builds it.

use judge::Fate;
use trace::{Name, Partition};

use super::{LifeStep, Model, RecordId};

/// A record's fate for one reader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReaderFate {
    /// The group, or the consumer if it has no group.
    pub reader: Name,
    /// Whether `reader` is a group.
    pub is_group: bool,
    /// The fate, as in a run's report.
    pub fate: Fate,
}

/// A record's history from its send to its readers or its loss, as far as the trace covers it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Life {
    /// The record's producer and number.
    pub record: RecordId,
    /// The steps in trace order.
    pub steps: Vec<LifeStep>,
    /// The fate for each reader of the partition. Empty unless the record was acknowledged.
    pub fates: Vec<ReaderFate>,
    /// Whether the record was acknowledged and is missing from the leader.
    pub lost: bool,
    /// Whether the record's transaction was aborted.
    pub aborted: bool,
}

impl Model {
    /// The partition that a record was sent to.
    pub fn partition_of(&self, record: RecordId) -> Option<Partition> {
        self.events()[self.records().sent(record)?].kind.partition()
    }
}

//! The life of one record: every step from its producer to its readers, or to its loss. `kafka/life.rs` builds it.

use judge::Fate;
use trace::{EventKind, Name, Partition};

use super::{LifeEvent, Model, RecordId};

/// One step of a record's life.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LifeStep {
    /// The event's index in the trace.
    pub index: usize,
    /// The event's effect on the record.
    pub what: LifeEvent,
}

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
    /// For a bad outcome, the event indexes of the decisive step and of the fault that caused it.
    pub blame: Option<(usize, usize)>,
}

impl Model {
    /// The partition that a record was sent to.
    pub fn partition_of(&self, record: RecordId) -> Option<Partition> {
        self.events()[self.records().sent(record)?].kind.partition()
    }

    /// The fault on an event's causal chain, or else the last fault that had begun.
    pub fn fault_behind(&self, index: usize) -> Option<usize> {
        let explanation = self.explain(index);
        let is_fault = |step: &usize| matches!(self.events()[*step].kind, EventKind::FaultBegan { .. });
        explanation.steps.into_iter().find(is_fault).or(explanation.suspect)
    }
}

//! The life of one record: every step from its producer to its readers, or to its loss. `kafka/life.rs` builds it.

use judge::Fate;
use trace::{JourneyRowKind, Name, Partition};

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

/// A flow that a record's input has violated.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FlowFailure {
    /// The flow's name.
    pub flow: String,
    /// The result of the input, as its journey has it.
    pub result: String,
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
    /// The violated flows whose journey has the record's send.
    pub flow_failures: Vec<FlowFailure>,
    /// Whether the record was acknowledged and is missing from the leader.
    pub lost: bool,
    /// Whether the record's transaction was aborted.
    pub aborted: bool,
}

impl Model {
    pub(super) fn flow_failures_of(&self, record: RecordId) -> Vec<FlowFailure> {
        let Some(sent) = self.records().sent(record).map(|index| self.events()[index].id) else { return Vec::new() };
        let mut failures = Vec::new();
        for journey in self.journeys() {
            let own = journey.messages.iter().filter(|message| message.rows.iter().any(|row| row.event == sent));
            let failed = own.filter(|message| message.rows.iter().any(|row| row.kind == JourneyRowKind::Violation));
            failures.extend(failed.map(|it| FlowFailure { flow: journey.flow.clone(), result: it.result.clone() }));
        }
        failures
    }

    /// The partition that a record was sent to.
    pub fn partition_of(&self, record: RecordId) -> Option<Partition> {
        self.events()[self.records().sent(record)?].kind.partition()
    }
}

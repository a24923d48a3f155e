//! The life of one record: every step from its producer to its readers, or to its loss. `kafka/life.rs` builds it.

use judge::Fate;
use queue_oracle::MessageHistory;
use trace::{EventKind, JourneyMessage, JourneyRowKind, Name, Partition};

use super::{LifeStep, Model, RecordId, text_of};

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

impl std::fmt::Display for FlowFailure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "flow {}: {}", self.flow, self.result)
    }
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
    /// The violated flows whose journey begins with the record.
    pub flow_failures: Vec<FlowFailure>,
    /// Whether the record was acknowledged and is missing from the leader.
    pub lost: bool,
    /// Whether the record's transaction was aborted.
    pub aborted: bool,
}

impl Model {
    /// The failed inputs of journeys that are this record. An input's first row is its send, or the append of its batch.
    pub(super) fn flow_failures_of(&self, record: RecordId, steps: &[LifeStep]) -> Vec<FlowFailure> {
        let text = self.records().sent(record).and_then(|index| text_of(&self.events()[index]));
        let is_own = |message: &JourneyMessage| {
            let first = message.rows.first().and_then(|row| self.index_of(row.event));
            let Some(step) = steps.iter().find(|step| Some(step.index) == first) else { return false };
            match self.events()[step.index].kind {
                EventKind::RecordSent { .. } | EventKind::Appended { records: 1, .. } => true,
                _ => text.is_some_and(|text| has_id(&text.key, &message.id) || has_id(&text.value, &message.id)),
            }
        };
        self.flow_failures(is_own)
    }

    /// The failed inputs of journeys that are this message of a queue.
    pub(crate) fn flow_failures_of_message(&self, history: &MessageHistory) -> Vec<FlowFailure> {
        self.flow_failures(|message| {
            message.rows.first().is_some_and(|row| history.steps.iter().any(|step| step.event == row.event))
        })
    }

    fn flow_failures(&self, is_own: impl Fn(&JourneyMessage) -> bool) -> Vec<FlowFailure> {
        let mut failures = Vec::new();
        for journey in self.journeys() {
            let own = journey.messages.iter().filter(|message| is_own(message));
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

/// Whether `text` has `id`, and not only a longer one.
fn has_id(text: &str, id: &str) -> bool {
    let is_of_id = |character: char| character.is_alphanumeric() || matches!(character, '-' | '_');
    text.match_indices(id)
        .any(|(at, _)| !text[..at].ends_with(is_of_id) && !text[at + id.len()..].starts_with(is_of_id))
}

#[cfg(test)]
mod tests {
    use trace::{EventId, Journey, JourneyRow};

    use super::*;
    use crate::model::LifeEvent;

    #[test]
    fn an_input_without_its_output_is_the_record_of_its_append_and_no_other() {
        let example = Model::example();
        let life_of =
            |model: &Model, sequence| model.life(RecordId { producer: Name::new("order-service-0"), sequence });
        let step =
            life_of(&example, 100).steps.into_iter().find(|it| matches!(it.what, LifeEvent::Appended { .. })).unwrap();
        let row = |event, kind| JourneyRow { event, kind, ..JourneyRow::default() };
        let mut events = example.events().to_vec();
        let mut last = events[events.len() - 1].clone();
        let rows = vec![row(events[step.index].id, JourneyRowKind::Note), row(last.id, JourneyRowKind::Violation)];
        let messages = vec![JourneyMessage { id: "100".into(), result: "no invoice".into(), rows }];
        let journey = Journey { flow: "billing".into(), messages, ..Journey::default() };
        (last.id, last.kind) = (EventId(last.id.0 + 1), EventKind::JourneyTraced { journey: journey.into() });
        events.push(last);
        let model = Model::new(example.header().clone(), events, None);
        assert_eq!([99, 100, 101].map(|sequence| life_of(&model, sequence).flow_failures.len()), [0, 1, 0]);
    }

    #[test]
    fn an_id_is_not_found_within_a_longer_one() {
        assert_eq!(
            [r#"{"id":"order-2"}"#, "order-21", "reorder-2"].map(|it| has_id(it, "order-2")),
            [true, false, false]
        );
    }
}

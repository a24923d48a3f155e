//! Builds the inspector's contents for one event: its fields, state changes, causes and effects.

use results::explanation::Explanation;
use state::{Change, difference};
use trace::{EventId, EventKind, Name};

use super::format_time;
use crate::model::wording::reword_changes;
use crate::model::{Model, Severity};

/// The limit on listed steps of a causal chain. Further steps are folded, except for the last.
const MAX_STEPS: usize = 400;

/// The details of an event.
#[derive(Clone, PartialEq, Debug)]
pub struct Inspection {
    /// The event's index in the trace.
    pub index: usize,
    /// The event's id.
    pub id: EventId,
    /// The formatted time.
    pub time: String,
    /// The node on which the event happened.
    pub node: Name,
    /// The name of the event's kind.
    pub kind: &'static str,
    /// A one-line description of the event.
    pub text: String,
    /// The severity, as classified by kind.
    pub severity: Severity,
    /// The event's line in the trace file.
    pub raw: String,
    /// Field names and values.
    pub fields: Vec<(String, String)>,
    /// The index of the event's cause.
    pub cause: Option<usize>,
    /// The indexes of the event's direct effects.
    pub effects: Vec<usize>,
    /// The changes to the cluster's state.
    pub changes: Vec<Change>,
    /// The causal chain, from the event itself back to its root cause.
    pub why: Vec<WhyStep>,
    /// The explanation of the violation that is selected, or that the event reports.
    pub explanation: Option<Explanation>,
}

/// One step of a causal chain.
#[derive(Clone, PartialEq, Debug)]
pub struct WhyStep {
    /// The event's index in the trace.
    pub index: usize,
    /// The formatted time.
    pub time: String,
    /// The node on which the event happened.
    pub node: Name,
    /// A one-line description of the event.
    pub text: String,
    /// The number of steps omitted since the previous one, such as frames that were delivered normally.
    pub folded: usize,
    /// Whether the event is the start of a fault.
    pub fault: bool,
    /// The severity, as classified by kind.
    pub severity: Severity,
}

/// Collects the details of an event. If `violation` is the index of a report that the event caused, the inspection
/// explains that report.
pub fn inspect(model: &Model, index: usize, violation: Option<usize>) -> Option<Inspection> {
    let inspection = inspect_without_changes(model, index, violation)?;
    let changes = reword_changes(difference(&model.state_after(index), &model.state_after(index + 1)));
    Some(Inspection { changes, ..inspection })
}

/// Like [`inspect`], without comparing the states before and after the event.
pub(crate) fn inspect_without_changes(model: &Model, index: usize, violation: Option<usize>) -> Option<Inspection> {
    let event = model.events().get(index)?;
    let value = serde_json::to_value(event).unwrap_or_default();
    let mut fields = Vec::new();
    if let Some(kind) = value.get("kind").and_then(|kind| kind.as_object()) {
        kind.values().for_each(|inner| flatten("", inner, &mut fields));
    }
    Some(Inspection {
        index,
        id: event.id,
        time: format_time(event.at),
        node: event.node,
        kind: event.kind.name(),
        text: model.describe(event),
        severity: model.severity(index),
        raw: value.to_string(),
        fields,
        cause: model.index_of(event.cause),
        effects: model.effects(index),
        changes: Vec::new(),
        why: why(model, index),
        explanation: model.explain_violation(violation.unwrap_or(index)),
    })
}

fn flatten(path: &str, value: &serde_json::Value, fields: &mut Vec<(String, String)>) {
    match value {
        serde_json::Value::Object(inner) => {
            for (name, value) in inner {
                let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
                flatten(&path, value, fields);
            }
        }
        serde_json::Value::String(text) => fields.push((path.to_owned(), text.clone())),
        other => fields.push((path.to_owned(), other.to_string())),
    }
}

/// Builds the causal chain. Frames that were delivered normally are folded, because they only show that two nodes
/// communicated.
fn why(model: &Model, index: usize) -> Vec<WhyStep> {
    let chain = model.why(index);
    let mut steps = Vec::new();
    let mut folded = 0;
    let last = chain.len().saturating_sub(1);
    for (position, index) in chain.iter().enumerate() {
        let event = &model.events()[*index];
        let precedes_drop_or_hold = position.checked_sub(1).is_some_and(|before| {
            matches!(model.events()[chain[before]].kind, EventKind::FrameDropped(_) | EventKind::FrameHeld(_))
        });
        let is_routine_frame =
            matches!(event.kind, EventKind::FrameSent(_) | EventKind::FrameDelivered(_)) && !precedes_drop_or_hold;
        let too_many = steps.len() >= MAX_STEPS;
        if position != 0 && position != last && (is_routine_frame || too_many) {
            folded += 1;
            continue;
        }
        steps.push(step(model, *index, std::mem::take(&mut folded)));
    }
    steps
}

fn step(model: &Model, index: usize, folded: usize) -> WhyStep {
    let event = &model.events()[index];
    WhyStep {
        index,
        time: format_time(event.at),
        node: event.node,
        text: model.describe(event),
        folded,
        fault: matches!(event.kind, EventKind::FaultBegan { .. }),
        severity: model.severity(index),
    }
}

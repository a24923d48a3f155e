//! Collects the inputs that the built-in producers and the callers have sent.

use std::collections::{BTreeMap, BTreeSet};

use judge::service_of;
use plan::FlowEnd;
use plan::input::HistoryPosition;
use serde::{Deserialize, Serialize};

use super::ends::decode_values;
use super::requests;
use super::run::FinishedRun;
use super::sent::{history_position, sent_messages};
use crate::ids::{FlatFields, flatten};
use crate::item::{Item, Progress};

/// One input of the application, however often it was sent or routed. A history is one input.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SourceInput {
    /// The name of the producer or the caller.
    pub source: String,
    /// The content, and that of the response to a request.
    pub fields: FlatFields,
    /// False for a request without a response that accepts it.
    pub is_accepted: bool,
}

/// The inputs in the order of time, each with its first item.
pub fn source_inputs(run: &FinishedRun<'_>) -> Vec<(SourceInput, Item)> {
    let mut items = Vec::new();
    let mut later_messages: BTreeMap<_, FlatFields> = BTreeMap::new();
    for message in sent_messages(run) {
        let item = decoded(run, &message.item);
        match history_position(&item) {
            Some(HistoryPosition { thing, index: index @ 1.., .. }) => {
                let fields =
                    flatten(&item).into_iter().map(|(name, value)| (format!("{name} of message {}", index + 1), value));
                later_messages.entry((message.writer, thing)).or_default().extend(fields);
            }
            _ => items.push((message.writer, item)),
        }
    }
    for caller in &run.plan.callers {
        let requests = requests::items(run, &caller.fact).into_iter();
        let with_nodes = requests.filter_map(|request| Some((request.location.node()?, request)));
        items.extend(with_nodes.filter(|(node, _)| service_of(*node) == caller.name));
    }
    sorted::sort_by_key(&mut items, |(_, item)| item.stored);

    let mut seen = BTreeSet::new();
    let mut inputs = Vec::new();
    for (node, item) in items {
        let source = service_of(node);
        let mut fields = flatten(&item);
        if let Some(later) = history_position(&item).and_then(|position| later_messages.get(&(node, position.thing))) {
            fields.extend(later.clone());
        }
        // Requests without an id of their own are told apart by their responses.
        let identity = if has_ids(run, source) { without_response(&fields) } else { fields.clone() };
        if seen.insert((source, identity)) {
            let is_accepted = !item.location.is_fact() || item.progress != Progress::Optional;
            inputs.push((SourceInput { source: source.to_owned(), fields, is_accepted }, item));
        }
    }
    inputs
}

/// Whether no two inputs of a source are equal. That holds for a producer, which gets no responses.
fn has_ids(run: &FinishedRun<'_>, source: &str) -> bool {
    let Some(caller) = run.plan.caller(source) else { return true };
    let fields = caller.fields.iter().flat_map(|fields| fields.templates());
    let mut templates = fields.chain(caller.body.as_deref()).chain([caller.url.as_str()]);
    templates.any(|template| template.contains("{n}") || template.contains("{uuid}"))
}

/// The fields of a request itself.
pub fn without_response(fields: &FlatFields) -> FlatFields {
    let mut request = fields.clone();
    request.retain(|name, _| name.split('.').next() != Some("response"));
    request
}

/// A message whose value is JSON if it has a schema.
pub fn decoded(run: &FinishedRun<'_>, message: &Item) -> Item {
    let mut item = message.clone();
    if let Some(place) = item.location.place() {
        decode_values(run, &FlowEnd::Messages(place.to_string()), std::slice::from_mut(&mut item));
    }
    item
}

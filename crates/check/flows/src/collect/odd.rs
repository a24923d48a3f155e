//! Leaves the odd inputs of `phases.odd_inputs` out of flows, since a service may do anything with those.

use plan::Flow;

use super::run::FinishedRun;
use super::sources::{source_inputs, without_response};
use crate::ids::{FlatFields, IdReader, Owners, flatten, flatten_body, unique_fields};
use crate::item::{End, Item, Progress};

/// The ordinary inputs of a run, and the changes of the odd ones.
pub struct OddInputs {
    ordinary: Owners,
    /// The description of each odd input, by its content.
    odd: Vec<(FlatFields, String)>,
}

impl OddInputs {
    /// `None` in a run without odd inputs.
    pub fn of(run: &FinishedRun<'_>) -> Option<OddInputs> {
        if !run.plan.phases.sends_odd_inputs {
            return None;
        }
        let sent = run.contents.odd_inputs.borrow();
        let odd = sent.iter().map(|(bytes, description)| (flatten_body(bytes), description.clone())).collect();
        let mut inputs = OddInputs { ordinary: Owners::default(), odd };
        let mut ordinary = source_inputs(run);
        ordinary.retain(|(_, item)| inputs.describe(item).is_none());
        let unique = unique_fields(ordinary.iter().map(|(input, _)| &input.fields));
        for (index, (input, _)) in ordinary.iter().enumerate() {
            for value in unique.iter().filter_map(|name| input.fields.get(name)) {
                inputs.ordinary.add(index, value);
            }
        }
        Some(inputs)
    }

    /// The change of an item that is an odd input.
    fn describe(&self, item: &Item) -> Option<&str> {
        let content = without_response(&flatten_body(item.value.as_deref().unwrap_or_default()));
        self.odd.iter().find(|(odd, _)| *odd == content).map(|(_, description)| description.as_str())
    }

    /// Removes the odd inputs from a flow, with the items that stem from them. Returns the change of the first one that its service has
    /// not finished.
    pub fn remove(&self, flow: &Flow, inputs: &mut End, outputs: &mut [End]) -> Option<String> {
        let is_unfinished = |item: &&Item| matches!(item.progress, Progress::Pending | Progress::Unsubscribed(..));
        let unfinished =
            inputs.items.iter().filter(is_unfinished).find_map(|item| self.describe(item)).map(str::to_owned);
        inputs.items.retain(|item| self.describe(item).is_none());
        // Rows that only a counter links to their inputs cannot be told apart.
        let is_ordinary = |item: &Item| !self.ordinary.of(&flatten(item)).is_empty();
        if inputs.items.iter().any(is_ordinary) {
            inputs.items.retain(is_ordinary);
        }
        inputs.unreported = None;
        inputs.lacks_odd_inputs = true;
        for (index, end) in outputs.iter_mut().enumerate() {
            let reader = IdReader::new(flow.part(1 + index));
            end.items.retain(|output| reader.ids(output).is_ok());
        }
        unfinished
    }
}

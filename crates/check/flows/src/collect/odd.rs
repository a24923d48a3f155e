//! Leaves the odd inputs of `phases.odd_inputs` out of flows, since a service may do anything with those, and lists the steps
//! that follow each.

use outcome::inputs::{InputStep, OddInput};
use plan::Flow;
use steps::{Log, LoggedStep, Role};

use super::run::FinishedRun;
use super::sources::{source_inputs, without_response};
use crate::history::Contents;
use crate::ids::{FlatFields, IdReader, Owners, flatten, flatten_body, unique_fields};
use crate::item::{End, Item};

/// The number of steps after an odd input in which two runs are compared.
const MAX_STEPS: usize = 40;

/// The ordinary inputs of a run, and the contents of the odd ones.
pub struct OddInputs {
    ordinary: Owners,
    odd: Vec<FlatFields>,
}

impl OddInputs {
    /// `None` in a run without odd inputs.
    pub fn of(run: &FinishedRun<'_>) -> Option<OddInputs> {
        if !run.plan.phases.sends_odd_inputs {
            return None;
        }
        let odd = run.contents.odd_bodies.borrow().iter().map(|bytes| flatten_body(bytes)).collect();
        let mut inputs = OddInputs { ordinary: Owners::default(), odd };
        let mut ordinary = source_inputs(run);
        ordinary.retain(|(_, item)| !inputs.is_odd(item));
        let unique = unique_fields(ordinary.iter().map(|(input, _)| &input.fields));
        for (index, (input, _)) in ordinary.iter().enumerate() {
            for value in unique.iter().filter_map(|name| input.fields.get(name)) {
                inputs.ordinary.add(index, value);
            }
        }
        Some(inputs)
    }

    fn is_odd(&self, item: &Item) -> bool {
        self.odd.contains(&without_response(&flatten_body(item.value.as_deref().unwrap_or_default())))
    }

    /// Removes the odd inputs from a flow, with the items that stem from them.
    pub fn remove(&self, flow: &Flow, inputs: &mut End, outputs: &mut [End]) {
        inputs.items.retain(|item| !self.is_odd(item));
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
    }
}

/// The inputs that `phases.odd_inputs` can change, each with the steps that follow it.
pub fn odd_input_steps(contents: &Contents, log: &Log) -> Vec<OddInput> {
    let describe = |LoggedStep { step, node, is_received, .. }: &LoggedStep| {
        let has_error = step.role == Role::Error || (step.role == Role::Control && *is_received);
        InputStep {
            label: format!("{}: {}", judge::service_of(*node), step.name),
            error: if has_error { step.detail.clone() } else { String::new() },
            is_input: step.role == Role::Input,
        }
    };
    let mut inputs = contents.odd_inputs.borrow().clone();
    for input in &mut inputs {
        let later = log.steps[log.steps.partition_point(|logged| logged.at < input.at)..].iter();
        input.steps = later.filter(|logged| logged.step.role != Role::Response).take(MAX_STEPS).map(describe).collect();
    }
    inputs
}

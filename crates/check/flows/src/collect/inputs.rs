//! Collects the inputs of a flow, and marks those that need no output.

use std::collections::BTreeSet;

use bytes::Bytes;
use plan::Flow;

use super::ends::end;
use super::run::{FinishedRun, Side};
use super::{copies, rows, sent};
use crate::ids::{IdReader, Selection};
use crate::item::{End, Progress};

/// The items of the flow's `from`, before `where` is applied.
pub fn inputs(run: &FinishedRun<'_>, flow: &Flow) -> End {
    let reader = IdReader::new(flow.part(0));
    let mut inputs = end(run, flow, &flow.from, Side::Input);
    copies::remove_from_inputs(run, &mut inputs.items, &reader);
    sent::set_other_traffic_aside(run, flow, &mut inputs);
    if run.is_query(&flow.from) {
        rows::add_origins(run, &flow.from, &mut inputs.items, &mut Vec::new());
        // Without a flow that fills the table, the rows of `init` are the work that the scenario gives its services.
        if flow.is_aggregate() {
            rows::remove_initial(&mut inputs);
        } else if run.plan.expect.flows.iter().flat_map(Flow::destinations).any(|to| *to == flow.from) {
            rows::make_initial_optional(&mut inputs, &reader);
        }
    }
    make_uncertain_optional(&mut inputs, flow);
    inputs
}

/// Marks the requests that `where` excludes, although the lost response to an earlier attempt may have passed it.
fn make_uncertain_optional(inputs: &mut End, flow: &Flow) {
    let selection = Selection::new(&flow.filters);
    for input in &mut inputs.items {
        let request = inputs.requests.get(&input.stored.event);
        let is_uncertain = request.is_some_and(|request| request.uncertain_attempts > 0);
        if is_uncertain && selection.selects(input) == Ok(false) {
            input.progress = Progress::Optional;
        }
    }
}

/// The ids of this flow's other traffic, and those of the inputs that other flows lead to one of its destinations.
pub fn other_inputs(run: &FinishedRun<'_>, flow: &Flow, own: &End) -> BTreeSet<Bytes> {
    let reader = IdReader::new(flow.part(0));
    let mut ids: BTreeSet<Bytes> =
        own.other_traffic.iter().flat_map(|item| reader.ids(item).unwrap_or_default()).collect();
    for other in &run.plan.expect.flows {
        if other.from == flow.from && other.filters == flow.filters {
            continue;
        }
        let Some((ours, theirs)) = shared_destination(flow, other) else { continue };
        // The other flow's ids mean nothing here if it reads them from another part of the outputs.
        let reads_same_part = flow.part(1 + ours) == other.part(1 + theirs);
        let reader = IdReader::new(if reads_same_part { other.part(0) } else { flow.part(0) });
        let selection = Selection::new(&other.filters);
        let End { items, other_traffic, .. } = inputs(run, other);
        for input in items.iter().chain(&other_traffic) {
            if selection.selects(input) == Ok(true) {
                ids.extend(reader.ids(input).unwrap_or_default());
            }
        }
    }
    ids
}

/// The first destination that both flows have, as its index in each.
fn shared_destination(flow: &Flow, other: &Flow) -> Option<(usize, usize)> {
    flow.destinations().enumerate().find_map(|(ours, to)| {
        let theirs = other.destinations().position(|other_to| other_to == to)?;
        Some((ours, theirs))
    })
}

//! Prepares the rows of a query as inputs: finds their origins, and recognises those that need no output.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use plan::matching::Aggregate;
use plan::{Flow, FlowEnd};

use super::ends::end;
use super::run::{FinishedRun, Side};
use crate::ids::IdReader;
use crate::item::{End, Item, Location, Progress, Stamp};

/// Gives each row the stamp of its input in a flow that leads to the query, since a row has no time of its own.
/// `visited` has the queries whose rows are not used, which ends a cycle of flows.
pub fn add_origins(run: &FinishedRun<'_>, query: &FlowEnd, rows: &mut [Item], visited: &mut Vec<FlowEnd>) {
    visited.push(query.clone());
    for flow in &run.plan.expect.flows {
        let Some(index) = flow.destinations().position(|to| to == query) else { continue };
        let origins = first_arrivals(run, flow, visited);
        let reader = IdReader::of_outputs(flow.part(1 + index), origins.keys());
        for row in rows.iter_mut() {
            let origin = reader.ids(row).unwrap_or_default().iter().find_map(|id| origins.get(id));
            if let Some(origin) = origin
                && let Location::Row { has_origin, .. } = &mut row.location
            {
                row.stored = *origin;
                *has_origin = true;
            }
        }
    }
    sorted::sort_by_key(rows, |row| row.stored);
}

/// The stamp of the flow's first input with each id.
fn first_arrivals(run: &FinishedRun<'_>, flow: &Flow, visited: &mut Vec<FlowEnd>) -> BTreeMap<Bytes, Stamp> {
    let mut inputs = end(run, flow, &flow.from, Side::Input).items;
    if run.is_query(&flow.from) && !visited.contains(&flow.from) {
        add_origins(run, &flow.from, &mut inputs, visited);
    }
    let reader = IdReader::new(flow.part(0));
    let mut arrivals = BTreeMap::new();
    for input in inputs.iter().filter(|input| input.location.has_time()) {
        for id in reader.ids(input).unwrap_or_default() {
            arrivals.entry(id).or_insert(input.stored);
        }
    }
    arrivals
}

/// Marks the inputs that are initial rows as needing no output, unless an input of the run has led to them. They are recognised by
/// their ids, since services may update them.
pub fn make_initial_optional(inputs: &mut End, reader: &IdReader) {
    let mut counts = BTreeMap::new();
    for row in &inputs.initial {
        *counts.entry(reader.ids(row).ok()).or_insert(0) += 1;
    }
    for row in inputs.items.iter_mut().filter(|row| !row.location.has_time()) {
        if let Some(count @ 1..) = counts.get_mut(&reader.ids(row).ok()) {
            *count -= 1;
            row.progress = Progress::Optional;
        }
    }
}

/// Lets a sum or a count include or omit the rows in which an earlier flow has found other values. One service takes a cancelled
/// order out of its total and another does not, and that flow has judged the row already. With `where`, the scenario decides.
pub fn make_mismatched_optional(inputs: &mut End, flow: &Flow, mismatched_rows: &BTreeSet<Bytes>) {
    let is_sum = flow.is_aggregate() && flow.aggregates().all(|(_, formula)| !matches!(formula, Aggregate::Last(_)));
    if !is_sum || !flow.filters.is_empty() {
        return;
    }
    for row in inputs.items.iter_mut().filter(|input| input.location.is_row()) {
        if row.value.as_ref().is_some_and(|value| mismatched_rows.contains(value)) {
            row.progress = Progress::Optional;
        }
    }
}

/// Removes the rows that are still as `init` has left them. An aggregate has those in its initial value.
pub fn remove_initial(inputs: &mut End) {
    for initial in &inputs.initial {
        if let Some(index) = inputs.items.iter().position(|row| row.value == initial.value) {
            inputs.items.remove(index);
        }
    }
}

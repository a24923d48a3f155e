//! Finds a `by` with which a flow's items would match.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use bytes::Bytes;
use plan::FlowKey;

use super::comparison::Entry;
use crate::ids::{IdReader, fields};

/// Limits the time for values with very many fields.
const MAX_FIELDS: usize = 32;

/// Finds the parts of the inputs and of the outputs with which the most ids match, if any do. Prefers one part for both.
pub fn best_by(inputs: &[Entry<'_>], outputs: &[Entry<'_>]) -> Option<(FlowKey, FlowKey)> {
    let mut candidates = vec![FlowKey::Key];
    for (item, _) in inputs.first().into_iter().chain(outputs.first()) {
        candidates.extend(fields(item).into_iter().take(MAX_FIELDS));
    }
    candidates.push(FlowKey::Value);

    let input_ids: Vec<_> = candidates.iter().map(|by| ids_by(by, inputs)).collect();
    let output_ids: Vec<_> = candidates.iter().map(|by| ids_by(by, outputs)).collect();
    let mut pairs = Vec::new();
    for (from, of_inputs) in input_ids.iter().enumerate() {
        for (to, of_outputs) in output_ids.iter().enumerate() {
            let matches = of_inputs.intersection(of_outputs).count();
            if matches > 0 {
                pairs.push((matches, from, to));
            }
        }
    }
    let (_, from, to) = pairs.into_iter().min_by_key(|&(matches, from, to)| (Reverse(matches), from != to))?;
    Some((candidates[from].clone(), candidates[to].clone()))
}

fn ids_by(by: &FlowKey, entries: &[Entry<'_>]) -> BTreeSet<Bytes> {
    let reader = IdReader::new(by.clone().into());
    entries.iter().flat_map(|(item, _)| reader.ids(item).unwrap_or_default()).collect()
}

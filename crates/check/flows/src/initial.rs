//! Leaves the rows of a server's `init` out of a flow. They are recognised by their ids, since services may update them.

use std::collections::BTreeMap;

use crate::compare::Comparison;
use crate::item::{End, Location, Progress};
use crate::part::IdReader;

/// Marks the inputs that are initial rows as needing no output, unless an input of the run has led to them.
pub fn make_optional(inputs: &mut End, reader: &IdReader) {
    let mut counts = BTreeMap::new();
    inputs.initial.iter().for_each(|row| *counts.entry(reader.ids(row).ok()).or_insert(0) += 1);
    for row in inputs.items.iter_mut().filter(|row| matches!(row.location, Location::Row { has_origin: false, .. })) {
        if let Some(count @ 1..) = counts.get_mut(&reader.ids(row).ok()) {
            (*count, row.progress) = (*count - 1, Progress::Optional);
        }
    }
}

/// Removes an output for each initial row, and returns the numbers of those with and without an id. A row stays if an input needs it, since
/// the service may have overwritten it.
pub fn remove_outputs(comparison: &mut Comparison<'_>, initial: &Comparison<'_>) -> (usize, usize) {
    let rows_without_id = comparison.outputs_without_id.extract_if(.., |((output, _), _)| output.location.is_row());
    let without_id = rows_without_id.take(initial.outputs_without_id.len()).count();
    let mut removed = 0;
    for (id, rows) in &initial.groups {
        let Some(group) = comparison.groups.get_mut(id) else { continue };
        let count = rows.outputs.len().min(group.outputs.len().saturating_sub(group.required().count()));
        removed += group.outputs.extract_if(.., |output| output.location.is_row()).take(count).count();
    }
    comparison.groups.retain(|_, group| !group.inputs.is_empty() || !group.outputs.is_empty());
    (removed, without_id)
}

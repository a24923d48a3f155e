//! Leaves the rows of a server's `init` out of a flow's outputs. They are recognised by their ids, since services may update them.

use super::comparison::Comparison;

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

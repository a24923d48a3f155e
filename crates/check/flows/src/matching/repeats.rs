//! Counts the inputs that repeat each other as one, as a flow's `per` says.

use std::collections::BTreeSet;

use bytes::Bytes;
use plan::matching::Per;

use super::comparison::{Comparison, Group};
use crate::item::{End, Item, Progress};

/// Keeps one of the inputs that count as one: the first that needs an output, if any does. Returns the number of further
/// inputs that would have needed one.
pub fn merge(comparison: &mut Comparison<'_>, inputs: &End, per: Per) -> usize {
    let mut merged = 0;
    for group in comparison.groups.values_mut().filter(|group| group.inputs.len() > 1) {
        let required = group.required().count();
        move_repeats(group, inputs, per);
        merged += required - group.required().count();
    }
    merged
}

fn move_repeats(group: &mut Group<'_>, inputs: &End, per: Per) {
    let mut identities = BTreeSet::new();
    let mut kept = BTreeSet::new();
    sorted::sort_by_key(&mut group.inputs, |input| input.progress == Progress::Optional);
    for input in std::mem::take(&mut group.inputs) {
        let is_first = identity(input, inputs, per).is_none_or(|identity| identities.insert(identity));
        // A request whose array has an id twice is in its group twice.
        let is_kept_already = per != Per::Id && kept.contains(&input.stored);
        if is_first || is_kept_already {
            kept.insert(input.stored);
            group.inputs.push(input);
        } else {
            group.repeats.push(input);
        }
    }
    sorted::sort_by_key(&mut group.inputs, |input| input.stored);
}

/// The value that the inputs of a group share if they count as one. `None` for an input that counts by itself.
fn identity(input: &Item, inputs: &End, per: Per) -> Option<Bytes> {
    match per {
        Per::Id => Some(Bytes::new()),
        Per::Input => inputs.identity(input).cloned(),
        Per::Request => None,
    }
}

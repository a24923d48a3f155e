//! Counts the inputs that repeat each other as one, as a flow's `per` says.

use std::collections::BTreeSet;

use bytes::Bytes;
use plan::matching::Per;

use crate::compare::Comparison;
use crate::item::{End, Item, Progress};

/// Keeps one of the inputs that count as one: the first that needs an output, if any does. Returns the number of further
/// inputs that would have needed one.
pub fn merge(comparison: &mut Comparison<'_>, inputs: &End, per: Per) -> usize {
    let identity = |input: &Item| match per {
        Per::Id => Some(Bytes::new()),
        Per::Input => inputs.identity(input).cloned(),
        Per::Request => None,
    };
    let mut merged = 0;
    for group in comparison.groups.values_mut().filter(|group| group.inputs.len() > 1) {
        let (required, mut seen, mut first_copies) = (group.required().count(), BTreeSet::new(), BTreeSet::new());
        sorted::sort_by_key(&mut group.inputs, |input| input.progress == Progress::Optional);
        let mut is_kept = |input: &Item| match identity(input).is_none_or(|identity| seen.insert(identity)) {
            true => {
                first_copies.insert(input.stored);
                true
            }
            // A request whose array has an id twice is in its group twice.
            false => per != Per::Id && first_copies.contains(&input.stored),
        };
        group.repeats = group.inputs.extract_if(.., |input| !is_kept(input)).collect();
        sorted::sort_by_key(&mut group.inputs, |input| input.stored);
        merged += required - group.required().count();
    }
    merged
}

//! Compares the table of the edited files with the one before. Their rows differ, since fixes change the topics' shapes.

use std::collections::BTreeMap;

use crate::{Cell, Difference, Effect, Failure, Row};

/// The cells of `after` whose effect differs from the one that the same topics and clients had in `before`.
/// `is_limit` says whether every cluster has the harm of a cell of `after`.
pub(super) fn differences(before: &[Row], after: &[Row], is_limit: impl Fn(usize, Failure) -> bool) -> Vec<Difference> {
    let mut old_rows = BTreeMap::new();
    for (index, row) in before.iter().enumerate() {
        old_rows.extend(row.topics.iter().map(|topic| ((topic, &row.clients), index)));
    }
    let mut differences = Vec::new();
    for (index, row) in after.iter().enumerate() {
        let mut groups: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        for topic in &row.topics {
            old_rows.get(&(topic, &row.clients)).inspect(|old| groups.entry(**old).or_default().push(topic.clone()));
        }
        for (old, topics) in groups {
            let cell_before = |failure| before[old].cells.iter().find(|cell| cell.failure == failure);
            // A service that did not work at all had no records to lose.
            let worked = cell_before(Failure::None).is_none_or(|cell| cell.effect < Effect::Stops);
            for cell in &row.cells {
                let old = cell_before(cell.failure);
                if old.is_none_or(|old| old.effect != cell.effect) {
                    let (topics, is_side_effect) =
                        (topics.clone(), worked && is_worse(old, cell, is_limit(index, cell.failure)));
                    differences.push(Difference {
                        row: index,
                        topics,
                        before: old.cloned(),
                        after: cell.clone(),
                        is_side_effect,
                    });
                }
            }
        }
    }
    differences
}

/// A wait is no harm. A failure that could not happen before counts if a replicated cluster should survive it.
fn is_worse(before: Option<&Cell>, after: &Cell, is_limit: bool) -> bool {
    match before {
        Some(before) => after.effect > before.effect.max(Effect::Waits),
        None => after.effect >= Effect::Stops && after.failure.is_single() && !is_limit,
    }
}

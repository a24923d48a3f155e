//! Finds the faults whose effects on a flow did not end with them, so that a run with several faults cannot stand for a run with each.

use std::collections::BTreeSet;

use crate::anomaly::{Anomaly, Case};
use crate::history::FaultSpan;
use crate::timeline::Passage;

/// The ids of the faults after which an output was repeated, and of those between which an input still lacked its output.
pub fn lasting_faults(faults: &[FaultSpan], passages: &[Passage], cases: &[Case<'_>]) -> BTreeSet<String> {
    let overlap = |[earlier, later]: &&[FaultSpan; 2]| {
        let end = earlier.ended.unwrap_or(earlier.began.at);
        let spans_both = |it: &Passage| {
            it.input.is_some_and(|it| it.at <= end) && it.output.is_some_and(|it| it.at > later.began.at)
        };
        later.began.at <= end || passages.iter().any(spans_both)
    };
    let causes_of_duplicates = cases.iter().filter(|case| case.anomaly == Anomaly::Duplicate).flat_map(|case| {
        // A row has no time, so any fault may have caused it.
        let begun = faults.partition_point(|fault| fault.began.at <= case.item.stored.at);
        if case.item.location.is_row() { faults } else { &faults[begun.saturating_sub(1)..begun] }
    });
    faults.array_windows().filter(overlap).flatten().chain(causes_of_duplicates).map(|it| it.id.to_string()).collect()
}

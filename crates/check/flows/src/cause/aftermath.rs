//! Finds the faults whose effects on a flow did not end with them, so that a run with several faults cannot stand for a run with each.

use std::collections::BTreeSet;

use crate::fate::{Anomaly, Case, Passage};
use crate::history::FaultSpan;
use crate::item::Item;

/// The ids of the faults after which an output was repeated, and of those between which an input still lacked its output.
pub fn lasting_faults(faults: &[FaultSpan], passages: &[Passage], cases: &[Case<'_>]) -> BTreeSet<String> {
    let mut lasting: Vec<&FaultSpan> = Vec::new();
    for [earlier, later] in faults.array_windows() {
        if later.began.at <= earlier.end() || passages.iter().any(|passage| spans_both(passage, earlier, later)) {
            lasting.extend([earlier, later]);
        }
    }
    for case in cases.iter().filter(|case| case.anomaly == Anomaly::Duplicate) {
        lasting.extend(suspects_of(case.item, faults));
    }
    lasting.into_iter().map(|fault| fault.id.to_string()).collect()
}

fn spans_both(passage: &Passage, earlier: &FaultSpan, later: &FaultSpan) -> bool {
    passage.input.is_some_and(|input| input.at <= earlier.end())
        && passage.output.is_some_and(|output| output.at > later.began.at)
}

/// The last fault before a duplicate. A row has no time, so any fault may have caused it.
fn suspects_of<'a>(duplicate: &Item, faults: &'a [FaultSpan]) -> &'a [FaultSpan] {
    if duplicate.location.is_row() {
        return faults;
    }
    let begun = faults.partition_point(|fault| fault.began.at <= duplicate.stored.at);
    &faults[begun.saturating_sub(1)..begun]
}

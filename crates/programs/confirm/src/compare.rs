//! Compares the services' results in the two runs, with one row per measurement.

use std::collections::BTreeSet;

use outcome::ViolationRecord;
use plan::{Plan, Signature};
use sim::Outcome;

use crate::brokers::{is_checked, system_of};
use crate::row::Row;

/// Compares the simulated run (`ours`) with the real one (`theirs`). Omits counts that are zero in both.
pub fn compare(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let mut rows = system_of(plan).rows(plan, ours, theirs);
    rows.extend(error_row(ours, theirs));
    rows.extend(violation_rows(plan, ours, theirs));
    rows
}

/// A row for each violation of the real run, and for each of the simulated run that the real one could have had.
fn violation_rows(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let checked = ours.record.violations.iter().filter(|violation| is_checked(plan, violation));
    let ours: BTreeSet<String> = checked.map(violation_name).collect();
    let theirs: BTreeSet<String> = theirs.record.violations.iter().map(violation_name).collect();
    let row = |name: &String| {
        let format_cell = |all: &BTreeSet<String>| if all.contains(name) { "yes" } else { "no" }.to_owned();
        let (ours, theirs) = (format_cell(&ours), format_cell(&theirs));
        Row { what: format!("violation of {name}"), agrees: ours == theirs, ours, theirs }
    };
    ours.union(&theirs).map(row).collect()
}

/// Names a violation by its oracle, or by the scenario's condition. An oracle's full signature includes the cause,
/// which is unknown on a real broker.
pub fn violation_name(violation: &ViolationRecord) -> String {
    match violation.oracle.as_str() {
        oracle @ ("never" | "eventually") => format!("{oracle} {}", Signature(&violation.signature).detail()),
        oracle => oracle.to_owned(),
    }
}

/// Compares the most frequent error of failed writes. A few writes may get another error, depending on when they time
/// out.
fn error_row(ours: &Outcome, theirs: &Outcome) -> Option<Row> {
    let most_frequent = |outcome: &Outcome| {
        let all = outcome.record.errors.values().flat_map(|it| &it.failed);
        all.max_by_key(|(_, count)| **count).map_or_else(String::new, |(name, _)| name.clone())
    };
    let (ours, theirs) = (most_frequent(ours), most_frequent(theirs));
    // If one run has no failures, either the other has few or the `failed` row already differs.
    let agrees = ours == theirs || ours.is_empty() || theirs.is_empty();
    let has_errors = !(ours.is_empty() && theirs.is_empty());
    has_errors.then(|| Row { what: "error of most failed writes".to_owned(), agrees, ours, theirs })
}

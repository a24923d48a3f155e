//! Checks the limits that concern a scenario as a whole.

use plan::{Plan, Problem, Size, limits};

use super::volume::{Volume, gibibytes, largest_producer};
use crate::syntax::document::Item;
use crate::table::report::Report;

/// Checks the number of faults before any is read. Reports the first one beyond the limit and returns `None`.
pub(super) fn check_faults(document: &Item, report: &mut Report) -> Option<()> {
    let faults = document.elements("fault");
    let Some(first) = faults.get(limits::FAULTS) else { return Some(()) };
    let message = format!("there are {} faults, and the limit is {}", faults.len(), limits::FAULTS);
    report.check(first.span, Err(Problem::with_help(message, "split the scenario, or let [chaos] draw the faults")))
}

/// Checks the bytes that a run sends. Reports an excess at the largest producer's `rate` and returns `None`.
pub(super) fn check_volume(document: &Item, plan: &Plan, report: &mut Report) -> Option<()> {
    let volume = Volume::of(plan);
    if volume.bytes() <= u128::from(limits::RUN_BYTES) {
        return Some(());
    }
    let producer = largest_producer(plan).and_then(|index| document.elements("producer").get(index));
    let span = producer.and_then(|producer| producer.get("rate")).unwrap_or(document).span;
    let (records, bytes, limit) = (volume.records, gibibytes(volume.bytes()), Size(limits::RUN_BYTES));
    let message =
        format!("producers would send {records} records with {bytes} in all, and the limit for a run is {limit}");
    report.check(span, Err(Problem::with_help(message, "lower `rate`, `value` or `count`, or shorten [phases]")))
}

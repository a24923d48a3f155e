//! Groups the inputs without an output by the fault that may explain them, so that a harmless cause hides no other.

use crate::fate::{Case, Timeline};
use crate::history::FaultSpan;
use crate::item::Stamp;

/// A fault this long after an input may still have destroyed its work, in nanoseconds.
const MAX_DISTANCE: u64 = 30_000_000_000;

/// The fault that was active when an input arrived, or else began soonest after it. A fault does not count if a later input had its
/// output before it began.
pub fn nearest_fault<'a>(faults: &'a [FaultSpan], timeline: &Timeline, input: Stamp) -> Option<&'a FaultSpan> {
    let later = timeline.passages.partition_point(|passage| passage.input <= Some(input));
    let next_output = timeline.passages[later..].iter().find_map(|passage| passage.output);
    // A fault without an end, such as a kill, counts by its beginning.
    let distance = |fault: &&FaultSpan| match fault.ended {
        Some(_) => fault.began.at.saturating_sub(input.at),
        None => fault.began.at.abs_diff(input.at),
    };
    let is_possible = |fault: &&FaultSpan| {
        fault.ended.is_none_or(|ended| ended >= input.at)
            && distance(fault) <= MAX_DISTANCE
            && next_output.is_none_or(|output| fault.began < output)
    };
    faults.iter().filter(is_possible).min_by_key(distance)
}

/// Consecutive cases with one cause.
pub struct FaultGroup<'a> {
    /// Never empty.
    pub cases: &'a [Case<'a>],
    pub fault: Option<&'a FaultSpan>,
}

/// Splits cases, which are in the order of time, where both an input succeeded and the nearest fault changes.
pub fn group_by_fault<'a>(cases: &'a [Case<'a>], faults: &'a [FaultSpan], timeline: &Timeline) -> Vec<FaultGroup<'a>> {
    let fault_of = |case: &Case| nearest_fault(faults, timeline, case.item.stored);
    let has_same_cause = |one: &Case, next: &Case| {
        !next.item.location.has_time()
            || !has_success_between(timeline, one.item.stored, next.item.stored)
            || fault_of(one).map(|fault| fault.id) == fault_of(next).map(|fault| fault.id)
    };
    cases.chunk_by(has_same_cause).map(|cases| FaultGroup { cases, fault: fault_of(&cases[0]) }).collect()
}

fn has_success_between(timeline: &Timeline, first: Stamp, last: Stamp) -> bool {
    let index_of = |input: Stamp| timeline.passages.partition_point(|passage| passage.input < Some(input));
    timeline.passages[index_of(first)..index_of(last)].iter().any(|passage| passage.has_output)
}

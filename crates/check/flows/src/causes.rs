//! Groups the inputs without an output by the fault that may explain them, so that a harmless cause hides no other.

use crate::anomaly::Case;
use crate::history::FaultSpan;
use crate::item::{Location, Stamp};
use crate::timeline::Timeline;

/// A fault this long after an input may still have destroyed its work, in nanoseconds.
const MAX_DISTANCE: u64 = 30_000_000_000;

/// The fault that was active when an input arrived, or else began soonest after it. A fault does not count if a later input had its
/// output before it began.
pub fn nearest_fault<'a>(faults: &'a [FaultSpan], timeline: &Timeline, input: Stamp) -> Option<&'a FaultSpan> {
    let later = timeline.passages.partition_point(|it| it.input <= Some(input));
    let next_output = timeline.passages[later..].iter().find_map(|it| it.output);
    // A fault without an end, such as a kill, counts by its beginning.
    let distance = |it: &&FaultSpan| match it.ended {
        Some(_) => it.began.at.saturating_sub(input.at),
        None => it.began.at.abs_diff(input.at),
    };
    let is_possible = |it: &&FaultSpan| {
        it.ended.is_none_or(|ended| ended >= input.at)
            && distance(it) <= MAX_DISTANCE
            && next_output.is_none_or(|output| it.began < output)
    };
    faults.iter().filter(is_possible).min_by_key(distance)
}

/// Consecutive cases with one cause.
pub struct Cause<'a> {
    /// Never empty.
    pub cases: &'a [Case<'a>],
    pub fault: Option<&'a FaultSpan>,
}

/// Splits cases, which are in the order of time, where both an input succeeded and the nearest fault changes.
pub fn group<'a>(cases: &'a [Case<'a>], faults: &'a [FaultSpan], timeline: &Timeline) -> Vec<Cause<'a>> {
    let fault = |case: &Case| nearest_fault(faults, timeline, case.item.stored);
    let has_same_cause = |one: &Case, next: &Case| {
        let index = |case: &Case| timeline.passages.partition_point(|it| it.input < Some(case.item.stored));
        matches!(next.item.location, Location::Row { has_origin: false, .. })
            || !timeline.passages[index(one)..index(next)].iter().any(|it| it.has_output)
            || fault(one).map(|it| it.id) == fault(next).map(|it| it.id)
    };
    cases.chunk_by(has_same_cause).map(|cases| Cause { cases, fault: fault(&cases[0]) }).collect()
}

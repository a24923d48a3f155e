//! States a flow that holds, with its counts.

use super::aggregate;
use super::description::Description;
use super::phrases::count;
use crate::fate::Anomaly;
use crate::item::{Location, Progress};
use crate::matching::{Matching, Unmatched};

/// `allowed` has the anomalies that the scenario permits, each with its number of cases.
pub fn success(description: &Description<'_>, allowed: &[(Anomaly, usize)]) -> String {
    let Description { flow, matching, .. } = *description;
    let inputs = description.input_count();
    let mut parts = vec![count(inputs, "input"), count(description.output_count(), "output")];
    if flow.is_aggregate() {
        parts = aggregate::success(description);
    }
    parts.extend(uncompared(matching));
    for (anomaly, cases) in allowed {
        parts.push(format!("{cases} {} as `allow` permits", anomaly.slug()));
    }
    if let Some(order) = &flow.order
        && description.inversions.is_empty()
    {
        parts.push(format!("in order within each {order}"));
    }
    let ids = matching.comparison.groups.values().filter(|group| group.required().next().is_some()).count();
    if ids < inputs && !flow.is_aggregate() {
        parts.push(format!("compared by the counts of {}", count(ids, "distinct id")));
    }
    format!("{} {} ({})", flow.name(), flow.times.to_string().replace('-', " "), parts.join(", "))
}

/// Counts each kind of item that was not compared one by one.
fn uncompared(matching: &Matching<'_>) -> Vec<String> {
    let uncounted = &matching.uncounted;
    let mut requests = 0;
    let mut rows = uncounted.initial_rows;
    let mut repeats = uncounted.repeats;
    for (input, _) in matching.selected.iter().filter(|(input, _)| input.progress == Progress::Optional) {
        match input.location {
            Location::Request(_) => requests += 1,
            Location::Row { .. } => rows += 1,
            _ => repeats += 1,
        }
    }
    let has_ids_in_responses = matching.selected.iter().any(|(_, reader)| reader.reads_response());
    let is_by_count = uncounted.unmatched == Unmatched::Permitted && has_ids_in_responses;
    let ids_by_count = if is_by_count { uncounted.unknown_ids } else { 0 };
    let kinds = [
        (repeats, "more input", "repeated or unconfirmed"),
        (requests, "more request", "with an unknown outcome"),
        (matching.excluded.len(), "more input", "excluded by `where`"),
        (uncounted.other_traffic, "more input", "excluded by `sent_by`"),
        (rows, "more row", "from `init`"),
        (uncounted.refused.len(), "more request", "refused by a stub"),
        (ids_by_count, "id", "matched only by count with attempts that got no response"),
    ];
    let present = kinds.into_iter().filter(|(items, ..)| *items > 0);
    present.map(|(items, noun, state)| format!("{} {state}", count(items, noun))).collect()
}

//! Finds the inputs without an output and the outputs too many, from the counts of each id.

use std::collections::BTreeMap;

use trace::{DeadLetter, RemovalReason};

use super::anomaly::{Anomaly, Case};
use crate::item::{Item, Location, Progress};
use crate::matching::{Comparison, Group};

/// A service may take this long between a commit and its output, or between two outputs, in nanoseconds.
const WORK_TIME: u64 = 2_000_000_000;

/// Finds the anomalies of a flow that is `exactly-once`. `end` is the time at which the services' work ended, and `last_work` that
/// of the last sign of work besides the items.
pub fn find_cases<'a>(comparison: &Comparison<'a>, end: u64, last_work: Option<u64>) -> Vec<Case<'a>> {
    let is_in_work = is_in_work(comparison, end, last_work);
    let is_passed_over = is_passed_over(comparison);
    let mut cases = Vec::new();
    for (id, group) in &comparison.groups {
        let case = |anomaly, item| Case::new(anomaly, id, item);
        let Some(first) = group.required().next().or(group.inputs.first().copied()) else {
            cases.extend(group.outputs.iter().map(|output| case(Anomaly::Unexpected, *output)));
            continue;
        };
        cases.extend(surplus_outputs(group).into_iter().map(|output| case(Anomaly::Duplicate, output)));
        let inputs = inputs_without_output(group);
        // An input that needs no output must not have a part of one either.
        if inputs.is_empty() && !group.mismatches.is_empty() {
            let anomaly = if group.outputs.is_empty() { Anomaly::Missing } else { Anomaly::Wrong };
            // A compensation or a later job may still make an aggregate agree with its rows.
            cases
                .push(Case { is_stored: group.deviation.is_some() && first.location.is_row(), ..case(anomaly, first) });
        }
        for input in inputs {
            let anomaly = if is_passed_over(input) { Anomaly::Skipped } else { explain(input, is_in_work(input)) };
            cases.push(case(anomaly, input));
        }
    }
    cases
}

/// The further outputs with each id that no input has.
pub fn duplicates_without_input<'a>(comparison: &Comparison<'a>) -> Vec<Case<'a>> {
    let mut cases = Vec::new();
    for (id, group) in comparison.groups.iter().filter(|(_, group)| group.inputs.is_empty()) {
        cases.extend(group.outputs.iter().skip(1).map(|output| Case::new(Anomaly::Duplicate, id, output)));
    }
    cases
}

/// Decides whether an input may still get its output: it was finished just before the end, or the services were at work until then and
/// no later input has overtaken it.
fn is_in_work(comparison: &Comparison<'_>, end: u64, last_work: Option<u64>) -> impl Fn(&Item) -> bool {
    let is_recent = move |at: u64| at + WORK_TIME > end;
    let items = comparison.groups.values().flat_map(|group| group.inputs.iter().chain(&group.outputs));
    let is_busy =
        items.filter(|item| item.location.has_time()).map(|item| item.stored.at).chain(last_work).any(is_recent);
    let complete = comparison.groups.values().filter(|group| group.outputs.len() >= group.required().count());
    let latest_with_output = complete.filter_map(|group| group.required().last()).map(|input| input.stored.at).max();
    move |input| {
        let is_overtaken = latest_with_output.is_some_and(|latest| input.stored.at < latest);
        match input.progress {
            Progress::Done(commit) if is_recent(commit.at) => true,
            Progress::Unknown if input.location.has_time() && is_recent(input.stored.at) => true,
            _ => is_busy && !is_overtaken,
        }
    }
}

/// Decides whether no service has fetched a record although a later one of its partition has its output.
fn is_passed_over(comparison: &Comparison<'_>) -> impl Fn(&Item) -> bool {
    let mut highest = BTreeMap::new();
    let with_output = comparison.groups.values().filter(|group| !group.outputs.is_empty());
    for input in with_output.flat_map(|group| group.required()).filter(|input| input.progress != Progress::Unread) {
        if let Location::Record(partition, offset) = input.location {
            let highest = highest.entry(partition).or_insert(offset);
            *highest = offset.max(*highest);
        }
    }
    move |input| match (input.progress, input.location) {
        (Progress::Unread, Location::Record(partition, offset)) => {
            highest.get(&partition).is_some_and(|highest| offset < *highest)
        }
        _ => false,
    }
}

/// Decides why an input has no output. A service that commits early and is still at work has not lost the input.
fn explain(input: &Item, is_in_work: bool) -> Anomaly {
    match input.progress {
        Progress::Done(_) | Progress::Unknown if is_in_work => Anomaly::Unfinished,
        Progress::Done(_) | Progress::Unknown => Anomaly::Missing,
        Progress::Skipped(_) => Anomaly::Skipped,
        Progress::Pending | Progress::Unread | Progress::Unsubscribed(..) => Anomaly::Unfinished,
        Progress::Removed(RemovalReason::Acked, ..) | Progress::Optional => unreachable!("{input:?} needs no reason"),
        Progress::Removed(_, DeadLetter::No, _) => Anomaly::Dropped,
        Progress::Removed(..) | Progress::DeadLettered(..) => Anomaly::DeadLettered,
        Progress::Lost => Anomaly::Lost,
    }
}

/// Outputs count first for the inputs that the service has finished, so that it is accused only if they are too few for those.
fn inputs_without_output<'a>(group: &Group<'a>) -> Vec<&'a Item> {
    let is_done = |input: &&Item| matches!(input.progress, Progress::Done(_) | Progress::Unknown);
    let is_waiting =
        |input: &Item| matches!(input.progress, Progress::Pending | Progress::Unread | Progress::Unsubscribed(..));
    let (done, mut others): (Vec<&Item>, Vec<&Item>) = group.required().partition(is_done);
    sorted::sort_by_key(&mut others, |input| !is_waiting(input));
    let mut found = pair_by_time(&done, &group.outputs).inputs;
    found.truncate(done.len().saturating_sub(group.outputs.len()));
    let outputs_for_others = group.outputs.len().saturating_sub(done.len());
    found.extend(others.into_iter().skip(outputs_for_others));
    found
}

fn surplus_outputs<'a>(group: &Group<'a>) -> Vec<&'a Item> {
    let unpaired = pair_by_time(&group.inputs, &group.outputs).outputs;
    let count = group.outputs.len().saturating_sub(group.inputs.len());
    unpaired[unpaired.len() - count..].to_vec()
}

#[derive(Default)]
struct Unpaired<'a> {
    inputs: Vec<&'a Item>,
    outputs: Vec<&'a Item>,
}

/// Pairs each output with the latest unpaired input before it. The pairs only choose the examples for a report.
fn pair_by_time<'a>(inputs: &[&'a Item], outputs: &[&'a Item]) -> Unpaired<'a> {
    let mut later_inputs = inputs.iter().copied().peekable();
    let mut unpaired = Unpaired::default();
    for output in outputs {
        while let Some(input) = later_inputs.next_if(|input| input.stored <= output.stored) {
            unpaired.inputs.push(input);
        }
        if unpaired.inputs.pop().is_none() {
            unpaired.outputs.push(output);
        }
    }
    unpaired.inputs.extend(later_inputs);
    unpaired
}

//! Matches the outputs of a flow with its inputs. Several inputs may share an id, so each id's counts are compared.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use plan::FlowKey;
use trace::{DeadLetter, RemovalReason};

use crate::anomaly::{Anomaly, Case};
use crate::item::{Item, Location, Progress};
use crate::part::{IdReader, NoId, fields};
use crate::values::Mismatch;

/// A service may take this long between a commit and its output, or between two outputs, in nanoseconds.
const WORK_TIME: u64 = 2_000_000_000;

/// The items with one id, oldest first.
#[derive(Default)]
pub struct Group<'a> {
    pub inputs: Vec<&'a Item>,
    /// The further inputs that count as one with those.
    pub repeats: Vec<&'a Item>,
    pub outputs: Vec<&'a Item>,
    /// The outputs that lack the flow's `values`, and so are not among the others.
    pub mismatches: Vec<Mismatch<'a>>,
}

/// An item with the reader of its ids.
pub type Entry<'a> = (&'a Item, &'a IdReader);

/// The items of a flow, grouped by id. An item with several ids is in several groups, and counts once for each.
#[derive(Default)]
pub struct Comparison<'a> {
    pub groups: BTreeMap<Bytes, Group<'a>>,
    pub inputs_without_id: Vec<(Entry<'a>, NoId)>,
    pub outputs_without_id: Vec<(Entry<'a>, NoId)>,
}

impl<'a> Comparison<'a> {
    /// Both lists are ordered by time.
    pub fn new(inputs: &[Entry<'a>], outputs: &[Entry<'a>]) -> Comparison<'a> {
        let mut it = Comparison::default();
        for &(input, reader) in inputs {
            match reader.ids(input) {
                Ok(ids) => ids.into_iter().for_each(|id| it.groups.entry(id).or_default().inputs.push(input)),
                Err(reason) => it.inputs_without_id.push(((input, reader), reason)),
            }
        }
        for &(output, reader) in outputs {
            match reader.ids(output) {
                Ok(ids) => ids.into_iter().for_each(|id| it.groups.entry(id).or_default().outputs.push(output)),
                Err(reason) => it.outputs_without_id.push(((output, reader), reason)),
            }
        }
        it
    }

    /// The further outputs with each id that no input has.
    pub fn duplicates_without_input(&self) -> impl Iterator<Item = Case<'a>> {
        self.groups
            .iter()
            .filter(|(_, group)| group.inputs.is_empty())
            .flat_map(|(id, group)| group.outputs.iter().skip(1).map(|item| Case::new(Anomaly::Duplicate, id, item)))
    }

    /// The number of ids that both ends have.
    pub fn matched_ids(&self) -> usize {
        self.groups.values().filter(|group| !group.inputs.is_empty() && group.output_count() > 0).count()
    }

    /// Finds the anomalies of a flow that is `exactly-once`. `end` is the time at which the services' work ended, and `last_work` that
    /// of the last sign of work besides the items.
    pub fn cases(&self, end: u64, last_work: Option<u64>) -> Vec<Case<'a>> {
        let (mut cases, frontier) = (Vec::new(), self.frontier(end, last_work));
        for (id, group) in &self.groups {
            let case = |anomaly, item| Case::new(anomaly, id, item);
            let Some(first) = group.required().next().or(group.inputs.first().copied()) else {
                cases.extend(group.outputs.iter().map(|output| case(Anomaly::Unexpected, *output)));
                continue;
            };
            cases.extend(group.surplus_outputs().into_iter().map(|output| case(Anomaly::Duplicate, output)));
            let inputs = group.inputs_without_output();
            // An input that needs no output must not have a part of one either.
            if inputs.is_empty() && !group.mismatches.is_empty() {
                cases.push(case(if group.outputs.is_empty() { Anomaly::Missing } else { Anomaly::Wrong }, first));
            }
            cases.extend(inputs.into_iter().map(|input| case(explain(input, frontier, end), input)));
        }
        cases
    }

    /// If items still arrived at the end, the time of the latest input that certainly has an output.
    fn frontier(&self, end: u64, last_work: Option<u64>) -> Option<u64> {
        let items = self.groups.values().flat_map(|group| group.inputs.iter().chain(&group.outputs));
        let has_time = |item: &&&Item| !matches!(item.location, Location::Row { has_origin: false, .. });
        let mut times = items.filter(has_time).map(|item| item.stored.at).chain(last_work);
        let complete = self.groups.values().filter(|group| group.outputs.len() >= group.required().count());
        let latest = complete.filter_map(|group| group.required().last()).map(|input| input.stored.at).max();
        times.any(|at| at + WORK_TIME > end).then(|| latest.unwrap_or(0))
    }
}

/// Decides why an input has no output. A service that commits early and is still at work has not lost the input.
fn explain(input: &Item, frontier: Option<u64>, end: u64) -> Anomaly {
    match input.progress {
        Progress::Done(commit) if commit.at + WORK_TIME > end => Anomaly::Unfinished,
        Progress::Done(_) if frontier.is_some_and(|frontier| input.stored.at >= frontier) => Anomaly::Unfinished,
        Progress::Unknown if frontier.is_some() => Anomaly::Unfinished,
        Progress::Done(_) | Progress::Unknown => Anomaly::Missing,
        Progress::Skipped(_) => Anomaly::Skipped,
        Progress::Pending | Progress::Unread | Progress::Unsubscribed(..) => Anomaly::Unfinished,
        Progress::Removed(RemovalReason::Acked, ..) | Progress::Optional => unreachable!("{input:?} needs no reason"),
        Progress::Removed(_, DeadLetter::No, _) => Anomaly::Dropped,
        Progress::Removed(..) | Progress::DeadLettered(..) => Anomaly::DeadLettered,
        Progress::Lost => Anomaly::Lost,
    }
}

impl<'a> Group<'a> {
    /// The inputs that need an output.
    pub fn required(&self) -> impl Iterator<Item = &'a Item> {
        self.inputs.iter().copied().filter(|input| input.progress != Progress::Optional)
    }

    /// The number of outputs, whatever their values.
    pub fn output_count(&self) -> usize {
        self.outputs.len() + self.mismatches.len()
    }

    /// The number of required inputs that have an output. An output with other values spoils one.
    pub fn done_count(&self) -> usize {
        let required = self.required().count();
        let is_spoiled = required > 0 && self.outputs.len() >= required && !self.mismatches.is_empty();
        required.min(self.outputs.len()) - usize::from(is_spoiled)
    }

    /// Outputs count first for the inputs that the service has finished, so that it is accused only if they are too few for those.
    fn inputs_without_output(&self) -> Vec<&'a Item> {
        let (done, mut others): (Vec<&Item>, Vec<&Item>) =
            self.required().partition(|input| matches!(input.progress, Progress::Done(_) | Progress::Unknown));
        sorted::sort_by_key(&mut others, |input| {
            !matches!(input.progress, Progress::Pending | Progress::Unread | Progress::Unsubscribed(..))
        });
        let mut found = pair_by_time(&done, &self.outputs).0;
        found.truncate(done.len().saturating_sub(self.outputs.len()));
        found.extend(others.into_iter().skip(self.outputs.len().saturating_sub(done.len())));
        found
    }

    fn surplus_outputs(&self) -> Vec<&'a Item> {
        let unpaired = pair_by_time(&self.inputs, &self.outputs).1;
        let count = self.outputs.len().saturating_sub(self.inputs.len());
        unpaired[unpaired.len() - count..].to_vec()
    }
}

/// Pairs each output with the latest unpaired input before it, and returns the remaining inputs and outputs. The pairs only choose the
/// examples for a report.
fn pair_by_time<'a>(inputs: &[&'a Item], outputs: &[&'a Item]) -> (Vec<&'a Item>, Vec<&'a Item>) {
    let (mut later_inputs, mut waiting, mut unpaired) = (inputs.iter().copied().peekable(), Vec::new(), Vec::new());
    for output in outputs {
        waiting.extend(std::iter::from_fn(|| later_inputs.next_if(|input| input.stored <= output.stored)));
        if waiting.pop().is_none() {
            unpaired.push(*output);
        }
    }
    waiting.extend(later_inputs);
    (waiting, unpaired)
}

/// Finds the parts of the inputs and of the outputs with which the most ids match, if any do. Prefers one part for both.
pub fn best_by(inputs: &[Entry<'_>], outputs: &[Entry<'_>]) -> Option<(FlowKey, FlowKey)> {
    /// Limits the time for values with very many fields.
    const MAX_FIELDS: usize = 32;
    let fields = [inputs, outputs].into_iter().filter_map(<[Entry]>::first);
    let fields = fields.flat_map(|(item, _)| self::fields(item).into_iter().take(MAX_FIELDS));
    let candidates: Vec<FlowKey> = std::iter::once(FlowKey::Key).chain(fields).chain([FlowKey::Value]).collect();
    let [inputs, outputs] = [inputs, outputs].map(|items| {
        let ids = |by: &FlowKey| {
            let reader = IdReader::new(by.clone().into());
            items.iter().flat_map(|(item, _)| reader.ids(item)).flatten().collect::<BTreeSet<Bytes>>()
        };
        candidates.iter().map(ids).collect::<Vec<_>>()
    });
    let pairs = (0..candidates.len()).flat_map(|from| (0..candidates.len()).map(move |to| (from, to)));
    let scored = pairs.map(|(from, to)| (inputs[from].intersection(&outputs[to]).count(), from, to));
    let best = scored.filter(|it| it.0 > 0).min_by_key(|&(score, from, to)| (Reverse(score), from != to));
    best.map(|(_, from, to)| (candidates[from].clone(), candidates[to].clone()))
}

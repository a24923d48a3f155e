//! Finds the time at which each input of a flow got its first output.

use super::anomaly::{Anomaly, Case};
use crate::item::{Item, Progress, Stamp};
use crate::matching::{Comparison, Group};

/// An input with the times of its processing, in nanoseconds.
#[derive(Clone, Copy)]
pub struct Passage {
    /// `None` for a row whose origin is unknown.
    pub input: Option<Stamp>,
    /// Whether the input has an output, even one without a time.
    pub has_output: bool,
    /// `None` without an output, or if the output is a row.
    pub output: Option<Stamp>,
    /// The time at which the input was committed, acknowledged or removed.
    pub finished_at: Option<u64>,
    /// False for an input that needs no output. Such an input has a passage only if it has an output.
    pub is_required: bool,
}

impl Passage {
    /// A program may print the fact that is the input after it has written the output, which gives 0.
    pub fn delay(&self) -> Option<u64> {
        if !self.is_required {
            return None;
        }
        let input = self.input?;
        let output = self.output?;
        Some(output.at.saturating_sub(input.at))
    }
}

/// The times of one flow. Empty if nothing could be compared.
#[derive(Clone, Default)]
pub struct Timeline {
    /// In the order of their inputs.
    pub passages: Vec<Passage>,
    /// Whether an input is reported as unfinished.
    pub has_unfinished: bool,
    /// Whether a reported input is stored somewhere, so that a retry, a lease or a schedule may still finish it.
    pub has_stored: bool,
    /// Whether a reported input waits for its retry in a topic or queue.
    pub has_waiting: bool,
    /// The topics and queues in which inputs wait as `allow` permits.
    pub allowed_waiting_places: Vec<String>,
    /// The time at which a built-in producer last sent an input, whether or not that arrived, in nanoseconds.
    pub last_sent: Option<u64>,
    /// The arrival of the latest input that is reported as missing, in nanoseconds.
    pub last_missing: Option<u64>,
}

impl Timeline {
    pub(crate) fn new(comparison: &Comparison<'_>) -> Timeline {
        let mut passages: Vec<Passage> = comparison.groups.values().flat_map(passages).collect();
        sorted::sort_by_key(&mut passages, |passage| passage.input);
        Timeline { passages, ..Timeline::default() }
    }

    /// Notes the cases that `allow` permits.
    pub(crate) fn add_allowed(&mut self, cases: &[Case<'_>]) {
        let waiting = cases.iter().filter(|case| case.anomaly == Anomaly::Waiting);
        self.allowed_waiting_places.extend(waiting.filter_map(|case| Some(case.last_effect.as_ref()?.place.clone())));
    }

    /// Notes the cases of a violation.
    pub(crate) fn add_violation(&mut self, cases: &[Case<'_>]) {
        self.has_unfinished |= cases.iter().any(|case| case.anomaly == Anomaly::Unfinished);
        self.has_waiting |= cases.iter().any(|case| case.anomaly == Anomaly::Waiting);
        self.has_stored |= cases.iter().any(|case| case.is_stored);
        let missing = cases.iter().filter(|case| case.anomaly == Anomaly::Missing);
        self.last_missing = self.last_missing.max(missing.map(|case| case.item.stored.at).max());
    }
}

/// Inputs that share an id each take the next output, so that their delays are lower bounds. Rows count in their order.
fn passages(group: &Group<'_>) -> Vec<Passage> {
    let timed_outputs: Vec<Stamp> =
        group.outputs.iter().filter(|output| !output.location.is_row()).map(|output| output.stored).collect();
    let mut passages = Vec::new();
    for (index, item) in group.inputs.iter().enumerate() {
        let input = if item.location.has_time() { Some(item.stored) } else { None };
        let next = timed_outputs.partition_point(|output| Some(*output) < input);
        let output = timed_outputs.get(next).or(timed_outputs.get(index)).copied();
        let has_output = output.is_some() || index < group.outputs.len();
        let is_required = item.progress != Progress::Optional;
        if is_required || has_output {
            passages.push(Passage { input, has_output, output, finished_at: finished_at(item), is_required });
        }
    }
    passages
}

fn finished_at(input: &Item) -> Option<u64> {
    match input.progress {
        Progress::Done(stamp)
        | Progress::Skipped(stamp)
        | Progress::Removed(.., stamp)
        | Progress::DeadLettered(_, stamp) => Some(stamp.at),
        Progress::Lost => Some(input.stored.at),
        _ => None,
    }
}

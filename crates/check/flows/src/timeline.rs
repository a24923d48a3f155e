//! Finds the time at which each input of a flow got its first output.

use judge::Finding;

use crate::FlowResult;
use crate::anomaly::{Anomaly, Case};
use crate::compare::{Comparison, Group};
use crate::item::{Item, Location, Progress, Stamp};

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
        Some(self.output?.at.saturating_sub(self.input?.at)).filter(|_| self.is_required)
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
    let timed: Vec<Stamp> = group.outputs.iter().filter(|it| !it.location.is_row()).map(|it| it.stored).collect();
    let passage = |(index, item): (usize, &&Item)| {
        let input = (!matches!(item.location, Location::Row { has_origin: false, .. })).then_some(item.stored);
        let next = timed.get(timed.partition_point(|output| Some(*output) < input));
        let output = next.or(timed.get(index)).copied();
        let finished_at = match item.progress {
            Progress::Done(it) | Progress::Skipped(it) | Progress::Removed(.., it) | Progress::DeadLettered(_, it) => {
                Some(it.at)
            }
            Progress::Lost => Some(item.stored.at),
            _ => None,
        };
        let has_output = output.is_some() || index < group.outputs.len();
        Passage { input, has_output, output, finished_at, is_required: item.progress != Progress::Optional }
    };
    group.inputs.iter().enumerate().map(passage).filter(|it| it.is_required || it.has_output).collect()
}

impl FlowResult {
    /// Adds a violation that a later check has found.
    pub fn add_violation(&mut self, finding: Finding) {
        self.findings.push(finding);
        self.violations += 1;
        self.success = None;
    }

    /// Keeps an earlier reason, which is the more basic one.
    pub fn add_vacuity(&mut self, reason: String) {
        self.vacuity.get_or_insert(reason);
        self.success = None;
    }
}

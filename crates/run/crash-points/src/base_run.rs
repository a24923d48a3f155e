//! Finds the rows of the table in the steps of a run that has passed, and the occurrence at which each is tried.

use std::collections::BTreeSet;

use outcome::FlowRecord;
use plan::Plan;
use results::crash_points::{Load, Row};
use steps::{Role as StepRole, StepKind};

use crate::faults::group_of;

/// The time from the burst on in which the middle of a backlog is looked for, in nanoseconds.
const BACKLOG_NS: u64 = 1_900_000_000;
/// The pause that ends the work on one input, in a service whose inputs are no steps. In nanoseconds.
const PAUSE_NS: u64 = 500_000_000;
/// The number of inputs that must have a step equally often for it to get several rows.
const COMPARED_INPUTS: usize = 3;
/// The number of rows of one kind of step. Further occurrences are those of a loop.
const MAX_POSITIONS: usize = 4;
/// The number of further rows of a step for other kinds of input.
const MAX_OTHER_WAYS: usize = 2;

/// A plan that has passed, with the steps and the flows of its run.
#[derive(Clone)]
pub struct BaseRun {
    pub plan: Plan,
    pub load: Load,
    pub steps: Vec<StepKind>,
    pub flows: Vec<FlowRecord>,
}

/// The place of a step among those of its kind for one input.
#[derive(Clone, Copy, Debug, Default)]
pub struct Position<'a> {
    /// From 0.
    pub index: usize,
    /// The number of occurrences for one input, after the first.
    pub repeats: usize,
    /// See [`Row::follows`].
    pub follows: Option<&'a str>,
}

impl BaseRun {
    pub fn kind(&self, service: &str, name: &str) -> Option<&StepKind> {
        self.steps.iter().find(|kind| kind.service == service && kind.name == name)
    }

    /// Each service with the peers among `peers` to which none of its steps goes. Nodes that can replace each other are one peer.
    pub fn peers_without_steps<'p>(&self, peers: &'p [(String, String)]) -> BTreeSet<(&'p str, String)> {
        let mut groups: BTreeSet<_> =
            peers.iter().map(|(service, peer)| (service.as_str(), group_of(&self.plan, peer))).collect();
        for kind in &self.steps {
            for peer in kind.occurrences.iter().filter_map(|it| it.peer.as_ref()) {
                let group = group_of(&self.plan, peer);
                groups.retain(|(service, other)| *service != kind.service || *other != group);
            }
        }
        groups
    }

    /// The rows of the table, in the order in which a service works on an input.
    pub fn rows(&self) -> Vec<(&StepKind, Position<'_>)> {
        let kinds = self.steps.iter().filter(|kind| !kind.role.is_response());
        let rows = kinds.flat_map(|kind| {
            let count = self.count_for_each_input(kind).unwrap_or(1);
            let usual =
                (0..count.min(MAX_POSITIONS)).map(move |index| Position { index, repeats: count - 1, follows: None });
            let others = self.other_predecessors(kind).into_iter().filter(move |_| count == 1);
            usual
                .chain(others.map(|it| Position { follows: Some(it), ..Position::default() }))
                .map(move |it| (kind, it))
        });
        let mut rows: Vec<_> = rows.collect();
        rows.sort_by_key(|(kind, position)| kind.occurrences[self.first(kind, *position)].at_ns);
        rows
    }

    /// The steps that precede this one for some inputs, but not for the first. Each shows another kind of input.
    fn other_predecessors<'k>(&self, kind: &'k StepKind) -> Vec<&'k str> {
        let is_work = matches!(kind.role, StepRole::Write | StepRole::Commit | StepRole::Acknowledge);
        // Equal inputs differ in their order of steps only by a race between threads.
        let has_kinds = self.plan.input_sources().count() != 1
            || self
                .plan
                .producers
                .iter()
                .flat_map(|it| &it.input)
                .any(|it| it.samples.len() > 1 || it.history_messages() > 1);
        if !is_work || !has_kinds || self.load != Load::Single || !self.plan.faults.is_empty() {
            return Vec::new();
        }
        let occurrences = &kind.occurrences[self.first_after_input(kind)..];
        let all: Vec<&str> = occurrences.iter().filter_map(|it| it.follows.as_deref()).collect();
        // A timer's step precedes another only by chance, and so hardly twice.
        let is_second = |index: usize| all[..index].iter().filter(|it| **it == all[index]).count() == 1;
        let repeated = (0..all.len()).filter(|index| is_second(*index)).map(|index| all[index]);
        repeated.filter(|name| *name != all[0] && *name != kind.name).take(MAX_OTHER_WAYS).collect()
    }

    /// The kind of the service's first input.
    fn input_of(&self, service: &str) -> Option<&StepKind> {
        self.steps.iter().find(|it| it.service == service && it.role == StepRole::Input)
    }

    /// The index of the first occurrence that follows an input of the service. An earlier one finishes the work of warm-up.
    fn first_after_input(&self, kind: &StepKind) -> usize {
        let input = self.input_of(&kind.service).map_or(0, |it| it.occurrences[0].at_ns);
        kind.occurrences.iter().position(|it| it.at_ns >= input).unwrap_or(0)
    }

    /// The number of occurrences for one input. `None` if that varies, and for a read, which may be a poll.
    fn count_for_each_input(&self, kind: &StepKind) -> Option<usize> {
        if self.load != Load::Single || !self.plan.faults.is_empty() || kind.role == StepRole::Read {
            return None;
        }
        let times: Vec<u64> = kind.occurrences[self.first_after_input(kind)..].iter().map(|it| it.at_ns).collect();
        let is_same_input = |one: &u64, next: &u64| match self.input_of(&kind.service) {
            Some(input) => !input.occurrences.iter().any(|it| *one < it.at_ns && it.at_ns <= *next),
            None => next - one < PAUSE_NS,
        };
        let counts: Vec<usize> = times.chunk_by(is_same_input).map(<[u64]>::len).take(COMPARED_INPUTS).collect();
        (counts == [counts[0]; COMPARED_INPUTS]).then_some(counts[0])
    }

    /// The index of the occurrence that a trial hits: with a backlog, one that has work before it and after it.
    pub fn chosen(&self, kind: &StepKind, position: Position<'_>) -> usize {
        if !self.plan.faults.is_empty() {
            // The last control request of a recovery is the one on whose response the work depends.
            return if kind.role == StepRole::Control { kind.occurrences.len() - 1 } else { 0 };
        }
        let in_backlog = kind.occurrences.iter().filter(|it| it.at_ns < BACKLOG_NS).count();
        let middle = match self.load {
            Load::Single => 0,
            Load::Backlog => in_backlog.saturating_sub(1) / 2,
            // A message that is requeued from here on comes after all others, even with a small prefetch.
            Load::LastBacklog => in_backlog.saturating_sub(1) * 2 / 3,
        };
        let earlier_inputs = middle.saturating_sub(self.first_after_input(kind)) / (position.repeats + 1);
        self.first(kind, position) + earlier_inputs * (position.repeats + 1)
    }

    /// The index of the occurrence for the first input.
    pub fn first(&self, kind: &StepKind, position: Position<'_>) -> usize {
        let first = self.first_after_input(kind);
        let of_other_inputs = kind.occurrences[first..].iter().map(|it| it.follows.as_deref());
        first
            + position.index
            + of_other_inputs.take_while(|it| position.follows.is_some() && *it != position.follows).count()
    }
}

/// The empty row of a step. `after` is the earlier failure that leads to a step of a recovery.
pub fn row_of(kind: &StepKind, Position { index, repeats, follows }: Position<'_>, after: Option<String>) -> Row {
    Row {
        service: kind.service.clone(),
        step: kind.name.clone(),
        position: index,
        repeats,
        follows: follows.map(str::to_owned),
        after,
        is_whole_run: false,
        cells: Default::default(),
    }
}

//! Counts the protocol events that the conditions of a plan name in `events(KIND)`.

use plan::{Comparison, Condition, Duration, FaultKind, FaultType, Plan, Trigger, Until};
use trace::{Event, EventId, EventKind, Phase};

use super::Fold;

/// One counter for each kind and start that a condition names. Without such a condition no event is examined.
#[derive(Default)]
pub struct EventCounts {
    counters: Vec<Counter>,
    /// Whether a count can still matter.
    is_counting: bool,
    /// The time at which chaos began, in nanoseconds.
    chaos_began: Option<u64>,
    /// The `FaultBegan` events of the holds that have not caught their frame yet.
    waiting_holds: Vec<EventId>,
}

struct Counter {
    kind: String,
    since: Duration,
    count: i64,
    /// The count above which the counter no longer matters.
    limit: i64,
}

impl EventCounts {
    pub fn new(plan: &Plan) -> EventCounts {
        let counter = |comparison: &Comparison, limit| {
            let (kind, since) = comparison.counted_events()?;
            Some(Counter { kind: kind.to_owned(), since, count: 0, limit })
        };
        let awaited = awaited_conditions(plan).flat_map(Condition::comparisons).filter_map(|it| counter(it, it.value));
        // The report of a missed expectation has the exact count.
        let expected = plan.expect.never.iter().chain(plan.expect.eventually.iter().map(|it| &it.that));
        let expected = expected.flat_map(Condition::comparisons).filter_map(|it| counter(it, i64::MAX));
        let counters: Vec<Counter> = awaited.chain(expected).collect();
        EventCounts { is_counting: !counters.is_empty(), counters, chaos_began: None, waiting_holds: Vec::new() }
    }

    /// Whether every event must be passed to [`EventCounts::observe`], including the routine ones.
    pub fn is_counting(&self) -> bool {
        self.is_counting
    }

    /// Counts an event, and returns whether a counter has changed.
    #[inline]
    pub fn observe(&mut self, event: &Event, folds: &[Box<dyn Fold>]) -> bool {
        self.is_counting && self.count(event, folds)
    }

    fn count(&mut self, event: &Event, folds: &[Box<dyn Fold>]) -> bool {
        if let EventKind::PhaseBegan { phase: Phase::Chaos } = event.kind {
            self.chaos_began = Some(event.at);
        }
        let Some((began, kind)) = self.chaos_began.zip(self.kind_of(event, folds)) else { return false };
        let mut has_changed = false;
        for counter in self.counters.iter_mut().filter(|it| it.kind == kind && event.at - began >= it.since.nanos()) {
            counter.count += 1;
            has_changed |= counter.count - 1 <= counter.limit;
        }
        if has_changed {
            self.is_counting = self.counters.iter().any(|counter| counter.count <= counter.limit);
        }
        has_changed
    }

    fn kind_of(&mut self, event: &Event, folds: &[Box<dyn Fold>]) -> Option<&'static str> {
        match event.kind {
            EventKind::FaultBegan { kind, .. } if kind.as_str() == FaultType::Hold.name() => {
                self.waiting_holds.push(event.id);
                None
            }
            // Link faults hold frames too, and later frames wait behind the one that a hold has caught.
            EventKind::FrameHeld(_) => {
                let index = self.waiting_holds.iter().position(|hold| *hold == event.cause)?;
                self.waiting_holds.swap_remove(index);
                Some("frame-held")
            }
            EventKind::Did { .. } => Some("fact"),
            EventKind::HttpRequested { .. } => Some("http-request"),
            EventKind::ProgramPrinted { .. } => Some("output"),
            _ => folds.iter().find_map(|fold| fold.kind_of(event)),
        }
    }

    /// The number of events of a kind from `since` after the start of chaos; `None` if no condition of the plan names them.
    pub fn get(&self, kind: &str, since: Duration) -> Option<i64> {
        self.counters.iter().find(|it| it.kind == kind && it.since == since).map(|counter| counter.count)
    }
}

/// The conditions that faults and notes wait for.
fn awaited_conditions(plan: &Plan) -> impl Iterator<Item = &Condition> {
    let triggers = plan.faults.iter().map(|fault| &fault.trigger).chain(plan.notes.iter().map(|note| &note.trigger));
    let of_triggers = triggers.filter_map(|trigger| match trigger {
        Trigger::When { condition, .. } => Some(condition),
        Trigger::At(_) => None,
    });
    let of_parameters = plan.faults.iter().filter_map(|fault| match &fault.kind {
        FaultKind::Hold { until: Until::Condition(condition), .. } => Some(condition),
        FaultKind::RollingRestart { wait_for, .. } => wait_for.as_ref(),
        _ => None,
    });
    of_triggers.chain(of_parameters)
}

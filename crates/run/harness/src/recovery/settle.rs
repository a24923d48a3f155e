//! Decides when the two halves of settle end: as planned, sooner with `ends_early`, or later if evidence is missing.
//!
//! Callers are judged while the run goes on. Flows are known only after the final read, which ends the run, so a run whose
//! flows need more time is repeated with an [`Extension`].

use std::cell::Cell;

use plan::Duration;
use trace::Name;

use super::{SECOND, seconds};
use crate::judge::Judge;
use crate::phases::RunData;
use crate::run_state::RunContext;
use crate::warnings::Warning;

/// The least time for which producers send after the healing.
const MIN_INPUT_TIME: Duration = Duration::from_secs(5);
/// The time without work after which programs are idle. Flows need more than 2 s to tell a loss from unfinished work.
const IDLE_TIME: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The number of events after which the extension of one half ends, so that a program in a request loop still gets its verdict.
const MAX_EXTENSION_EVENTS: u64 = 1_000_000;
/// The events per second without input that indicate a request loop. A service that is merely slow causes far fewer.
const LOOP_EVENTS_PER_SECOND: u64 = 20_000;

/// The halves of settle that get all of `phases.extension`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Extension {
    /// The services get more time for the same inputs.
    SecondHalf,
    /// The inputs go on for longer too.
    BothHalves,
}

/// The changes to the planned length of settle.
#[derive(Default)]
pub struct SettleState {
    /// The extension with which this run repeats another.
    pub granted: Cell<Option<Extension>>,
    /// The extension that the flows of this run lacked.
    pub(super) needed: Cell<Option<Extension>>,
    /// The rate of events after the inputs had stopped.
    events_per_second: Cell<u64>,
    /// The time that has been added so far, in nanoseconds.
    added_ns: Cell<u64>,
}

impl SettleState {
    /// The extension with which the run must be repeated. A request loop would spend it without finishing any input.
    pub(crate) fn next_extension(&self) -> Option<Extension> {
        self.needed.get().filter(|_| self.events_per_second.get() < LOOP_EVENTS_PER_SECOND)
    }
}

/// Waits from the start of settle until the producers must stop.
pub async fn wait_for_end_of_inputs(run: &RunContext, judge: &Judge) {
    let RunContext { world, plan, state, .. } = run;
    let (settle, planned) = (plan.phases.settle_starts().nanos(), plan.phases.producers_stop().nanos());
    if !plan.has_application() {
        return world.sleep_until(planned).await;
    }
    let (period, at_settle) = (judge.view(super::fault_period), acknowledged_counts(run, judge));
    let has_evidence = || {
        world.now_ns() >= settle + MIN_INPUT_TIME.nanos()
            && state.callers.have_recovered(plan, period)
            && acknowledged_counts(run, judge).iter().zip(&at_settle).all(|(now, before)| now > before)
            && !judge.awaits_condition()
    };
    let is_early = wait(run, planned, has_evidence).await;
    let is_granted = state.settle.granted.get() == Some(Extension::BothHalves);
    extend(run, || is_granted || state.callers.need_more_time(plan, period)).await;
    state.callers.note_recoveries(period);
    if is_early || state.settle.added_ns.get() > 0 {
        judge.set_input_time(world.now_ns() - settle);
    }
}

/// Waits until the final read must begin.
pub async fn wait_for_end_of_settle(run: &RunContext, judge: &Judge) {
    let RunContext { world, plan, state, .. } = run;
    let (began, first_event) = (world.now_ns(), world.last_event().0);
    let mut busy_at = began;
    let is_idle = || {
        judge.catch_up();
        if state.callers.have_open_calls() || judge.view(|view| view.folds().any(|fold| fold.has_backlog(view))) {
            busy_at = world.now_ns();
        }
        world.now_ns() >= busy_at.max(state.programs.steps.last_work.get()) + IDLE_TIME.nanos()
            && !judge.awaits_condition()
    };
    wait(run, plan.phases.end().nanos() + state.settle.added_ns.get(), is_idle).await;
    extend(run, || state.settle.granted.get().is_some()).await;
    let elapsed_seconds = (world.now_ns() - began).div_ceil(SECOND).max(1);
    state.settle.events_per_second.set((world.last_event().0 - first_event) / elapsed_seconds);
}

/// Warns that the run was longer than planned, or that it was denied an extension.
pub fn warn_of_extension(RunContext { plan, state, .. }: &RunContext, _: &RunData) -> Vec<Warning> {
    if state.settle.needed.get() > state.settle.granted.get().max(state.settle.next_extension()) {
        let message = format!(
            "a flow had not recovered or finished, but settle was not extended: {} events a second occurred after the \
             inputs had stopped, which suggests a request loop. If the service is only busy, make `settle` longer.",
            state.settle.events_per_second.get()
        );
        return vec![Warning::new("settle-not-extended", "flows", message)];
    }
    let (added, limit) = (state.settle.added_ns.get(), plan.max_extension());
    let (subject, reason) = match state.settle.granted.get() {
        Some(_) => ("flows", "a flow had not recovered or finished in time, so the run was repeated"),
        None => ("callers", "a caller had not recovered in time, so the run went on"),
    };
    let message = format!(
        "{reason} with {} more of settle. `phases.extension` adds at most {limit} to each half.",
        seconds(added)
    );
    (added > 0).then(|| Warning::new("settle-extended", subject, message)).into_iter().collect()
}

/// The number of acknowledged records of each node of the built-in producers.
fn acknowledged_counts(RunContext { plan, .. }: &RunContext, judge: &Judge) -> Vec<u64> {
    let producers = plan.producers.iter().filter(|it| plan.program(&it.name).is_none() && it.direct.is_none());
    let nodes = producers.flat_map(|producer| plan.first_nodes(&producer.name));
    judge.view(|view| nodes.map(|node| view.state.clients.get(&Name::new(&node)).map_or(0, |it| it.acked)).collect())
}

/// Waits until `deadline`, in nanoseconds. Returns true if the plan has `ends_early`, and `is_done` ended the wait before that.
async fn wait(RunContext { world, plan, .. }: &RunContext, deadline: u64, mut is_done: impl FnMut() -> bool) -> bool {
    while plan.ends_early && world.now_ns() + POLL_INTERVAL.nanos() < deadline {
        if is_done() {
            return true;
        }
        world.sleep(POLL_INTERVAL.nanos()).await;
    }
    world.sleep_until(deadline).await;
    false
}

/// Waits while `is_needed` holds, within the limits of one extension.
async fn extend(RunContext { world, plan, state, .. }: &RunContext, is_needed: impl Fn() -> bool) {
    let (began, last_event) = (world.now_ns(), world.last_event().0 + MAX_EXTENSION_EVENTS);
    let (limit, mut added) = (plan.max_extension().nanos(), 0);
    while added < limit && world.last_event().0 < last_event && is_needed() {
        added = limit.min(added + POLL_INTERVAL.nanos());
        world.sleep_until(began + added).await;
    }
    state.settle.added_ns.set(state.settle.added_ns.get() + added);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_service_gets_an_extension_and_a_request_loop_does_not() {
        let next = |rate| {
            let needed = Cell::new(Some(Extension::SecondHalf));
            SettleState { needed, events_per_second: Cell::new(rate), ..SettleState::default() }.next_extension()
        };
        assert_eq!([2_000, 80_000].map(next), [Some(Extension::SecondHalf), None]);
    }
}

//! Feeds every event, in order, to the oracles, the cluster state, the digest, the notes and the triggers.
//!
//! The judge only observes the cluster. Its findings are emitted as events, so that a trace contains its own verdict.

mod event_counts;
mod expectation;
pub mod flows;
mod fold;
mod folds;
mod history;
mod marks;
mod no_cluster;
pub(crate) mod obstacles;
mod resources;
pub(crate) mod served_readers;
mod traffic;
pub(crate) mod triggers;
mod view;

use std::cell::{Cell, RefCell, RefMut};
use std::rc::Rc;

use ::flows::fact_of;
use host::World;
use plan::{Condition, FaultKind, Plan, Trigger, Unit, Until};
use tokio::sync::SetOnce;
use trace::{Event, EventId, EventKind, EventRange, EventRanges, Impact, Name};

pub(crate) use self::no_cluster::NoCluster;
pub use ::judge::{ChangedBody, Finding};

pub use self::fold::{Fold, FoldResults};
pub(crate) use self::folds::Folds;
pub use self::folds::{JudgeResults, initial_state};
pub use self::marks::Marks;
use self::traffic::is_routine;
use self::triggers::{Firing, Triggers};
pub use self::view::View;
use crate::progress::Progress;

/// The interval for re-evaluating conditions that time alone can change (`blocked`, `leaderless`).
const TICK_NS: u64 = 100_000_000;

/// Determines when the judge processes events.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum JudgeMode {
    /// Process events as soon as the judge's task runs.
    Immediate,
    /// Process events in batches while no trigger is armed. Better CPU cache locality makes the run about 10% faster, and
    /// the oracles may forget finished records. A finding would be recorded too late or lack its history, so the run must
    /// then be repeated; see `Judge::needs_rerun`.
    Batched,
}

/// The number of pending events at which [`JudgeMode::Batched`] processes them.
const MAX_PENDING_EVENTS: u64 = 32_768;

/// The judge of one run. Clones share it.
#[derive(Clone)]
pub struct Judge(Rc<Inner>);

struct Inner {
    world: World,
    plan: Rc<Plan>,
    triggers: Triggers,
    progress: Progress,
    mode: JudgeMode,
    /// In batched mode, the last event that an immediate judge would have processed by now.
    due: Cell<EventId>,
    rerun: SetOnce<()>,
    folds: RefCell<Folds>,
    /// Reused for each batch of events, to avoid allocations.
    buffer: RefCell<EventRanges>,
}

impl Judge {
    /// Creates the judge, which publishes the simulated time that it has reached to `progress`.
    pub(crate) fn new(world: World, plan: Rc<Plan>, mut folds: Folds, progress: Progress, mode: JudgeMode) -> Judge {
        if mode == JudgeMode::Batched {
            folds.oracles.allow_forgetting();
        }
        let (triggers, due, rerun, buffer) = Default::default();
        Judge(Rc::new(Inner { world, plan, triggers, progress, mode, due, rerun, folds: RefCell::new(folds), buffer }))
    }

    /// The conditions that faults wait for.
    pub(crate) fn triggers(&self) -> &Triggers {
        &self.0.triggers
    }

    /// All that has been folded so far, which may lack the latest events.
    pub(crate) fn folds(&self) -> RefMut<'_, Folds> {
        self.0.folds.borrow_mut()
    }

    /// Calls `query` with the current state.
    pub fn view<T>(&self, query: impl FnOnce(&View<'_>) -> T) -> T {
        if self.last_processed() < self.0.due.get() {
            let mut events = self.0.buffer.take();
            self.0.world.take_ranges_until(self.0.due.get(), &mut events);
            self.process(&events);
            self.0.buffer.replace(events);
        }
        let Folds { state, history, .. } = &*self.0.folds.borrow();
        query(&View { plan: &self.0.plan, state, history, now: self.0.world.now_ns() })
    }

    /// Whether an `eventually` condition is still undecided.
    pub(crate) fn awaits_condition(&self) -> bool {
        self.0.folds.borrow().expectations.await_condition()
    }

    /// Whether a check has failed so far.
    pub(crate) fn has_findings(&self) -> bool {
        !self.0.folds.borrow().findings.is_empty()
    }

    /// Notes that the producers have sent for this many nanoseconds of settle, and not for half of it.
    pub(crate) fn set_input_time(&self, ns: u64) {
        self.folds().oracles.set_input_time(ns);
    }

    /// Starts judging: on new events, and periodically if a condition needs it.
    pub(crate) fn start(&self) {
        let judge = self.clone();
        self.0.world.follow(move || judge.on_new_events());
        if self.needs_ticks() {
            let judge = self.clone();
            self.0.world.spawn(async move {
                loop {
                    judge.0.world.sleep_awake(TICK_NS).await;
                    judge.on_new_events();
                    if !judge.can_skip_tick() {
                        judge.catch_up();
                        judge.tick();
                        judge.0.triggers.run_due_actions();
                    }
                }
            });
        }
    }

    /// Processes the new events, or only advances `due` if they can be batched.
    #[inline]
    fn on_new_events(&self) {
        let last = self.0.world.last_event();
        if self.can_batch() && last.0 - self.last_processed().0 < MAX_PENDING_EVENTS {
            self.0.due.set(last);
        } else {
            self.catch_up();
            self.0.triggers.run_due_actions();
        }
    }

    fn last_processed(&self) -> EventId {
        self.0.folds.borrow().state.last
    }

    /// Whether events may be batched, which requires that no trigger is armed.
    fn can_batch(&self) -> bool {
        self.0.mode == JudgeMode::Batched && self.0.triggers.is_empty()
    }

    /// Whether a tick can be skipped too. `eventually` conditions are evaluated only from settle on.
    fn can_skip_tick(&self) -> bool {
        let plan = &self.0.plan;
        self.can_batch() && plan.expect.never.is_empty() && self.0.world.now_ns() < plan.phases.settle_starts().nanos()
    }

    fn needs_ticks(&self) -> bool {
        let plan = &self.0.plan;
        let has_condition_trigger = plan.faults.iter().any(|fault| match (&fault.trigger, &fault.kind) {
            (Trigger::When { condition, .. }, _) if !condition.counts_events() || measures_time(condition) => true,
            (_, FaultKind::Hold { until: Until::Condition(condition), .. })
            | (_, FaultKind::RollingRestart { wait_for: Some(condition), .. }) => measures_time(condition),
            _ => false,
        });
        has_condition_trigger
            || !plan.expect.never.is_empty()
            || !plan.expect.eventually.is_empty()
            || !plan.notes.is_empty()
    }

    /// Processes all pending events, including those that the judge emits meanwhile.
    #[inline(never)]
    pub fn catch_up(&self) {
        let mut events = self.0.buffer.take();
        loop {
            self.0.world.take_ranges(&mut events);
            if events.is_empty() {
                break;
            }
            self.process(&events);
        }
        self.0.buffer.replace(events);
    }

    fn process(&self, events: &EventRanges) {
        let Some(at) = events.last_at() else { return };
        self.0.progress.advance_to(at);
        if let Some(meter) = &mut self.folds().meter {
            events.iter().flat_map(|range| range.events()).for_each(|event| meter.observe(&event));
        }
        if let Some(collector) = &mut self.folds().coverage {
            // A range of several events is traffic, which the collector skips.
            events.iter().for_each(|range| collector.observe(range.first()));
        }
        if self.0.mode == JudgeMode::Immediate {
            for range in events.iter() {
                range.events().for_each(|event| self.observe(&mut self.folds(), &event));
            }
            return self.emit_violations();
        }
        let folds = &mut *self.folds();
        // From this time on, a pending condition must be evaluated after each record.
        let pending_from = |folds: &Folds| {
            let is_armed = !self.0.triggers.is_empty() || folds.history.event_counts.is_counting();
            if is_armed { 0 } else { folds.expectations.depend_on_traffic_from() }
        };
        let mut needs_all_from = pending_from(folds);
        for range in events.iter() {
            let Event { at, kind, .. } = range.first();
            if is_routine(kind) && *at < needs_all_from && !folds.digest.needs_event_at(*at) {
                folds.state.apply_range(range);
            } else {
                range.events().for_each(|event| self.observe(folds, &event));
                needs_all_from = pending_from(folds);
            }
            folds.oracles.observe_range(range, &mut folds.findings);
        }
        if folds.findings.len() > folds.emitted {
            // An earlier batch may have set it already.
            let _ = self.0.rerun.set(());
        }
    }

    /// Waits until a finding is made in batched mode, too late to be recorded at its instant.
    pub(crate) async fn wait_for_rerun(&self) {
        self.0.rerun.wait().await;
    }

    /// Whether the run must be repeated with [`JudgeMode::Immediate`].
    pub(crate) fn needs_rerun(&self) -> bool {
        self.0.rerun.initialized()
    }

    fn observe(&self, folds: &mut Folds, event: &Event) {
        let Folds { state, oracles, expectations, history, findings, .. } = folds;
        let (plan, now) = (&*self.0.plan, event.at);
        let is_counted = history.event_counts.observe(event, &history.folds);
        let impact = if is_counted { Impact::Anything } else { event.kind.impact() };
        folds.facts.extend(fact_of(event));
        folds.user_services.observe(event);
        if let EventKind::NodePanicked { message } = &event.kind {
            let group = event.node.as_str().trim_end_matches(|c: char| c.is_ascii_digit() || c == '-');
            let signature = format!("panic/{group}/{}", host::panic_file(message.as_str()));
            findings.push(Finding::new(
                "panic",
                signature,
                format!("{} panicked: {message}", event.node),
                event.id,
                now,
            ));
        }
        expectations.observe(event);
        history.observe(event, state);
        folds.requests.iter_mut().for_each(|requests| requests.observe(event));
        if let Some(flow_history) = &mut folds.flow_history {
            flow_history.observe(event);
            folds.served_readers.sample(&View { plan, state, history, now });
        }
        state.apply(event);
        let first_new = findings.len();
        if self.0.mode == JudgeMode::Immediate {
            oracles.observe_range(EventRange::of(event), findings);
        }
        if findings.len() > first_new {
            obstacles::explain(findings, first_new, &View { plan, state, history, now });
        }
        folds.digest.observe(event, state);
        if impact != Impact::Nothing {
            let view = View { plan, state, history, now };
            self.0.triggers.evaluate(&view, Firing { cause: event.id, emitter: Some(event.node) }, impact);
            for note in expectations.evaluate(&view, event.id, impact, findings) {
                self.0.world.emit(event.id, EventKind::NoteShown { note });
            }
        }
    }

    /// Re-evaluates the conditions because time has passed.
    fn tick(&self) {
        let mut folds = self.folds();
        let Folds { state, expectations, history, findings, .. } = &mut *folds;
        let view = View { plan: &self.0.plan, state, history, now: self.0.world.now_ns() };
        self.0.triggers.evaluate(&view, Firing { cause: state.last, emitter: None }, Impact::Anything);
        for note in expectations.evaluate(&view, state.last, Impact::Anything, findings) {
            self.0.world.emit(state.last, EventKind::NoteShown { note });
        }
    }

    /// Emits the violations that are not in the trace yet.
    fn emit_violations(&self) {
        let mut folds = self.folds();
        for finding in &folds.findings[folds.emitted..] {
            let kind = EventKind::Violation {
                oracle: Name::new(finding.oracle),
                signature: Name::new(&finding.signature),
                subject: finding.subject,
                summary: finding.summary.clone().into(),
                evidence: Box::new(finding.evidence.clone()),
            };
            let violation = self.0.world.emit(finding.event, kind);
            let journeys = folds.flows.iter().flat_map(|flow| &flow.journeys);
            for (_, journey) in journeys.filter(|(signature, _)| *signature == finding.signature) {
                self.0.world.emit(violation, EventKind::JourneyTraced { journey: Box::new(journey.clone()) });
            }
        }
        folds.emitted = folds.findings.len();
    }

    /// Records a violation that ends the run, in place of [`Judge::finish`]. It explains all others, so it comes first.
    pub(crate) fn finish_early(&self, findings: Vec<Finding>) {
        let count = findings.len();
        self.folds().findings.extend(findings);
        self.emit_violations();
        self.folds().findings.rotate_right(count);
        self.catch_up();
    }

    /// Passes the folds to the final checks, and records their findings as events.
    pub(crate) fn finish<T>(&self, check: impl FnOnce(&mut Folds) -> T) -> T {
        self.catch_up();
        let result = check(&mut self.folds());
        if self.folds().oracles.lacks_history() {
            let _ = self.0.rerun.set(());
        }
        self.emit_violations();
        self.catch_up();
        result
    }
}

/// Whether time alone may change a condition's truth.
fn measures_time(condition: &Condition) -> bool {
    condition.comparisons().iter().any(|comparison| comparison.function.unit == Unit::Duration)
}

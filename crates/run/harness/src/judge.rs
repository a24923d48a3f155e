//! Feeds every event, in order, to the oracles, the cluster state, the digest, the notes and the triggers.
//!
//! The judge only observes the cluster. Its findings are emitted as events, so that a trace contains its own verdict.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use flows::FlowResult;
use host::World;
use oracle::{Context, EndOfRun, Finding, Tally};
use plan::{Condition, FaultKind, Plan, Trigger, Unit, Until};
use state::{ClusterState, DigestBuilder, Router};
use tokio::sync::SetOnce;
use trace::{Event, EventId, EventKind, EventRanges, Impact, Name};

use crate::component::{Components, FoldResults};
use crate::coverage::{Collector, Coverage};
use crate::excuses::is_excused;
use crate::expectation::Expectations;
use crate::history::ConditionHistory;
use crate::measures::Meter;
use crate::progress::Progress;
use crate::reason;
use crate::recovery::{self, ServedReaders};
use crate::relevance::is_routine;
use crate::run_state::{RunContext, RunState};
use crate::triggers::{Firing, Triggers};
use crate::user_services::{Fact, UserServices, fact_of};
use crate::view::View;

/// The interval for re-evaluating conditions that time alone can change (`blocked`, `leaderless`).
const TICK_NS: u64 = 100_000_000;

/// Determines when the judge processes events.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum JudgeMode {
    /// Process events as soon as the judge's task runs.
    Immediate,
    /// Process events in batches while no trigger is armed. Better CPU cache locality makes the run about 10% faster. A
    /// finding would be recorded too late, so the run must then be repeated; see `Judge::needs_rerun`.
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
    components: Components,
    user_services: Rc<UserServices>,
    meter: Option<Rc<RefCell<Meter>>>,
    /// `None` unless the run collects its coverage.
    coverage: RefCell<Option<Collector>>,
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

struct Folds {
    state: ClusterState,
    oracles: oracle::Judge,
    digest: DigestBuilder,
    expectations: Expectations,
    history: ConditionHistory,
    findings: Vec<Finding>,
    /// The facts that user services reported.
    facts: Vec<Fact>,
    /// `None` unless the plan has flows.
    flow_history: Option<flows::History>,
    served_readers: ServedReaders,
    flows: Vec<FlowResult>,
    /// `None` unless the checks of servers have run.
    checks: Option<oracle::OracleReport>,
    /// The number of findings already emitted as events.
    emitted: usize,
}

/// The judge's results at the end of a run.
pub struct JudgeResults {
    /// The final cluster state.
    pub(crate) state: ClusterState,
    /// One report per oracle.
    pub(crate) reports: Vec<oracle::OracleReport>,
    /// The oracles that do not apply to the run's programs, and have no report.
    pub(crate) not_applicable: Vec<&'static str>,
    /// The fates of acknowledged records, by topic and reader.
    pub fates: Vec<oracle::FateRow>,
    /// Exemptions from the liveness check, with their proofs.
    pub(crate) exemptions: Vec<oracle::LivenessExemption>,
    /// Record counts and latencies.
    pub tally: Tally,
    /// The digest without its closing lines, which need the verdict.
    pub(crate) digest: DigestBuilder,
    /// Violations of oracles and of the scenario's own conditions.
    pub(crate) findings: Vec<Finding>,
    /// For each finding, the client, group, broker or topic that it is about.
    pub(crate) subjects: Vec<Option<trace::Name>>,
    /// The result of each flow. Its findings are in `findings`.
    pub(crate) flows: Vec<FlowResult>,
    /// The `never` conditions that had no value at any time.
    pub(crate) never_known: Vec<Condition>,
    /// The results of the components' folds.
    pub folds: FoldResults,
    /// The number of facts that services and stubs reported.
    pub(crate) fact_count: usize,
    /// Whether the caller has checks of those facts.
    pub(crate) has_user_checks: bool,
    /// The producers' load before the first fault, and their use of confirms.
    pub(crate) load: crate::load::LoadHistory,
    /// The number of times each mark was reached.
    pub(crate) marks: sorted::Map<&'static str, u64>,
    /// `None` unless the run collects its coverage.
    pub coverage: Option<Coverage>,
}

impl Judge {
    /// Creates the judge, which publishes the simulated time that it has reached to `progress`.
    pub(crate) fn new(run: &RunContext, mut context: Context, progress: Progress, mode: JudgeMode) -> Judge {
        let RunContext { world, plan, components, user_services, meter, .. } = run.clone();
        user_services.relax_context(&mut context, &plan);
        let coverage = RefCell::new(run.has_coverage.then(|| Collector::new(&components, &context)));
        // All oracles judge a cluster. Without one, only flows and conditions are checked.
        let oracles = match components.cluster() {
            Some(_) => oracle::Judge::new(context, &plan.oracles()).for_release_of(&plan).with_timing_of(&plan),
            None => oracle::Judge::new::<&str>(context, &[]),
        };
        let folds = Folds {
            state: initial_state(&plan),
            oracles,
            digest: new_digest(&plan, &components),
            expectations: Expectations::new(&plan),
            history: ConditionHistory::new(&plan, &components),
            findings: Vec::new(),
            facts: Vec::new(),
            flow_history: plan.keeps_contents().then(flows::History::default),
            served_readers: ServedReaders::default(),
            flows: Vec::new(),
            checks: None,
            emitted: 0,
        };
        Judge(Rc::new(Inner {
            world,
            plan,
            components,
            user_services,
            meter,
            coverage,
            triggers: Triggers::default(),
            progress,
            mode,
            due: Cell::default(),
            rerun: SetOnce::new(),
            folds: RefCell::new(folds),
            buffer: RefCell::default(),
        }))
    }

    /// The conditions that faults wait for.
    pub(crate) fn triggers(&self) -> &Triggers {
        &self.0.triggers
    }

    /// Calls `query` with the current state.
    pub fn view<T>(&self, query: impl FnOnce(&View<'_>) -> T) -> T {
        if self.last_processed() < self.0.due.get() {
            let mut events = self.0.buffer.take();
            self.0.world.take_ranges_until(self.0.due.get(), &mut events);
            self.process(&events);
            self.0.buffer.replace(events);
        }
        let folds = self.0.folds.borrow();
        query(&View {
            plan: &self.0.plan,
            state: &folds.state,
            history: &folds.history,
            oracles: &folds.oracles,
            now: self.0.world.now_ns(),
        })
    }

    /// Whether an `eventually` condition is still undecided.
    pub(crate) fn awaits_condition(&self) -> bool {
        self.0.folds.borrow().expectations.await_condition()
    }

    /// Notes that the producers have sent for this many nanoseconds of settle, and not for half of it.
    pub(crate) fn set_input_time(&self, ns: u64) {
        self.0.folds.borrow_mut().oracles.set_input_time(ns);
    }

    /// Starts judging: on new events, and periodically if a condition needs it.
    pub(crate) fn start(&self) {
        let judge = self.clone();
        self.0.world.follow(move || judge.on_new_events());
        if self.needs_ticks() {
            let judge = self.clone();
            self.0.world.spawn(async move {
                loop {
                    judge.0.world.sleep(TICK_NS).await;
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
        if let Some(meter) = &self.0.meter {
            let mut meter = meter.borrow_mut();
            events.iter().flat_map(|range| range.events()).for_each(|event| meter.observe(&event));
        }
        if let Some(collector) = &mut *self.0.coverage.borrow_mut() {
            // A range of several events is traffic, which the collector skips.
            events.iter().for_each(|range| collector.observe(range.first()));
        }
        if self.0.mode == JudgeMode::Immediate {
            for range in events.iter() {
                range.events().for_each(|event| self.observe(&mut self.0.folds.borrow_mut(), &event));
            }
            return self.emit_violations();
        }
        let folds = &mut *self.0.folds.borrow_mut();
        // A pending condition must be evaluated after each record.
        let has_pending_condition = |folds: &Folds| {
            !self.0.triggers.is_empty()
                || folds.expectations.depend_on_traffic()
                || folds.history.event_counts.is_counting()
        };
        let mut is_waiting = has_pending_condition(folds);
        for range in events.iter() {
            if is_routine(&range.first().kind) && !is_waiting {
                folds.state.apply_range(range);
            } else {
                range.events().for_each(|event| self.observe(folds, &event));
                is_waiting = has_pending_condition(folds);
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
        let Folds {
            state, oracles, digest, expectations, history, findings, facts, flow_history, served_readers, ..
        } = folds;
        let impact = if history.count(event) { Impact::Anything } else { event.kind.impact() };
        facts.extend(fact_of(event));
        self.0.user_services.observe(event);
        if let EventKind::NodePanicked { message } = &event.kind {
            findings.push(Finding {
                oracle: "panic",
                signature: format!(
                    "panic/{}/{}",
                    event.node.as_str().trim_end_matches(|c: char| c.is_ascii_digit() || c == '-'),
                    file_of(message.as_str())
                ),
                summary: format!("{} panicked: {message}", event.node),
                event: event.id,
                at: event.at,
                evidence: Vec::new(),
                partition: None,
            });
        }
        expectations.observe(event);
        history.observe(event, state);
        if let Some(flow_history) = flow_history {
            flow_history.observe(event);
            served_readers.sample(&View { plan: &self.0.plan, state, history, oracles, now: event.at });
        }
        state.apply(event);
        let first_new = findings.len();
        if self.0.mode == JudgeMode::Immediate {
            oracles.observe(event, findings);
        }
        if findings.len() > first_new {
            reason::explain(findings, first_new, &View { plan: &self.0.plan, state, history, oracles, now: event.at });
        }
        digest.observe(event, state);
        if impact != Impact::Nothing {
            let view = View { plan: &self.0.plan, state, history, oracles, now: event.at };
            self.0.triggers.evaluate(&view, Firing { cause: event.id, emitter: Some(event.node) }, impact);
            for note in expectations.evaluate(&view, event.id, impact, findings) {
                self.0.world.emit(event.id, EventKind::NoteShown { note });
            }
        }
    }

    /// Re-evaluates the conditions because time has passed.
    fn tick(&self) {
        let mut folds = self.0.folds.borrow_mut();
        let Folds { state, expectations, history, findings, oracles, .. } = &mut *folds;
        let view = View { plan: &self.0.plan, state, history, oracles, now: self.0.world.now_ns() };
        self.0.triggers.evaluate(&view, Firing { cause: state.last, emitter: None }, Impact::Anything);
        for note in expectations.evaluate(&view, state.last, Impact::Anything, findings) {
            self.0.world.emit(state.last, EventKind::NoteShown { note });
        }
    }

    /// Emits the violations that are not in the trace yet.
    fn emit_violations(&self) {
        let mut folds = self.0.folds.borrow_mut();
        let from = std::mem::replace(&mut folds.emitted, usize::MAX);
        for finding in &folds.findings[from..] {
            let kind = EventKind::Violation {
                oracle: Name::new(finding.oracle),
                signature: Name::new(&finding.signature),
                summary: finding.summary.clone().into(),
                evidence: finding.evidence.as_slice().into(),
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
    pub(crate) fn finish_early(&self, finding: Finding) {
        self.0.folds.borrow_mut().findings.push(finding);
        self.emit_violations();
        self.0.folds.borrow_mut().findings.rotate_right(1);
        self.catch_up();
    }

    /// Runs the final checks. `end` holds the results of the final read and the disk scan.
    pub(crate) fn finish(&self, end: &EndOfRun, run_state: &RunState) {
        self.catch_up();
        let mut folds = self.0.folds.borrow_mut();
        let Folds {
            state,
            history,
            oracles,
            expectations,
            findings,
            facts,
            flow_history,
            flows,
            checks,
            served_readers,
            ..
        } = &mut *folds;
        let first_new = findings.len();
        // User checks and flows come first, because they describe a failure in the service's own terms.
        findings.extend(self.0.user_services.run_checks(facts, (state.last, state.at)));
        let cluster = self.0.components.cluster();
        if let Some(flow_history) = flow_history {
            let sources = crate::flows::Sources {
                plan: &self.0.plan,
                history: flow_history,
                folds: &history.folds,
                contents: &run_state.contents,
                failing: &run_state.failing_records,
                facts,
                router: &state.queueing.router,
                services_keep_running: cluster.is_some_and(|cluster| !cluster.stops_services_for_final_read()),
            };
            *flows = sources.with_steps(&run_state.programs.steps.log.borrow(), |run| {
                if run.plan.learning.is_some() {
                    let topics: sorted::Set<Name> = state.partitions.keys().map(|it| it.topic).collect();
                    let names = topics.into_iter().chain(state.queueing.queues.keys().copied());
                    run_state.programs.inventory.borrow_mut().add_run(run, names);
                }
                flows::check(run)
            });
            flows.iter_mut().for_each(|flow| findings.append(&mut flow.findings));
        }
        *checks = crate::program::server::checks::judge(&self.0.plan, run_state, findings);
        let first_of_oracles = findings.len();
        oracles.finish(end, findings);
        let view = View { plan: &self.0.plan, state, history, oracles, now: state.at };
        reason::explain(findings, first_new, &view);
        let exemptions: Vec<_> = oracles.exemptions().collect();
        let context = recovery::FinalContext::new(&view, exemptions.first().map(|it| it.proof.as_str()));
        findings
            .splice(first_of_oracles..first_of_oracles, recovery::judge(&context, flows, served_readers, run_state));
        flows.iter_mut().for_each(|flow| findings.append(&mut flow.findings));
        recovery::add_standstill(&self.0.plan, flows, &mut findings[first_new..]);
        recovery::add_forgotten_consumer(&self.0.plan, &mut findings[first_new..]);
        let is_excused =
            |missed: &Condition| cluster.is_some_and(|cluster| is_excused(missed, &exemptions, &self.0.plan, cluster));
        findings.extend(expectations.finish(state.last, state.at, is_excused));
        drop(folds);
        self.emit_violations();
        self.catch_up();
    }

    /// Returns the results. Call after [`Judge::finish`].
    pub(crate) fn into_results(self) -> JudgeResults {
        let mut folds = self.0.folds.borrow_mut();
        // Every result leads with the flows. `violation:N` counts in the same order.
        sorted::sort_by_key(&mut folds.findings, |finding| finding.oracle != plan::Flow::SLUG);
        let view = View {
            plan: &self.0.plan,
            state: &folds.state,
            history: &folds.history,
            oracles: &folds.oracles,
            now: folds.state.at,
        };
        let mut of_components = FoldResults::default();
        view.folds().for_each(|fold| fold.finish(&view, &mut of_components));
        JudgeResults {
            never_known: folds.expectations.never_known(),
            folds: of_components,
            fact_count: folds.facts.len(),
            has_user_checks: !self.0.user_services.checks.is_empty(),
            state: std::mem::take(&mut folds.state),
            reports: folds
                .oracles
                .report()
                .into_iter()
                .chain(flows::report(&folds.flows))
                .chain(folds.checks.clone())
                .collect(),
            flows: std::mem::take(&mut folds.flows),
            not_applicable: folds.oracles.not_applicable(),
            fates: crate::fates::without_retry_stages(&self.0.plan, folds.oracles.fates()),
            exemptions: folds.oracles.exemptions().cloned().collect(),
            tally: folds.oracles.take_tally(),
            digest: std::mem::replace(&mut folds.digest, DigestBuilder::new(String::new(), Vec::new())),
            subjects: folds.findings.iter().map(|finding| folds.oracles.subject_of(finding)).collect(),
            findings: std::mem::take(&mut folds.findings),
            load: std::mem::take(&mut folds.history.load),
            marks: folds.history.marks.counts(),
            coverage: self.0.coverage.take().map(Collector::finish),
        }
    }
}

/// The cluster's state before the first event of a run of `plan`.
pub fn initial_state(plan: &Plan) -> ClusterState {
    let mut state = ClusterState::default();
    state.queueing.router = Router::of(plan).into();
    state
}

/// The digest before the first event of a run of `plan`.
pub fn new_digest(plan: &Plan, components: &Components) -> DigestBuilder {
    let notes = plan.notes.iter().map(|note| note.text.get("en").cloned().unwrap_or_default()).collect();
    DigestBuilder::new(components.reporter().title(plan) + &crate::title::application(plan), notes)
        .with_core(&plan.core)
}

/// Whether time alone may change a condition's truth.
fn measures_time(condition: &Condition) -> bool {
    condition.comparisons().iter().any(|comparison| comparison.function.unit == Unit::Duration)
}

/// Extracts the file from a panic message of the form `MESSAGE at FILE:LINE`. Drops the line, which changes with edits,
/// and the path above the crate's folder, which differs between machines.
fn file_of(message: &str) -> &str {
    let location = message.rsplit_once(" at ").map_or(message, |(_, location)| location);
    let file = location.rsplit_once(':').map_or(location, |(file, _)| file);
    let folder = file.rfind("/src/").and_then(|end| file[..end].rfind('/'));
    folder.map_or(file, |before| &file[before + 1..])
}

#[cfg(test)]
mod tests {
    use super::file_of;

    #[test]
    fn panic_file_omits_the_line_and_the_path_above_the_crate() {
        for (message, file) in [
            ("index out of range at crates/brokers/kafka/broker/src/fetcher.rs:381", "broker/src/fetcher.rs"),
            ("stuck at 7 at /registry/src/index-1/tokio-1.4/src/task/mod.rs:9", "tokio-1.4/src/task/mod.rs"),
            ("no reason at an unknown place", "an unknown place"),
        ] {
            assert_eq!(file_of(message), file);
        }
    }
}

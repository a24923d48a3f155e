//! The judge: takes every event in order and tells oracles, state, digest, notes and triggers.
//!
//! It runs beside the cluster and never answers to it. What it finds is recorded as events of the world, so that a trace
//! holds its own verdict.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use host::World;
use oracle::{Context, EndOfRun, Finding, Tally};
use scenario::{Condition, FaultKind, Plan, Trigger, Unit, Until};
use state::{ClusterState, DigestBuilder};
use tokio::sync::SetOnce;
use trace::{Event, EventId, EventKind, EventRanges, Name};

use crate::expectation::{Expectations, forgives};
use crate::guests::{Fact, Guests, fact};
use crate::kafka::cause::ClientError;
use crate::past::Past;
use crate::progress::Progress;
use crate::reason;
use crate::relevance::{Change, is_routine};
use crate::run_state::Run;
use crate::triggers::Triggers;
use crate::view::View;

/// How often time alone may change a condition's truth (`blocked`, `leaderless`), ns.
const TICK: u64 = 100_000_000;

/// When events are judged.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Pace {
    /// As soon as the judge's task runs.
    AtOnce,
    /// Many together, while no condition is waited for: a processor that finds the judge's code at hand takes a tenth less time for the run.
    /// But what the judge finds would be recorded too late, so it is [`Judge::overtaken`] then.
    Gathered,
}

/// So many events are gathered.
const GATHERED: u64 = 32_768;

/// The judge of one run. Cloning shares it.
#[derive(Clone)]
pub struct Judge(Rc<Inner>);

struct Inner {
    world: World,
    plan: Rc<Plan>,
    guests: Rc<Guests>,
    triggers: Triggers,
    progress: Progress,
    pace: Pace,
    /// The last event that a judge at once would have judged by now, where this one waits.
    due: Cell<EventId>,
    overtaken: SetOnce<()>,
    folds: RefCell<Folds>,
    /// Room for the events that are judged next, kept since it is needed all the time.
    room: RefCell<EventRanges>,
}

struct Folds {
    state: ClusterState,
    oracles: oracle::Judge,
    digest: DigestBuilder,
    expectations: Expectations,
    past: Past,
    findings: Vec<Finding>,
    /// What guests said that they did.
    facts: Vec<Fact>,
    /// How many of the findings are in the trace.
    announced: usize,
}

/// What the judge knows at the end.
pub struct Judged {
    /// The last state.
    pub state: ClusterState,
    /// What each oracle saw.
    pub reports: Vec<oracle::OracleReport>,
    /// What became of every acknowledged record.
    pub fates: Vec<oracle::FateRow>,
    /// What they forgave.
    pub excuses: Vec<oracle::Excuse>,
    /// Records and times.
    pub tally: Tally,
    /// The story so far; the verdict closes it.
    pub digest: DigestBuilder,
    /// Violations, of oracles and of the scenario's own conditions.
    pub findings: Vec<Finding>,
    /// The conditions of `never` that had no value at any time.
    pub never_known: Vec<Condition>,
    /// Errors from which clients did not recover.
    pub client_errors: Vec<ClientError>,
    /// Marks reached.
    pub marks: sorted::Map<&'static str, u64>,
}

impl Judge {
    /// The judge of a run of `plan` in `world`, which tells how far it has come.
    pub fn new(run: &Run, mut context: Context, title: String, progress: Progress, pace: Pace) -> Judge {
        let Run { world, plan, guests, .. } = run.clone();
        let slugs = plan.expect.oracles();
        guests.adapt(&mut context, &plan);
        let notes = plan.notes.iter().map(|note| note.text.get("en").cloned().unwrap_or_default()).collect();
        let folds = Folds {
            state: ClusterState::default(),
            oracles: oracle::Judge::new(context, &slugs),
            digest: DigestBuilder::new(title, notes),
            expectations: Expectations::new(&plan),
            past: Past::default(),
            findings: Vec::new(),
            facts: Vec::new(),
            announced: 0,
        };
        Judge(Rc::new(Inner {
            world,
            plan,
            guests,
            triggers: Triggers::default(),
            progress,
            pace,
            due: Cell::default(),
            overtaken: SetOnce::new(),
            folds: RefCell::new(folds),
            room: RefCell::default(),
        }))
    }

    /// The conditions that faults wait for.
    pub fn triggers(&self) -> &Triggers {
        &self.0.triggers
    }

    /// Asks the current state.
    pub fn view<T>(&self, ask: impl FnOnce(&View<'_>) -> T) -> T {
        if self.judged() < self.0.due.get() {
            let mut events = self.0.room.take();
            self.0.world.take_ranges_until(self.0.due.get(), &mut events);
            self.judge(&events);
            self.0.room.replace(events);
        }
        let folds = self.0.folds.borrow();
        ask(&View { plan: &self.0.plan, state: &folds.state, past: &folds.past, now: self.0.world.now_ns() })
    }

    /// Judges for ever: woken by events, and by time.
    pub fn start(&self) {
        let judge = self.clone();
        self.0.world.follow(move || judge.follow());
        if self.needs_ticks() {
            let judge = self.clone();
            self.0.world.spawn(async move {
                loop {
                    judge.0.world.sleep(TICK).await;
                    judge.follow();
                    if !judge.may_sleep() {
                        judge.catch_up();
                        judge.tick();
                    }
                }
            });
        }
    }

    /// Judges what there is. If that can wait, it only notes how far it would have come.
    #[inline]
    fn follow(&self) {
        let last = self.0.world.last_event();
        if self.gathers() && last.0 - self.judged().0 < GATHERED {
            self.0.due.set(last);
        } else {
            self.catch_up();
        }
    }

    /// The last event that was judged.
    fn judged(&self) -> EventId {
        self.0.folds.borrow().state.last
    }

    /// Whether nothing waits for what the judge sees.
    fn gathers(&self) -> bool {
        self.0.pace == Pace::Gathered && self.0.triggers.is_empty()
    }

    /// Whether it does not matter either that time passes: what is to come true eventually is looked at from settle on.
    fn may_sleep(&self) -> bool {
        let plan = &self.0.plan;
        self.gathers() && plan.expect.never.is_empty() && self.0.world.now_ns() < plan.phases.settle_starts().nanos()
    }

    fn needs_ticks(&self) -> bool {
        let plan = &self.0.plan;
        let waits = plan.faults.iter().any(|fault| match (&fault.trigger, &fault.kind) {
            (Trigger::When { .. }, _) => true,
            (_, FaultKind::Hold { until: Until::Condition(condition), .. })
            | (_, FaultKind::RollingRestart { wait_for: Some(condition), .. }) => measures_time(condition),
            _ => false,
        });
        waits || !plan.expect.never.is_empty() || !plan.expect.eventually.is_empty() || !plan.notes.is_empty()
    }

    /// Judges all that was recorded since the last time, what it records itself included.
    #[inline(never)]
    pub fn catch_up(&self) {
        let mut events = self.0.room.take();
        loop {
            self.0.world.take_ranges(&mut events);
            if events.is_empty() {
                break;
            }
            self.judge(&events);
        }
        self.0.room.replace(events);
    }

    fn judge(&self, events: &EventRanges) {
        let Some(at) = events.last_at() else { return };
        self.0.progress.reach(at);
        if self.0.pace == Pace::AtOnce {
            for range in events.iter() {
                range.events().for_each(|event| self.observe(&mut self.0.folds.borrow_mut(), &event));
            }
            return self.announce();
        }
        let folds = &mut *self.0.folds.borrow_mut();
        // A condition that is waited for must be looked at after each record.
        let waits = |folds: &Folds| !self.0.triggers.is_empty() || folds.expectations.follow_traffic();
        let mut is_waiting = waits(folds);
        for range in events.iter() {
            if is_routine(&range.first().kind) && !is_waiting {
                folds.state.apply_range(range);
            } else {
                range.events().for_each(|event| self.observe(folds, &event));
                is_waiting = waits(folds);
            }
            folds.oracles.observe_range(range, &mut folds.findings);
        }
        if folds.findings.len() > folds.announced {
            // It may have been overtaken before.
            let _ = self.0.overtaken.set(());
        }
    }

    /// Waits until a judge that gathers events has found something too late.
    pub async fn overtaken(&self) {
        self.0.overtaken.wait().await;
    }

    /// Whether [`Judge::overtaken`] has returned, or would.
    pub fn is_overtaken(&self) -> bool {
        self.0.overtaken.initialized()
    }

    fn observe(&self, folds: &mut Folds, event: &Event) {
        let Folds { state, oracles, digest, expectations, past, findings, facts, .. } = folds;
        let change = Change::by(&event.kind);
        facts.extend(fact(event));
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
        past.observe(event, state);
        state.apply(event);
        let known = findings.len();
        if self.0.pace == Pace::AtOnce {
            oracles.observe(event, findings);
        }
        if findings.len() > known {
            reason::explain(findings, known, &View { plan: &self.0.plan, state, past, now: event.at });
        }
        digest.observe(event, state);
        if change != Change::Nothing {
            let view = View { plan: &self.0.plan, state, past, now: event.at };
            self.0.triggers.look(&view, event.id, change);
            for note in expectations.look(&view, event.id, change, findings) {
                self.0.world.emit(event.id, EventKind::NoteShown { note });
            }
        }
    }

    /// Time passed.
    fn tick(&self) {
        let mut folds = self.0.folds.borrow_mut();
        let Folds { state, expectations, past, findings, .. } = &mut *folds;
        let view = View { plan: &self.0.plan, state, past, now: self.0.world.now_ns() };
        self.0.triggers.look(&view, state.last, Change::Anything);
        for note in expectations.look(&view, state.last, Change::Anything, findings) {
            self.0.world.emit(state.last, EventKind::NoteShown { note });
        }
    }

    /// Records the violations that are not in the trace yet.
    fn announce(&self) {
        let mut folds = self.0.folds.borrow_mut();
        let from = std::mem::replace(&mut folds.announced, usize::MAX);
        for finding in &folds.findings[from..] {
            let kind = EventKind::Violation {
                oracle: Name::new(finding.oracle),
                signature: Name::new(&finding.signature),
                summary: finding.summary.clone().into(),
                evidence: finding.evidence.as_slice().into(),
            };
            self.0.world.emit(finding.event, kind);
        }
        folds.announced = folds.findings.len();
    }

    /// The end: `end` is what the checks after the run found.
    pub fn finish(&self, end: &EndOfRun) {
        self.catch_up();
        let mut folds = self.0.folds.borrow_mut();
        let Folds { state, past, oracles, expectations, findings, facts, .. } = &mut *folds;
        let known = findings.len();
        // First of all in the words of the services.
        findings.extend(self.0.guests.judge(facts, (state.last, state.at)));
        oracles.finish(end, findings);
        let view = View { plan: &self.0.plan, state, past, now: state.at };
        reason::explain(findings, known, &view);
        let forgiven = |missed: &Condition| oracles.excuses().any(|it| forgives(it, missed, &self.0.plan));
        findings.extend(expectations.finish(state.last, state.at, forgiven));
        drop(folds);
        self.announce();
        self.catch_up();
    }

    /// What the judge knows; call after [`Judge::finish`].
    pub fn into_judged(self) -> Judged {
        let mut folds = self.0.folds.borrow_mut();
        Judged {
            never_known: folds.expectations.never_known(),
            client_errors: folds.past.client_errors.unresolved(&folds.state),
            state: std::mem::take(&mut folds.state),
            reports: folds.oracles.report(),
            fates: folds.oracles.fates().to_vec(),
            excuses: folds.oracles.excuses().cloned().collect(),
            tally: folds.oracles.take_tally(),
            digest: std::mem::replace(&mut folds.digest, DigestBuilder::new(String::new(), Vec::new())),
            findings: std::mem::take(&mut folds.findings),
            marks: folds.past.marks.counts(),
        }
    }
}

/// Whether time alone may change a condition's truth.
fn measures_time(condition: &Condition) -> bool {
    condition.comparisons().iter().any(|comparison| comparison.function.unit == Unit::Duration)
}

/// The file of a panic that is told as `MESSAGE at FILE:LINE`. Its line would change with every edit, and what is above its crate's folder
/// with every machine.
fn file_of(message: &str) -> &str {
    let place = message.rsplit_once(" at ").map_or(message, |(_, place)| place);
    let file = place.rsplit_once(':').map_or(place, |(file, _)| file);
    let folder = file.rfind("/src/").and_then(|end| file[..end].rfind('/'));
    folder.map_or(file, |before| &file[before + 1..])
}

#[cfg(test)]
mod tests {
    use super::file_of;

    #[test]
    fn a_panic_is_known_by_its_file_on_every_machine_and_after_every_edit() {
        for (message, file) in [
            ("index out of range at crates/kafka/broker/src/fetcher.rs:381", "broker/src/fetcher.rs"),
            ("stuck at 7 at /registry/src/index-1/tokio-1.4/src/task/mod.rs:9", "tokio-1.4/src/task/mod.rs"),
            ("no reason at an unknown place", "an unknown place"),
        ] {
            assert_eq!(file_of(message), file);
        }
    }
}

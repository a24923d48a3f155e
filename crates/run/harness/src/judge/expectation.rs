//! Evaluates a scenario's `never` and `eventually` conditions and the triggers of its notes.

use judge::Finding;
use plan::patterns::Instance;
use plan::{Condition, Duration, Eventually, Plan, Trigger};
use sorted::Set;
use trace::{Event, EventId, EventKind, Impact, Name, Phase};

use super::obstacles;
use super::traffic::{depends_on_traffic, time_until_true};
use super::view::View;

/// Tracks the scenario's expectations and notes during a run.
pub struct Expectations {
    never: Vec<NeverEntry>,
    eventually: Vec<EventuallyCondition>,
    notes: Vec<Option<NoteTrigger>>,
    settle: Option<u64>,
    chaos: Option<u64>,
}

/// An entry of `never`.
struct NeverEntry {
    written: Condition,
    /// One for each name that the entry's pattern matches.
    conditions: Vec<NeverCondition>,
    /// Whether one of them has been true. The entry is reported only once.
    missed: bool,
}

/// A condition that must never be true.
struct NeverCondition {
    instance: Instance,
    /// The condition as evaluated; see [`Condition::for_any_partition`].
    condition: Condition,
    /// Whether the condition ever had a value.
    was_known: bool,
    depends_on_traffic: bool,
    /// The time before which the condition cannot be true, and is not evaluated.
    false_until: u64,
}

/// A condition that must become true.
struct EventuallyCondition {
    /// The entry that the condition belongs to.
    spec: Eventually,
    instance: Instance,
    depends_on_traffic: bool,
    reached: bool,
    /// For a conjunction, each combination of its operands' values that occurred before the deadline.
    operand_values: Set<Vec<bool>>,
    /// Set after the deadline, with the reason why the condition stayed false.
    missed: Option<Finding>,
}

struct NoteTrigger {
    trigger: Trigger,
    depends_on_traffic: bool,
    was_true: bool,
}

impl Expectations {
    pub fn new(plan: &Plan) -> Expectations {
        let never_entry = |written: &Condition| NeverEntry {
            written: written.clone(),
            conditions: plan.instances_of_never(written).into_iter().map(NeverCondition::new).collect(),
            missed: false,
        };
        let eventually = plan.expect.eventually.iter().flat_map(|spec| {
            plan.instances_of_eventually(&spec.that).into_iter().map(|it| EventuallyCondition::new(spec, it))
        });
        let note = |trigger: &Trigger| NoteTrigger {
            trigger: trigger.clone(),
            depends_on_traffic: match trigger {
                Trigger::At(_) => true,
                Trigger::When { condition, .. } => depends_on_traffic(condition),
            },
            was_true: true,
        };
        Expectations {
            never: plan.expect.never.iter().map(never_entry).collect(),
            eventually: eventually.collect(),
            notes: plan.notes.iter().map(|it| Some(note(&it.trigger))).collect(),
            settle: None,
            chaos: None,
        }
    }

    /// Records when the chaos and settle phases began.
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::PhaseBegan { phase: Phase::Chaos } => self.chaos = Some(event.at),
            EventKind::PhaseBegan { phase: Phase::Settle } => self.settle = Some(event.at),
            _ => {}
        }
    }

    /// Whether an `eventually` condition has neither become true nor passed its deadline.
    pub fn await_condition(&self) -> bool {
        self.eventually.iter().any(|it| !it.reached && it.missed.is_none())
    }

    /// The time from which traffic alone can decide an expectation or trigger a note, in the current state.
    pub fn depend_on_traffic_from(&self) -> u64 {
        let awaits_event = (self.settle.is_some() && self.await_condition())
            || self.notes.iter().flatten().any(|it| it.depends_on_traffic);
        if awaits_event {
            return 0;
        }
        let open = self.never.iter().filter(|entry| !entry.missed).flat_map(|entry| &entry.conditions);
        open.filter(|it| it.depends_on_traffic).map(|it| it.false_until).min().unwrap_or(u64::MAX)
    }

    /// Evaluates the conditions that `impact` affects, in the state after `cause`. Returns the indexes of the notes to
    /// show.
    pub fn evaluate(
        &mut self,
        view: &View<'_>,
        cause: EventId,
        impact: Impact,
        findings: &mut Vec<Finding>,
    ) -> Vec<u32> {
        for NeverEntry { written, conditions, missed } in self.never.iter_mut().filter(|entry| !entry.missed) {
            let mut due =
                conditions.iter_mut().filter(|it| view.now >= it.false_until && impact.affects(it.depends_on_traffic));
            if let Some(finding) = due.find_map(|it| it.evaluate(written, view, cause)) {
                *missed = true;
                findings.push(finding);
            }
        }
        if let Some(settle) = self.settle.filter(|settle| view.now >= *settle) {
            self.eventually.iter_mut().for_each(|awaited| awaited.evaluate(settle, view, impact));
        }
        self.take_due_notes(view, impact)
    }

    fn take_due_notes(&mut self, view: &View<'_>, impact: Impact) -> Vec<u32> {
        let Some(chaos) = self.chaos else { return Vec::new() };
        let mut shown = Vec::new();
        for (index, slot) in self.notes.iter_mut().enumerate() {
            let Some(note) = slot.as_mut().filter(|note| impact.affects(note.depends_on_traffic)) else { continue };
            if let Trigger::When { condition, after } = &note.trigger {
                let holds = condition.holds(view) == Some(true);
                if holds && !note.was_true {
                    // From here on only time decides, so any event may show the note.
                    note.trigger = Trigger::At(Duration::from_nanos(view.now - chaos).plus(*after));
                    note.depends_on_traffic = true;
                }
                note.was_true = holds;
            }
            if matches!(note.trigger, Trigger::At(at) if view.now - chaos >= at.nanos()) {
                shown.push(index as u32);
                *slot = None;
            }
        }
        shown
    }

    /// The `never` conditions that had no value at any time.
    pub fn never_known(&self) -> Vec<Condition> {
        let has_unknown = |entry: &&NeverEntry| !entry.missed && entry.conditions.iter().any(|it| !it.was_known);
        self.never.iter().filter(has_unknown).map(|entry| entry.written.clone()).collect()
    }

    /// Returns a finding for each entry of `eventually` with a condition that stayed false and is not excused.
    pub fn finish(&self, last: EventId, at: u64, is_excused: impl Fn(&Condition) -> bool) -> Vec<Finding> {
        let missed = self.eventually.iter().filter(|it| !it.reached && !it.is_excused(&is_excused));
        let finding =
            |it: &EventuallyCondition| Finding { at, ..it.missed.clone().unwrap_or_else(|| it.finding("", last)) };
        let mut findings: Vec<Finding> = missed.map(finding).collect();
        findings.dedup_by(|later, first| later.signature == first.signature && later.participant != first.participant);
        findings
    }
}

impl NeverCondition {
    fn new(instance: Instance) -> NeverCondition {
        NeverCondition {
            condition: instance.condition.for_any_partition(),
            was_known: false,
            depends_on_traffic: depends_on_traffic(&instance.condition),
            false_until: 0,
            instance,
        }
    }

    /// Returns the violation of `entry` if the condition is true in the state after `cause`.
    fn evaluate(&mut self, entry: &Condition, view: &View<'_>, cause: EventId) -> Option<Finding> {
        let NeverCondition { instance, condition, .. } = self;
        let time = time_until_true(&instance.condition, view);
        self.false_until = view.now.saturating_add(time);
        let holds = if time > 0 { Some(false) } else { condition.holds(view) };
        self.was_known |= holds.is_some();
        if holds != Some(true) {
            return None;
        }
        let obstacle = obstacles::find_obstacle(condition, view);
        let state = obstacle.as_ref().map_or(String::new(), |obstacle| format!(": {}", obstacle.words));
        let summary = format!("{} became true{state}", instance.condition);
        // If time or traffic made the condition true, the preceding event is unrelated to it.
        let obstacle = obstacle.map(|obstacle| obstacle.event);
        let event = if obstacles::is_explained_by_event(condition) { cause } else { obstacle.unwrap_or(cause) };
        let mut finding = Finding::new("never", format!("never/{entry}"), summary, event, view.now);
        finding.evidence.extend(obstacle.filter(|obstacle| ![event, EventId::ROOT].contains(obstacle)));
        finding.participant = instance.name.as_deref().map(Name::new);
        Some(finding)
    }
}

impl EventuallyCondition {
    fn new(spec: &Eventually, instance: Instance) -> EventuallyCondition {
        EventuallyCondition {
            spec: spec.clone(),
            depends_on_traffic: depends_on_traffic(&spec.that),
            instance,
            reached: false,
            operand_values: Set::new(),
            missed: None,
        }
    }

    /// Checks whether the condition has become true or its deadline has passed.
    fn evaluate(&mut self, settle: u64, view: &View<'_>, impact: Impact) {
        if self.reached || self.missed.is_some() {
            return;
        }
        let that = &self.instance.condition;
        if view.now <= settle.saturating_add(self.spec.within.nanos()) {
            self.reached = impact.affects(self.depends_on_traffic) && that.holds(view) == Some(true);
            if let Condition::All(operands) = that
                && impact.affects(self.depends_on_traffic)
            {
                self.operand_values.insert(operands.iter().map(|it| it.holds(view) == Some(true)).collect());
            }
            return;
        }
        let event = obstacles::find_obstacle(that, view).map_or(EventId::ROOT, |obstacle| obstacle.event);
        self.missed = Some(self.finding(&obstacles::describe_state(that, view), event));
    }

    /// Whether the condition is excused. The operands of a conjunction that are not must have been true together.
    fn is_excused(&self, is_excused: &impl Fn(&Condition) -> bool) -> bool {
        let that = &self.instance.condition;
        let Condition::All(operands) = that else { return is_excused(that) };
        let suffices = |values: &Vec<bool>| operands.iter().zip(values).all(|(it, holds)| *holds || is_excused(it));
        self.operand_values.iter().any(suffices)
    }

    fn finding(&self, state: &str, event: EventId) -> Finding {
        let Eventually { that, within } = &self.spec;
        let summary = format!("{} did not become true within {within} of healing{state}", self.instance.condition);
        let participant = self.instance.name.as_deref().map(Name::new);
        Finding { participant, ..Finding::new("eventually", format!("eventually/{that}"), summary, event, 0) }
    }
}

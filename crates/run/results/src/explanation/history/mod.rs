//! Takes the steps of an explanation from a trace: the history of the harmed records, the changes during a wait, or the evidence of a
//! check. Steps are observations, so none of them is a fault.

mod changes;
mod kafka;
mod moment;
mod queue;
mod records;
mod waits;

use figures::text::format_time;
use judge::{Fate, Harm, HarmedRecord};
use outcome::{RunRecord, ViolationRecord};
use plan::System;
use state::story::{Story, Wait};
use trace::{Event, EventKind, Phase};

use self::moment::Shape;
use super::{Affected, Explanation, Step, StepKind, longest_wait, subject_of, worst_violation};

/// The number of steps above which those in the middle are left out.
const MAX_STEPS: usize = 7;
const SECOND: u64 = 1_000_000_000;

/// A run as its trace shows it.
#[derive(Clone, Copy)]
pub struct Observed<'a> {
    pub system: System,
    /// Sorted by id. Those that [`is_needed_for_steps`] rejects may be missing, unless they are the cause or the evidence of a violation.
    pub events: &'a [Event],
    /// Only its waits and fates are read.
    pub story: &'a Story,
    /// The checks' list. Without it, the steps follow only the record that the violation names.
    pub harmed: &'a [HarmedRecord],
}

/// Whether steps may depend on an event of this kind.
pub fn is_needed_for_steps(kind: &EventKind) -> bool {
    match kind {
        EventKind::FrameSent(frame) | EventKind::FrameDelivered(frame) => frame.api.as_str() == "Produce",
        EventKind::Served { .. }
        | EventKind::Flushed { .. }
        | EventKind::RaftApplied { .. }
        | EventKind::RaftFlushed { .. } => false,
        _ => true,
    }
}

/// The event that reports a violation.
pub fn report_of<'a>(events: &'a [Event], violation: &ViolationRecord) -> Option<&'a Event> {
    events.iter().find(|event| {
        matches!(&event.kind, EventKind::Violation { signature, subject, .. }
            if signature.as_str() == violation.signature
                && event.cause.0 == violation.event
                && subject.partition().map(|it| it.to_string()) == violation.partition)
    })
}

impl Explanation {
    /// Explains the violation that the event `report` reports. A stored explanation is used if it is about that violation, and gets its
    /// steps from the trace if it has none of its own. `None` for another kind of event.
    pub fn of_report(
        run: Observed<'_>,
        report: &Event,
        stored: Option<(&RunRecord, &Explanation)>,
    ) -> Option<Explanation> {
        let violation = record_of(report)?;
        let is_leading = |record| worst_violation(record).and_then(|it| report_of(run.events, it)) == Some(report);
        let mut explanation = match stored {
            Some((record, explanation)) if is_leading(record) => explanation.clone(),
            Some((record, _)) => Explanation::of_record(record, &violation),
            None => Explanation::of_record(&RunRecord::default(), &violation),
        };
        // The steps without a time that release 0.5.0 stored for a cluster are the last faults before the report.
        if explanation.steps_title.is_empty() && explanation.steps.iter().all(|step| step.at.is_none()) {
            explanation.add_steps(run, Some(report));
        }
        Some(explanation)
    }

    /// Sets [`Explanation::affected`] for this violation.
    pub fn add_affected(&mut self, violation: &ViolationRecord, story: &Story, harmed: &[HarmedRecord]) {
        if let Some(selection) = Selection::of(&violation.oracle, story) {
            self.affected = Affected::list(harmed.iter().filter(|record| selection.contains(record)));
        }
    }

    /// Sets the steps of the violation that the event `report` reports. Without one, sets those of the wait, if that is the harm.
    pub fn add_steps(&mut self, run: Observed<'_>, report: Option<&Event>) {
        let violation = report.and_then(record_of);
        let wait = self.wait.as_ref().or_else(|| longest_wait(run.story, violation.as_ref().map_or("", subject_of)));
        let is_harm = self.wait.is_some();
        let Some((report, violation)) = report.zip(violation.as_ref()) else {
            self.steps = self.wait.as_ref().map_or_else(Vec::new, |wait| limit(waits::steps(run, wait, None)));
            return self.add_fault_steps();
        };
        let evidence = Evidence::of(run.events, report);
        let mut steps = Vec::new();
        if let Some(selection) = Selection::of(&violation.oracle, run.story) {
            steps = records::steps(run, &selection, &evidence);
        }
        let measures_time = matches!(violation.oracle.as_str(), "never" | "eventually" | "liveness");
        let is_under_way = |wait: &&Wait| (wait.at..waits::end_of(wait)).contains(&report.at);
        if let Some(wait) = wait.filter(|wait| measures_time && (is_harm || is_under_way(wait))) {
            steps = waits::steps(run, wait, evidence.subject.partition());
            // A condition on the cluster's state is broken by a change, and not by the wait.
            if let Some(cause) = evidence.cause.filter(|cause| !is_harm && changes::changes_roles(cause)) {
                steps.retain(|step| step.event != Some(cause.id.0));
                steps.iter_mut().for_each(|step| step.kind = step.kind.min(StepKind::Unusual));
                steps.push(observe(run, cause, StepKind::Failed));
            }
        }
        if steps.is_empty() {
            steps = evidence.steps(run, &violation.oracle, measures_time);
        }
        self.steps = limit(steps);
        self.add_fault_steps();
    }
}

fn record_of(report: &Event) -> Option<ViolationRecord> {
    let EventKind::Violation { oracle, signature, subject, summary, .. } = &report.kind else { return None };
    Some(ViolationRecord {
        oracle: oracle.to_string(),
        signature: signature.to_string(),
        event: report.cause.0,
        summary: summary.to_string(),
        partition: subject.partition().map(|partition| partition.to_string()),
        ..ViolationRecord::default()
    })
}

/// The records that the harm of a violation counts.
struct Selection<'a> {
    shape: Shape,
    /// For a harm to a reader, the most frequent such fate.
    fate: Option<&'a state::story::FateSummary>,
}

impl<'a> Selection<'a> {
    /// `None` for an oracle that is not about the harm to single records.
    fn of(oracle: &str, story: &'a Story) -> Option<Selection<'a>> {
        let most_frequent =
            |is_missed| story.fates.iter().filter(|it| it.is_missed == is_missed).max_by_key(|it| it.count);
        let (shape, fate) = match oracle {
            "lost-write" => (Shape::Lost, None),
            "duplicate" | "idempotence" => (Shape::Duplicated, None),
            "out-of-order" => (Shape::Reordered, None),
            "redelivery" => (Shape::Repeated, most_frequent(false)),
            "unprocessed" | "never-read" | "skipped" | "unseen" => match most_frequent(true) {
                Some(fate) if fate.fate == Fate::Lost.label() => (Shape::Lost, Some(fate)),
                fate => (Shape::Missed, fate),
            },
            _ => return None,
        };
        Some(Selection { shape, fate })
    }

    fn contains(&self, record: &HarmedRecord) -> bool {
        match (record.harm, self.fate) {
            (Harm::Fate { fate, reader }, Some(wanted)) => {
                fate.label() == wanted.fate
                    && reader.is_none_or(|reader| reader.as_str() == wanted.reader)
                    && record.place.topic_or_queue().is_some_and(|place| place.as_str() == wanted.place)
            }
            (Harm::Lost, None) => self.shape == Shape::Lost,
            (Harm::Duplicated, None) => self.shape == Shape::Duplicated,
            (Harm::Reordered, None) => self.shape == Shape::Reordered,
            _ => false,
        }
    }
}

/// The events to which a check refers, without faults.
struct Evidence<'a> {
    report: &'a Event,
    subject: trace::Subject,
    /// The event that broke the check. `None` if the check names none, or only the end of the run.
    cause: Option<&'a Event>,
    others: Vec<&'a Event>,
}

impl<'a> Evidence<'a> {
    fn of(events: &'a [Event], report: &'a Event) -> Evidence<'a> {
        let (subject, ids) = match &report.kind {
            EventKind::Violation { subject, evidence, .. } => (*subject, evidence.as_slice()),
            _ => (trace::Subject::Run, [].as_slice()),
        };
        let observation = |id| {
            let event = &events[state::index_of(events, id)?];
            let is_injected = matches!(
                event.kind,
                EventKind::FaultBegan { .. } | EventKind::FaultEnded { .. } | EventKind::PhaseBegan { .. }
            );
            (!is_injected).then_some(event)
        };
        let last = before_final_read(events).last();
        let cause = observation(report.cause).filter(|cause| last.is_some_and(|last| cause.id <= last.id));
        let others = ids.iter().filter(|id| **id != report.cause).filter_map(|id| observation(*id)).collect();
        Evidence { report, subject, cause, others }
    }

    fn events(&self) -> impl Iterator<Item = &'a Event> {
        self.cause.into_iter().chain(self.others.iter().copied())
    }

    /// A check that `measures_time` fails after any event, so its cause is a step only if that changes a leader or an ISR.
    fn steps(&self, run: Observed<'_>, oracle: &str, measures_time: bool) -> Vec<Step> {
        let cause = self.cause.filter(|cause| !measures_time || changes::changes_roles(cause));
        let mut steps: Vec<Step> = self.others.iter().map(|event| observe(run, event, StepKind::Unusual)).collect();
        steps.push(match cause {
            Some(cause) => observe(run, cause, StepKind::Failed),
            None => step(self.report, StepKind::Failed, format!("the check `{oracle}` fails")),
        });
        steps
    }
}

/// The events before the final read, which empties the queues.
fn before_final_read(events: &[Event]) -> &[Event] {
    let start = events.iter().rposition(|event| event.kind == EventKind::PhaseBegan { phase: Phase::Verify });
    &events[..start.unwrap_or(events.len())]
}

fn step(event: &Event, kind: StepKind, text: String) -> Step {
    let remark = format!("at {}", format_time(event.at));
    Step { kind, text, remark, code: None, at: Some(event.at), event: Some(event.id.0) }
}

/// The step of any event.
fn observe(run: Observed<'_>, event: &Event, kind: StepKind) -> Step {
    let general = || format!("{}: {}", event.node, state::describe(run.system, &event.kind));
    step(event, kind, changes::describe(run.events, event).unwrap_or_else(general))
}

/// Sorts the steps, and leaves out those in the middle of too many. The failed step stays.
fn limit(mut steps: Vec<Step>) -> Vec<Step> {
    steps.sort_by_key(|step| (step.at, step.event));
    while steps.len() > MAX_STEPS {
        let middle = MAX_STEPS / 2 + 1;
        steps.remove(if steps[middle].kind == StepKind::Failed { middle - 1 } else { middle });
    }
    steps
}

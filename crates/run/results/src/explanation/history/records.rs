//! Tells the history of one harmed record, together with those that went through the same steps.

use figures::text::format_time;
use judge::HarmedRecord;
use trace::{Event, EventKind, Name, Subject};

use super::moment::{Id, Moment, Role, Shape};
use super::{Evidence, Observed, Selection, before_final_read, changes, kafka, observe, queue, step};
use crate::explanation::{Affected, Step, StepKind, Unit};

/// The number of records that are followed. The steps name no others.
const MAX_FOLLOWED: usize = 20_000;
/// The number of ranges that a step lists.
const MAX_RANGES: usize = 2;
/// The number of steps with the same words and other nodes, such as the truncations of two replicas.
const MAX_ALIKE: usize = 2;

/// A record with the steps that show its harm.
struct History {
    id: Id,
    /// The offset that identifies the record, if it has only one.
    offset: Option<u64>,
    moments: Vec<Moment>,
}

/// Empty if neither the violation nor the checks' list names a record that the trace has.
pub(super) fn steps(run: Observed<'_>, selection: &Selection<'_>, evidence: &Evidence<'_>) -> Vec<Step> {
    let (events, shape) = (run.events, selection.shape);
    let record_of = |event: &Event| kafka::record_of(event).or_else(|| queue::record_of(events, event));
    let named: Vec<(Id, &Event)> = evidence.events().filter_map(|event| Some((record_of(event)?, event))).collect();
    let harmed: Vec<&HarmedRecord> = run.harmed.iter().filter(|record| selection.contains(record)).collect();
    let id_of = |record: &HarmedRecord| (record.sender, record.sequence);
    let own = named.first().map(|(id, event)| match evidence.subject {
        Subject::Run => (*id, event.kind.partition().map_or(Subject::Run, Subject::Partition)),
        place => (*id, place),
    });
    // The evidence of a violation about other records than those of the harm is left out.
    let own = own.filter(|own| harmed.is_empty() || harmed.iter().any(|it| (id_of(it), it.place) == *own));
    let Some((example, place)) = own.or(harmed.first().map(|it| (id_of(it), it.place))) else { return Vec::new() };
    let overtaker =
        named.iter().map(|(id, _)| *id).find(|id| *id != example && own.is_some() && shape == Shape::Reordered);

    let mut ids = vec![example];
    ids.extend(overtaker);
    let named_count = ids.len();
    let others = harmed.iter().filter(|it| it.place == place).map(|it| id_of(it));
    ids.extend(others.filter(|id| *id != example && Some(*id) != overtaker).take(MAX_FOLLOWED));
    let lives = match place {
        Subject::Queue(name) => queue::follow(before_final_read(events), name, &ids),
        _ => kafka::follow(events, &ids),
    };
    let reader =
        selection.fate.map(|fate| Name::new(&fate.reader)).or_else(|| reader_at(events, &lives[0], evidence.cause?));
    let histories: Vec<History> =
        ids.iter().zip(&lives).map(|(id, life)| History::new(events, *id, life, shape, reader)).collect();
    let first = &histories[0];
    if first.moments.is_empty() {
        return Vec::new();
    }

    let mut context = interruptions(events, place, shape, &first.moments);
    let is_told =
        |event: &Event| record_of(event).is_some() || lives[0].iter().any(|it| events[it.index].id == event.id);
    if own.is_some() {
        context.extend(evidence.events().filter(|event| !is_told(event)));
    }
    context.sort_by_key(|event| event.id);
    context.dedup_by_key(|event| event.id);
    let alike: Vec<History> =
        histories[named_count..].iter().filter_map(|other| first.align(other, events, &context)).collect();
    let group: Vec<&History> = std::iter::once(first).chain(&alike).collect();

    let mut steps = tell(events, place, &group);
    let mut candidates = (0..first.moments.len()).filter(|index| shape.is_done_by(first.moments[*index].role));
    // The first copy decides the order.
    let harmful = if shape == Shape::Reordered { candidates.next() } else { candidates.next_back() };
    let cause = if own.is_some() { evidence.cause.map(|cause| cause.id.0) } else { None };
    steps.extend(context.iter().map(|event| observe(run, event, StepKind::Unusual)));
    if let Some(overtaker) = overtaker.map(|_| &histories[1]) {
        let stored = overtaker.moments.iter().find(|moment| moment.role == Role::Stored);
        steps.extend(stored.map(|moment| tell_overtaker(events, place, overtaker.id, moment)));
    }
    let of_cause = steps.iter().position(|step| step.event == cause);
    let own_count = first.moments.len();
    let failed = match harmful {
        Some(harmful) => Some(of_cause.filter(|index| *index < own_count).unwrap_or(harmful)),
        None => of_cause.filter(|index| *index >= own_count),
    };
    match failed {
        Some(index) => steps[index].kind = StepKind::Failed,
        None => {
            steps.extend(describe_end(selection, group.len()).map(|text| step(evidence.report, StepKind::Failed, text)))
        }
    }
    steps
}

/// The last step of records to which no event did the harm.
fn describe_end(selection: &Selection<'_>, count: usize) -> Option<String> {
    let them = pronoun(count);
    let reader = selection.fate.map_or("the reader", |fate| &fate.reader);
    match selection.shape {
        Shape::Lost => Some(format!("the final read does not find {them}")),
        Shape::Missed => Some(format!("the run ends before {reader} has processed {them}")),
        Shape::Duplicated | Shape::Reordered | Shape::Repeated => None,
    }
}

/// The reader to whose reading an event belongs.
fn reader_at(events: &[Event], life: &[Moment], event: &Event) -> Option<Name> {
    life.iter().find(|moment| events[moment.index].id == event.id)?.reader
}

impl History {
    /// Chooses the steps of a life that show the harm, and tells repetitions apart.
    fn new(events: &[Event], id: Id, life: &[Moment], shape: Shape, reader: Option<Name>) -> History {
        let copies: Vec<&Moment> = life.iter().filter(|moment| moment.role == Role::Stored).collect();
        let mut moments: Vec<Moment> = Vec::new();
        for moment in life.iter().filter(|moment| shape.roles().contains(&moment.role)) {
            let is_of_other_reader = reader.zip(moment.reader).is_some_and(|(wanted, own)| wanted != own);
            let is_about_sending = matches!(moment.role, Role::Stored | Role::Retried);
            if is_of_other_reader || (shape == Shape::Repeated && is_about_sending && copies.len() < 2) {
                continue;
            }
            let mut moment = moment.clone();
            let is_repeatable = matches!(moment.role, Role::Stored | Role::Processed);
            if is_repeatable && moments.iter().any(|earlier| earlier.role == moment.role) {
                moment.rest.push_str(" again");
            }
            let alike = moments.iter().filter(|earlier| (&earlier.verb, &earlier.rest) == (&moment.verb, &moment.rest));
            let nodes: Vec<Name> = alike.map(|earlier| events[earlier.index].node).collect();
            if nodes.len() < MAX_ALIKE && !nodes.contains(&events[moment.index].node) {
                moments.push(moment);
            }
        }
        let offset = match copies.as_slice() {
            [only] if shape != Shape::Reordered => only.offset,
            _ => None,
        };
        History { id, offset, moments }
    }

    /// The other record with its steps in the order of this one's, if each of them is true of it too. The steps of both must be
    /// on the same side of each event of `context`.
    fn align(&self, other: &History, events: &[Event], context: &[&Event]) -> Option<History> {
        let is_named_alike = match self.offset {
            Some(_) => other.offset.is_some(),
            None => self.id.0 == other.id.0,
        };
        if !is_named_alike {
            return None;
        }
        let is_same = |own: &Moment, other: &Moment| {
            let (own_event, other_event) = (&events[own.index], &events[other.index]);
            (own_event.node, &own.verb, &own.rest) == (other_event.node, &other.verb, &other.rest)
                && (!own.is_shared || own.index == other.index)
                && context.iter().all(|event| (own_event.id < event.id) == (other_event.id < event.id))
        };
        let counterpart = |own: &Moment| other.moments.iter().find(|moment| is_same(own, moment)).cloned();
        Some(History { moments: self.moments.iter().map(counterpart).collect::<Option<_>>()?, ..*other })
    }
}

/// The first event, between the first step and the last, that interrupted the sender, and the first that interrupted a reader.
fn interruptions<'a>(events: &'a [Event], place: Subject, shape: Shape, moments: &[Moment]) -> Vec<&'a Event> {
    let nodes = |roles: &[Role]| -> Vec<Name> {
        moments.iter().filter(|moment| roles.contains(&moment.role)).map(|moment| events[moment.index].node).collect()
    };
    let [first, .., last] = moments else { return Vec::new() };
    let mut found = Vec::new();
    // A failed attempt of the record itself says more.
    if matches!(shape, Shape::Duplicated | Shape::Reordered) && nodes(&[Role::Retried]).is_empty() {
        let (senders, brokers) = (nodes(&[Role::Sent]), nodes(&[Role::Stored]));
        let interrupts = |event: &&Event| match event.kind {
            EventKind::ProduceRefused { .. } => changes::is_change_of(place, event),
            EventKind::ConnectionClosed { peer, .. } => senders.contains(&event.node) && brokers.contains(&peer),
            _ => senders.contains(&event.node) && changes::interrupts_writer(event),
        };
        found.extend(events[first.index..last.index].iter().find(interrupts));
    }
    if let Some(read) = moments.iter().find(|moment| matches!(moment.role, Role::Received | Role::Processed)) {
        let consumer = events[read.index].node;
        let interrupts = |event: &&Event| event.node == consumer && changes::interrupts_reader(place, event);
        found.extend(events[read.index..last.index].iter().find(interrupts));
    }
    found
}

/// One step for each moment of the first record of `group`. The first step names the records.
fn tell(events: &[Event], place: Subject, group: &[&History]) -> Vec<Step> {
    let first = group[0];
    let record = |it: &&History| HarmedRecord {
        harm: judge::Harm::Lost,
        place,
        sender: it.id.0,
        sequence: it.id.1,
        offset: first.offset.and(it.offset),
    };
    let affected = Affected::list(&group.iter().map(record).collect::<Vec<_>>()).remove(0);
    let name = if affected.sender == events[first.moments[0].index].node.as_str() {
        format!("its {} for {}", affected.describe_numbers(MAX_RANGES), affected.place)
    } else {
        affected.describe(MAX_RANGES)
    };
    let tell_one = |(position, moment): (usize, &Moment)| {
        let moments = || group.iter().map(|history| &history.moments[position]);
        let event = &events[moments().map(|it| it.index).min().unwrap_or(moment.index)];
        let object = if position == 0 { &name } else { pronoun(group.len()) };
        let mut text = format!("{} {} {object}{}", event.node, moment.verb, moment.rest);
        if first.offset.is_none() && moment.offset.is_some() {
            let offsets = Affected::of_numbers(Unit::Offset, moments().filter_map(|it| it.offset).collect());
            text += &format!(" at {}", offsets.describe_numbers(MAX_RANGES));
        }
        let is_usual = matches!(moment.role, Role::Sent | Role::Stored | Role::Received | Role::Processed);
        let mut step = step(event, if is_usual { StepKind::Usual } else { StepKind::Unusual }, text);
        if moments().any(|it| format_time(events[it.index].at) != format_time(event.at)) {
            step.remark = format!("from {}", format_time(event.at));
        }
        step
    };
    first.moments.iter().enumerate().map(tell_one).collect()
}

fn tell_overtaker(events: &[Event], place: Subject, (_, sequence): Id, stored: &Moment) -> Step {
    let event = &events[stored.index];
    let unit = if place.partition().is_some() { Unit::Record } else { Unit::Message };
    let name = Affected::of_numbers(unit, vec![sequence]).describe_numbers(1);
    let offset = stored.offset.map(|offset| format!(" at offset {offset}")).unwrap_or_default();
    step(event, StepKind::Unusual, format!("{} {} the later {name}{offset}", event.node, stored.verb))
}

fn pronoun(count: usize) -> &'static str {
    if count == 1 { "it" } else { "them" }
}

//! Causality: from any event back to what began it.

use sorted::Set;
use trace::{Event, EventId, EventKind};

/// The causal chain of an event, the event itself first, back to an event without a recorded cause.
///
/// `events` are in order of id; in a ring trace the chain ends where the ring begins.
pub fn chain(events: &[Event], of: EventId) -> Vec<&Event> {
    let mut links = Vec::new();
    let mut next = of;
    while let Some(event) = find(events, next) {
        links.push(event);
        // Causes always lie in the past (the recorder asserts it), so that this ends.
        assert!(event.cause < event.id, "event {} has a cause in its future", event.id);
        next = event.cause;
    }
    links
}

/// The event with this id.
fn find(events: &[Event], id: EventId) -> Option<&Event> {
    let first = events.first()?.id.0;
    let place = usize::try_from(id.0.checked_sub(first)?).ok()?;
    events.get(place).filter(|event| event.id == id)
}

/// Asks a trace for causes.
pub struct Causes<'a> {
    pub(crate) events: &'a [Event],
    /// Where faults begin and end, in order, where somebody keeps them: a long trace is not searched for them then.
    pub(crate) faults: Option<&'a [u32]>,
    /// The same for what may keep a node silent.
    pub(crate) silences: Option<&'a [u32]>,
}

impl<'a> Causes<'a> {
    /// Causes among `events`, which are in order of id.
    pub fn new(events: &'a [Event]) -> Causes<'a> {
        Causes { events, faults: None, silences: None }
    }

    /// The same, with the places of all `FaultBegan` and `FaultEnded` among `events`, in order.
    pub fn with_faults(events: &'a [Event], faults: &'a [u32]) -> Causes<'a> {
        Causes { events, faults: Some(faults), silences: None }
    }

    /// The same, with the places of all events that [`may_silence`] says yes to, in order.
    pub fn with_silences(self, silences: &'a [u32]) -> Causes<'a> {
        Causes { silences: Some(silences), ..self }
    }

    /// The event with this id, where the trace holds it.
    pub fn event(&self, id: EventId) -> Option<&'a Event> {
        find(self.events, id)
    }

    /// From `of` back to the fault behind it, the effect first; without one, to where the chain begins.
    ///
    /// A violation whose own chain meets no fault is explained by its evidence.
    pub fn why(&self, of: EventId) -> Vec<&'a Event> {
        // Why a fault began is the scenario's business, unless that is what was asked.
        if self.event(of).is_some_and(is_fault) {
            return chain(self.events, of);
        }
        let steps = self.back(of);
        let Some(EventKind::Violation { evidence, .. }) = steps.first().map(|event| &event.kind) else { return steps };
        if leads_to_fault(&steps) {
            return steps;
        }
        let Some(proof) = evidence.iter().rev().map(|event| self.back(*event)).find(|proof| leads_to_fault(proof))
        else {
            return steps;
        };
        let committed = steps.into_iter().take(2).filter(|event| !proof.iter().any(|other| other.id == event.id));
        committed.collect::<Vec<_>>().into_iter().chain(proof.iter().copied()).collect()
    }

    /// [`Causes::why`]; and where that meets no fault, the one to suspect: the last that had begun when it happened. For a violation
    /// that is when it was committed, not when it was found.
    pub fn explain(&self, of: EventId) -> (Vec<&'a Event>, Option<&'a Event>) {
        let steps = self.why(of);
        let Some(event) = steps.first().copied().filter(|_| !leads_to_fault(&steps)) else { return (steps, None) };
        let committed = self.event(event.cause).filter(|_| matches!(event.kind, EventKind::Violation { .. }));
        let before = committed.unwrap_or(event).id;
        let suspect = match self.faults {
            Some(places) => last_begun(places.iter().filter_map(|place| self.events.get(*place as usize)), before),
            None => last_begun(self.events.iter(), before),
        };
        (steps, suspect)
    }

    /// What else proves the violation `of`: evidence that another fault is behind than the one its own chain leads to, each with that
    /// fault.
    pub fn also(&self, of: EventId) -> Vec<(&'a Event, &'a Event)> {
        let Some(EventKind::Violation { evidence, .. }) = self.event(of).map(|event| &event.kind) else {
            return Vec::new();
        };
        let fault_behind = |steps: &[&'a Event]| steps.iter().copied().find(|event| is_fault(event));
        let Some(told) = fault_behind(&self.why(of)) else { return Vec::new() };
        let mut known = Set::from([told.id]);
        let others =
            evidence.iter().rev().filter_map(|proof| Some((self.event(*proof)?, fault_behind(&self.back(*proof))?)));
        others.filter(|(_, fault)| known.insert(fault.id)).collect()
    }

    /// The chain of `of` up to the first fault; and wherever a node acted because a peer fell silent, what silenced it.
    ///
    /// A timeout's cause is what it last heard or sent; that alone would never show why nothing more came. So such a gap is
    /// followed to the stop of the peer's process, or to the first frame between the two that was held back or lost.
    fn back(&self, of: EventId) -> Vec<&'a Event> {
        let chain = chain(self.events, of);
        let mut reasons: Vec<&Event> = Vec::with_capacity(chain.len());
        let mut known = Set::new();
        for (place, event) in chain.iter().enumerate() {
            let silence = chain.get(place + 1).map_or(Vec::new(), |cause| self.silence(cause, event));
            let silence = if silence.is_empty() { self.expelled(event).into_iter().collect() } else { silence };
            for reason in std::iter::once(*event).chain(silence) {
                if known.insert(reason.id) {
                    reasons.push(reason);
                }
                if is_fault(reason) {
                    return reasons;
                }
            }
        }
        let fencing = reasons.iter().enumerate().find_map(|(index, event)| Some((index, self.fencing(event)?)));
        if let Some((index, steps)) = fencing {
            reasons.truncate(index + 1);
            reasons.extend(steps);
        }
        reasons
    }
}

fn is_fault(event: &Event) -> bool {
    matches!(event.kind, EventKind::FaultBegan { .. })
}

/// Whether these steps back from an event end at the fault behind it.
fn leads_to_fault(steps: &[&Event]) -> bool {
    steps.iter().any(|event| is_fault(event))
}

/// The last fault among `events` that began before the event `before`.
fn last_begun<'a>(events: impl DoubleEndedIterator<Item = &'a Event>, before: EventId) -> Option<&'a Event> {
    events.rev().find(|event| event.id < before && is_fault(event))
}

#[cfg(test)]
pub(crate) mod tests {
    use trace::Name;

    use super::*;

    fn event(id: u64, cause: u64) -> Event {
        Event { id: EventId(id), at: id, node: Name::new("x"), cause: EventId(cause), kind: EventKind::RunEnded }
    }

    #[test]
    fn a_chain_leads_back_to_the_root() {
        let events = [event(1, 0), event(2, 1), event(3, 1), event(4, 2)];
        let ids: Vec<u64> = chain(&events, EventId(4)).iter().map(|event| event.id.0).collect();
        assert_eq!(ids, [4, 2, 1]);
    }

    #[test]
    fn a_timeout_leads_through_the_silence_of_its_peer_to_the_fault() {
        let frame = trace::FrameInfo {
            connection: 1,
            peer: Name::new("broker-1"),
            api: Name::new("Fetch"),
            correlation: 7,
            bytes: 10,
            protocol: trace::Protocol::Kafka,
            response: false,
        };
        let began =
            EventKind::FaultBegan { fault: Name::new("f"), kind: Name::new("crash"), target: Name::new("broker-1") };
        let timed_out =
            EventKind::RequestTimedOut { peer: Name::new("broker-1"), api: Name::new("Fetch"), correlation: 7 };
        let story = [
            ("broker-2", 1, 0, EventKind::FrameSent(frame)),
            ("world", 2, 0, began),
            ("broker-1", 3, 2, EventKind::NodeStopped { reason: trace::StopReason::Crash }),
            ("broker-2", 30_000_000_000, 1, timed_out),
        ];
        let events: Vec<Event> = story
            .into_iter()
            .enumerate()
            .map(|(i, (node, at, cause, kind))| Event {
                id: EventId(i as u64 + 1),
                at,
                node: Name::new(node),
                cause: EventId(cause),
                kind,
            })
            .collect();
        let ids: Vec<u64> = Causes::new(&events).why(EventId(4)).iter().map(|event| event.id.0).collect();
        assert_eq!(ids, [4, 3, 2]);
    }

    #[test]
    fn a_chain_ends_where_a_ring_begins() {
        let events = [event(10, 3), event(11, 10)];
        assert_eq!(chain(&events, EventId(11)).len(), 2);
        assert!(chain(&events, EventId(3)).is_empty());
    }

    pub fn told(story: &[(&str, u64, EventKind)]) -> Vec<Event> {
        let event = |(i, (node, cause, kind)): (usize, &(&str, u64, EventKind))| Event {
            id: EventId(i as u64 + 1),
            at: i as u64 * 1_000_000_000,
            node: Name::new(node),
            cause: EventId(*cause),
            kind: kind.clone(),
        };
        story.iter().enumerate().map(event).collect()
    }

    pub fn began(fault: &str, kind: &str, target: &str) -> EventKind {
        EventKind::FaultBegan { fault: Name::new(fault), kind: Name::new(kind), target: Name::new(target) }
    }

    fn violation(evidence: &[u64]) -> EventKind {
        let (oracle, signature) = (Name::new("lost-write"), Name::new("lost-write/x"));
        let evidence = evidence.iter().map(|id| EventId(*id)).collect();
        EventKind::Violation { oracle, signature, summary: "a record is lost".into(), evidence }
    }

    pub fn ids(events: &[&Event]) -> Vec<u64> {
        events.iter().map(|event| event.id.0).collect()
    }

    #[test]
    fn a_violation_whose_own_chain_meets_no_fault_is_explained_by_its_evidence() {
        let stopped = EventKind::NodeStopped { reason: trace::StopReason::Crash };
        let events = told(&[
            ("world", 0, began("f", "crash", "broker-1")),
            ("broker-1", 1, stopped),
            ("shop-0", 0, EventKind::RunEnded),
            ("world", 3, violation(&[2, 3])),
        ]);
        let (why, suspect) = Causes::new(&events).explain(EventId(4));
        assert_eq!((ids(&why), suspect), (vec![4, 3, 2, 1], None));
    }

    #[test]
    fn without_any_link_the_last_fault_before_the_deed_is_suspected_and_not_one_that_came_later() {
        let events = told(&[
            ("world", 0, began("early", "crash", "broker-1")),
            ("shop-0", 0, EventKind::RunEnded),
            ("world", 0, began("late", "crash", "broker-2")),
            ("world", 2, violation(&[])),
        ]);
        let (why, suspect) = Causes::new(&events).explain(EventId(4));
        assert_eq!((ids(&why), suspect.map(|fault| fault.id.0)), (vec![4, 2], Some(1)));
    }
}

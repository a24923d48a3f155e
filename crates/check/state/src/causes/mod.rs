//! Traces an event back through its causes to the fault behind it.

mod activemq;
pub(crate) mod kafka;
mod queue;
mod silence;

use sorted::Set;
use trace::{Event, EventId, EventKind};

pub use self::silence::may_silence;

/// The causal chain of an event, from the event itself back to one without a recorded cause.
///
/// `events` must be sorted by id. In a ring trace, the chain ends at the oldest event that the ring still holds.
pub fn chain(events: &[Event], of: EventId) -> Vec<&Event> {
    let mut links = Vec::new();
    let mut next = of;
    while let Some(event) = find(events, next) {
        links.push(event);
        // The loop terminates because a cause always precedes its effect. The recorder asserts this too.
        assert!(event.cause < event.id, "event {} has a cause in its future", event.id);
        next = event.cause;
    }
    links
}

/// Looks up an event by id. Relies on the ids in `events` being consecutive.
fn find(events: &[Event], id: EventId) -> Option<&Event> {
    let first = events.first()?.id.0;
    let index = usize::try_from(id.0.checked_sub(first)?).ok()?;
    events.get(index).filter(|event| event.id == id)
}

/// Finds the causes of a trace's events.
pub struct Causes<'a> {
    pub(crate) events: &'a [Event],
    /// Optional sorted indexes of the `FaultBegan` and `FaultEnded` events, which avoid scanning a long trace.
    pub(crate) faults: Option<&'a [u32]>,
    /// Optional sorted indexes of the events that match [`may_silence`].
    pub(crate) silences: Option<&'a [u32]>,
}

impl<'a> Causes<'a> {
    /// Queries `events`, which must be sorted by id.
    pub fn new(events: &'a [Event]) -> Causes<'a> {
        Causes { events, faults: None, silences: None }
    }

    /// Like [`Causes::new`], with the sorted indexes of all `FaultBegan` and `FaultEnded` events for faster queries.
    pub fn with_faults(events: &'a [Event], faults: &'a [u32]) -> Causes<'a> {
        Causes { events, faults: Some(faults), silences: None }
    }

    /// Adds the sorted indexes of all events that match [`may_silence`], for faster queries.
    pub fn with_silences(self, silences: &'a [u32]) -> Causes<'a> {
        Causes { silences: Some(silences), ..self }
    }

    /// The event with this id, if the trace contains it.
    pub fn event(&self, id: EventId) -> Option<&'a Event> {
        find(self.events, id)
    }

    /// The events from `of` back to the fault behind it, effect first. Without such a fault, the whole causal chain.
    ///
    /// If a violation's own chain contains no fault, the chain of its evidence is used.
    pub fn why(&self, of: EventId) -> Vec<&'a Event> {
        // Chains normally stop at a fault. The fault's trigger is shown only if the query is about the fault itself.
        if self.event(of).is_some_and(is_fault) {
            return chain(self.events, of);
        }
        let steps = self.trace_back(of);
        let Some(EventKind::Violation { evidence, .. }) = steps.first().map(|event| &event.kind) else { return steps };
        if leads_to_fault(&steps) {
            return steps;
        }
        let Some(proof) =
            evidence.iter().rev().map(|event| self.trace_back(*event)).find(|proof| leads_to_fault(proof))
        else {
            return steps;
        };
        let own_steps = steps.into_iter().take(2).filter(|event| !proof.iter().any(|other| other.id == event.id));
        own_steps.collect::<Vec<_>>().into_iter().chain(proof.iter().copied()).collect()
    }

    /// Returns [`Causes::why`] and, if that contains no fault, a suspect: the last fault that began before the event.
    /// For a violation, this means before the event that caused it, not before it was detected.
    pub fn explain(&self, of: EventId) -> (Vec<&'a Event>, Option<&'a Event>) {
        let steps = self.why(of);
        let Some(event) = steps.first().copied().filter(|_| !leads_to_fault(&steps)) else { return (steps, None) };
        let trigger = self.event(event.cause).filter(|_| matches!(event.kind, EventKind::Violation { .. }));
        let before = trigger.unwrap_or(event).id;
        let suspect = match self.faults {
            Some(indexes) => {
                last_fault_before(indexes.iter().filter_map(|index| self.events.get(*index as usize)), before)
            }
            None => last_fault_before(self.events.iter(), before),
        };
        (steps, suspect)
    }

    /// The evidence of violation `of` that leads to other faults than its main chain does, as pairs of evidence and
    /// fault.
    pub fn other_evidence(&self, of: EventId) -> Vec<(&'a Event, &'a Event)> {
        let Some(EventKind::Violation { evidence, .. }) = self.event(of).map(|event| &event.kind) else {
            return Vec::new();
        };
        let fault_behind = |steps: &[&'a Event]| steps.iter().copied().find(|event| is_fault(event));
        let Some(primary) = fault_behind(&self.why(of)) else { return Vec::new() };
        let mut known = Set::from([primary.id]);
        let others = evidence
            .iter()
            .rev()
            .filter_map(|proof| Some((self.event(*proof)?, fault_behind(&self.trace_back(*proof))?)));
        others.filter(|(_, fault)| known.insert(fault.id)).collect()
    }

    /// The chain of `of` up to the first fault. Where a node acted because a peer went silent, includes the reason for
    /// the silence.
    ///
    /// The recorded cause of a timeout is the last frame sent or received, which does not show why no more arrived.
    /// Such a gap is traced to the stop of the peer's process, or to the first frame between the two nodes that was
    /// held or dropped.
    fn trace_back(&self, of: EventId) -> Vec<&'a Event> {
        let chain = chain(self.events, of);
        let mut reasons: Vec<&Event> = Vec::with_capacity(chain.len());
        let mut known = Set::new();
        for (index, event) in chain.iter().enumerate() {
            let mut silence = self.find_takeover_fault(event);
            if let Some(cause) = chain.get(index + 1).filter(|_| silence.is_empty()) {
                silence = self.find_silence(cause, event);
            }
            let fault = || self.find_expulsion_fault(event).or_else(|| self.find_unreachable_fault(event));
            let silence = if silence.is_empty() { fault().into_iter().collect() } else { silence };
            for reason in std::iter::once(*event).chain(silence) {
                if known.insert(reason.id) {
                    reasons.push(reason);
                }
                if is_fault(reason) {
                    return reasons;
                }
            }
        }
        let fencing = reasons.iter().enumerate().find_map(|(index, event)| Some((index, self.find_fencing(event)?)));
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

fn leads_to_fault(steps: &[&Event]) -> bool {
    steps.iter().any(|event| is_fault(event))
}

/// The last fault among `events` that began before the event `before`.
fn last_fault_before<'a>(events: impl DoubleEndedIterator<Item = &'a Event>, before: EventId) -> Option<&'a Event> {
    events.rev().find(|event| event.id < before && is_fault(event))
}

#[cfg(test)]
mod tests {
    use trace::Name;

    use super::*;
    use crate::tests::{began, events_of, ids};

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
    fn a_timeout_is_traced_to_the_fault_that_stopped_the_peer() {
        let frame = trace::FrameInfo {
            connection: 1,
            peer: Name::new("broker-1"),
            api: Name::new("Fetch"),
            correlation: 7,
            bytes: 10,
            protocol: trace::Protocol::Kafka,
            response: false,
        };
        let began = EventKind::FaultBegan {
            fault: Name::new("f"),
            kind: Name::new("crash"),
            target: trace::FaultTarget::node(Name::new("broker-1")),
        };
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

    #[test]
    fn a_fault_that_is_itself_further_evidence_is_explained_in_one_line() {
        let (name, evidence) = (Name::new("flow"), Box::new(vec![EventId(1), EventId(2)]));
        let events = events_of(&[
            ("world", 0, began("cut", "partition", "api-0")),
            ("world", 0, began("kill", "kill-client", "api-0")),
            (
                "world",
                2,
                EventKind::Violation {
                    oracle: name,
                    signature: name,
                    subject: trace::Subject::Run,
                    summary: "lost".into(),
                    evidence,
                },
            ),
        ]);
        let text = crate::explain_event(plan::System::Kafka, &events, EventId(3)).unwrap();
        assert_eq!(text.matches("fault cut").count(), 1, "{text}");
    }

    fn violation(evidence: &[u64]) -> EventKind {
        let (oracle, signature) = (Name::new("lost-write"), Name::new("lost-write/x"));
        let evidence = Box::new(evidence.iter().map(|id| EventId(*id)).collect());
        EventKind::Violation {
            oracle,
            signature,
            subject: trace::Subject::Run,
            summary: "a record is lost".into(),
            evidence,
        }
    }

    #[test]
    fn a_violation_without_a_fault_in_its_chain_is_explained_by_its_evidence() {
        let stopped = EventKind::NodeStopped { reason: trace::StopReason::Crash };
        let events = events_of(&[
            ("world", 0, began("f", "crash", "broker-1")),
            ("broker-1", 1, stopped),
            ("shop-0", 0, EventKind::RunEnded),
            ("world", 3, violation(&[2, 3])),
        ]);
        let (why, suspect) = Causes::new(&events).explain(EventId(4));
        assert_eq!((ids(&why), suspect), (vec![4, 3, 2, 1], None));
    }

    #[test]
    fn without_a_causal_link_the_suspect_is_the_last_fault_before_the_cause() {
        let events = events_of(&[
            ("world", 0, began("early", "crash", "broker-1")),
            ("shop-0", 0, EventKind::RunEnded),
            ("world", 0, began("late", "crash", "broker-2")),
            ("world", 2, violation(&[])),
        ]);
        let (why, suspect) = Causes::new(&events).explain(EventId(4));
        assert_eq!((ids(&why), suspect.map(|fault| fault.id.0)), (vec![4, 2], Some(1)));
    }
}

//! Traces an event back through its recorded causes.

mod activemq;
pub(crate) mod kafka;
mod silence;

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

/// The index of the event with this id. `events` must be sorted by id.
pub fn index_of(events: &[Event], id: EventId) -> Option<usize> {
    // The ids of a whole trace are consecutive.
    let guess = usize::try_from(id.0.checked_sub(events.first()?.id.0)?).ok()?;
    if events.get(guess).is_some_and(|event| event.id == id) {
        return Some(guess);
    }
    events.binary_search_by_key(&id, |event| event.id).ok()
}

fn find(events: &[Event], id: EventId) -> Option<&Event> {
    Some(&events[index_of(events, id)?])
}

/// Finds the causes of a trace's events.
pub struct Causes<'a> {
    pub(crate) events: &'a [Event],
    /// Optional sorted indexes of the events that match [`may_silence`].
    pub(crate) silences: Option<&'a [u32]>,
}

impl<'a> Causes<'a> {
    /// Queries `events`, which must be sorted by id.
    pub fn new(events: &'a [Event]) -> Causes<'a> {
        Causes { events, silences: None }
    }

    /// Adds the sorted indexes of all events that match [`may_silence`], for faster queries.
    pub fn with_silences(self, silences: &'a [u32]) -> Causes<'a> {
        Causes { silences: Some(silences), ..self }
    }

    /// The event with this id, if the trace contains it.
    pub fn event(&self, id: EventId) -> Option<&'a Event> {
        find(self.events, id)
    }

    /// The chain of `of`, effect first, up to the first fault.
    ///
    /// The recorded cause of a timeout is the last frame sent or received, which does not show why no more arrived. Where a node acted
    /// because a peer went silent, the chain ends with the events that show the silence.
    pub fn why(&self, of: EventId) -> Vec<&'a Event> {
        // The trigger of a fault is shown only if the query is about the fault itself.
        if self.event(of).is_some_and(is_fault) {
            return chain(self.events, of);
        }
        let mut reasons = Vec::new();
        let mut next = self.event(of);
        while let Some(event) = next {
            reasons.push(event);
            let cause = self.event(event.cause).filter(|cause| cause.id < event.id);
            let mut ending = self.find_election(event);
            if ending.is_empty()
                && let Some(cause) = cause
            {
                ending = self.find_silence(cause, event);
            }
            if is_fault(event) || !ending.is_empty() {
                reasons.extend(ending);
                break;
            }
            next = self.find_lock_release(event).or(cause);
        }
        reasons
    }

    /// The events before this one.
    fn before(&self, event: &Event) -> &'a [Event] {
        &self.events[..self.events.partition_point(|other| other.id < event.id)]
    }
}

fn is_fault(event: &Event) -> bool {
    matches!(event.kind, EventKind::FaultBegan { .. })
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
    fn an_active_fault_without_a_causal_link_is_not_named() {
        let events = events_of(&[
            ("world", 0, began("early", "crash", "broker-1")),
            ("shop-0", 0, EventKind::RunEnded),
            ("shop-0", 2, EventKind::RunEnded),
        ]);
        assert_eq!(ids(&Causes::new(&events).why(EventId(3))), [3, 2]);
    }

    #[test]
    fn an_event_is_found_among_ids_with_gaps() {
        let events = [event(3, 0), event(4, 0), event(9, 0), event(10, 0)];
        assert_eq!([2, 4, 5, 9].map(|id| index_of(&events, EventId(id))), [None, Some(1), None, Some(2)]);
    }
}

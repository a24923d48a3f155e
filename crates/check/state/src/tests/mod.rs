//! Tests that take the events of a queue broker through several layers, and builders of events for all tests.

mod activemq;
mod queue;

use trace::{Event, EventId, EventKind, Name};

pub fn events_of(story: &[(&str, u64, EventKind)]) -> Vec<Event> {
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
    EventKind::FaultBegan {
        fault: Name::new(fault),
        kind: Name::new(kind),
        target: trace::FaultTarget::parse(Name::new(kind), Name::new(target)),
    }
}

pub fn ids(events: &[&Event]) -> Vec<u64> {
    events.iter().map(|event| event.id.0).collect()
}

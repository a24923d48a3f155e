//! The facts that services, stubs and queries report.

use trace::{Event, EventId, EventKind, Name};

/// An action that a user service reported with `did`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fact {
    /// The action's name, chosen by the service.
    pub what: Name,
    /// The id of the action's subject, such as an order.
    pub id: String,
    /// The node that reported the fact.
    pub node: Name,
    /// The time since the start of the run, in nanoseconds.
    pub at: u64,
    /// The `Did` event that records the fact.
    pub event: EventId,
}

/// Converts a `Did` event to a fact.
pub fn fact_of(event: &Event) -> Option<Fact> {
    let EventKind::Did { what, id } = &event.kind else { return None };
    Some(Fact { what: *what, id: id.to_string(), node: event.node, at: event.at, event: event.id })
}

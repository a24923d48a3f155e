//! Records the requests to a broker's management API. They are an operator's orders, so what they remove is not lost.

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, Name, RemovalReason};

/// The orders so far. Each is recorded before it takes effect, so it also covers a later change of the same kind.
#[derive(Default)]
pub(crate) struct Managed {
    /// The first request for each operation, queue and message.
    requests: Map<(Name, Name, u64), EventId>,
    published: Set<u64>,
}

impl Managed {
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::ManagementRequested { operation, message, .. } if operation.as_str() == "publish" => {
                self.published.insert(message);
            }
            EventKind::ManagementRequested { operation, queue, message, .. } => {
                self.requests.entry((operation, queue, message)).or_insert(event.id);
            }
            _ => {}
        }
    }

    /// Whether the API has published a message with this id. No oracle follows such a message.
    pub fn has_published(&self, message: u64) -> bool {
        self.published.contains(&message)
    }

    /// Whether a request has ordered the queue's deletion before the event.
    pub fn has_deleted(&self, queue: Name, before: EventId) -> bool {
        self.first("delete", queue, 0).is_some_and(|request| request < before)
    }

    /// The explanation of a message's removal at an event, if a request accounts for it.
    pub fn explain_removal(
        &self,
        queue: Name,
        message: u64,
        reason: RemovalReason,
        at: EventId,
    ) -> Option<&'static str> {
        let precedes = |operation, queue| self.first(operation, queue, 0).is_some_and(|request| request < at);
        match reason {
            RemovalReason::Purged => precedes("purge", queue).then_some("the management API purged the queue"),
            // A classic queue removes the message before the API has it.
            RemovalReason::Acked | RemovalReason::Rejected => {
                self.first("get", queue, message).map(|_| "the management API fetched them")
            }
            // The plan does not have such a policy's limits, so the queue's reason is taken on trust.
            RemovalReason::Expired | RemovalReason::MaxLength | RemovalReason::DeliveryLimit => {
                precedes("policy", Name::new("")).then_some("a policy from the management API removed them")
            }
        }
    }

    fn first(&self, operation: &str, queue: Name, message: u64) -> Option<EventId> {
        self.requests.get(&(Name::new(operation), queue, message)).copied()
    }
}

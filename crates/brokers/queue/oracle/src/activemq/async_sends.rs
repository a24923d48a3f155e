//! Follows the messages that a `jms` producer sends without waiting for a response.
//!
//! A link loses only the end of its messages. So a broker that has handled one of them has also received all earlier ones.

use sorted::Map;
use trace::{Event, EventId, EventKind, Name};

use crate::{MessageLife, MessageStep, StepKind};

/// The links of each node, in order.
#[derive(Default)]
pub struct AsyncSends(Map<Name, Vec<Link>>);

struct Link {
    began: EventId,
    /// The last send on the link that a broker has handled.
    last_handled: EventId,
}

impl AsyncSends {
    /// Notes the events after which a client sends on another link.
    pub fn observe(&mut self, event: &Event) {
        if matches!(event.kind, EventKind::ConnectionOpened { .. } | EventKind::AmqpError { .. }) {
            self.0.entry(event.node).or_default().push(Link { began: event.id, last_handled: EventId::ROOT });
        }
    }

    /// Notes that a broker has handled the message.
    pub fn on_handled(&mut self, life: &MessageLife) {
        let Some(send) = life.steps.iter().find(|step| step.kind == StepKind::SentUnconfirmed) else { return };
        let Some(links) = self.0.get_mut(&send.node) else { return };
        if let Some(link) = links.iter_mut().rfind(|link| link.began < send.event) {
            link.last_handled = link.last_handled.max(send.event);
        }
    }

    /// Whether a broker has handled a later message of the link on which this one was sent.
    pub fn has_arrived(&self, send: &MessageStep) -> bool {
        let link = self.0.get(&send.node).and_then(|links| links.iter().rfind(|link| link.began < send.event));
        link.is_some_and(|link| link.last_handled > send.event)
    }
}

//! Copies a message on which a consumer failed to a retry or dead-letter queue.
//!
//! The copy is a persistent message of the consumer's node, with the original's body. Its `correlation-id` names the original.

use bytes::Bytes;
use harness::context::RunState;
use harness::judge::flows::Publish;
use host::{BoxFuture, Host};
use plan::Plan;
use trace::{EventId, EventKind, Name, PublishFailure, Text};

/// The parts of a delivered message that a copy keeps, and the connection on which it arrived.
pub struct Original {
    /// The message's `correlation-id`, or else its `message-id`.
    pub identity: Option<String>,
    /// The message's body.
    pub body: Bytes,
    /// The connection on which the copy is sent.
    pub connection: Box<dyn CopySender>,
}

/// The confirm of a copy, or the reason why there is none and its event.
pub type CopyResult = Result<EventId, (PublishFailure, EventId)>;

/// Sends copies in one protocol.
pub trait CopySender {
    /// Sends a copy with the `message-id` `id`, and waits for the broker's confirm.
    fn send<'a>(&'a self, original: &'a Original, id: String, queue: Name, cause: EventId)
    -> BoxFuture<'a, CopyResult>;
}

impl Original {
    /// Sends a copy as the node's message `number`. Returns its `MessageConfirmed` event, if it is confirmed.
    pub(crate) async fn copy_to(
        &self,
        (host, plan, state): (&Host, &Plan, &RunState),
        queue: Name,
        number: u64,
        cause: EventId,
    ) -> Option<EventId> {
        let (id, exchange) = (format!("{}:{number}", host.name()), Name::new(""));
        let message = trace::message_id(id.as_bytes());
        state.contents.add_publish(plan, message, || Publish {
            node: host.name(),
            exchange,
            routing_key: queue,
            message_id: Some(id.clone().into()),
            correlation_id: self.identity.clone().map(Bytes::from),
            headers: Vec::new(),
            body: self.body.clone(),
        });
        let (sequence, routing_key, text) = (number, queue, Text(None));
        let published = EventKind::MessagePublished { message, sequence, exchange, routing_key, attempt: 0, text };
        match self.connection.send(self, id, queue, host.emit(cause, published)).await {
            Ok(confirm) => Some(host.emit(confirm, EventKind::MessageConfirmed { message })),
            Err((reason, cause)) => {
                host.emit(cause, EventKind::PublishFailed { message, reason, will_retry: false });
                None
            }
        }
    }
}

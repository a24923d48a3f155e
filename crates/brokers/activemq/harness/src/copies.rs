//! Sends a consumer's copies of failed messages, each on a link of its own.

use std::cell::RefCell;
use std::rc::Rc;

use amqp_client::v10::{Header, MessageId, Properties};
use amqp_client::{Body, Connection, Error, Message, Outcome, Sections, Target};
use host::BoxFuture;
use queue_harness::copies::{CopyResult, CopySender, Original};
use trace::{EventId, Name, PublishFailure};

use super::message::{OpenWireId, queue_address};

struct Copier {
    connection: Connection,
    last_id: Rc<RefCell<OpenWireId>>,
}

impl Copier {
    fn next_id(&self) -> OpenWireId {
        let mut id = self.last_id.borrow_mut();
        id.sequence += 1;
        id.clone()
    }
}

/// `last_id` is the id of the process's latest copy. All its copies have one producer in the audits.
pub fn original(message: &Message, connection: &Connection, last_id: &Rc<RefCell<OpenWireId>>) -> Original {
    let identity = match &message.properties().correlation_id {
        Some(MessageId::String(id)) => Some(id.clone()),
        _ => String::from_utf8(message.id_bytes().to_vec()).ok(),
    };
    let copier = Copier { connection: connection.clone(), last_id: last_id.clone() };
    Original { identity, body: message.body_bytes(), connection: Box::new(copier) }
}

impl CopySender for Copier {
    fn send<'a>(
        &'a self,
        original: &'a Original,
        id: String,
        queue: Name,
        cause: EventId,
    ) -> BoxFuture<'a, CopyResult> {
        let message = Message::new(Sections {
            header: Header { durable: true, ..Header::default() },
            annotations: self.next_id().annotations().collect(),
            properties: Properties {
                message_id: Some(MessageId::String(id.clone())),
                correlation_id: original.identity.clone().map(MessageId::String),
                ..Properties::default()
            },
            application_properties: Default::default(),
            body: Body::Data(original.body.clone()),
        });
        let lost = |error: Error| (PublishFailure::ConnectionLost, error.cause);
        Box::pin(async move {
            let address = queue_address(queue.as_str());
            let sender = self.connection.sender(&id, Target::from(address.as_str()), cause).await.map_err(lost)?;
            sender.send(cause, &message).await.map_err(lost)?;
            let (settled, response) = sender.next().await.map_err(lost)?;
            // The outcome is known, so a failure to close the link changes nothing.
            let _ = sender.close(response).await;
            match settled.outcome {
                Some(Outcome::Accepted(_)) => Ok(response),
                _ => Err((PublishFailure::Nacked, response)),
            }
        })
    }
}

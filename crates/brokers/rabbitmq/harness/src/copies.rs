//! Publishes a consumer's copies of failed messages, each on a channel of its own.

use host::BoxFuture;
use queue_harness::copies::{CopyResult, CopySender, Original};
use rabbitmq_client::{Connection, Content, Error, Event, Properties, request};
use trace::{EventId, Name, PublishFailure};

/// `prefix` is the length of the `VHOST/` with which the plan's names in the connection's virtual host begin.
pub fn original(content: &Content, connection: &Connection, prefix: usize) -> Original {
    let Properties { correlation_id, message_id, .. } = Properties::decode(&content.properties).unwrap_or_default();
    let identity = correlation_id.or(message_id).map(|id| id.as_str().to_owned());
    Original {
        identity,
        body: content.body.clone(),
        connection: Box::new(Copier { connection: connection.clone(), prefix }),
    }
}

struct Copier {
    connection: Connection,
    prefix: usize,
}

impl CopySender for Copier {
    fn send<'a>(
        &'a self,
        original: &'a Original,
        id: String,
        queue: Name,
        cause: EventId,
    ) -> BoxFuture<'a, CopyResult> {
        let properties = Properties {
            message_id: Some(id.into()),
            correlation_id: original.identity.clone().map(Into::into),
            delivery_mode: Some(2),
            ..Properties::default()
        };
        let content = Content { properties: properties.encode(), body: original.body.clone() };
        let lost = |error: Error| (PublishFailure::ConnectionLost, error.cause);
        Box::pin(async move {
            let mut channel = self.connection.open_channel(cause).await.map_err(lost)?;
            channel.call(cause, request::select_confirms()).await.map_err(lost)?;
            channel.publish(cause, "", &queue.as_str()[self.prefix..], true, &content);
            loop {
                match channel.next().await.map_err(lost)? {
                    (Event::Confirm { is_ack: true, .. }, confirm) => return Ok(confirm),
                    (Event::Confirm { .. }, nack) => return Err((PublishFailure::Nacked, nack)),
                    (Event::Return { .. }, returned) => return Err((PublishFailure::Returned, returned)),
                    _ => {}
                }
            }
        })
    }
}

//! The built-in producer service. It sends the messages of `queue::producer` on one connection after another.

use amqp_client::v10::SendError;
use amqp_client::{Connection, Error, Outcome, Sender, Settled, Target};
use harness::context::RunState;
use host::{Host, Time};
use plan::{ActiveMqClient, Plan};
use queue_harness::outbox::{Attempt, Completion};
use queue_harness::producer::{FULL_SOCKET_POLL, MAX_UNSENT_BYTES, Producer};
use queue_harness::services::{REOPEN_DELAY, wait_for_owned_queues};
use trace::{EventId, PublishFailure};

use super::link::{Link, process_id};
use super::message::{self, Expiry, OpenWireId, queue_address, topic_address};

/// Runs node `instance` of a producer until it is killed.
pub async fn produce(host: Host, plan: &Plan, (spec, instance): (&plan::Producer, u32), state: &RunState) {
    let mut cause = state.wait_for_setup(&host).await;
    wait_for_owned_queues(&host, plan, state).await;
    let (producer, kind) = (Producer::new(&host, plan, (spec, instance), state), spec.activemq_client);
    let mut link = Link::new(&host, plan, (&spec.name, instance), producer.source.publisher.heartbeat);
    let mut service = Service {
        producer: if kind == ActiveMqClient::Jms { producer.blocking() } else { producer },
        kind,
        id: OpenWireId { producer: process_id(&host), sequence: 0 },
        is_unanswered: false,
        is_blocked: false,
        sent_at: 0,
    };
    loop {
        let connection = service.producer.create_messages_during(link.connect(cause)).await;
        cause = link.monitor(&connection, service.use_connection(&connection)).await;
    }
}

struct Service<'a> {
    producer: Producer<'a>,
    kind: ActiveMqClient,
    /// The id of the latest message.
    id: OpenWireId,
    /// Whether the latest message of a JMS client has no outcome yet, so that its next attempt is the failover transport's.
    is_unanswered: bool,
    /// Whether that message was sent on the current link. Its sender's thread then sends no other, such as a repeated input.
    is_blocked: bool,
    /// The producer's wall-clock time at which the latest message got its id, in milliseconds.
    sent_at: i64,
}

impl Service<'_> {
    /// Sends on one link after another, and returns the event that ended the connection.
    async fn use_connection(&mut self, connection: &Connection) -> EventId {
        let (publisher, mut cause) = (self.producer.source.publisher, connection.opened());
        let address = match publisher.exchange.as_str() {
            "" => queue_address(&publisher.routing_key),
            topic => topic_address(topic),
        };
        loop {
            let attach = if publisher.confirms { Connection::sender } else { Connection::presettled_sender };
            let attached = attach(connection, &address, Target::from(address.as_str()), cause);
            let error = match self.producer.create_messages_during(attached).await {
                Ok(sender) => self.use_link(connection, &sender).await,
                Err(error) => error,
            };
            (cause, self.is_blocked) = (error.cause, false);
            self.producer.on_channel_lost(cause);
            if !error.is_link_error() {
                return cause;
            }
            self.producer.create_messages_during(self.producer.host.sleep(REOPEN_DELAY)).await;
        }
    }

    async fn use_link(&mut self, connection: &Connection, sender: &Sender) -> Error {
        let host = self.producer.host;
        loop {
            let next_write = self.send_waiting(connection, sender);
            tokio::select! {
                biased;
                settled = sender.next() => match settled {
                    Ok((settled, cause)) => self.on_settled(settled, cause),
                    Err(error) => return error,
                },
                // The end of the link is handled above.
                Ok(()) = sender.ready(), if sender.credit() == 0 => {}
                () = host.sleep_until(self.producer.next_message().min(next_write)) => self.producer.create_message_if_due(),
            }
        }
    }

    /// Sends the waiting messages as far as the credit and the socket allow. Returns the time at which there may be more to do.
    fn send_waiting(&mut self, connection: &Connection, sender: &Sender) -> Time {
        // The Java client writes to its socket in the sender's thread.
        let (now, limit) =
            (self.producer.host.now(), if self.kind == ActiveMqClient::Jms { 1 } else { MAX_UNSENT_BYTES });
        while sender.credit() > 0 && !self.producer.outbox.is_empty() {
            if connection.unsent_bytes() >= limit {
                return now + FULL_SOCKET_POLL;
            } else if self.is_blocked {
                break;
            }
            let Some((attempt, cause)) = self.producer.take_next(now) else { return self.producer.outbox.next_retry() };
            self.send(sender, attempt, cause);
        }
        Time::NEVER
    }

    fn send(&mut self, sender: &Sender, attempt: Attempt, cause: EventId) {
        let publisher = self.producer.source.publisher;
        if !self.is_unanswered {
            (self.id.sequence, self.sent_at) = (self.id.sequence + 1, self.producer.host.wall());
        }
        let expiry = publisher.expiration.map(|ttl| {
            // A value of 0 would mean no limit.
            let ttl = ttl.millis().clamp(1, u32::MAX.into()) as u32;
            if self.kind == ActiveMqClient::Jms {
                Expiry::At(self.sent_at + i64::from(ttl))
            } else {
                Expiry::After(ttl)
            }
        });
        match sender.try_send(cause, &message::build(&mut self.producer.source, attempt.number, &self.id, expiry)) {
            Ok(number) if publisher.confirms => {
                self.is_unanswered = self.kind == ActiveMqClient::Jms;
                self.is_blocked = self.is_unanswered;
                self.producer.outbox.on_published(number, attempt);
            }
            Ok(_) => self.producer.on_sent_unconfirmed(attempt, cause),
            Err(SendError::TooLarge { .. }) => {
                let failure = Some(PublishFailure::Nacked);
                self.producer
                    .record_completions([Completion { number: attempt.number, failure, will_retry: false }], cause);
            }
            Err(error @ (SendError::NoCredit | SendError::Detached)) => panic!("a link with credit refused: {error}"),
        }
    }

    fn on_settled(&mut self, Settled { number, outcome }: Settled, cause: EventId) {
        (self.is_unanswered, self.is_blocked) = (false, false);
        let (is_accepted, now) = (matches!(outcome, Some(Outcome::Accepted(_))), self.producer.host.now());
        let completions = self.producer.outbox.on_confirm(number, false, is_accepted, now, cause);
        self.producer.record_completions(completions, cause);
    }
}

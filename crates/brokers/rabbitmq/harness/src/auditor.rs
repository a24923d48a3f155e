//! Reads every queue to its end after the run, as a new consumer would.

use std::cell::Cell;

use host::{BoxFuture, Host};
use plan::{Plan, QueueType};
use queue_harness::audit::{Audit, CALL_TIMEOUT, POLL_INTERVAL, PREFETCH, Status};
use queue_harness::services::{CONNECT_TIMEOUT, REOPEN_DELAY};
use rabbitmq_client::{Channel, Connection, Error, Event, FieldTable, Method, request};
use trace::{EventId, Name};

use super::link::{address, local_name, login_for};
use super::message;

/// The reason why a broker does not serve a queue.
enum Failure {
    Unreachable,
    NoSuchQueue,
    Other,
}

impl From<Error> for Failure {
    fn from(error: Error) -> Failure {
        // RabbitMQ also responds with 404 for a queue whose node is down.
        let is_missing = error.reply().is_some_and(|reply| reply.text.starts_with("NOT_FOUND - no queue"));
        if is_missing { Failure::NoSuchQueue } else { Failure::Other }
    }
}

/// Drains all queues of the plan, and records the result for each.
pub async fn audit(host: Host, plan: &Plan) {
    let audit = &Audit::new(&host, plan);
    let auditor = Auditor { host: &host, plan, audit };
    let readers =
        audit.queues.iter().map(|(queue, status)| Box::pin(auditor.read(*queue, status)) as BoxFuture<'_, ()>);
    audit.run(readers.collect()).await;
}

struct Auditor<'a> {
    host: &'a Host,
    plan: &'a Plan,
    audit: &'a Audit<'a>,
}

impl Auditor<'_> {
    /// Reads a queue through one broker after another. Returns only if all brokers that respond agree that it does not exist.
    async fn read(&self, queue: Name, status: &Cell<Status>) {
        loop {
            let (mut is_denied, mut is_known) = (false, false);
            for broker in &self.audit.brokers {
                let Err(failure) = self.read_through(*broker, queue, status).await;
                status.set(Status::Unfinished);
                match failure {
                    Failure::Unreachable => {}
                    Failure::NoSuchQueue => is_denied = true,
                    Failure::Other => is_known = true,
                }
            }
            if is_denied && !is_known {
                return status.set(Status::Missing);
            }
            self.host.sleep(REOPEN_DELAY).await;
        }
    }

    async fn read_through(
        &self,
        broker: u32,
        queue: Name,
        status: &Cell<Status>,
    ) -> Result<std::convert::Infallible, Failure> {
        let mut channel = self.subscribe(broker, queue).await?;
        let is_quorum = self.plan.queueing().queue(queue.as_str()).is_none_or(|it| it.queue_type == QueueType::Quorum);
        let mut may_withhold = self.plan.original.is_selected() && is_quorum;
        loop {
            let Ok(event) = self.host.timeout(POLL_INTERVAL, channel.next()).await else {
                let cause = channel.connection().opened();
                match self.inspect(&mut channel, queue, cause).await? {
                    Status::Empty if std::mem::take(&mut may_withhold) => {
                        status.set(Status::Unfinished);
                        self.check_nothing_is_withheld(channel, broker, queue).await?;
                        channel = self.subscribe(broker, queue).await?;
                    }
                    found => status.set(found),
                }
                continue;
            };
            match event? {
                (Event::Delivery(delivery), cause) => {
                    may_withhold = false;
                    let drained = self.audit.on_message(queue, status, message::info(&delivery.content).id, cause);
                    channel.send(drained, request::ack(delivery.delivery_tag));
                }
                (Event::Cancelled(_), _) => return Err(Failure::Other),
                _ => {}
            }
        }
    }

    fn local(&self, queue: Name) -> &'static str {
        local_name(self.plan, queue.as_str())
    }

    async fn open(&self, broker: u32, queue: Name) -> Result<(Channel, EventId), Failure> {
        let config = login_for(self.plan, queue.as_str());
        let connection = Connection::open(self.host, address(broker), config, CONNECT_TIMEOUT, self.host.started());
        let connection = connection.await.map_err(|_| Failure::Unreachable)?;
        Ok((self.in_time(connection.open_channel(connection.opened())).await?, connection.opened()))
    }

    async fn subscribe(&self, broker: u32, queue: Name) -> Result<Channel, Failure> {
        let (mut channel, cause) = self.open(broker, queue).await?;
        self.in_time(channel.call(cause, request::prefetch(PREFETCH))).await?;
        self.in_time(channel.call(cause, request::consume(self.local(queue), false, FieldTable::default()))).await?;
        Ok(channel)
    }

    /// Ends the subscription, and fails if that makes messages ready.
    ///
    /// RabbitMQ delivers through the queue's member on the consumer's node. If that member has crashed, as it does on a
    /// full disk, the leader assigns messages that never arrive, and the queue looks empty.
    async fn check_nothing_is_withheld(&self, channel: Channel, broker: u32, queue: Name) -> Result<(), Failure> {
        let connection = channel.connection();
        self.host.timeout(CALL_TIMEOUT, connection.close(connection.opened())).await.map_err(|_| Failure::Other)?;
        self.host.sleep(POLL_INTERVAL).await;
        let (mut channel, cause) = self.open(broker, queue).await?;
        let (response, cause) = self.in_time(channel.call(cause, request::inspect_queue(self.local(queue)))).await?;
        self.host.timeout(CALL_TIMEOUT, channel.connection().close(cause)).await.map_err(|_| Failure::Other)?;
        match response.method {
            Method::QueueDeclareOk { message_count: 0, consumer_count: 0, .. } => Ok(()),
            _ => Err(Failure::Other),
        }
    }

    async fn inspect(&self, channel: &mut Channel, queue: Name, cause: EventId) -> Result<Status, Failure> {
        let (response, _) = self.in_time(channel.call(cause, request::inspect_queue(self.local(queue)))).await?;
        Ok(match response.method {
            Method::QueueDeclareOk { message_count: 0, consumer_count: 1, .. } => Status::Empty,
            Method::QueueDeclareOk { message_count: 0, consumer_count: 2.., .. } => Status::Shared,
            // A broker that cannot reach a quorum queue's leader reports neither messages nor consumers.
            _ => Status::Unfinished,
        })
    }

    async fn in_time<T>(&self, call: BoxFuture<'_, Result<T, Error>>) -> Result<T, Failure> {
        Ok(self.host.timeout(CALL_TIMEOUT, call).await.map_err(|_| Failure::Other)??)
    }
}

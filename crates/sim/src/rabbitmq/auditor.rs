//! Reads every queue to its end after the run, as a new consumer would.
//!
//! The auditor stays subscribed to all queues until all of them are empty at once. So a message that a retry loop moves from one queue
//! to another is read in one of them. Each message is recorded before it is acknowledged.

use std::cell::Cell;
use std::time::Duration;

use host::{BoxFuture, Host, Time};
use rabbitmq_client::{Channel, ClientConfig, Connection, Error, Event, FieldTable, Method, request};
use scenario::{Core, Plan};
use trace::{DrainOutcome, EventId, EventKind, Name};

use super::link::{CONNECT_TIMEOUT, REOPEN_DELAY, address};
use super::message::MessageInfo;
use crate::queue::join::join_all;

/// The name of the node that performs the final read.
pub const AUDITOR: &str = "auditor";
/// The longest duration of the final read.
pub const AUDIT_TIMEOUT: Duration = Duration::from_secs(600);
/// The final read ends after this long without a message. A broker finds a dead peer or client within this time.
const IDLE_TIMEOUT: Duration = Duration::from_secs(90);
/// The time for which all queues must stay empty. It covers a dead letter's way to its next queue.
const QUIET_TIME: Duration = Duration::from_secs(1);
/// The interval at which idle queues are inspected.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The time after which a broker that does not respond is given up for the next one.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
const PREFETCH: u16 = 1000;

/// The latest knowledge about a queue.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Status {
    /// The queue has ready messages, or no broker serves it.
    Unfinished,
    /// No message is ready, but the broker has not yet removed another consumer, which may hold some.
    Shared,
    Empty,
    Missing,
}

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
    let is_in_core = |id: &u32| match &plan.core {
        Core::Nodes(names) => names.iter().any(|name| name == address(*id).host.as_str()),
        Core::All | Core::Random => true,
    };
    let brokers = (1..=plan.cluster.brokers).filter(is_in_core).collect();
    let auditor = Auditor { host: &host, brokers, last_message: Cell::new(host.now()) };
    let queues = plan.queueing.queues.iter().map(|queue| (Name::new(&queue.name), Cell::new(Status::Unfinished)));
    let queues: Vec<_> = queues.collect();
    let readers = queues.iter().map(|(queue, status)| Box::pin(auditor.read(*queue, status)) as BoxFuture<'_, ()>);
    let mut readers = std::pin::pin!(join_all(readers.collect()));
    tokio::select! {
        biased;
        () = &mut readers => {}
        () = auditor.wait_until_done(&queues) => {}
    }
    for (queue, status) in &queues {
        let outcome = match status.get() {
            Status::Empty | Status::Shared => DrainOutcome::Complete,
            Status::Missing => DrainOutcome::Missing,
            Status::Unfinished => DrainOutcome::Unavailable,
        };
        host.emit(host.started(), EventKind::QueueDrained { queue: *queue, outcome });
    }
    host.exit(host.started());
}

struct Auditor<'a> {
    host: &'a Host,
    brokers: Vec<u32>,
    /// The time of the latest delivery from any queue.
    last_message: Cell<Time>,
}

impl Auditor<'_> {
    async fn wait_until_done(&self, queues: &[(Name, Cell<Status>)]) {
        let (deadline, mut last_busy) = (self.host.now() + AUDIT_TIMEOUT, self.host.now());
        loop {
            self.host.sleep(POLL_INTERVAL).await;
            let (now, last_message) = (self.host.now(), self.last_message.get());
            if queues.iter().any(|(_, status)| matches!(status.get(), Status::Unfinished | Status::Shared)) {
                last_busy = now;
            }
            if now - last_busy.max(last_message) >= QUIET_TIME || now - last_message >= IDLE_TIMEOUT || now >= deadline
            {
                return;
            }
        }
    }

    /// Reads a queue through one broker after another. Returns only if all brokers that respond agree that it does not exist.
    async fn read(&self, queue: Name, status: &Cell<Status>) {
        loop {
            let (mut is_denied, mut is_known) = (false, false);
            for broker in &self.brokers {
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
        let connection =
            Connection::open(self.host, address(broker), ClientConfig::default(), CONNECT_TIMEOUT, self.host.started());
        let connection = connection.await.map_err(|_| Failure::Unreachable)?;
        let cause = connection.opened();
        let mut channel = self.in_time(connection.open_channel(cause)).await?;
        self.in_time(channel.call(cause, request::prefetch(PREFETCH))).await?;
        self.in_time(channel.call(cause, request::consume(queue.as_str(), false, FieldTable::default()))).await?;
        loop {
            let Ok(event) = self.host.timeout(POLL_INTERVAL, channel.next()).await else {
                status.set(self.inspect(&mut channel, queue, cause).await?);
                continue;
            };
            match event? {
                (Event::Delivery(delivery), cause) => {
                    let message = MessageInfo::of(&delivery.content).id;
                    let drained = self.host.emit(cause, EventKind::MessageDrained { queue, message });
                    channel.send(drained, request::ack(delivery.delivery_tag));
                    self.last_message.set(self.host.now());
                    status.set(Status::Unfinished);
                }
                (Event::Cancelled(_), _) => return Err(Failure::Other),
                _ => {}
            }
        }
    }

    async fn inspect(&self, channel: &mut Channel, queue: Name, cause: EventId) -> Result<Status, Failure> {
        let (response, _) = self.in_time(channel.call(cause, request::inspect_queue(queue.as_str()))).await?;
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

//! The built-in producer service. It keeps its rate whatever the broker does; `queue::outbox` decides what it sends again.

use std::pin::pin;
use std::time::Duration;

use host::{Host, Time};
use rabbitmq_client::{Channel, Connection, Error, Event, request};
use scenario::{Plan, Publisher};
use trace::{EventId, EventKind, Name, PublishFailure, Text};

use super::link::{Link, REOPEN_DELAY};
use super::message::{MessageInfo, MessageSource};
use crate::queue::outbox::{Completion, Outbox};
use crate::queue::services::{wait_for_owned_queues, wait_for_setup};
use crate::run_state::RunState;

/// The producer stops writing while its connection has this many bytes that the socket has not taken.
const MAX_UNSENT_BYTES: usize = 64 << 10;
/// The interval at which a full socket is tried again.
const FULL_SOCKET_POLL: Duration = Duration::from_millis(20);

/// Runs node `instance` of a producer until it is killed.
pub async fn produce(host: Host, plan: &Plan, producer: &scenario::Producer, instance: u32, state: &RunState) {
    let publisher = plan.queueing.publisher(&producer.name).expect("every producer has its options");
    let mut cause = wait_for_setup(&host, state).await;
    wait_for_owned_queues(&host, plan, state).await;
    let interval = Duration::from_nanos(producer.rate.interval().nanos());
    let mut link = Link::new(&host, plan.broker_order(&producer.name, instance), publisher.heartbeat);
    let mut service = Service {
        host: &host,
        state,
        publisher,
        exchange: Name::new(&publisher.exchange),
        source: MessageSource::new(host.name(), publisher, producer.renderer(plan.seed, instance)),
        outbox: Outbox::new(producer.resends, interval),
        interval,
        due: host.now(),
    };
    loop {
        let connection = service.create_messages_during(link.connect(cause)).await;
        cause = service.use_connection(&connection).await;
    }
}

struct Service<'a> {
    host: &'a Host,
    state: &'a RunState,
    publisher: &'a Publisher,
    exchange: Name,
    source: MessageSource<'a>,
    outbox: Outbox,
    interval: Duration,
    /// The time of the next new message.
    due: Time,
}

impl Service<'_> {
    /// Publishes on one channel after another, and returns the event that ended the connection.
    async fn use_connection(&mut self, connection: &Connection) -> EventId {
        let mut cause = connection.opened();
        loop {
            let error = match self.create_messages_during(open_channel(connection, self.publisher, cause)).await {
                Ok(channel) => self.use_channel(channel).await,
                Err(error) => error,
            };
            cause = error.cause;
            let failures = self.outbox.on_channel_lost(cause);
            self.record_completions(failures, cause);
            if !error.is_channel_error() {
                return cause;
            }
            self.create_messages_during(self.host.sleep(REOPEN_DELAY)).await;
        }
    }

    async fn use_channel(&mut self, mut channel: Channel) -> Error {
        loop {
            let next_write = self.publish_waiting(&mut channel);
            tokio::select! {
                biased;
                event = channel.next() => match event {
                    Ok((event, cause)) => self.on_event(event, cause),
                    Err(error) => return error,
                },
                () = self.host.sleep_until(self.due.min(next_write)) => self.create_message_if_due(),
            }
        }
    }

    async fn create_messages_during<T>(&mut self, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        loop {
            tokio::select! {
                biased;
                output = &mut future => return output,
                () = self.host.sleep_until(self.due) => self.create_message_if_due(),
            }
        }
    }

    fn create_message_if_due(&mut self) {
        if self.state.stop_producing.get() {
            self.due = Time::NEVER;
        } else if self.due <= self.host.now() {
            self.due += self.interval;
            let number = self.state.take_number(self.host);
            let published = self.record_attempt(number, 0, self.host.started());
            let refusal = self.outbox.add(number, published);
            self.record_completions(refusal, published);
        }
    }

    /// Publishes the waiting messages as far as the socket takes them. Returns the time at which there may be more to do.
    fn publish_waiting(&mut self, channel: &mut Channel) -> Time {
        let now = self.host.now();
        while channel.is_open() && channel.connection().unsent_bytes() < MAX_UNSENT_BYTES {
            let Some(attempt) = self.outbox.take_next(now) else { return self.outbox.next_retry() };
            let cause = match attempt.earlier {
                0 => attempt.cause,
                earlier => self.record_attempt(attempt.number, earlier, attempt.cause),
            };
            let (key, content) = (self.source.routing_key(attempt.number), self.source.content(attempt.number));
            let sequence = channel.publish(cause, &self.publisher.exchange, &key, self.publisher.mandatory, &content);
            if self.publisher.confirms {
                self.outbox.on_published(sequence, attempt);
            } else {
                self.host.emit(cause, EventKind::MessageSentUnconfirmed { message: self.source.id(attempt.number) });
            }
        }
        now + FULL_SOCKET_POLL
    }

    fn on_event(&mut self, event: Event, cause: EventId) {
        match event {
            Event::Confirm { delivery_tag, multiple, is_ack } => {
                let completions = self.outbox.on_confirm(delivery_tag, multiple, is_ack, self.host.now(), cause);
                self.record_completions(completions, cause);
            }
            Event::Return { content, .. } => match MessageInfo::of(&content) {
                MessageInfo { number: Some(number), .. } if self.publisher.confirms => self.outbox.on_returned(number),
                MessageInfo { id: message, .. } => {
                    let reason = PublishFailure::Returned;
                    self.host.emit(cause, EventKind::PublishFailed { message, reason, will_retry: false });
                }
            },
            Event::Blocked(blocked) => {
                self.host.emit(cause, EventKind::PublisherBlocked { blocked });
            }
            Event::Delivery(_) | Event::Cancelled(_) => panic!("a channel without a consumer got {event:?}"),
        }
    }

    fn record_attempt(&mut self, number: u64, attempt: u32, cause: EventId) -> EventId {
        let published = EventKind::MessagePublished {
            message: self.source.id(number),
            sequence: number,
            exchange: self.exchange,
            routing_key: Name::new(&self.source.routing_key(number)),
            attempt,
            text: if self.host.wants_text() { self.source.text(number, self.host.wall()) } else { Text(None) },
        };
        self.host.emit(cause, published)
    }

    fn record_completions(&self, completions: impl IntoIterator<Item = Completion>, cause: EventId) {
        for Completion { number, failure, will_retry } in completions {
            let message = self.source.id(number);
            let kind = match failure {
                None => EventKind::MessageConfirmed { message },
                Some(reason) => EventKind::PublishFailed { message, reason, will_retry },
            };
            self.host.emit(cause, kind);
        }
    }
}

async fn open_channel(connection: &Connection, publisher: &Publisher, cause: EventId) -> Result<Channel, Error> {
    let mut channel = connection.open_channel(cause).await?;
    if publisher.confirms {
        channel.call(cause, request::select_confirms()).await?;
    }
    Ok(channel)
}

//! The part of the built-in producer that does not depend on the protocol. It creates messages, and records their attempts.

use std::pin::pin;
use std::time::Duration;

use harness::context::RunState;
use harness::judge::flows::Publish;
use harness::services::send_schedule::SendSchedule;
use host::{Host, Time};
use plan::Plan;
use trace::{EventId, EventKind, Name, Text};

use super::message::MessageSource;
use super::outbox::{Attempt, Completion, Outbox};

/// A producer stops writing while its connection has this many bytes that the socket has not taken.
pub const MAX_UNSENT_BYTES: usize = 64 << 10;
/// The interval at which a full socket is tried again.
pub const FULL_SOCKET_POLL: Duration = Duration::from_millis(20);

/// The messages of one producer process. It keeps its rate whatever the broker does, unless it is [`Producer::blocking`].
pub struct Producer<'a> {
    /// The producer's process.
    pub host: &'a Host,
    /// Renders the messages.
    pub source: MessageSource<'a>,
    /// The messages that wait for an attempt or a confirm.
    pub outbox: Outbox,
    plan: &'a Plan,
    state: &'a RunState,
    exchange: Name,
    is_blocking: bool,
    /// Whether consumers compare the bodies that they get with those that were sent.
    records_bodies: bool,
    schedule: SendSchedule,
}

impl<'a> Producer<'a> {
    /// The first message is due at once.
    pub fn new(
        host: &'a Host,
        plan: &'a Plan,
        (producer, instance): (&'a plan::Producer, u32),
        state: &'a RunState,
    ) -> Producer<'a> {
        let source = MessageSource::new(host, plan, producer, instance, state);
        let interval = Duration::from(producer.rate.interval());
        Producer {
            host,
            exchange: Name::new(&source.publisher.exchange),
            source,
            outbox: Outbox::new(producer.resends, interval),
            plan,
            state,
            is_blocking: false,
            records_bodies: plan.expect.named_oracles().any(|it| it == plan::QueueOracleId::Preconditions.slug()),
            schedule: SendSchedule::new(host, plan, producer, &state.bursts, Duration::ZERO),
        }
    }

    /// Makes each send block the service until its outcome, across broken connections. The lost time is not made up for.
    pub fn blocking(mut self) -> Producer<'a> {
        self.outbox.always_resend_unanswered();
        Producer { is_blocking: true, ..self }
    }

    /// The time at which to call [`Producer::create_message_if_due`].
    #[inline]
    pub fn next_message(&self) -> Time {
        if self.is_blocking && !self.outbox.is_empty() { Time::NEVER } else { self.schedule.due() }
    }

    /// Waits for `future`, and meanwhile creates the messages that become due.
    pub async fn create_messages_during<T>(&mut self, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        loop {
            tokio::select! {
                biased;
                output = &mut future => return output,
                () = self.host.sleep_until(self.next_message()) => self.create_message_if_due(),
            }
        }
    }

    /// Creates the next message, if its time has come and producers have not been stopped.
    #[inline]
    pub fn create_message_if_due(&mut self) {
        let now = self.host.now();
        if self.state.stop_producing.get() {
            self.schedule.stop();
        } else if self.next_message() <= now {
            self.schedule.advance();
            if self.is_blocking {
                self.schedule.skip_overdue(now);
            }
            self.create_message(self.state.take_number(self.host));
            if !self.state.request_faults.is_empty() && self.state.request_faults.repeat(self.host.name()) {
                let copy = self.state.take_number(self.host);
                self.state.contents.add_copy(self.host.name(), copy);
                self.create_message(copy);
            }
        }
    }

    #[inline]
    fn create_message(&mut self, number: u64) {
        self.source.create(number);
        if self.records_bodies {
            let hash = trace::message_id(&self.source.content(number).value);
            self.state.body_hashes.borrow_mut().insert(self.source.id(number), hash);
        }
        let published = self.record_attempt(number, 0, self.host.started());
        let refusal = self.outbox.add(number, published);
        self.record_completions(refusal, published);
    }

    /// Removes the next message to send, and returns it with its `MessagePublished` event.
    #[inline]
    pub fn take_next(&mut self, now: Time) -> Option<(Attempt, EventId)> {
        let attempt = self.outbox.take_next(now)?;
        let cause = match attempt.earlier {
            0 => attempt.cause,
            earlier => self.record_attempt(attempt.number, earlier, attempt.cause),
        };
        Some((attempt, cause))
    }

    /// Records a message that was written without a request for its outcome.
    #[inline]
    pub fn on_sent_unconfirmed(&self, attempt: Attempt, cause: EventId) {
        self.host.emit(cause, EventKind::MessageSentUnconfirmed { message: self.source.id(attempt.number) });
    }

    /// Fails the messages that wait for an outcome, since their channel or link has ended.
    #[inline]
    pub fn on_channel_lost(&mut self, cause: EventId) {
        let failures = self.outbox.on_channel_lost(cause);
        self.record_completions(failures, cause);
    }

    fn record_attempt(&mut self, number: u64, attempt: u32, cause: EventId) -> EventId {
        let (message, routing_key) = (self.source.id(number), Name::new(&self.source.routing_key(number)));
        self.state.contents.add_publish(self.plan, message, || {
            let mut content = self.source.content(number);
            Publish {
                node: self.host.name(),
                exchange: self.exchange,
                routing_key,
                message_id: Some(self.source.id_property(number).into()),
                correlation_id: content.properties.remove("correlation_id").map(Into::into),
                headers: content.headers.into_iter().map(|(name, value)| (name, value.into())).collect(),
                body: content.value.into(),
            }
        });
        let published = EventKind::MessagePublished {
            message,
            sequence: number,
            exchange: self.exchange,
            routing_key,
            attempt,
            text: if self.host.wants_text() { self.source.text(number, self.host.wall()) } else { Text(None) },
        };
        self.host.emit(cause, published)
    }

    /// Records the ends of attempts as events.
    pub fn record_completions(&self, completions: impl IntoIterator<Item = Completion>, cause: EventId) {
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

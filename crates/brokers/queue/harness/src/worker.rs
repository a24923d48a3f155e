//! Processes a consumer's deliveries one at a time, and settles them as `handling` decides. The deliveries of a retry queue
//! stay unacknowledged until they are due, while others go ahead.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::time::Duration;

use harness::context::RunState;
use harness::judge::ChangedBody;
use harness::services::failing::{FailureHandler, Reaction, RecordId};
use host::{BoxFuture, Host, Notify, Time};
use plan::{Ack, Plan, Subscriber};
use trace::{EventId, EventKind, Name, Settlement};

use super::copies::Original;
use super::handling::{settlement_after, settlement_before};
use super::message::MessageInfo;
use super::services::REOPEN_DELAY;

/// The time that a crashing process takes to exit. Its earlier acknowledgements reach the socket meanwhile, as they would have with
/// blocking writes.
const EXIT_TIME: Duration = Duration::from_millis(1);

/// A client's handle of one delivery.
pub trait Delivery {
    /// The number of the delivery on its channel or session.
    fn tag(&self) -> u64;

    /// Whether the channel or link of the delivery still exists.
    fn is_open(&self) -> bool;

    /// Sends the outcome to the broker.
    fn settle(&mut self, outcome: Settlement, cause: EventId);

    /// The wait for the broker's response to the last outcome, if the client waits for one, as it does for a commit.
    fn take_response(&mut self) -> Option<BoxFuture<'static, ()>> {
        None
    }

    /// Called before each attempt to process the message. Returns false if the client has disposed of the message instead.
    fn begin(&mut self, _cause: EventId) -> bool {
        true
    }

    /// Called when the service gives the message back.
    fn roll_back(&mut self) -> Rollback {
        Rollback::Settle(Settlement::Requeue)
    }
}

/// A client's reaction to a message that the service gives back.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Rollback {
    /// The client sends this outcome to the broker.
    Settle(Settlement),
    /// The client keeps the message, and passes it to the service again after this delay. Later messages wait.
    RedeliverAfter(Duration),
}

/// A delivery that waits to be processed.
struct Job {
    queue: Name,
    message: MessageInfo,
    delivery: Box<dyn Delivery>,
    /// Present if the consumer makes copies.
    original: Option<Original>,
    /// The earliest time of the first attempt.
    due: Time,
    /// The receipt, or the last failure to process the message.
    cause: EventId,
}

/// The reason why a worker stopped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    /// The worker was asked to finish.
    Finished,
    /// Processing failed at this event, and the process must exit.
    Crashed(EventId),
}

/// Processes the deliveries of one consumer process, one at a time.
pub struct Worker<'a> {
    host: &'a Host,
    plan: &'a Plan,
    state: &'a RunState,
    pub(crate) subscriber: &'a Subscriber,
    /// Applies the consumer's failure policy.
    pub failures: FailureHandler<'a>,
    processing_time: Duration,
    jobs: RefCell<VecDeque<Job>>,
    is_finishing: Cell<bool>,
    is_busy: Cell<bool>,
    /// Wakes the worker.
    changed: Notify,
    job_ended: Notify,
}

impl<'a> Worker<'a> {
    /// Creates an idle worker.
    pub fn new(host: &'a Host, plan: &'a Plan, consumer: &'a plan::Consumer, state: &'a RunState) -> Worker<'a> {
        let subscriber = consumer.subscriber.as_ref().expect("every consumer has its options");
        Worker {
            host,
            plan,
            state,
            subscriber,
            failures: FailureHandler::new(host, plan, consumer, &state.failing_records),
            processing_time: consumer.process.into(),
            jobs: RefCell::default(),
            is_finishing: Cell::new(false),
            is_busy: Cell::new(false),
            changed: Notify::new(),
            job_ended: Notify::new(),
        }
    }

    /// Compares a delivered body with the one that was sent, if that is recorded. The oracle `preconditions` reports a difference.
    pub fn check_body<B: AsRef<[u8]>>(
        &self,
        queue: Name,
        message: MessageInfo,
        cause: EventId,
        body: impl FnOnce() -> B,
    ) {
        let Some(sent) = self.state.body_hashes.borrow().get(&message.id).copied() else { return };
        if trace::message_id(body().as_ref()) != sent {
            let delivery = ChangedBody { queue, message: message.id, consumer: self.host.name(), cause };
            self.state.changed_bodies.borrow_mut().push(delivery);
        }
    }

    /// Records a delivery, and queues it for processing.
    pub fn add(
        &self,
        queue: Name,
        message: MessageInfo,
        redelivered: bool,
        (delivery, original): (Box<dyn Delivery>, Option<Original>),
        cause: EventId,
    ) {
        let received = EventKind::MessageReceived {
            queue,
            message: message.id,
            delivery_tag: delivery.tag(),
            redelivered,
            delivery_count: message.delivery_count,
            deaths: message.deaths,
        };
        let cause = self.host.emit(cause, received);
        let due = self.host.now() + self.failures.remaining_delay(queue, record_id(message));
        self.jobs.borrow_mut().push_back(Job { queue, message, delivery, original, due, cause });
        self.changed.notify_one();
    }

    /// Makes [`Worker::run`] return after the current delivery, or with automatic acknowledgement after all of them.
    #[inline]
    pub fn finish(&self) {
        self.is_finishing.set(true);
        self.changed.notify_one();
    }

    /// Waits for the end of the delivery that is being processed, if there is one.
    pub async fn wait_for_current_job(&self) {
        if self.is_busy.get() {
            self.job_ended.notified().await;
        }
    }

    /// Processes deliveries until the worker is asked to finish, or a failure ends the process.
    pub async fn run(&self) -> Exit {
        while let Some(job) = self.next_job().await {
            self.is_busy.set(true);
            if let Some(failure) = self.process(job).await {
                self.host.sleep(EXIT_TIME).await;
                return Exit::Crashed(failure);
            }
            self.is_busy.set(false);
            self.job_ended.notify_waiters();
        }
        Exit::Finished
    }

    /// Processes a delivery until the client lets go of it. Returns the failure at which the process must exit, if there is one.
    async fn process(&self, mut job: Job) -> Option<EventId> {
        while job.delivery.begin(job.cause) {
            self.settle(&mut job, settlement_before(self.subscriber.ack)).await;
            let reaction = self.attempt(&mut job).await?;
            let mut outcome = settlement_after(self.subscriber.ack, reaction);
            if outcome == Some(Settlement::Requeue) {
                match job.delivery.roll_back() {
                    Rollback::Settle(settlement) => outcome = Some(settlement),
                    Rollback::RedeliverAfter(delay) => {
                        if self.wait_for_retry(&job, delay).await {
                            continue;
                        }
                    }
                }
            }
            self.settle(&mut job, outcome).await;
            return (reaction == Some(Reaction::Crash)).then_some(job.cause);
        }
        None
    }

    /// Makes the attempts in place. Returns `Some(None)` after a success, the reaction to the last failure, or `None` if the
    /// consumer must let go of the delivery before that.
    async fn attempt(&self, job: &mut Job) -> Option<Option<Reaction>> {
        let (queue, message, delivery_tag) = (job.queue, job.message.id, job.delivery.tag());
        for attempt in 1.. {
            let succeeded = !self.failures.fails(record_id(job.message));
            self.state.simulate_processing(self.host, self.processing_time).await;
            let processed = EventKind::MessageProcessed { queue, message, delivery_tag, succeeded };
            job.cause = self.host.emit(job.cause, processed);
            let backoff = match (!succeeded).then(|| self.failures.reaction(attempt, self.failures.stage(queue))) {
                Some(Reaction::RetryAfter(backoff)) => backoff,
                Some(reaction) if self.abandon(job, reaction).await.is_none() => {
                    job.delivery.is_open().then_some(REOPEN_DELAY)?
                }
                reaction => return Some(reaction),
            };
            if !backoff.is_zero() && !self.wait_for_retry(job, backoff).await {
                break;
            }
        }
        None
    }

    /// Gives the message up if the reaction says so. Returns `None` if it needs a copy, and that was not confirmed.
    async fn abandon(&self, job: &mut Job, reaction: Reaction) -> Option<()> {
        let Some((action, to)) = reaction.abandonment() else { return Some(()) };
        if let Some(to) = to {
            let original = job.original.as_ref().expect("a consumer that makes copies keeps the originals");
            let number = self.state.take_number(self.host);
            self.failures.on_copied(record_id(job.message), number);
            job.cause = original.copy_to((self.host, self.plan, self.state), to, number, job.cause).await?;
        }
        let (queue, message, to) = (job.queue, job.message.id, to.unwrap_or(Name::new("")));
        job.cause = self.host.emit(job.cause, EventKind::MessageAbandoned { queue, message, action, to });
        Some(())
    }

    /// Returns whether the consumer still has the delivery after the delay.
    async fn wait_for_retry(&self, job: &Job, delay: Duration) -> bool {
        self.host.timeout(delay, self.wait_for_finish()).await.is_err() && self.is_wanted(job)
    }

    async fn wait_for_finish(&self) {
        while !self.is_finishing.get() {
            self.changed.notified().await;
        }
    }

    /// False for the deliveries that the broker takes back: those of a closed channel or link, and all at a shutdown.
    fn is_wanted(&self, job: &Job) -> bool {
        self.subscriber.ack == Ack::Auto || (job.delivery.is_open() && !self.is_finishing.get())
    }

    async fn next_job(&self) -> Option<Job> {
        loop {
            let job = std::iter::from_fn(|| self.take_due_job()).find(|job| self.is_wanted(job));
            if job.is_some() || self.is_finishing.get() {
                return job;
            }
            let next_due = self.jobs.borrow().iter().map(|job| job.due).min();
            match next_due {
                Some(due) => _ = self.host.timeout(due - self.host.now(), self.changed.notified()).await,
                None => self.changed.notified().await,
            }
        }
    }

    /// At a shutdown every job is due.
    fn take_due_job(&self) -> Option<Job> {
        let (mut jobs, now) = (self.jobs.borrow_mut(), self.host.now());
        let index = jobs.iter().position(|job| job.due <= now || self.is_finishing.get())?;
        jobs.remove(index)
    }

    async fn settle(&self, job: &mut Job, outcome: Option<Settlement>) {
        let Some(outcome) = outcome.filter(|_| job.delivery.is_open()) else { return };
        let (queue, message, delivery_tag) = (job.queue, job.message.id, job.delivery.tag());
        let settled = self.host.emit(job.cause, EventKind::MessageSettled { queue, message, delivery_tag, outcome });
        job.delivery.settle(outcome, settled);
        if let Some(response) = job.delivery.take_response() {
            response.await;
        }
    }
}

fn record_id(message: MessageInfo) -> RecordId {
    RecordId { hash: message.id, number: message.number }
}

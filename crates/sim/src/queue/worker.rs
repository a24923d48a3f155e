//! Processes a consumer's deliveries one at a time, and settles them as `handling` decides.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::time::Duration;

use host::{Entropy, Host, Notify};
use scenario::{Ack, Subscriber};
use trace::{EventId, EventKind, Name, Settlement};

use super::handling::Handling;
use super::message::MessageInfo;
use crate::run_state::RunState;

/// The time that a crashing process takes to exit. Its earlier acknowledgements reach the socket meanwhile, as they would have with
/// blocking writes.
const EXIT_TIME: Duration = Duration::from_millis(1);

/// A client's handle of one delivery.
pub trait Delivery {
    /// The number of the delivery on its channel or session.
    fn tag(&self) -> u64;

    /// Whether the channel or link of the delivery still exists.
    fn is_open(&self) -> bool;

    fn settle(&mut self, outcome: Settlement, cause: EventId);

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
    Settle(Settlement),
    /// The client keeps the message, and passes it to the service again after this delay. Later messages wait.
    RedeliverAfter(Duration),
}

/// A delivery that waits to be processed.
struct Job {
    queue: Name,
    message: MessageInfo,
    delivery: Box<dyn Delivery>,
    /// The receipt, or the last failure to process the message.
    cause: EventId,
}

/// The reason why a worker stopped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    Finished,
    /// Processing failed at this event, and the process must exit.
    Crashed(EventId),
}

pub struct Worker<'a> {
    host: &'a Host,
    state: &'a RunState,
    subscriber: &'a Subscriber,
    processing_time: Duration,
    jobs: RefCell<VecDeque<Job>>,
    is_finishing: Cell<bool>,
    is_busy: Cell<bool>,
    /// Wakes the worker.
    changed: Notify,
    job_ended: Notify,
}

impl<'a> Worker<'a> {
    pub fn new(
        host: &'a Host,
        state: &'a RunState,
        subscriber: &'a Subscriber,
        processing_time: Duration,
    ) -> Worker<'a> {
        let (jobs, is_finishing, is_busy, changed, job_ended) = Default::default();
        Worker { host, state, subscriber, processing_time, jobs, is_finishing, is_busy, changed, job_ended }
    }

    /// Records a delivery, and queues it for processing.
    pub fn add(
        &self,
        queue: Name,
        message: MessageInfo,
        redelivered: bool,
        delivery: Box<dyn Delivery>,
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
        self.jobs.borrow_mut().push_back(Job { queue, message, delivery, cause });
        self.changed.notify_one();
    }

    /// Makes [`Worker::run`] return after the current delivery, or with automatic acknowledgement after all of them.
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

    pub async fn run(&self) -> Exit {
        let mut entropy = self.host.entropy("failures");
        while let Some(job) = self.next_job().await {
            self.is_busy.set(true);
            if let Some(failure) = self.process(job, &mut entropy).await {
                self.host.sleep(EXIT_TIME).await;
                return Exit::Crashed(failure);
            }
            self.is_busy.set(false);
            self.job_ended.notify_waiters();
        }
        Exit::Finished
    }

    /// Processes a delivery until the client lets go of it. Returns the failure at which the process must exit, if there is one.
    async fn process(&self, mut job: Job, entropy: &mut Entropy) -> Option<EventId> {
        while job.delivery.begin(job.cause) {
            let handling = Handling::of(self.subscriber, job.message.number, entropy);
            self.settle(&mut job, handling.before);
            self.state.simulate_processing(self.host, self.processing_time).await;
            let (queue, message, delivery_tag) = (job.queue, job.message.id, job.delivery.tag());
            let processed = EventKind::MessageProcessed { queue, message, delivery_tag, succeeded: handling.succeeds };
            job.cause = self.host.emit(job.cause, processed);
            let mut outcome = handling.after;
            if outcome == Some(Settlement::Requeue) {
                match job.delivery.roll_back() {
                    Rollback::Settle(settlement) => outcome = Some(settlement),
                    Rollback::RedeliverAfter(delay) => {
                        if self.host.timeout(delay, self.wait_for_finish()).await.is_err() && self.is_wanted(&job) {
                            continue;
                        }
                    }
                }
            }
            self.settle(&mut job, outcome);
            return handling.crashes.then_some(job.cause);
        }
        None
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
            let job = std::iter::from_fn(|| self.jobs.borrow_mut().pop_front()).find(|job| self.is_wanted(job));
            if job.is_some() || self.is_finishing.get() {
                return job;
            }
            self.changed.notified().await;
        }
    }

    fn settle(&self, job: &mut Job, outcome: Option<Settlement>) {
        let Some(outcome) = outcome.filter(|_| job.delivery.is_open()) else { return };
        let (queue, message, delivery_tag) = (job.queue, job.message.id, job.delivery.tag());
        let settled = self.host.emit(job.cause, EventKind::MessageSettled { queue, message, delivery_tag, outcome });
        job.delivery.settle(outcome, settled);
    }
}

//! Processes a consumer's deliveries one at a time, and settles them as `queue::handling` decides.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::time::Duration;

use host::{Host, Notify};
use rabbitmq_client::{Delivery, Sender, request};
use scenario::{Ack, Subscriber};
use trace::{EventId, EventKind, Name, Settlement};

use super::message::MessageInfo;
use crate::queue::handling::Handling;
use crate::run_state::RunState;

/// The time that a crashing process takes to exit. Its earlier acknowledgements reach the socket meanwhile, as they would have with
/// blocking writes.
const EXIT_TIME: Duration = Duration::from_millis(1);

/// A delivery that waits to be processed.
struct Job {
    queue: Name,
    message: MessageInfo,
    delivery_tag: u64,
    channel: Sender,
    received: EventId,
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
    changed: Notify,
}

impl<'a> Worker<'a> {
    pub fn new(
        host: &'a Host,
        state: &'a RunState,
        subscriber: &'a Subscriber,
        processing_time: Duration,
    ) -> Worker<'a> {
        let (jobs, is_finishing, changed) = Default::default();
        Worker { host, state, subscriber, processing_time, jobs, is_finishing, changed }
    }

    /// Records a delivery, and queues it for processing.
    pub fn add(&self, queue: Name, delivery: &Delivery, channel: Sender, cause: EventId) {
        let (message, delivery_tag) = (MessageInfo::of(&delivery.content), delivery.delivery_tag);
        let received = EventKind::MessageReceived {
            queue,
            message: message.id,
            delivery_tag,
            redelivered: delivery.redelivered,
            delivery_count: message.delivery_count,
            deaths: message.deaths,
        };
        let received = self.host.emit(cause, received);
        self.jobs.borrow_mut().push_back(Job { queue, message, delivery_tag, channel, received });
        self.changed.notify_one();
    }

    /// Makes [`Worker::run`] return after the current delivery, or with automatic acknowledgement after all of them.
    pub fn finish(&self) {
        self.is_finishing.set(true);
        self.changed.notify_one();
    }

    pub async fn run(&self) -> Exit {
        let mut entropy = self.host.entropy("failures");
        while let Some(job) = self.next_job().await {
            let handling = Handling::of(self.subscriber, job.message.number, &mut entropy);
            self.settle(&job, handling.before, job.received);
            self.state.simulate_processing(self.host, self.processing_time).await;
            let Job { queue, message, delivery_tag, .. } = job;
            let processed =
                EventKind::MessageProcessed { queue, message: message.id, delivery_tag, succeeded: handling.succeeds };
            let processed = self.host.emit(job.received, processed);
            self.settle(&job, handling.after, processed);
            if handling.crashes {
                self.host.sleep(EXIT_TIME).await;
                return Exit::Crashed(processed);
            }
        }
        Exit::Finished
    }

    /// Skips the deliveries that the broker takes back: those of a closed channel, and all at a shutdown.
    async fn next_job(&self) -> Option<Job> {
        let is_wanted =
            |job: &Job| self.subscriber.ack == Ack::Auto || (job.channel.is_open() && !self.is_finishing.get());
        loop {
            let job = std::iter::from_fn(|| self.jobs.borrow_mut().pop_front()).find(is_wanted);
            if job.is_some() || self.is_finishing.get() {
                return job;
            }
            self.changed.notified().await;
        }
    }

    fn settle(&self, job: &Job, outcome: Option<Settlement>, cause: EventId) {
        let Some(outcome) = outcome.filter(|_| job.channel.is_open()) else { return };
        let Job { queue, message, delivery_tag, .. } = *job;
        let settled =
            self.host.emit(cause, EventKind::MessageSettled { queue, message: message.id, delivery_tag, outcome });
        let method = match outcome {
            Settlement::Ack => request::ack(delivery_tag),
            Settlement::Requeue => request::nack(delivery_tag, true),
            Settlement::Reject => request::nack(delivery_tag, false),
        };
        job.channel.send(settled, method);
    }
}

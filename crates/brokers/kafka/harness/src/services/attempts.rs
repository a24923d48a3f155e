//! Works through polled records as Spring Kafka's listener container does, for the consumer and the processor.
//!
//! After a failure the consumer seeks back to the failed record, commits the earlier ones, sleeps for the back-off and polls
//! again. So later records wait, and only a single back-off counts against `max.poll.interval.ms`. A partition of a retry
//! topic is paused until its next record is due.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use client::{CommitOffset, Consumer, Outcome, PolledRecord, Producer, Record};
use harness::context::RunState;
use harness::services::failing::{FailureHandler, Reaction, RecordId};
use host::{Host, Time};
use plan::Plan;
use trace::{EventId, EventKind, Name, Partition};

use super::consumer::{POLL_TIMEOUT, rewind};

/// The header of a copy that names its original, as `NODE:NUMBER`.
const ORIGINAL_HEADER: &str = "original-record";
/// The pause before another attempt on a record whose copy was not acknowledged.
const COPY_BACKOFF: Duration = Duration::from_millis(100);

/// The result of the work on the records of one poll.
#[derive(Default)]
pub(super) struct Progress {
    /// The offsets behind the records that were processed or given up.
    pub done: BTreeMap<Partition, CommitOffset>,
    /// The pause before the next poll.
    pub backoff: Duration,
}

pub(super) struct Attempts<'a> {
    host: &'a Host,
    state: &'a RunState,
    pub handler: FailureHandler<'a>,
    processing_time: Duration,
    /// The offset of the last failed record of each partition, and the number of attempts on it.
    failed: RefCell<BTreeMap<Partition, (i64, u32)>>,
    /// The paused partitions of retry topics, with the time at which their next record is due.
    paused: RefCell<BTreeMap<Partition, Time>>,
}

impl<'a> Attempts<'a> {
    pub fn new(host: &'a Host, plan: &Plan, consumer: &plan::Consumer, state: &'a RunState) -> Attempts<'a> {
        let handler = FailureHandler::new(host, plan, consumer, &state.failing_records);
        let (processing_time, (failed, paused)) = (Duration::from(consumer.process), Default::default());
        Attempts { host, state, handler, processing_time, failed, paused }
    }

    /// Resumes the partitions that are due, and returns the timeout of the next poll.
    pub fn prepare_poll(&self, kafka: &Consumer) -> Duration {
        let mut paused = self.paused.borrow_mut();
        if paused.is_empty() {
            return POLL_TIMEOUT;
        }
        let now = self.host.now();
        let due: Vec<Partition> = paused.iter().filter(|(_, due)| **due <= now).map(|(it, _)| *it).collect();
        paused.retain(|_, due| *due > now);
        kafka.resume(&due);
        paused.values().map(|due| *due - now).fold(POLL_TIMEOUT, Duration::min)
    }

    /// Makes one attempt on each record in turn, until one must be tried again. `process` does the work of an attempt that
    /// succeeds, and `producer` sends the copies. Returns `None` if `process` returns false, and not at all
    /// if the process crashes.
    pub async fn work(
        &self,
        (kafka, producer): (&Consumer, Option<&Producer>),
        records: &[PolledRecord],
        mut process: impl AsyncFnMut(&PolledRecord) -> bool,
    ) -> Option<Progress> {
        let (mut progress, mut waiting) = (Progress::default(), Vec::new());
        for (index, record) in records.iter().enumerate() {
            let id = self.handler.is_active().then(|| RecordId::of(record.producer, record.sequence));
            if waiting.contains(&record.partition) {
                continue;
            }
            if id.is_some_and(|id| self.pause_unless_due(kafka, record, id)) {
                waiting.push(record.partition);
                continue;
            }
            if !id.is_some_and(|id| self.handler.fails(id)) {
                process(record).await.then_some(())?;
            } else if let Some(backoff) = self.fail(producer, record).await {
                progress.backoff = backoff;
                rewind(kafka, records[index..].iter().filter(|it| !waiting.contains(&it.partition)));
                break;
            }
            progress.done.extend([record.next()]);
        }
        Some(progress)
    }

    /// Returns whether the record is not due yet.
    fn pause_unless_due(&self, kafka: &Consumer, record: &PolledRecord, id: RecordId) -> bool {
        let delay = self.handler.remaining_delay(record.partition.topic, id);
        if !delay.is_zero() {
            kafka.seek(record.cause, record.partition, record.offset);
            kafka.pause(&[record.partition]);
            self.paused.borrow_mut().insert(record.partition, self.host.now() + delay);
        }
        !delay.is_zero()
    }

    /// Makes an attempt that fails. Returns the back-off before the next one, unless the record is given up.
    async fn fail(&self, producer: Option<&Producer>, record: &PolledRecord) -> Option<Duration> {
        self.state.simulate_processing(self.host, self.processing_time).await;
        let PolledRecord { partition, offset, sequence, producer: origin, .. } = *record;
        let earlier = self.failed.borrow_mut().remove(&partition).filter(|(failed, _)| *failed == offset);
        let attempt = earlier.map_or(1, |(_, attempts)| attempts.saturating_add(1));
        let failed = EventKind::ProcessingFailed { partition, offset, sequence, producer: origin, attempt };
        let mut cause = self.host.emit(record.cause, failed);
        let reaction = self.handler.reaction(attempt, self.handler.stage(partition.topic));
        if let Reaction::RetryAfter(backoff) = reaction {
            self.failed.borrow_mut().insert(partition, (offset, attempt));
            return Some(backoff);
        }
        let Some((action, to)) = reaction.abandonment() else { return self.crash(cause).await };
        if let Some(topic) = to {
            let producer = producer.expect("a service that makes copies has a producer");
            cause = match self.copy(producer, record, topic, cause).await {
                Some(acknowledged) => acknowledged,
                // As in Spring, the attempts start again if the copy fails.
                None if producer.fatal_error().is_none() => return Some(COPY_BACKOFF),
                None => return self.crash(cause).await,
            };
        }
        let to = to.unwrap_or(Name::new(""));
        self.host.emit(cause, EventKind::RecordAbandoned { partition, offset, sequence, producer: origin, action, to });
        None
    }

    /// Sends a copy with the record's key, value and headers. Returns its acknowledgement, if it gets one.
    async fn copy(&self, producer: &Producer, record: &PolledRecord, topic: Name, cause: EventId) -> Option<EventId> {
        let number = self.state.take_number(self.host);
        self.handler.on_copied(RecordId::of(record.producer, record.sequence), number);
        let mut copy = Record::new(topic, number).cause(cause);
        (copy.key, copy.value) = (record.key.clone(), record.value.clone());
        let headers = record.headers.iter().map(|(name, value)| (name.to_string(), value.clone()));
        copy.headers = headers.collect();
        if copy.headers.iter().all(|(name, _)| name != ORIGINAL_HEADER) {
            copy.headers
                .push((ORIGINAL_HEADER.into(), Some(format!("{}:{}", record.producer, record.sequence).into())));
        }
        let delivery = producer.send_reported(copy).await.ok()?.await.ok()?;
        matches!(delivery.outcome, Outcome::Acked { .. }).then_some(delivery.cause)
    }

    /// Ends the process at a failure. It neither commits nor leaves its group.
    async fn crash<T>(&self, failure: EventId) -> T {
        self.state.report_failure(self.host);
        self.host.exit(failure);
        std::future::pending().await
    }
}

//! The built-in consume-transform-produce service. It writes one record per input record, at least once or, with
//! transactions, exactly once (KIP-447).

use std::pin::pin;
use std::time::Duration;

use client::{Consumer, Outcome, Polled, PolledRecord, Producer, Record, TransactionError};
use harness::context::RunState;
use host::Host;
use plan::{Output, Plan};
use trace::{EventId, Name};

use super::attempts::Attempts;
use super::consumer::{self, CLOSE_TIMEOUT, ExitReason, rewind};
use super::producer::new_producer;
use super::transactional::TRANSACTION_CALL_TIMEOUT;
use super::{SharedState, bootstrap_of, transactional};

/// The result of processing the records of one poll.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PollResult {
    /// The next poll follows this pause.
    Done(Duration),
    /// The records must be processed again.
    Retry,
    /// The process must exit.
    Fatal,
}

struct Processor<'a> {
    host: &'a Host,
    service: &'a plan::Consumer,
    output: &'a Output,
    state: &'a RunState,
    consumer: Consumer,
    producer: Producer,
    attempts: Attempts<'a>,
}

/// Polls, processes each record, writes the output and commits the offsets. On `stop`, finishes the polled records
/// first.
pub async fn process(
    host: Host,
    plan: &Plan,
    (service, output): (&plan::Consumer, &Output),
    state: SharedState,
    stop: impl Future<Output = EventId>,
) {
    state.wait_for_topic(&host, plan, &output.to).await;
    let consumer =
        Consumer::new(host.clone(), bootstrap_of(plan, &service.config), consumer::config(&host, plan, service));
    let id = output.exactly_once.then(|| host.name());
    let producer = new_producer(&host, plan, &service.name, &output.config, id);
    let attempts = Attempts::new(&host, plan, service, &state);
    let processor = Processor { host: &host, service, output, state: &state, consumer, producer, attempts };
    let exit_reason = processor.run(stop).await;
    processor.consumer.close(CLOSE_TIMEOUT).await;
    if exit_reason == ExitReason::Failed {
        state.report_failure(&host);
    }
}

impl Processor<'_> {
    async fn run(&self, stop: impl Future<Output = EventId>) -> ExitReason {
        let mut stop = pin!(stop);
        if self.output.exactly_once && transactional::init_transactions(&self.producer).await.is_err() {
            return ExitReason::Failed;
        }
        consumer::subscribe(&self.consumer, self.service);
        loop {
            let polled = tokio::select! {
                biased;
                _ = &mut stop => return ExitReason::ShutdownRequested,
                polled = self.consumer.poll_group(self.attempts.prepare_poll(&self.consumer)) => polled,
            };
            let records = match polled {
                Ok(Polled::Records(records)) if !records.is_empty() => records,
                Ok(_) => continue,
                Err(error) if consumer::is_retried(self.service, error) => continue,
                Err(error) => return consumer::report_group_error(self.host, error),
            };
            let result = if self.output.exactly_once {
                self.process_in_transaction(&records).await
            } else {
                self.process_at_least_once(&records).await
            };
            match result {
                PollResult::Done(backoff) => {
                    if !backoff.is_zero() && self.host.timeout(backoff, &mut stop).await.is_ok() {
                        return ExitReason::ShutdownRequested;
                    }
                }
                PollResult::Retry if !self.output.exactly_once && self.producer.fatal_error().is_some() => {
                    return ExitReason::Failed;
                }
                PollResult::Retry => rewind(&self.consumer, &records),
                PollResult::Fatal => return ExitReason::Failed,
            }
        }
    }

    /// Processes a record and returns the output record.
    async fn transform(&self, record: &PolledRecord) -> Record {
        self.state.simulate_processing(self.host, Duration::from(self.service.process)).await;
        let processed_event = self.consumer.processed(record);
        let output_record =
            Record::new(Name::new(&self.output.to), self.state.take_number(self.host)).cause(processed_event);
        Record { key: record.key.clone(), value: record.value.clone(), ..output_record }
    }

    /// At least once: commits after every output record is acknowledged.
    async fn process_at_least_once(&self, records: &[PolledRecord]) -> PollResult {
        let mut reports = Vec::new();
        let send = async |record: &PolledRecord| {
            let output_record = self.transform(record).await;
            self.producer.send_reported(output_record).await.map(|report| reports.push(report)).is_ok()
        };
        let progress = self.attempts.work((&self.consumer, Some(&self.producer)), records, send).await;
        let Some(progress) = progress else { return PollResult::Retry };
        self.producer.flush().await;
        for report in reports {
            if !report.await.is_ok_and(|delivery| matches!(delivery.outcome, Outcome::Acked { .. })) {
                return PollResult::Retry;
            }
        }
        let timeout = Duration::from(self.service.config.duration("default.api.timeout.ms"));
        if !progress.done.is_empty() {
            // If the commit fails, some member processes the records again after a restart.
            let _ = self.consumer.commit_sync(Some(progress.done), timeout).await;
        }
        PollResult::Done(progress.backoff)
    }

    /// Exactly once: the output records, the copies of failed records and the input offsets are committed atomically.
    async fn process_in_transaction(&self, records: &[PolledRecord]) -> PollResult {
        if self.producer.begin_transaction().is_err() {
            return PollResult::Fatal;
        }
        let backoff = match self.fill_transaction(records).await {
            Ok(backoff) => Some(backoff),
            Err(TransactionError::Over(_) | TransactionError::Closed) => return PollResult::Fatal,
            Err(_) => None,
        };
        match transactional::end_transaction(&self.producer, backoff.is_some()).await {
            Ok(true) => PollResult::Done(backoff.unwrap_or_default()),
            Ok(false) => PollResult::Retry,
            Err(transactional::FatalError) => PollResult::Fatal,
        }
    }

    /// Returns the pause before the next poll.
    async fn fill_transaction(&self, records: &[PolledRecord]) -> Result<Duration, TransactionError> {
        let send = async |record: &PolledRecord| self.producer.send(self.transform(record).await).await.is_ok();
        let progress = self.attempts.work((&self.consumer, Some(&self.producer)), records, send).await;
        let progress = progress.ok_or(TransactionError::Failed(Name::new("SEND_FAILED")))?;
        if !progress.done.is_empty() {
            let group = self.consumer.group_metadata().expect("the consumer has a group.id");
            self.producer.send_offsets(&progress.done, &group, TRANSACTION_CALL_TIMEOUT).await?;
        }
        Ok(progress.backoff)
    }
}

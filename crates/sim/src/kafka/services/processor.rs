//! The built-in consume-transform-produce service. It writes one record per input record, at least once or, with
//! transactions, exactly once (KIP-447).

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;

use client::{CommitOffset, Consumer, Outcome, Polled, PolledRecord, Producer, Record, TransactionError};
use host::Host;
use scenario::{Output, Plan};
use trace::{EventId, Name, Partition};

use super::consumer::{self, CLOSE_TIMEOUT, ExitReason, POLL_TIMEOUT, rewind};
use super::producer::new_producer;
use super::transactional::TRANSACTION_CALL_TIMEOUT;
use super::{SharedState, bootstrap, transactional};

/// The result of processing the records of one poll.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PollResult {
    Done,
    /// The records must be processed again.
    Retry,
    /// The process must exit.
    Fatal,
}

struct Processor<'a> {
    host: Host,
    service: &'a scenario::Consumer,
    output: &'a Output,
    state: SharedState,
    consumer: Consumer,
    producer: Producer,
}

/// Polls, processes each record, writes the output and commits the offsets. On `stop`, finishes the polled records
/// first.
pub async fn process(
    host: Host,
    plan: &Plan,
    (service, output): (&scenario::Consumer, &Output),
    state: SharedState,
    stop: impl Future<Output = EventId>,
) {
    while !state.has_topic(plan, &output.to) {
        host.sleep(Duration::from_millis(50)).await;
    }
    let consumer = Consumer::new(host.clone(), bootstrap(plan), consumer::config(&host, plan, service));
    let id = output.exactly_once.then(|| host.name());
    let producer = new_producer(&host, plan, &service.name, &output.config, id);
    let processor = Processor { host, service, output, state, consumer, producer };
    let exit_reason = processor.run(stop).await;
    let Processor { host, state, consumer, .. } = processor;
    consumer.close(CLOSE_TIMEOUT).await;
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
        let topics: Vec<Name> = self.service.topics.iter().map(|topic| Name::new(topic)).collect();
        self.consumer.subscribe(&topics).expect("the consumer has a group.id");
        loop {
            let polled = tokio::select! {
                biased;
                _ = &mut stop => return ExitReason::ShutdownRequested,
                polled = self.consumer.poll_group(POLL_TIMEOUT) => polled,
            };
            let records = match polled {
                Ok(Polled::Records(records)) if !records.is_empty() => records,
                Ok(_) => continue,
                Err(error) => return consumer::report_group_error(&self.host, error),
            };
            let result = if self.output.exactly_once {
                self.process_in_transaction(&records).await
            } else {
                self.process_at_least_once(&records).await
            };
            match result {
                PollResult::Done => {}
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
        self.state.simulate_processing(&self.host, Duration::from_nanos(self.service.process.nanos())).await;
        let processed_event = self.consumer.processed(record);
        let output_record =
            Record::new(Name::new(&self.output.to), self.state.take_number(&self.host)).cause(processed_event);
        Record { key: record.key.clone(), value: record.value.clone(), ..output_record }
    }

    /// At least once: commits after every output record is acknowledged.
    async fn process_at_least_once(&self, records: &[PolledRecord]) -> PollResult {
        let mut reports = Vec::new();
        for record in records {
            let output_record = self.transform(record).await;
            match self.producer.send_reported(output_record).await {
                Ok(report) => reports.push(report),
                Err(_) => return PollResult::Retry,
            }
        }
        self.producer.flush().await;
        for report in reports {
            if !report.await.is_ok_and(|delivery| matches!(delivery.outcome, Outcome::Acked { .. })) {
                return PollResult::Retry;
            }
        }
        let timeout = Duration::from_nanos(self.service.config.duration("default.api.timeout.ms").nanos());
        // If the commit fails, some member processes the records again after a restart.
        let _ = self.consumer.commit_sync(Some(offsets_to_commit(records)), timeout).await;
        PollResult::Done
    }

    /// Exactly once: the output records and the input offsets are committed atomically.
    async fn process_in_transaction(&self, records: &[PolledRecord]) -> PollResult {
        if self.producer.begin_transaction().is_err() {
            return PollResult::Fatal;
        }
        let commit = match self.fill_transaction(records).await {
            Ok(()) => true,
            Err(TransactionError::Over(_) | TransactionError::Closed) => return PollResult::Fatal,
            Err(_) => false,
        };
        match transactional::end_transaction(&self.producer, commit).await {
            Ok(true) => PollResult::Done,
            Ok(false) => PollResult::Retry,
            Err(transactional::FatalError) => PollResult::Fatal,
        }
    }

    async fn fill_transaction(&self, records: &[PolledRecord]) -> Result<(), TransactionError> {
        for record in records {
            let output_record = self.transform(record).await;
            if self.producer.send(output_record).await.is_err() {
                return Err(TransactionError::Failed(Name::new("SEND_FAILED")));
            }
        }
        let group = self.consumer.group_metadata().expect("the consumer has a group.id");
        self.producer.send_offsets(&offsets_to_commit(records), &group, TRANSACTION_CALL_TIMEOUT).await
    }
}

/// The offsets to commit after these records are processed.
fn offsets_to_commit(records: &[PolledRecord]) -> BTreeMap<Partition, CommitOffset> {
    records.iter().map(PolledRecord::next).collect()
}

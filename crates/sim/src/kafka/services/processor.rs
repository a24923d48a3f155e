//! A service that reads, makes one record of each that it read, and writes that: at least once, or exactly once in transactions (KIP-447).

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;

use client::{CommitOffset, Consumer, Outcome, Polled, PolledRecord, Producer, Record, TransactionError};
use host::Host;
use scenario::{Output, Plan};
use trace::{EventId, Name, Partition};

use super::consumer::{self, Ending, GOODBYE, POLL, go_back};
use super::producer::kafka;
use super::transactional::PATIENCE;
use super::{SharedLedger, bootstrap, transactional};

/// What came of the records of one poll.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Work {
    Done,
    /// It counts for nothing: it is to be done again.
    Undone,
    /// The process can only end.
    Over,
}

struct Processor<'a> {
    host: Host,
    service: &'a scenario::Consumer,
    output: &'a Output,
    ledger: SharedLedger,
    consumer: Consumer,
    producer: Producer,
}

/// Polls, works for every record, writes what it made of it, and commits how far it has come. Asked to `stop`, it finishes what it has polled.
pub async fn process(
    host: Host,
    plan: &Plan,
    (service, output): (&scenario::Consumer, &Output),
    ledger: SharedLedger,
    stop: impl Future<Output = EventId>,
) {
    while !ledger.has_topic(plan, &output.to) {
        host.sleep(Duration::from_millis(50)).await;
    }
    let consumer = Consumer::new(host.clone(), bootstrap(plan), consumer::config(&host, plan, service));
    let id = output.exactly_once.then(|| host.name());
    let producer = kafka(&host, plan, &service.name, &output.config, id);
    let processor = Processor { host, service, output, ledger, consumer, producer };
    let ending = processor.run(stop).await;
    let Processor { host, ledger, consumer, .. } = processor;
    consumer.close(GOODBYE).await;
    if ending == Ending::GaveUp {
        ledger.give_up(&host);
    }
}

impl Processor<'_> {
    async fn run(&self, stop: impl Future<Output = EventId>) -> Ending {
        let mut stop = pin!(stop);
        if self.output.exactly_once && transactional::begin(&self.producer).await.is_err() {
            return Ending::GaveUp;
        }
        let topics: Vec<Name> = self.service.topics.iter().map(|topic| Name::new(topic)).collect();
        self.consumer.subscribe(&topics).expect("it has a group");
        loop {
            let polled = tokio::select! {
                biased;
                _ = &mut stop => return Ending::Asked,
                polled = self.consumer.poll_group(POLL) => polled,
            };
            let records = match polled {
                Ok(Polled::Records(records)) if !records.is_empty() => records,
                Ok(_) => continue,
                Err(error) => return consumer::give_up(&self.host, error),
            };
            let work = if self.output.exactly_once {
                self.work_in_transaction(&records).await
            } else {
                self.work(&records).await
            };
            match work {
                Work::Done => {}
                Work::Undone => go_back(&self.consumer, &records),
                Work::Over => return Ending::GaveUp,
            }
        }
    }

    /// Works for a record; what comes of it is to be written.
    async fn make(&self, record: &PolledRecord) -> Record {
        self.ledger.work(&self.host, Duration::from_nanos(self.service.process.nanos())).await;
        let done = self.consumer.processed(record);
        let made = Record::new(Name::new(&self.output.to), self.ledger.take_number(&self.host)).cause(done);
        Record { key: record.key.clone(), value: record.value.clone(), ..made }
    }

    /// At least once: commits when everything is written.
    async fn work(&self, records: &[PolledRecord]) -> Work {
        let mut reports = Vec::new();
        for record in records {
            let made = self.make(record).await;
            match self.producer.send_reported(made).await {
                Ok(report) => reports.push(report),
                Err(_) => return Work::Undone,
            }
        }
        self.producer.flush().await;
        for report in reports {
            if !report.await.is_ok_and(|delivery| matches!(delivery.outcome, Outcome::Acked { .. })) {
                return Work::Undone;
            }
        }
        let timeout = Duration::from_nanos(self.service.config.duration("default.api.timeout.ms").nanos());
        // What is not committed is done again after a restart, here or elsewhere.
        let _ = self.consumer.commit_sync(Some(next(records)), timeout).await;
        Work::Done
    }

    /// Exactly once: what is written and how far was read count together.
    async fn work_in_transaction(&self, records: &[PolledRecord]) -> Work {
        if self.producer.begin_transaction().is_err() {
            return Work::Over;
        }
        let commit = match self.fill_transaction(records).await {
            Ok(()) => true,
            Err(TransactionError::Over(_) | TransactionError::Closed) => return Work::Over,
            Err(_) => false,
        };
        match transactional::end(&self.producer, commit).await {
            Ok(true) => Work::Done,
            Ok(false) => Work::Undone,
            Err(transactional::Over) => Work::Over,
        }
    }

    async fn fill_transaction(&self, records: &[PolledRecord]) -> Result<(), TransactionError> {
        for record in records {
            let made = self.make(record).await;
            if self.producer.send(made).await.is_err() {
                return Err(TransactionError::Failed(Name::new("SEND_FAILED")));
            }
        }
        let group = self.consumer.group_metadata().expect("it has a group");
        self.producer.send_offsets(&next(records), &group, PATIENCE).await
    }
}

/// What to commit when these records are done with.
fn next(records: &[PolledRecord]) -> BTreeMap<Partition, CommitOffset> {
    records.iter().map(PolledRecord::next).collect()
}

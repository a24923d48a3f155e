//! Runs a test's own code in place of the case's consumer, and gives it clients.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use client::{
    AcknowledgeError, AcknowledgeType, Producer, ProducerConfig, Record, ShareConfig, ShareConsumer, ShareRecord,
};
use harness::services::user::UserServices;
use host::{Address, Host, Time};
use sim::{Outcome, RunRequest};
use trace::{Mode, Name};

pub const EXPLICIT: (&str, &str) = ("share.acknowledgement.mode", "explicit");
pub const TIMEOUT: Duration = Duration::from_secs(30);

/// Runs `script` on each node of the consumer, and asserts that it ends on all. The case's producer sends nothing.
pub fn run(set: &[&str], script: impl AsyncFn(Clients) + Copy + Send + Sync + 'static) -> Outcome {
    let plan = crate::kafka::experiments::plan(super::CASE, set, 1);
    let finished = Arc::new(AtomicUsize::new(0));
    let (mut services, counter) = (UserServices::default(), finished.clone());
    services.services.insert("p".into(), Arc::new(|_| Box::pin(std::future::pending())));
    let entry_point: harness::services::user::ServiceFn = Arc::new(move |host| {
        let counter = counter.clone();
        Box::pin(async move {
            script(Clients { producer: producer(&host, &[]), host, sequence: Cell::new(0) }).await;
            counter.fetch_add(1, Ordering::Relaxed);
            std::future::pending().await
        })
    });
    services.services.insert("m".into(), entry_point);
    let request = RunRequest { trace: Mode::Full, user_services: services, ..RunRequest::default() };
    let outcome = sim::run(&plan, request).unwrap_or_else(|error| panic!("{error}"));
    assert_eq!(finished.load(Ordering::Relaxed), plan.consumers[0].count as usize, "{}", outcome.record.reason);
    outcome
}

fn settings(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

fn bootstrap() -> Vec<Address> {
    (1..=3).map(|id| Address::new(&format!("broker-{id}"), 9092)).collect()
}

pub fn producer(host: &Host, pairs: &[(&str, &str)]) -> Producer {
    let settings = settings(&[pairs, &[("linger.ms", "1000")]].concat());
    Producer::new(host.clone(), bootstrap(), ProducerConfig::from_settings(&settings).unwrap())
}

pub struct Clients {
    pub host: Host,
    producer: Producer,
    sequence: Cell<u64>,
}

impl Clients {
    /// A subscribed consumer of the group, which has not polled yet.
    pub fn consumer(&self, pairs: &[(&str, &str)]) -> ShareConsumer {
        let config = ShareConfig::from_settings(&settings(&[pairs, &[("group.id", "mail")]].concat())).unwrap();
        let consumer = ShareConsumer::new(self.host.clone(), bootstrap(), config);
        consumer.subscribe(&[Name::new("t")]);
        consumer
    }

    /// Writes one batch of `count` records.
    pub async fn write(&self, count: u64) {
        self.write_with(&self.producer, count).await;
    }

    pub async fn write_with(&self, producer: &Producer, count: u64) {
        for _ in 0..count {
            let sequence = self.sequence.replace(self.sequence.get() + 1);
            producer.send(Record::new("t", sequence).value("value")).await.unwrap();
        }
        producer.flush().await;
    }

    pub async fn sleep(&self, seconds: u64) {
        self.host.sleep(Duration::from_secs(seconds)).await;
    }

    pub fn seconds_since(&self, start: Time) -> f64 {
        self.host.now().since(start).as_secs_f64()
    }
}

pub async fn poll(consumer: &ShareConsumer, seconds: u64) -> Vec<ShareRecord> {
    consumer.poll(Duration::from_secs(seconds)).await.unwrap()
}

/// Commits, and returns the error of the only partition.
pub async fn commit(consumer: &ShareConsumer) -> Option<&'static str> {
    let results = consumer.commit_sync(TIMEOUT).await;
    results.into_values().next().expect("nothing was acknowledged").err().map(AcknowledgeError::name)
}

/// Polls until nothing has come for 10 s, and describes each poll. `decide` acknowledges explicitly, unless it returns `None`.
pub async fn drain(consumer: &ShareConsumer, decide: impl Fn(&ShareRecord) -> Option<AcknowledgeType>) -> Vec<String> {
    let mut polls = Vec::new();
    loop {
        let records = poll(consumer, 10).await;
        if records.is_empty() {
            return polls;
        }
        for (record, decision) in records.iter().filter_map(|record| Some((record, decide(record)?))) {
            consumer.acknowledge(record, decision).unwrap();
        }
        polls.push(describe(&records));
    }
}

/// Lists offsets with their delivery counts, as in `3 x2, 20..29 x1`.
pub fn describe(records: &[ShareRecord]) -> String {
    let runs = records.chunk_by(|a, b| a.offset + 1 == b.offset && a.delivery_count == b.delivery_count);
    let describe_run = |run: &[ShareRecord]| match run {
        [first, .., last] => format!("{}..{} x{}", first.offset, last.offset, first.delivery_count),
        _ => format!("{} x{}", run[0].offset, run[0].delivery_count),
    };
    runs.map(describe_run).collect::<Vec<_>>().join(", ")
}

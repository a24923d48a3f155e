//! The built-in consumer service. Without a group it reads every partition. In a group it shares the partitions with
//! the other members and commits its offsets.

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;

use broker::Flaw;
use client::{Consumer, ConsumerConfig, ConsumerFlaws, GroupError, Polled, PolledRecord, Producer, Receipt};
use harness::context::RunState;
use harness::services::failing;
use host::Host;
use plan::{Commit, CommitOffset, Config, Plan, Scope};
use trace::{EventId, EventKind, Partition};

use super::attempts::{Attempts, Progress};
use super::producer::new_producer;
use super::{NODE_PLACEHOLDER, SharedState, bootstrap_of, client_settings, direct};

pub(super) const POLL_TIMEOUT: Duration = Duration::from_millis(500);
/// The time that a closing member waits for its coordinator.
pub const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Polls, processes each record and reports it as processed. On `stop`, a group member finishes the polled records,
/// commits and leaves.
pub async fn consume(
    host: Host,
    plan: &Plan,
    consumer: &plan::Consumer,
    state: SharedState,
    stop: impl Future<Output = EventId>,
) {
    state.wait_for_setup(&host).await;
    direct::serve_if_called(&host, plan, consumer, &state);
    let attempts = Attempts::new(&host, plan, consumer, &state);
    let kafka = Consumer::new(host.clone(), bootstrap_of(plan, &consumer.config), config(&host, plan, consumer));
    let (kafka, producer) = match attempts.handler.makes_copies() {
        true => (kafka, Some(new_producer(&host, plan, &consumer.name, &copier_config(), None))),
        false => (kafka.without_values(), None),
    };
    let service = Service { host: &host, consumer, state: &state, kafka, producer, attempts };
    match &consumer.group {
        None => service.consume_standalone().await,
        Some(_) => {
            let exit_reason = service.consume_in_group(stop).await;
            service.kafka.close(CLOSE_TIMEOUT).await;
            if exit_reason == ExitReason::Failed {
                state.report_failure(&host);
            }
        }
    }
}

/// The settings of the producer with which a consumer copies failed records: the defaults.
pub fn copier_config() -> Config {
    Config::new(Scope::Producer)
}

/// Subscribes a member to the service's topics and its retry topics.
pub(super) fn subscribe(kafka: &Consumer, consumer: &plan::Consumer) {
    let subscribed = match (&consumer.regex, &consumer.pattern) {
        (Some(regex), _) => kafka.subscribe_regex(regex),
        (None, Some(pattern)) => kafka.subscribe_pattern(pattern),
        (None, None) => kafka.subscribe(&failing::sources(consumer)),
    };
    subscribed.expect("the consumer has a group.id, and a protocol that supports its subscription");
}

pub(super) fn config(host: &Host, plan: &Plan, consumer: &plan::Consumer) -> ConsumerConfig {
    let mut settings = client_settings(&consumer.config);
    if let Some(group) = &consumer.group {
        settings.insert("group.id".into(), group.clone());
        settings.insert("enable.auto.commit".into(), (consumer.commit == Commit::Auto).to_string());
    }
    if let Some(instance) = settings.get_mut("group.instance.id") {
        *instance = instance.replace(NODE_PLACEHOLDER, host.name().as_str());
    }
    let mut config = ConsumerConfig::from_settings(&settings).unwrap_or_else(|error| {
        panic!("invalid consumer settings for {} in a validated scenario: {error}", consumer.name)
    });
    let flaws = super::flaws(plan);
    config.flaws = ConsumerFlaws {
        sticky_double_ownership: flaws.is_on(Flaw::StickyDoubleOwnership),
        fetch_during_revocation_commit: flaws.is_on(Flaw::FetchDuringRevocationCommit),
        store_offset_after_revoke: flaws.is_on(Flaw::StoreOffsetAfterRevoke),
        reset_on_transient_error: flaws.is_on(Flaw::ResetOnTransientError),
        topic_recreated_same_name: flaws.is_on(Flaw::TopicRecreatedSameName),
        aborted_list_misfilter: flaws.is_on(Flaw::AbortedListMisfilter),
    };
    config
}

/// The reason why a group member stopped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ExitReason {
    ShutdownRequested,
    Failed,
}

/// Whether the client joins again by itself after this error of a poll.
pub(super) fn is_retried(consumer: &plan::Consumer, error: GroupError) -> bool {
    let is_librdkafka = consumer.config.library() == plan::ClientLibrary::Librdkafka;
    is_librdkafka && !consumer.uses_consumer_protocol() && matches!(error, GroupError::Refused(_))
}

/// Records the fatal error of a group member.
pub(super) fn report_group_error(host: &Host, error: GroupError) -> ExitReason {
    host.emit(EventId::ROOT, EventKind::ClientFailed { error: error.name() });
    ExitReason::Failed
}

struct Service<'a> {
    host: &'a Host,
    consumer: &'a plan::Consumer,
    state: &'a RunState,
    kafka: Consumer,
    /// Sends the copies of failed records.
    producer: Option<Producer>,
    attempts: Attempts<'a>,
}

impl Service<'_> {
    async fn consume_standalone(&self) {
        self.kafka.assign(&failing::sources(self.consumer));
        while !self.attempts.handler.is_active() {
            self.process_receipts(self.kafka.poll_receipts(POLL_TIMEOUT).await).await;
        }
        loop {
            let records = self.kafka.poll(self.attempts.prepare_poll(&self.kafka)).await;
            let backoff = self.attempt(&records).await.backoff;
            if !backoff.is_zero() {
                self.host.sleep(backoff).await;
            }
        }
    }

    /// Runs until `stop` or a fatal group error, such as being fenced.
    async fn consume_in_group(&self, stop: impl Future<Output = EventId>) -> ExitReason {
        subscribe(&self.kafka, self.consumer);
        let commits_last_record = self.consumer.commit_offset == CommitOffset::LastRecord;
        let mut stop = pin!(stop);
        loop {
            let polled = tokio::select! {
                biased;
                _ = &mut stop => return ExitReason::ShutdownRequested,
                polled = self.kafka.poll_group(self.attempts.prepare_poll(&self.kafka)) => polled,
            };
            let records = match polled {
                Ok(Polled::Records(records)) => records,
                Ok(_) => continue,
                Err(error) if is_retried(self.consumer, error) => continue,
                Err(error) => return report_group_error(self.host, error),
            };
            let polled_offsets = || commits_last_record.then(|| records.iter().map(PolledRecord::next).collect());
            if self.consumer.commit == Commit::BeforeProcessing && !self.commit(polled_offsets()).await {
                // At most once: if the commit may have failed, read the records again instead of processing them.
                rewind(&self.kafka, &records);
                continue;
            }
            let (offsets, backoff) = if self.attempts.handler.is_active() {
                let progress = self.attempt(&records).await;
                (commits_last_record.then_some(progress.done), progress.backoff)
            } else {
                self.process_receipts(records.iter().map(PolledRecord::receipt)).await;
                (polled_offsets(), Duration::ZERO)
            };
            if self.consumer.commit == Commit::AfterProcessing {
                self.commit(offsets).await;
            }
            if !backoff.is_zero() && self.host.timeout(backoff, &mut stop).await.is_ok() {
                return ExitReason::ShutdownRequested;
            }
        }
    }

    /// Processes records of which some may fail. Does not return if the process crashes.
    async fn attempt(&self, records: &[PolledRecord]) -> Progress {
        let process = async |record: &PolledRecord| {
            self.process_receipts([record.receipt()]).await;
            true
        };
        let progress = self.attempts.work((&self.kafka, self.producer.as_ref()), records, process).await;
        progress.expect("processing is never refused")
    }

    async fn process_receipts(&self, records: impl IntoIterator<Item = Receipt>) {
        let configured = Duration::from(self.consumer.process);
        for record in records {
            if !self.state.time_per_record(self.host, configured).is_zero() {
                self.state.simulate_processing(self.host, configured).await;
            }
            self.kafka.processed_by_receipt(&record);
        }
    }

    /// Commits these offsets, or else the positions, and returns whether that certainly succeeded. Otherwise the records may
    /// be redelivered to any member.
    async fn commit(&self, offsets: Option<BTreeMap<Partition, client::CommitOffset>>) -> bool {
        let timeout = Duration::from(self.consumer.config.duration("default.api.timeout.ms"));
        offsets.as_ref().is_some_and(BTreeMap::is_empty) || self.kafka.commit_sync(offsets, timeout).await.is_ok()
    }
}

/// Seeks back so that the next polls return these records again.
pub(super) fn rewind<'a>(
    kafka: &Consumer,
    records: impl IntoIterator<Item = &'a PolledRecord, IntoIter: DoubleEndedIterator>,
) {
    let first: BTreeMap<Partition, &PolledRecord> = records.into_iter().rev().map(|it| (it.partition, it)).collect();
    first.into_values().for_each(|record| kafka.seek(record.cause, record.partition, record.offset));
}

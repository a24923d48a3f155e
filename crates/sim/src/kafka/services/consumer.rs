//! The built-in consumer service. Without a group it reads every partition. In a group it shares the partitions with
//! the other members and commits its offsets.

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;

use broker::Flaw;
use client::{Consumer, ConsumerConfig, ConsumerFlaws, GroupError, Polled, PolledRecord, Receipt};
use host::Host;
use scenario::{Commit, Plan};
use trace::{EventId, EventKind, Name, Partition};

use super::{NODE_PLACEHOLDER, SharedState, bootstrap, client_settings, direct};

pub(super) const POLL_TIMEOUT: Duration = Duration::from_millis(500);
/// The time that a closing member waits for its coordinator.
pub const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Polls, processes each record and reports it as processed. On `stop`, a group member finishes the polled records,
/// commits and leaves.
pub async fn consume(
    host: Host,
    plan: &Plan,
    consumer: &scenario::Consumer,
    state: SharedState,
    stop: impl Future<Output = EventId>,
) {
    while state.topics_ready.get().is_none() {
        host.sleep(Duration::from_millis(50)).await;
    }
    if direct::is_called(plan, consumer) {
        let processing_time = Duration::from_nanos(consumer.process.nanos());
        host.spawn("calls", direct::serve(host.clone(), consumer.name.clone(), processing_time, state.clone()));
    }
    let kafka = Consumer::new(host.clone(), bootstrap(plan), config(&host, plan, consumer)).without_values();
    let service = Service { host, plan: consumer, state, kafka };
    match &consumer.group {
        None => service.consume_standalone().await,
        Some(_) => {
            let exit_reason = service.consume_in_group(stop).await;
            service.kafka.close(CLOSE_TIMEOUT).await;
            if exit_reason == ExitReason::Failed {
                service.state.report_failure(&service.host);
            }
        }
    }
}

pub(super) fn config(host: &Host, plan: &Plan, consumer: &scenario::Consumer) -> ConsumerConfig {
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
        sticky_double_ownership: flaws.has(Flaw::StickyDoubleOwnership),
        fetch_during_revocation_commit: flaws.has(Flaw::FetchDuringRevocationCommit),
        store_offset_after_revoke: flaws.has(Flaw::StoreOffsetAfterRevoke),
        reset_on_transient_error: flaws.has(Flaw::ResetOnTransientError),
        topic_recreated_same_name: flaws.has(Flaw::TopicRecreatedSameName),
        aborted_list_misfilter: flaws.has(Flaw::AbortedListMisfilter),
    };
    config
}

/// The reason why a group member stopped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ExitReason {
    ShutdownRequested,
    Failed,
}

/// Records the fatal error of a group member.
pub(super) fn report_group_error(host: &Host, error: GroupError) -> ExitReason {
    host.emit(EventId::ROOT, EventKind::ClientFailed { error: error.name() });
    ExitReason::Failed
}

struct Service<'a> {
    host: Host,
    plan: &'a scenario::Consumer,
    state: SharedState,
    kafka: Consumer,
}

impl Service<'_> {
    async fn consume_standalone(&self) {
        let topics: Vec<Name> = self.plan.topics.iter().map(|topic| Name::new(topic)).collect();
        self.kafka.assign(&topics);
        loop {
            self.process_records(self.kafka.poll_receipts(POLL_TIMEOUT).await).await;
        }
    }

    /// Runs until `stop` or a fatal group error, such as being fenced.
    async fn consume_in_group(&self, stop: impl Future<Output = EventId>) -> ExitReason {
        let topics: Vec<Name> = self.plan.topics.iter().map(|topic| Name::new(topic)).collect();
        let subscribed = match &self.plan.pattern {
            Some(pattern) => self.kafka.subscribe_pattern(pattern),
            None => self.kafka.subscribe(&topics),
        };
        subscribed.expect("the consumer has a group.id");
        let mut stop = pin!(stop);
        loop {
            let polled = tokio::select! {
                biased;
                _ = &mut stop => return ExitReason::ShutdownRequested,
                polled = self.kafka.poll_group(POLL_TIMEOUT) => polled,
            };
            let records = match polled {
                Ok(Polled::Records(records)) => records,
                Ok(_) => continue,
                Err(error) => return report_group_error(&self.host, error),
            };
            if self.plan.commit == Commit::BeforeProcessing && !self.commit().await {
                // At most once: if the commit may have failed, read the records again instead of processing them.
                rewind(&self.kafka, &records);
                continue;
            }
            self.process_records(records.iter().map(PolledRecord::receipt)).await;
            if self.plan.commit == Commit::AfterProcessing {
                self.commit().await;
            }
        }
    }

    async fn process_records(&self, records: impl IntoIterator<Item = Receipt>) {
        let configured = Duration::from_nanos(self.plan.process.nanos());
        for record in records {
            if !self.state.time_per_record(&self.host, configured).is_zero() {
                self.state.simulate_processing(&self.host, configured).await;
            }
            self.kafka.processed_by_receipt(&record);
        }
    }

    /// Commits the offsets of all polled records and returns whether that certainly succeeded. Otherwise they may be
    /// redelivered to any member.
    async fn commit(&self) -> bool {
        let timeout = Duration::from_nanos(self.plan.config.duration("default.api.timeout.ms").nanos());
        self.kafka.commit_sync(None, timeout).await.is_ok()
    }
}

/// Seeks back so that the next polls return these records again.
pub(super) fn rewind(kafka: &Consumer, records: &[PolledRecord]) {
    let first: BTreeMap<Partition, &PolledRecord> = records.iter().rev().map(|it| (it.partition, it)).collect();
    first.into_values().for_each(|record| kafka.seek(record.cause, record.partition, record.offset));
}

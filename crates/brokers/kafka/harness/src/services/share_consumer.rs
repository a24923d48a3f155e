//! The built-in member of a share group: processes each record that it acquires, and acknowledges it.

use std::collections::VecDeque;
use std::pin::pin;
use std::time::Duration;

use client::{AcknowledgeType, AcknowledgementMode, ShareConfig, ShareConsumer, ShareError, ShareRecord};
use harness::services::failing::{FailureHandler, Reaction, RecordId};
use host::{Host, Time};
use plan::{Commit, Plan};
use trace::{Abandonment, EventId, EventKind, Name};

use super::consumer::{CLOSE_TIMEOUT, ExitReason, POLL_TIMEOUT, report_group_error};
use super::{RunState, SharedState, bootstrap_of, client_settings, direct};

/// Polls and processes records. On `stop`, finishes the polled records and closes the consumer. A service that crashes on
/// a record closes it too, as try-with-resources does.
pub async fn consume_shared(
    host: Host,
    plan: &Plan,
    (consumer, group): (&plan::Consumer, &str),
    state: SharedState,
    stop: impl Future<Output = EventId>,
) {
    state.wait_for_setup(&host).await;
    direct::serve_if_called(&host, plan, consumer, &state);
    let mut settings = client_settings(&consumer.config);
    settings.insert("group.id".into(), group.to_owned());
    let config = ShareConfig::from_settings(&settings).unwrap_or_else(|error| {
        panic!("invalid share consumer settings for {} in a validated scenario: {error}", consumer.name)
    });
    let mut service = Service {
        kafka: ShareConsumer::new(host.clone(), bootstrap_of(plan, &consumer.config), config.clone()),
        failures: FailureHandler::new(&host, plan, consumer, &state.failing_records),
        renew_every: consumer.renew_every.map(|it| Duration::from_nanos(it.nanos())),
        records: VecDeque::new(),
        renew_at: None,
        plan: consumer,
        config,
        host,
        state: &state,
    };
    let exit_reason = service.run(stop).await;
    service.kafka.close(CLOSE_TIMEOUT).await;
    if exit_reason == ExitReason::Failed {
        service.state.report_failure(&service.host);
    }
}

struct Service<'a> {
    host: Host,
    plan: &'a plan::Consumer,
    state: &'a RunState,
    config: ShareConfig,
    kafka: ShareConsumer,
    failures: FailureHandler<'a>,
    renew_every: Option<Duration>,
    /// The polled records that are not finished. The service works on the first.
    records: VecDeque<ShareRecord>,
    /// The time at which the locks of `records` are renewed.
    renew_at: Option<Time>,
}

impl Service<'_> {
    async fn run(&mut self, stop: impl Future<Output = EventId>) -> ExitReason {
        self.kafka.subscribe(&self.plan.topics.iter().map(|topic| Name::new(topic)).collect::<Vec<_>>());
        let mut stop = pin!(stop);
        loop {
            let polled = tokio::select! {
                biased;
                _ = &mut stop => return ExitReason::ShutdownRequested,
                polled = self.kafka.poll(POLL_TIMEOUT) => polled,
            };
            match polled {
                Ok(records) => self.hold(records),
                Err(ShareError::Group(error)) => return report_group_error(&self.host, error),
                Err(error) => unreachable!("the service acknowledges every record: {error}"),
            }
            while let Some(record) = self.records.front().cloned() {
                if let Err(exit_reason) = self.process(&record).await {
                    return exit_reason;
                }
            }
            if self.plan.commit == Commit::AfterProcessing {
                self.kafka.commit_sync(self.config.api_timeout).await;
            }
        }
    }

    fn hold(&mut self, records: Vec<ShareRecord>) {
        self.records = records.into();
        self.renew_at = self.renew_every.map(|interval| self.host.now() + interval);
    }

    /// Processes the first record, with retries in place, until it is finished or its lock is lost.
    async fn process(&mut self, record: &ShareRecord) -> Result<(), ExitReason> {
        let ShareRecord { partition, offset, sequence, producer, .. } = *record;
        let (mut attempt, mut backoff) = (0, Duration::ZERO);
        let decision = loop {
            if !self.work(record, backoff).await {
                return Ok(());
            }
            let fails = self.failures.fails(RecordId::of(producer, sequence));
            let time = self.state.time_per_record(&self.host, Duration::from(self.plan.process));
            if !self.work(record, time).await {
                return Ok(());
            }
            let processed = self.kafka.processed(record, !fails);
            if !fails {
                break AcknowledgeType::Accept;
            }
            attempt += 1;
            match self.failures.reaction(attempt, 0) {
                Reaction::RetryAfter(time) => backoff = time,
                Reaction::Requeue => break AcknowledgeType::Release,
                Reaction::Reject => break AcknowledgeType::Reject,
                Reaction::Crash => return Err(ExitReason::Failed),
                Reaction::Skip => {
                    let (action, to) = (Abandonment::Skipped, Name::new(""));
                    self.host.emit(
                        processed,
                        EventKind::RecordAbandoned { partition, offset, sequence, producer, action, to },
                    );
                    break AcknowledgeType::Accept;
                }
                Reaction::Defer(_) | Reaction::DeadLetter(_) => unreachable!("a share consumer copies no records"),
            }
        };
        self.records.pop_front();
        // In implicit mode the next poll or commit accepts the record.
        if decision != AcknowledgeType::Accept || self.config.acknowledgement_mode == AcknowledgementMode::Explicit {
            self.acknowledge(record, decision);
        }
        Ok(())
    }

    /// Works on `record` for `time`, and renews the locks when that is due. Returns false if the record's lock was lost.
    async fn work(&mut self, record: &ShareRecord, time: Duration) -> bool {
        let end = self.host.now() + time;
        while let Some(renew_at) = self.renew_at.filter(|at| *at < end) {
            self.host.sleep_until(renew_at).await;
            self.renew().await;
            if self.records.front().is_none_or(|first| first != record) {
                return false;
            }
        }
        if end > self.host.now() {
            self.host.sleep_until(end).await;
        }
        true
    }

    /// Renews the locks of all unfinished records, and keeps those that the next poll returns again.
    async fn renew(&mut self) {
        self.records.iter().for_each(|record| self.acknowledge(record, AcknowledgeType::Renew));
        self.kafka.commit_sync(self.config.api_timeout).await;
        // The main loop's poll reports a fatal error.
        let mut renewed = self.kafka.poll(Duration::ZERO).await.unwrap_or_default();
        sorted::sort_by_key(&mut renewed, |record| self.records.iter().position(|held| held == record));
        self.hold(renewed);
    }

    fn acknowledge(&self, record: &ShareRecord, decision: AcknowledgeType) {
        self.kafka.acknowledge(record, decision).expect("the record is from the last poll, in explicit mode");
    }
}

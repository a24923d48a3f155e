//! Gives Odradek's consumer librdkafka's queue: records, errors and callbacks come one at a time. Waiting for the next
//! one is safe to cancel, since all progress is kept here or in the client.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::rc::Rc;
use std::task::Poll;
use std::time::Duration;

use ::client::{ConsumerConfig, GroupError, GroupProtocol, OffsetReset, Polled, PolledRecord};
use host::{Host, Notify, Time};
use trace::{Name, Partition};

use super::RebalanceProtocol;
use super::commits::{QueuedCommit, run_auto_commit};
use super::offset_store::OffsetStore;
use crate::simulated::client::bootstrap;
use crate::simulated::config::ClientConfig;
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode, consumer_error_code, group_error_code};
use crate::simulated::events::Events;
use crate::simulated::node;
use crate::simulated::settings::{self, Role, to_java_settings};
use crate::simulated::topic_partition_list::{Offset, TopicPartitionList};

/// The timeout of one poll of the underlying consumer, and the time between two reports of a refusal by the group.
const POLL_TIMEOUT: Duration = Duration::from_millis(500);

/// The consumer's main queue, or the queue of one partition.
pub type Queue = Option<Partition>;

/// The result of one call of [`ConsumerInner::next`].
pub enum ConsumerEvent {
    Record(PolledRecord),
    /// A partition has stopped with an error.
    Failed(Partition, RDKafkaErrorCode),
    /// A fetch has found a partition's end.
    EndReached(Partition),
    /// The client's [`Events`] have an error, a log line or statistics.
    ClientEvent,
    /// An automatic commit has completed.
    Committed(KafkaResult<()>, TopicPartitionList),
    /// The group has assigned these partitions.
    Assign(TopicPartitionList),
    /// These partitions are being revoked, or were lost.
    Revoke(TopicPartitionList),
}

/// The progress of closing a consumer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Lifecycle {
    Open,
    /// The callback for the last revocation has not finished.
    Revoking,
    /// The last commits or LeaveGroup are in flight.
    Leaving,
    Closed,
}

/// The settings that are applied here and not by the client.
pub struct Settings {
    pub auto_store: bool,
    pub auto_commit: bool,
    /// `enable.partition.eof`.
    reports_end: bool,
    pub offset_reset: OffsetReset,
    /// `session.timeout.ms`, for which librdkafka lets a commit wait for the coordinator.
    pub commit_timeout: Duration,
    /// The protocol of `partition.assignment.strategy`; `None` without a `group.id`.
    pub protocol: RebalanceProtocol,
    /// Whether `group.protocol` is `consumer`, with which every refusal of a heartbeat is a fatal error.
    has_consumer_protocol: bool,
}

impl Settings {
    fn new(config: &ClientConfig, client_config: &ConsumerConfig) -> Settings {
        let group = client_config.group.as_ref();
        let has_consumer_protocol = group.is_some_and(|group| group.protocol != GroupProtocol::Classic);
        Settings {
            auto_store: settings::is_enabled(config, "enable.auto.offset.store"),
            auto_commit: settings::is_enabled(config, "enable.auto.commit") && group.is_some(),
            reports_end: settings::is_enabled(config, "enable.partition.eof"),
            offset_reset: client_config.auto_offset_reset,
            commit_timeout: group.map_or(Duration::ZERO, |group| group.session_timeout),
            has_consumer_protocol,
            protocol: match group {
                None => RebalanceProtocol::None,
                Some(_) if has_consumer_protocol => RebalanceProtocol::Cooperative,
                Some(group) if group.strategies.iter().all(|it| it.is_cooperative()) => RebalanceProtocol::Cooperative,
                Some(_) => RebalanceProtocol::Eager,
            },
        }
    }
}

/// The state behind a `BaseConsumer`, shared with its background tasks.
pub struct ConsumerInner {
    pub host: Host,
    pub kafka: ::client::Consumer,
    pub settings: Settings,
    pub lifecycle: Cell<Lifecycle>,
    /// Whether the application has dropped the consumer, which a background task may still be closing.
    pub is_dropped: Cell<bool>,
    pub subscribed: RefCell<Vec<String>>,
    pub offsets: RefCell<OffsetStore>,
    pub paused: RefCell<BTreeSet<Partition>>,
    /// Whether the partitions that are being revoked were lost.
    pub is_lost: Cell<bool>,
    /// Commits that have not started, oldest first.
    pub commit_queue: RefCell<Vec<QueuedCommit>>,
    pub is_committing: Cell<bool>,
    /// The last record that each queue delivered. A record counts as processed when its queue is polled again.
    pub current_records: RefCell<BTreeMap<Queue, PolledRecord>>,
    client_events: Rc<Events>,
    events: RefCell<VecDeque<ConsumerEvent>>,
    event_pushed: Notify,
    /// Partitions whose current error was already reported.
    reported_errors: RefCell<BTreeSet<Partition>>,
    /// Entries of the subscription that were already reported to match no topic.
    reported_entries: RefCell<Vec<String>>,
    /// After an error of the group, the client is not polled before this time.
    next_poll: Cell<Time>,
}

impl ConsumerInner {
    /// Creates the consumer and spawns its periodic commits.
    ///
    /// # Errors
    /// If a setting is unknown or has an invalid value.
    pub fn new(config: &ClientConfig, client_events: Rc<Events>) -> KafkaResult<Rc<ConsumerInner>> {
        let client_config =
            ConsumerConfig::from_settings(&to_java_settings(&config.sorted_settings(), Role::Consumer)?);
        let client_config = client_config.map_err(|error| KafkaError::ClientCreation(error.to_string()))?;
        let client_config = ConsumerConfig { max_poll_records: 1, ..client_config };
        let host = node::host();
        let inner = Rc::new(ConsumerInner {
            host: host.clone(),
            settings: Settings::new(config, &client_config),
            kafka: ::client::Consumer::new(host.clone(), bootstrap(config)?, client_config),
            lifecycle: Cell::new(Lifecycle::Open),
            is_dropped: Cell::new(false),
            subscribed: RefCell::default(),
            offsets: RefCell::default(),
            paused: RefCell::default(),
            is_lost: Cell::new(false),
            commit_queue: RefCell::default(),
            is_committing: Cell::new(false),
            current_records: RefCell::default(),
            client_events,
            events: RefCell::default(),
            event_pushed: Notify::new(),
            reported_errors: RefCell::default(),
            reported_entries: RefCell::default(),
            next_poll: Cell::new(Time::ZERO),
        });
        let weak = Rc::downgrade(&inner);
        inner.client_events.attach(inner.kafka.monitor(), move |statistics| {
            if let Some(inner) = weak.upgrade() {
                inner.fill_statistics(statistics);
            }
        });
        let interval = Duration::from_millis(settings::value(config, "auto.commit.interval.ms").parse().unwrap_or(0));
        if inner.settings.auto_commit && !interval.is_zero() {
            host.spawn("rdkafka auto-commit", run_auto_commit(Rc::downgrade(&inner), host.clone(), interval));
        }
        Ok(inner)
    }

    pub fn has_group(&self) -> bool {
        self.settings.protocol != RebalanceProtocol::None
    }

    pub fn is_subscribed_to(&self, topic: Name) -> bool {
        self.subscribed.borrow().iter().any(|entry| entry == topic.as_str())
    }

    pub fn push_event(&self, event: ConsumerEvent) {
        self.events.borrow_mut().push_back(event);
        self.event_pushed.notify_waiters();
    }

    /// Records that the application polls `queue`.
    pub fn begin_poll(&self, queue: Queue) {
        let previous_record = self.current_records.borrow_mut().remove(&queue);
        if let Some(record) = previous_record {
            self.kafka.processed(&record);
        }
        self.kafka.restart_poll_interval();
    }

    /// Counts a record as processed before the next poll, because the application stores or commits its offset.
    pub fn mark_processed(&self, record: &PolledRecord) {
        let is_same = |_: &Queue, current: &mut PolledRecord| current.next() == record.next();
        if self.current_records.borrow_mut().extract_if(.., is_same).count() > 0 {
            self.kafka.processed(record);
        }
    }

    /// Waits for the next event of `queue`.
    pub async fn next(&self, queue: Queue) -> ConsumerEvent {
        match queue {
            Some(_) => self.next_queued(queue).await,
            None => {
                let client_event = async {
                    self.client_events.ready().await;
                    ConsumerEvent::ClientEvent
                };
                first(self.next_queued(None), first(client_event, self.next_polled())).await
            }
        }
    }

    async fn next_queued(&self, queue: Queue) -> ConsumerEvent {
        loop {
            let changed = first(self.kafka.changed(), self.event_pushed.notified());
            if let Some(event) = self.take_queued(queue) {
                return event;
            }
            // A partition that stops with an error notifies no one.
            let _ = self.host.timeout(POLL_TIMEOUT, changed).await;
        }
    }

    fn take_queued(&self, queue: Queue) -> Option<ConsumerEvent> {
        if queue.is_none() {
            self.raise_group_errors();
            if let Some(event) = self.events.borrow_mut().pop_front() {
                return Some(event);
            }
        }
        let is_in_queue = |partition| queue == Some(partition).filter(|it| self.kafka.is_split(*it));
        let end_reached = || self.kafka.take_end_reached(|it| self.settings.reports_end && is_in_queue(it));
        self.take_partition_error(is_in_queue)
            .or_else(|| end_reached().map(ConsumerEvent::EndReached))
            .or_else(|| Some(self.deliver(queue, self.kafka.take_record(queue?)?)))
    }

    fn raise_group_errors(&self) {
        // In librdkafka's queue, the revocation has priority over this error.
        if !self.kafka.is_assignment_lost() && self.kafka.take_poll_interval_exceeded() {
            self.client_events.raise(RDKafkaErrorCode::PollExceeded, "Application maximum poll interval exceeded");
        }
        let Some(unmatched) = self.kafka.unmatched_entries() else { return };
        let reported = self.reported_entries.replace(unmatched.clone());
        for entry in unmatched.iter().filter(|entry| !reported.contains(entry)) {
            let reason = format!("Subscribed topic not available: {entry}: Broker: Unknown topic or partition");
            self.client_events.raise(RDKafkaErrorCode::UnknownTopicOrPartition, reason);
        }
    }

    /// Returns a partition's error, once for as long as the partition keeps failing.
    fn take_partition_error(&self, is_wanted: impl Fn(Partition) -> bool) -> Option<ConsumerEvent> {
        let (errors, mut reported) = (self.kafka.errors(), self.reported_errors.borrow_mut());
        reported.retain(|partition| errors.iter().any(|(failing, _)| failing == partition));
        let (partition, error) = errors.into_iter().find(|(it, _)| is_wanted(*it) && reported.insert(*it))?;
        Some(ConsumerEvent::Failed(partition, consumer_error_code(error)))
    }

    /// Polls the client until it has a record or a rebalance.
    async fn next_polled(&self) -> ConsumerEvent {
        while self.has_group() && self.lifecycle.get() == Lifecycle::Open && self.next_poll.get() != Time::NEVER {
            if self.next_poll.get() > self.host.now() {
                self.host.sleep_until(self.next_poll.get()).await;
            }
            match self.kafka.poll_group(POLL_TIMEOUT).await {
                Ok(Polled::Records(mut records)) => {
                    if let Some(record) = records.pop() {
                        return self.deliver(None, record);
                    }
                }
                Ok(Polled::Assigned(partitions)) => return ConsumerEvent::Assign(to_list(&partitions)),
                Ok(Polled::Revoking(partitions)) => return self.begin_revocation(&partitions, false),
                Ok(Polled::Lost(partitions)) => return self.begin_revocation(&partitions, true),
                Err(error) if error == GroupError::Fenced || self.settings.has_consumer_protocol => {
                    self.next_poll.set(Time::NEVER);
                    self.client_events.raise_fatal(group_error_code(error), error.to_string());
                }
                Err(error) => {
                    self.next_poll.set(self.host.now() + POLL_TIMEOUT);
                    self.client_events.raise(group_error_code(error), error.to_string());
                }
            }
        }
        pending().await
    }

    fn begin_revocation(&self, partitions: &[Partition], is_lost: bool) -> ConsumerEvent {
        self.kafka.suspend_rebalance();
        self.is_lost.set(is_lost);
        ConsumerEvent::Revoke(to_list(partitions))
    }

    fn deliver(&self, queue: Queue, record: PolledRecord) -> ConsumerEvent {
        let (partition, next) = record.next();
        if let Ok(offsets) = self.offsets.borrow_mut().get_mut(partition) {
            offsets.position = Some(next.offset);
            if self.settings.auto_store {
                offsets.stored = Some(next);
            }
        }
        host::set_current_cause(record.cause);
        // Several tasks may wait for one queue.
        let displaced = self.current_records.borrow_mut().insert(queue, record.clone());
        if let Some(displaced) = displaced {
            self.kafka.processed(&displaced);
        }
        ConsumerEvent::Record(record)
    }
}

/// A list of partitions without offsets.
pub fn to_list(partitions: &[Partition]) -> TopicPartitionList {
    TopicPartitionList::from_offsets(partitions.iter().map(|partition| (*partition, Offset::Invalid)))
}

/// Returns the output of the future that finishes first, preferring `left`.
async fn first<T>(left: impl Future<Output = T>, right: impl Future<Output = T>) -> T {
    let (mut left, mut right) = (pin!(left), pin!(right));
    poll_fn(|cx| match left.as_mut().poll(cx) {
        Poll::Pending => right.as_mut().poll(cx),
        ready => ready,
    })
    .await
}

//! Gives Odradek's consumer librdkafka's behaviour: records are returned one at a time, and their offsets are stored on
//! delivery and committed in the background.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::{Rc, Weak};
use std::time::Duration;

use ::client::{CommitOffset, ConsumerConfig, OffsetSpec, Polled, PolledRecord};
use host::Host;
use tokio::sync::{Mutex, Notify};
use trace::{Name, Partition};

use super::{CommitMode, RebalanceProtocol};
use crate::simulated::blocking::block_on;
use crate::simulated::client::bootstrap;
use crate::simulated::config::ClientConfig;
use crate::simulated::error::{
    KafkaError, KafkaResult, RDKafkaErrorCode, client_error_code, commit_error_code, consumer_error_code,
    group_error_code,
};
use crate::simulated::message::BorrowedMessage;
use crate::simulated::node;
use crate::simulated::settings::{Role, default_value, to_java_settings};
use crate::simulated::topic_partition_list::{Offset, TopicPartitionList};

/// The timeout of one poll of the underlying consumer, and the backoff after a group error.
const POLL_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a commit is retried.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout for leaving the group, for the commit on close, and for the offset lookup of a seek.
const SHORT_TIMEOUT: Duration = Duration::from_secs(5);

type Offsets = BTreeMap<Partition, CommitOffset>;

/// The result of one call of [`ConsumerInner::next`].
pub enum ConsumerEvent {
    Record(PolledRecord),
    Error(KafkaError),
    /// An asynchronous commit has completed.
    Committed(KafkaResult<()>, TopicPartitionList),
    /// These partitions were assigned.
    Assign(TopicPartitionList),
    /// These partitions are being revoked, or were lost.
    Revoke(TopicPartitionList),
}

/// The state behind a `BaseConsumer`, shared with its commit tasks.
pub struct ConsumerInner {
    host: Host,
    pub kafka: Rc<::client::Consumer>,
    subscribed: RefCell<Vec<String>>,
    /// Records that were fetched but not yet delivered to the service.
    buffered: RefCell<VecDeque<PolledRecord>>,
    /// The last record delivered. It counts as processed when the service polls again.
    current_record: RefCell<Option<PolledRecord>>,
    auto_store: bool,
    auto_commit: bool,
    stored: RefCell<Offsets>,
    committed: RefCell<Offsets>,
    /// Asynchronous commits that have not started, oldest first.
    commit_queue: RefCell<VecDeque<Offsets>>,
    commit_queued: Notify,
    commit_results: RefCell<VecDeque<(KafkaResult<()>, TopicPartitionList)>>,
    /// Partitions whose current error was already reported.
    reported_errors: RefCell<BTreeSet<Partition>>,
    /// Seeks to apply before the next poll. A logical offset needs a lookup first.
    pending_seeks: RefCell<Vec<(Partition, Offset)>>,
    poll_lock: Mutex<()>,
    closed: Cell<bool>,
}

impl ConsumerInner {
    /// Creates the consumer and spawns its commit tasks.
    ///
    /// # Errors
    /// If a setting is unknown or has an invalid value.
    pub fn new(config: &ClientConfig) -> KafkaResult<Rc<ConsumerInner>> {
        let settings = to_java_settings(&config.sorted_settings(), Role::Consumer)?;
        let settings = ConsumerConfig::from_settings(&settings);
        let settings = settings.map_err(|error| KafkaError::ClientCreation(error.to_string()))?;
        let is_enabled =
            |name: &str| config.get(name).or(default_value(name)).is_some_and(|value| matches!(value, "true" | "1"));
        let interval = config.get("auto.commit.interval.ms").and_then(|value| value.parse().ok()).unwrap_or(5_000);
        let host = node::host();
        let auto_commit = is_enabled("enable.auto.commit") && interval > 0 && settings.group.is_some();
        let inner = Rc::new(ConsumerInner {
            kafka: Rc::new(::client::Consumer::new(host.clone(), bootstrap(config)?, settings)),
            subscribed: RefCell::default(),
            buffered: RefCell::default(),
            current_record: RefCell::default(),
            auto_store: is_enabled("enable.auto.offset.store"),
            auto_commit,
            stored: RefCell::default(),
            committed: RefCell::default(),
            commit_queue: RefCell::default(),
            commit_queued: Notify::new(),
            commit_results: RefCell::default(),
            reported_errors: RefCell::default(),
            pending_seeks: RefCell::default(),
            poll_lock: Mutex::new(()),
            closed: Cell::new(false),
            host: host.clone(),
        });
        host.spawn("rdkafka commits", run_async_commits(Rc::downgrade(&inner), host.clone()));
        if auto_commit {
            let period = Duration::from_millis(interval);
            host.spawn("rdkafka auto-commit", run_auto_commit(Rc::downgrade(&inner), host.clone(), period));
        }
        Ok(inner)
    }

    /// Waits for the next record, error, commit result or rebalance.
    pub async fn next(&self) -> ConsumerEvent {
        let _guard = self.poll_lock.lock().await;
        if let Some(previous_record) = self.current_record.take() {
            self.kafka.processed(&previous_record);
        }
        loop {
            if let Some((result, offsets)) = self.commit_results.borrow_mut().pop_front() {
                return ConsumerEvent::Committed(result, offsets);
            }
            if let Some(record) = { self.buffered.borrow_mut().pop_front() } {
                return ConsumerEvent::Record(self.deliver(record));
            }
            self.resolve_seeks().await;
            let is_member = !self.subscribed.borrow().is_empty();
            let polled = match is_member {
                true => self.kafka.poll_group(POLL_TIMEOUT).await,
                false => Ok(Polled::Records(self.kafka.poll(POLL_TIMEOUT).await)),
            };
            match polled {
                Err(error) => {
                    self.host.sleep(POLL_TIMEOUT).await;
                    return ConsumerEvent::Error(KafkaError::MessageConsumptionFatal(group_error_code(error)));
                }
                Ok(Polled::Records(records)) if records.is_empty() => {
                    if let Some(error) = self.next_unreported_error() {
                        return ConsumerEvent::Error(error);
                    }
                }
                Ok(Polled::Records(records)) => self.buffered.borrow_mut().extend(records),
                Ok(Polled::Assigned(partitions)) => return ConsumerEvent::Assign(to_list(&partitions)),
                Ok(Polled::Revoking(partitions)) => return ConsumerEvent::Revoke(to_list(&partitions)),
                Ok(Polled::Lost(partitions)) => {
                    self.stored.borrow_mut().retain(|partition, _| !partitions.contains(partition));
                    return ConsumerEvent::Revoke(to_list(&partitions));
                }
            }
        }
    }

    fn deliver(&self, record: PolledRecord) -> PolledRecord {
        let (partition, next) = record.next();
        if self.auto_store {
            self.stored.borrow_mut().insert(partition, next);
        }
        host::set_current_cause(record.cause);
        self.current_record.replace(Some(record.clone()));
        record
    }

    /// Returns a partition's error, once for as long as the partition keeps failing.
    fn next_unreported_error(&self) -> Option<KafkaError> {
        let errors = self.kafka.errors();
        let mut reported_errors = self.reported_errors.borrow_mut();
        reported_errors.retain(|partition| errors.iter().any(|(failing, _)| failing == partition));
        let (_, error) = errors.into_iter().find(|(partition, _)| reported_errors.insert(*partition))?;
        Some(KafkaError::MessageConsumption(consumer_error_code(error)))
    }

    /// Applies the pending seeks, looking up logical offsets. A failed lookup stays pending.
    async fn resolve_seeks(&self) {
        for (partition, target) in self.pending_seeks.take() {
            let (spec, distance) = match target {
                Offset::Beginning => (OffsetSpec::Earliest, 0),
                Offset::End => (OffsetSpec::Latest, 0),
                Offset::OffsetTail(records) => (OffsetSpec::Latest, records),
                Offset::Offset(offset) => {
                    self.kafka.seek(self.host.started(), partition, offset);
                    continue;
                }
                Offset::Stored | Offset::Invalid => continue,
            };
            match self.kafka.offsets(&[partition], spec, SHORT_TIMEOUT).await {
                Ok(found) => {
                    let offset = found.get(&partition).map_or(0, |offset| (offset - distance).max(0));
                    self.kafka.seek(self.host.started(), partition, offset);
                }
                Err(_) => self.pending_seeks.borrow_mut().push((partition, target)),
            }
        }
    }

    /// See [`Consumer::subscribe`](super::Consumer::subscribe).
    pub fn subscribe(&self, topics: &[&str]) -> KafkaResult<()> {
        let pattern = topics.iter().find_map(|topic| topic.strip_prefix('^'));
        let names: Vec<Name> = topics.iter().map(|topic| Name::new(topic)).collect();
        let subscribed = match pattern {
            Some(pattern) => self.kafka.subscribe_pattern(pattern.trim_end_matches('$')),
            None => self.kafka.subscribe(&names),
        };
        subscribed.map_err(|error| KafkaError::Subscription(error.to_string()))?;
        self.subscribed.replace(topics.iter().map(|topic| (*topic).to_owned()).collect());
        Ok(())
    }

    /// See [`Consumer::unsubscribe`](super::Consumer::unsubscribe).
    pub fn unsubscribe(&self) {
        if !self.subscribed.take().is_empty() {
            let kafka = self.kafka.clone();
            self.host.spawn("rdkafka goodbye", async move { kafka.unsubscribe(SHORT_TIMEOUT).await });
        }
        self.buffered.take();
    }

    /// See [`Consumer::assign`](super::Consumer::assign).
    pub fn assign(&self, list: &TopicPartitionList) {
        self.unsubscribe();
        self.kafka.assign_partitions(&list.partitions());
        self.seek(list);
    }

    /// Queues a seek for each partition, and drops its buffered records.
    pub fn seek(&self, list: &TopicPartitionList) {
        let partitions = list.partitions();
        self.buffered.borrow_mut().retain(|record| !partitions.contains(&record.partition));
        let seeks = partitions.into_iter().zip(list.elements()).map(|(partition, it)| (partition, it.offset()));
        self.pending_seeks.borrow_mut().extend(seeks);
    }

    pub fn subscription(&self) -> TopicPartitionList {
        let mut list = TopicPartitionList::new();
        for topic in self.subscribed.borrow().iter() {
            list.add_topic_unassigned(topic);
        }
        list
    }

    /// Marks a record as processed, and returns the offset to commit for it.
    pub fn mark_processed(&self, message: &BorrowedMessage<'_>) -> Offsets {
        let Some(record) = &message.polled else { return Offsets::new() };
        let is_current = self.current_record.borrow().as_ref().is_some_and(|it| it.next() == record.next());
        if is_current {
            self.current_record.take();
            self.kafka.processed(record);
        }
        Offsets::from([record.next()])
    }

    /// Stores offsets for a later commit.
    pub fn store(&self, offsets: Offsets) {
        self.stored.borrow_mut().extend(offsets);
    }

    /// The offsets stored for the next commit.
    pub fn stored(&self) -> Offsets {
        self.stored.borrow().clone()
    }

    /// Commits and blocks, or queues the commit, depending on `mode`.
    pub fn commit(&self, offsets: Offsets, mode: CommitMode) -> KafkaResult<()> {
        if offsets.is_empty() {
            return Err(KafkaError::ConsumerCommit(RDKafkaErrorCode::NoOffset));
        }
        match mode {
            CommitMode::Sync => block_on(self.commit_now(offsets)),
            CommitMode::Async => {
                self.commit_queue.borrow_mut().push_back(offsets);
                self.commit_queued.notify_one();
                Ok(())
            }
        }
    }

    async fn commit_now(&self, offsets: Offsets) -> KafkaResult<()> {
        let result = self.kafka.commit_sync(Some(offsets.clone()), COMMIT_TIMEOUT).await;
        if result.is_ok() {
            self.committed.borrow_mut().extend(offsets);
        }
        result.map_err(|error| KafkaError::ConsumerCommit(commit_error_code(error)))
    }

    /// The stored offsets that differ from the committed ones.
    fn uncommitted(&self) -> Offsets {
        let committed = self.committed.borrow();
        let is_new = |(partition, offset): &(&Partition, &CommitOffset)| committed.get(*partition) != Some(*offset);
        self.stored.borrow().iter().filter(is_new).map(|(partition, offset)| (*partition, *offset)).collect()
    }

    /// Commits the stored offsets of revoked partitions if auto-commit is on, then drops their state.
    pub async fn commit_revoked(&self, partitions: &TopicPartitionList) {
        let partitions = partitions.partitions();
        let mut offsets = self.uncommitted();
        offsets.retain(|partition, _| partitions.contains(partition));
        if self.auto_commit && !offsets.is_empty() {
            let _ = self.commit_now(offsets).await;
        }
        self.stored.borrow_mut().retain(|partition, _| !partitions.contains(partition));
        self.committed.borrow_mut().retain(|partition, _| !partitions.contains(partition));
        self.buffered.borrow_mut().retain(|record| !partitions.contains(&record.partition));
    }

    /// Fetches the group's committed offsets. Blocks.
    pub fn committed(&self, list: &TopicPartitionList, timeout: Duration) -> KafkaResult<TopicPartitionList> {
        let partitions = list.partitions();
        let committed_offsets = block_on(self.kafka.committed(&partitions, timeout));
        let committed_offsets = committed_offsets.map_err(|error| KafkaError::OffsetFetch(client_error_code(error)))?;
        let offset =
            |partition| committed_offsets.get(partition).map_or(Offset::Invalid, |it| Offset::Offset(it.offset));
        Ok(TopicPartitionList::from_offsets(partitions.iter().map(|partition| (*partition, offset(partition)))))
    }

    /// See [`Consumer::offsets_for_times`](super::Consumer::offsets_for_times).
    pub fn offsets_for_times(&self, list: &TopicPartitionList, timeout: Duration) -> KafkaResult<TopicPartitionList> {
        let mut found = Vec::new();
        for (partition, timestamp) in list.commit_offsets() {
            let listed = block_on(self.kafka.offsets(&[partition], OffsetSpec::Timestamp(timestamp.offset), timeout));
            let listed = listed.map_err(|error| KafkaError::OffsetFetch(client_error_code(error)))?;
            let offset = listed.get(&partition).copied().filter(|offset| *offset >= 0);
            found.push((partition, offset.map_or(Offset::End, Offset::Offset)));
        }
        Ok(TopicPartitionList::from_offsets(found))
    }

    /// The offset of the next record to deliver, for each assigned partition.
    pub fn position(&self) -> TopicPartitionList {
        let buffered = self.buffered.borrow();
        let position = |partition: Partition| {
            let next = buffered.iter().find(|record| record.partition == partition).map(|record| record.offset);
            let next = next.or(self.kafka.position(partition));
            (partition, next.map_or(Offset::Invalid, Offset::Offset))
        };
        TopicPartitionList::from_offsets(self.kafka.assignment().into_iter().map(position))
    }

    /// See [`Consumer::rebalance_protocol`](super::Consumer::rebalance_protocol).
    pub fn protocol(&self) -> RebalanceProtocol {
        match self.kafka.group_metadata() {
            Some(_) => RebalanceProtocol::Eager,
            None => RebalanceProtocol::None,
        }
    }

    /// Called when the consumer is dropped. In the background, commits the stored offsets if auto-commit is on, and
    /// leaves the group.
    pub fn close(self: &Rc<Self>) {
        if self.closed.replace(true) {
            return;
        }
        let inner = self.clone();
        self.host.spawn("rdkafka goodbye", async move {
            let offsets = inner.uncommitted();
            if inner.auto_commit && !offsets.is_empty() {
                let _ = inner.host.timeout(SHORT_TIMEOUT, inner.commit_now(offsets)).await;
            }
            if !inner.subscribed.borrow().is_empty() {
                inner.kafka.unsubscribe(SHORT_TIMEOUT).await;
            }
        });
    }
}

fn to_list(partitions: &[Partition]) -> TopicPartitionList {
    TopicPartitionList::from_offsets(partitions.iter().map(|partition| (*partition, Offset::Invalid)))
}

async fn run_async_commits(inner: Weak<ConsumerInner>, host: Host) {
    const IDLE_TIMEOUT: Duration = Duration::from_secs(1);
    while let Some(inner) = inner.upgrade() {
        let next = inner.commit_queue.borrow_mut().pop_front();
        match next {
            Some(offsets) => {
                let list = offsets.iter().map(|(partition, it)| (*partition, Offset::Offset(it.offset)));
                let list = TopicPartitionList::from_offsets(list);
                let result = inner.commit_now(offsets).await;
                inner.commit_results.borrow_mut().push_back((result, list));
            }
            None => {
                let _ = host.timeout(IDLE_TIMEOUT, inner.commit_queued.notified()).await;
            }
        }
    }
}

async fn run_auto_commit(inner: Weak<ConsumerInner>, host: Host, interval: Duration) {
    loop {
        host.sleep(interval).await;
        let Some(inner) = inner.upgrade() else { return };
        let offsets = inner.uncommitted();
        if !offsets.is_empty() {
            inner.commit_queue.borrow_mut().push_back(offsets);
            inner.commit_queued.notify_one();
        }
    }
}

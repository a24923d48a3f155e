//! The consumer: reads partitions that are assigned manually or by its group.

mod completed_fetch;
mod end_of_log;
mod fetcher;
mod group;
mod pace;
mod partition_control;
mod position;
mod record;
mod session;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use host::{Address, BoxFuture, Host, LocalBoxFuture, Notify, Task, Time};
use sorted::{Map, Set};
use trace::{EventId, EventKind, Name, Partition};
use wire::batch::RecordView;

use self::completed_fetch::FetchStep;
use self::fetcher::Completion;
pub use self::group::{CommitOffset, Polled};
use self::group::{Group, Pattern};
use self::pace::PollPace;
pub(crate) use self::position::{ErrorAction, error_action};
use self::position::{PartitionState, PositionChange};
pub(crate) use self::record::BorrowedRecord;
pub use self::record::{PolledRecord, Receipt};
use self::session::FetchSessionHandler;
use crate::config::{ConsumerConfig, Library};
use crate::error::{ClientError, CommitError, ConsumerError, GroupError};
use crate::hash::key_hash;
use crate::network::{Network, timeout_at};
use crate::offsets::{OffsetSpec, list_offsets};
use crate::origin::{ORIGIN_HEADER, OriginLookup, OriginReader, origin_lookup};

/// A consumer's identity in its group, like Java's `ConsumerGroupMetadata`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct GroupMetadata {
    /// `group.id`.
    pub group: Name,
    /// The generation of the last assignment or, with the consumer protocol, the last member epoch; or -1.
    pub generation: i32,
    /// The member id at the last assignment.
    pub member: Option<Name>,
    /// `group.instance.id`.
    pub instance: Option<Name>,
}

/// A Kafka consumer. Partitions are assigned manually ([`Consumer::assign`]) or by its group ([`Consumer::subscribe`]).
/// A background task prefetches records, and [`Consumer::poll`] returns them.
///
/// Dropping the consumer stops it without leaving the group; [`Consumer::close`] leaves first.
pub struct Consumer {
    shared: Rc<Shared>,
    fetcher: Task,
    group_task: Option<Task>,
    commit_timer: Option<Task>,
}

struct Shared {
    host: Host,
    config: ConsumerConfig,
    network: Network,
    partitions: RefCell<Map<Partition, PartitionState>>,
    /// Manually assigned topics, of which all partitions are read.
    topics: RefCell<Set<Name>>,
    /// Partitions with fetched records, in order of arrival.
    ready_partitions: RefCell<VecDeque<Partition>>,
    /// See [`Consumer::split_partition`].
    split_partitions: RefCell<Set<Partition>>,
    /// Present if the consumer imitates librdkafka.
    pace: Option<RefCell<PollPace>>,
    /// Brokers with a Fetch request in flight.
    fetches_in_flight: RefCell<Set<i32>>,
    /// Fetch sessions, by broker.
    sessions: RefCell<Map<i32, FetchSessionHandler>>,
    completions: RefCell<VecDeque<Completion>>,
    seen_metadata_version: Cell<u64>,
    /// The metadata version and `assignment_count` when the partitions' leaders were last updated.
    applied_versions: Cell<(u64, u32)>,
    /// The number of partitions ever assigned.
    assignment_count: Cell<u32>,
    /// The event of the last response or failure handled; the cause of the next request.
    last_cause: Cell<EventId>,
    origins: RefCell<OriginReader>,
    origin_lookup: Option<OriginLookup>,
    /// See [`Consumer::without_values`].
    returns_values: Cell<bool>,
    /// See [`Consumer::without_events`].
    emits_events: Cell<bool>,
    /// Present if `group.id` is set.
    group: Option<Group>,
    /// Wakes the fetcher.
    wake: Rc<Notify>,
    /// Wakes a waiting poll when records, metadata or coordinator responses arrive.
    poll_wakeup: Notify,
}

impl Consumer {
    /// Starts a consumer with no partitions assigned.
    pub fn new(host: Host, bootstrap: Vec<Address>, config: ConsumerConfig) -> Consumer {
        let wake = Rc::new(Notify::new());
        let network = Network::new(host.clone(), config.client.clone(), bootstrap, wake.clone());
        network.with_metadata(|metadata| metadata.ignores_topic_ids = config.flaws.topic_recreated_same_name);
        let group = config.group.clone().map(|group| Group::new(group, &network));
        let shared = Rc::new(Shared {
            group,
            host: host.clone(),
            pace: (config.client.library == Library::Librdkafka).then(|| RefCell::new(PollPace::new())),
            config,
            network,
            partitions: RefCell::default(),
            topics: RefCell::default(),
            ready_partitions: RefCell::default(),
            split_partitions: RefCell::default(),
            fetches_in_flight: RefCell::default(),
            sessions: RefCell::default(),
            completions: RefCell::default(),
            seen_metadata_version: Cell::new(0),
            applied_versions: Cell::default(),
            assignment_count: Cell::new(0),
            last_cause: Cell::new(EventId::ROOT),
            origins: RefCell::default(),
            origin_lookup: origin_lookup(),
            returns_values: Cell::new(true),
            emits_events: Cell::new(true),
            wake,
            poll_wakeup: Notify::new(),
        });
        let task_shared = shared.clone();
        let fetcher = host.spawn("kafka consumer", async move { task_shared.run_fetcher().await });
        let group_task = shared.group.is_some().then(|| {
            let task_shared = shared.clone();
            host.spawn("kafka group member", async move { task_shared.run_group().await })
        });
        // An interval of 0 switches librdkafka's timer off.
        let commit_timer = shared.commit_timer_interval().filter(|interval| !interval.is_zero()).map(|interval| {
            let task_shared = shared.clone();
            host.spawn("kafka auto-commit", async move { task_shared.run_commit_timer(interval).await })
        });
        Consumer { shared, fetcher, group_task, commit_timer }
    }

    /// Makes polls return records without values and headers, which is faster for a reader that only needs their
    /// origin. Records are still fetched, checked and traced.
    #[must_use]
    pub fn without_values(self) -> Consumer {
        self.shared.returns_values.set(false);
        self
    }

    /// Keeps the consumer's polls and positions out of the trace, so that they do not count as its node's.
    pub(crate) fn without_events(self) -> Consumer {
        self.shared.emits_events.set(false);
        self
    }

    /// Subscribes to these topics in the group `group.id`, replacing any earlier subscription. Joining and rebalancing
    /// happen inside [`Consumer::poll_group`]. With an empty list the consumer stays a member without partitions;
    /// [`Consumer::unsubscribe`] leaves the group.
    ///
    /// # Errors
    /// If the consumer has no `group.id`.
    pub fn subscribe(&self, topics: &[Name]) -> Result<(), GroupError> {
        let group = self.begin_subscription()?;
        group.set_subscription(None, topics.iter().copied().collect());
        topics.iter().for_each(|topic| self.shared.network.track_topic(*topic, EventId::ROOT));
        Ok(())
    }

    /// Like [`Consumer::subscribe`], for all topics that match `pattern`, including those created later. `.*` matches
    /// any text, as in `mail.*`; all other characters are literal.
    ///
    /// # Errors
    /// If the consumer has no `group.id`.
    pub fn subscribe_pattern(&self, pattern: &str) -> Result<(), GroupError> {
        let group = self.begin_subscription()?;
        group.set_subscription(Some(Pattern::new(pattern)), Set::new());
        self.shared.network.with_metadata(|metadata| metadata.track_all_topics());
        self.shared.network.request_refresh(EventId::ROOT);
        Ok(())
    }

    /// Leaves the group and clears the subscription. Commits first if auto-commit is enabled. Waits up to `timeout` for
    /// the coordinator.
    pub fn unsubscribe(&self, timeout: Duration) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.shared.leave_group(timeout).await;
            if let Some(group) = &self.shared.group {
                group.set_subscription(None, Set::new());
            }
        })
    }

    /// Drops manually assigned partitions and returns the group.
    fn begin_subscription(&self) -> Result<&Group, GroupError> {
        let group = self.shared.group.as_ref().ok_or(GroupError::NoGroup)?;
        self.shared.topics.borrow_mut().clear();
        self.shared.partitions.borrow_mut().retain(|partition, _| group.owns(*partition));
        Ok(group)
    }

    /// Polls as a group member, and returns records or a change of assignment. The time between calls counts toward
    /// `max.poll.interval.ms`. With librdkafka it counts for each record that is reported as processed, and slow
    /// records are returned one at a time.
    ///
    /// # Errors
    /// On a fatal error: the member was fenced by another with its `group.instance.id`, or got a non-retriable error.
    pub fn poll_group(&self, max_wait: Duration) -> BoxFuture<'_, Result<Polled, GroupError>> {
        Box::pin(self.shared.poll_group(max_wait))
    }

    /// Commits `offsets`, or with `None` the current positions, and waits for the result. Retries retriable errors.
    ///
    /// # Errors
    /// If `timeout` passes or the commit is rejected, usually because this member no longer owns the partitions.
    pub fn commit_sync(
        &self,
        offsets: Option<BTreeMap<Partition, CommitOffset>>,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<(), CommitError>> {
        Box::pin(self.shared.commit_sync(offsets, timeout))
    }

    /// Like [`Consumer::commit_sync`], but does not wait or retry. The result is reported only in events.
    ///
    /// # Errors
    /// If the consumer cannot commit now, for example during a rebalance.
    pub fn commit_async(&self, offsets: Option<BTreeMap<Partition, CommitOffset>>) -> Result<(), CommitError> {
        self.shared.commit_async(offsets)
    }

    /// Fetches the group's committed offsets. Partitions without one are omitted.
    ///
    /// # Errors
    /// On a non-retriable error, or if the offsets are not known within `timeout`.
    pub fn committed<'a>(
        &'a self,
        partitions: &'a [Partition],
        timeout: Duration,
    ) -> BoxFuture<'a, Result<BTreeMap<Partition, CommitOffset>, ClientError>> {
        Box::pin(self.shared.committed_offsets(partitions, timeout))
    }

    /// The group identity to pass to [`Producer::send_offsets`](crate::Producer::send_offsets); `None` without a
    /// `group.id`.
    pub fn group_metadata(&self) -> Option<GroupMetadata> {
        self.shared.group.as_ref().map(Group::metadata)
    }

    /// The fatal error that stopped this group member, if any.
    pub fn group_error(&self) -> Option<GroupError> {
        self.shared.group.as_ref().and_then(Group::failure)
    }

    /// The distance from the position to the end offset in the partition's last Fetch response.
    pub fn lag(&self, partition: Partition) -> Option<i64> {
        let partitions = self.shared.partitions.borrow();
        let state = partitions.get(&partition)?;
        Some((state.end_offset? - state.position()?.offset).max(0))
    }

    /// Assigns all partitions of these topics, including those added later. Replaces the previous assignment;
    /// partitions that stay assigned keep their positions.
    ///
    /// # Panics
    /// If the consumer is subscribed.
    pub fn assign(&self, topics: &[Name]) {
        self.assert_not_subscribed();
        let shared = &self.shared;
        *shared.topics.borrow_mut() = topics.iter().copied().collect();
        shared.seen_metadata_version.set(0);
        shared.partitions.borrow_mut().retain(|partition, _| topics.contains(&partition.topic));
        topics.iter().for_each(|topic| shared.network.track_topic(*topic, EventId::ROOT));
        shared.apply_metadata();
        shared.wake.notify_one();
    }

    /// Assigns exactly these partitions. Replaces the previous assignment; partitions that stay assigned keep their
    /// positions.
    ///
    /// # Panics
    /// If the consumer is subscribed.
    pub fn assign_partitions(&self, partitions: &[Partition]) {
        self.assert_not_subscribed();
        let shared = &self.shared;
        shared.topics.borrow_mut().clear();
        shared.partitions.borrow_mut().retain(|partition, _| partitions.contains(partition));
        for partition in partitions {
            shared.network.track_topic(partition.topic, EventId::ROOT);
            shared.add_partition(*partition);
        }
        shared.apply_metadata();
        shared.wake.notify_one();
    }

    /// As in Kafka, subscription and manual assignment are mutually exclusive.
    fn assert_not_subscribed(&self) {
        let is_subscribed = self.shared.group.as_ref().is_some_and(Group::is_subscribed);
        assert!(!is_subscribed, "a subscribed consumer is assigned partitions by its group");
    }

    /// The currently assigned partitions.
    pub fn assignment(&self) -> Vec<Partition> {
        self.shared.partitions.borrow().keys().copied().collect()
    }

    /// Returns up to `max.poll.records` records, waiting up to `max_wait` for the first. A group member that needs no
    /// rebalance notifications may use this too: partitions are then revoked immediately, and [`Consumer::group_error`]
    /// reports fatal errors.
    pub fn poll(&self, max_wait: Duration) -> BoxFuture<'_, Vec<PolledRecord>> {
        Box::pin(self.poll_as(max_wait, std::convert::identity, |it| it.to_record()))
    }

    /// Like [`Consumer::poll`], but returns only each record's [`Receipt`]. Records are still fetched, checked and
    /// traced.
    pub fn poll_receipts(&self, max_wait: Duration) -> BoxFuture<'_, Vec<Receipt>> {
        Box::pin(self.poll_as(max_wait, |record| record.receipt(), |it| it.receipt))
    }

    async fn poll_as<T>(
        &self,
        max_wait: Duration,
        convert_owned: fn(PolledRecord) -> T,
        convert: impl Fn(&BorrowedRecord<'_>) -> T + Copy,
    ) -> Vec<T> {
        let deadline = self.shared.host.now() + max_wait;
        if self.shared.group.as_ref().is_some_and(Group::is_subscribed) {
            return self.poll_for_records(deadline).await.into_iter().map(convert_owned).collect();
        }
        if let Some(group) = &self.shared.group {
            self.shared.maybe_auto_commit(group);
        }
        self.poll_assigned(deadline, convert).await
    }

    /// Polls manually assigned partitions and returns `convert` of each record.
    pub(crate) async fn poll_assigned<T>(
        &self,
        deadline: Time,
        convert: impl Fn(&BorrowedRecord<'_>) -> T + Copy,
    ) -> Vec<T> {
        let wait_for_records = pin!(async {
            loop {
                let poll_wakeup = self.shared.poll_wakeup.notified();
                let records = self.shared.collect_records(self.shared.config.max_poll_records, convert);
                if !records.is_empty() {
                    return records;
                }
                poll_wakeup.await;
            }
        });
        timeout_at(&self.shared.host, deadline, wait_for_records).await.unwrap_or_default()
    }

    async fn poll_for_records(&self, deadline: Time) -> Vec<PolledRecord> {
        loop {
            let now = self.shared.host.now();
            match self.shared.poll_group(deadline.since(now.min(deadline))).await {
                Ok(Polled::Records(records)) => return records,
                Ok(_) => {}
                Err(_) => {
                    self.shared.host.sleep_until(deadline).await;
                    return Vec::new();
                }
            }
        }
    }

    /// Emits a `RecordProcessed` event: the service has finished its work for this record.
    pub fn processed(&self, record: &PolledRecord) -> EventId {
        self.processed_by_receipt(&record.receipt())
    }

    /// Like [`Consumer::processed`], for a record from [`Consumer::poll_receipts`].
    pub fn processed_by_receipt(&self, receipt: &Receipt) -> EventId {
        let Receipt { partition, offset, sequence, producer, key, cause } = *receipt;
        if self.shared.pace.as_ref().is_some_and(|pace| pace.borrow_mut().on_processed(self.shared.host.now())) {
            self.restart_poll_interval();
        }
        self.shared.host.emit_with(cause, || EventKind::RecordProcessed { partition, offset, sequence, producer, key })
    }

    /// The offset of the next record that poll would return.
    pub fn position(&self, partition: Partition) -> Option<i64> {
        self.shared.partitions.borrow().get(&partition)?.position().map(|position| position.offset)
    }

    /// Moves the position to `offset`. Has no effect on a partition that is not assigned.
    pub fn seek(&self, cause: EventId, partition: Partition, offset: i64) {
        let change = self.shared.partitions.borrow_mut().get_mut(&partition).map(|state| state.seek(offset));
        if let Some(change) = change {
            self.shared.emit_position_reset(cause, partition, change);
            self.shared.wake.notify_one();
        }
    }

    /// Stops fetching and returning records of these partitions until [`Consumer::resume`].
    pub fn pause(&self, partitions: &[Partition]) {
        self.set_paused(partitions, true);
    }

    /// Undoes [`Consumer::pause`].
    pub fn resume(&self, partitions: &[Partition]) {
        self.set_paused(partitions, false);
        self.shared.poll_wakeup.notify_waiters();
    }

    fn set_paused(&self, partitions: &[Partition], paused: bool) {
        let mut states = self.shared.partitions.borrow_mut();
        for partition in partitions {
            if let Some(state) = states.get_mut(partition) {
                state.paused = paused;
            }
        }
        self.shared.wake.notify_one();
    }

    /// The partitions that have stopped with an error. A seek restarts them.
    pub fn errors(&self) -> Vec<(Partition, ConsumerError)> {
        let partitions = self.shared.partitions.borrow();
        partitions.iter().filter_map(|(partition, state)| Some((*partition, state.error()?))).collect()
    }

    /// Looks up the end offsets of these partitions under the consumer's `isolation.level`.
    ///
    /// # Errors
    /// On a non-retriable error, or if not all offsets are known within `timeout`.
    pub async fn end_offsets(
        &self,
        partitions: &[Partition],
        timeout: Duration,
    ) -> Result<BTreeMap<Partition, i64>, ClientError> {
        self.offsets(partitions, OffsetSpec::Latest, timeout).await
    }

    /// Looks up the offset selected by `spec` in each partition.
    ///
    /// # Errors
    /// On a non-retriable error, or if not all offsets are known within `timeout`.
    pub fn offsets<'a>(
        &'a self,
        partitions: &'a [Partition],
        spec: OffsetSpec,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<BTreeMap<Partition, i64>, ClientError>> {
        Box::pin(async move {
            let deadline = self.shared.host.now() + timeout;
            let isolation = self.shared.config.isolation;
            list_offsets(&self.shared.network, EventId::ROOT, partitions, spec, isolation, deadline).await
        })
    }

    /// Closes the consumer: commits if auto-commit is enabled, and leaves the group. A static member stays in the group
    /// until its session expires. Waits up to `timeout` for the coordinator.
    pub fn close(self, timeout: Duration) -> LocalBoxFuture<()> {
        Box::pin(async move {
            self.shared.leave_group(timeout).await;
        })
    }
}

impl Drop for Consumer {
    fn drop(&mut self) {
        self.fetcher.cancel();
        for task in self.group_task.iter().chain(&self.commit_timer) {
            task.cancel();
        }
        self.shared.network.close();
    }
}

impl Shared {
    fn add_partition(&self, partition: Partition) {
        let policy = self.config.auto_offset_reset;
        self.partitions.borrow_mut().entry(partition).or_insert_with(|| {
            self.assignment_count.set(self.assignment_count.get() + 1);
            match &self.group {
                None => PartitionState::new(partition, policy, self.assignment_count.get()),
                Some(group) => {
                    group.wake.notify_one();
                    PartitionState::for_group(partition, policy, self.assignment_count.get())
                }
            }
        });
    }

    fn emit_position_reset(&self, cause: EventId, partition: Partition, change: PositionChange) {
        let PositionChange { from, to, reason } = change;
        if self.emits_events.get() {
            self.host.emit(cause, EventKind::PositionReset { partition, from, to, reason: Name::new(reason) });
        }
    }

    /// Emits `FetchStopped` if the partition has an error that was not reported yet.
    #[inline]
    fn emit_fetch_stopped(&self, cause: EventId, state: &mut PartitionState) {
        if let Some(error) = state.take_unreported_error().filter(|_| self.emits_events.get()) {
            let offset = state.position().map_or(-1, |position| position.offset);
            self.host.emit(cause, EventKind::FetchStopped { partition: state.partition, offset, error: error.name() });
        }
    }

    /// Takes up to `limit` fetched records.
    fn collect_records<T>(&self, limit: usize, convert: impl Fn(&BorrowedRecord<'_>) -> T + Copy) -> Vec<T> {
        let mut records = Vec::with_capacity(self.estimated_records().min(limit));
        let mut unfinished = VecDeque::new();
        while records.len() < limit {
            let Some(partition) = self.ready_partitions.borrow_mut().pop_front() else { break };
            let is_split = self.split_partitions.borrow().contains(&partition);
            if !is_split && self.collect_partition(partition, limit, &mut records, convert) {
                unfinished.push_back(partition);
            }
        }
        // Partitions with records left stay at the front of the queue.
        let mut ready_partitions = self.ready_partitions.borrow_mut();
        unfinished.into_iter().rev().for_each(|partition| ready_partitions.push_front(partition));
        records
    }

    /// Estimates how many fetched records are waiting.
    fn estimated_records(&self) -> usize {
        let (ready_partitions, partitions) = (self.ready_partitions.borrow(), self.partitions.borrow());
        let estimate = |partition| Some(partitions.get(partition)?.completed.as_ref()?.estimated_records());
        // A thousand partitions may be waiting, but a poll rarely gets beyond the first few.
        ready_partitions.iter().take(16).filter_map(estimate).sum()
    }

    /// Takes fetched records of one partition. Returns whether more may remain.
    fn collect_partition<T>(
        &self,
        partition: Partition,
        limit: usize,
        records: &mut Vec<T>,
        convert: impl Fn(&BorrowedRecord<'_>) -> T,
    ) -> bool {
        let mut partitions = self.partitions.borrow_mut();
        let Some(state) = partitions.get_mut(&partition) else { return false };
        if !state.is_fetchable() {
            return state.completed.is_some();
        }
        let Some(mut completed) = state.completed.take() else { return false };
        while records.len() < limit {
            let cause = completed.cause;
            let take = |record: RecordView<'_>, epoch| {
                state.advance(record.offset + 1, epoch);
                records.push(convert(&self.emit_polled(partition, record, epoch, cause)));
            };
            match completed.next_record(take) {
                Ok(FetchStep::Record(())) => {}
                Ok(FetchStep::End { offset, epoch }) => {
                    if let Some(epoch) = epoch {
                        state.advance(offset, epoch);
                    }
                    self.wake.notify_one();
                    return false;
                }
                Err(_) => {
                    let offset = state.position().map_or(-1, |position| position.offset);
                    state.stop(ConsumerError::Corrupt(offset));
                    self.emit_fetch_stopped(cause, state);
                    return false;
                }
            }
        }
        state.completed = Some(completed);
        true
    }

    #[inline(always)]
    fn emit_polled<'a>(
        &self,
        partition: Partition,
        view: RecordView<'a>,
        leader_epoch: i32,
        cause: EventId,
    ) -> BorrowedRecord<'a> {
        let origin = match self.origin_lookup.as_ref().and_then(|lookup| lookup(partition, leader_epoch, &view)) {
            None => view.last_header(ORIGIN_HEADER).and_then(|value| self.origins.borrow_mut().read(value)),
            found => found,
        };
        let (producer, sequence) = origin.unwrap_or_else(|| (Name::new("unknown"), 0));
        let (offset, key) = (view.offset, view.borrowed_key().map_or(0, key_hash));
        let polled = || EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch, key };
        let cause = if self.emits_events.get() { self.host.emit_with(cause, polled) } else { cause };
        if let Some(group) = &self.group {
            group.last_record.set(cause);
        }
        let receipt = Receipt { partition, offset, producer, sequence, key, cause };
        BorrowedRecord { receipt, view, leader_epoch, has_values: self.returns_values.get() }
    }
}

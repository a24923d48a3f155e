//! Reads for a consumer as librdkafka does: one record at a time, with offsets that are stored when a record is handed out and committed in
//! the background.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::{Rc, Weak};
use std::time::Duration;

use ::client::{CommitOffset, ConsumerConfig, OffsetSpec, Polled, PolledRecord};
use host::Host;
use tokio::sync::{Mutex, Notify};
use trace::{Name, Partition};

use super::{CommitMode, RebalanceProtocol};
use crate::simulated::blocking::wait;
use crate::simulated::client::bootstrap;
use crate::simulated::config::ClientConfig;
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode, of_client, of_commit, of_consumer, of_group};
use crate::simulated::message::BorrowedMessage;
use crate::simulated::node;
use crate::simulated::settings::{Role, default, translated};
use crate::simulated::topic_partition_list::{Offset, TopicPartitionList};

/// How long one poll of the client waits.
const POLL: Duration = Duration::from_millis(500);
/// How long a commit is tried.
const COMMIT: Duration = Duration::from_secs(60);
/// How long a consumer that goes waits for its coordinator.
const GOODBYE: Duration = Duration::from_secs(5);

type Offsets = BTreeMap<Partition, CommitOffset>;

/// What a consumer hears next.
pub enum News {
    /// A record.
    Record(PolledRecord),
    /// Something is wrong.
    Error(KafkaError),
    /// A commit that no one waited for is settled.
    Committed(KafkaResult<()>, TopicPartitionList),
    /// These partitions are its own from now on.
    Gets(TopicPartitionList),
    /// These will not be its own any more.
    GivesUp(TopicPartitionList),
}

/// A consumer's way to the cluster.
pub struct Reading {
    host: Host,
    pub kafka: Rc<::client::Consumer>,
    subscribed: RefCell<Vec<String>>,
    /// What the client has returned and the service has not asked for.
    ready: RefCell<VecDeque<PolledRecord>>,
    /// What the service has in hand: when it asks for the next record it is done with this one.
    in_hand: RefCell<Option<PolledRecord>>,
    stores: bool,
    commits: bool,
    stored: RefCell<Offsets>,
    committed: RefCell<Offsets>,
    /// Commits that no one waits for, in their order.
    queue: RefCell<VecDeque<Offsets>>,
    queued: Notify,
    settled: RefCell<VecDeque<(KafkaResult<()>, TopicPartitionList)>>,
    /// Partitions whose errors were reported.
    reported: RefCell<BTreeSet<Partition>>,
    /// Partitions that are to be read from a place whose offset is not known yet.
    places: RefCell<Vec<(Partition, Offset)>>,
    one_at_a_time: Mutex<()>,
    closed: Cell<bool>,
}

impl Reading {
    /// Starts a client with these settings.
    ///
    /// # Errors
    /// If a setting is unknown or does not fit.
    pub fn new(config: &ClientConfig) -> KafkaResult<Rc<Reading>> {
        let settings = translated(&config.ordered(), Role::Consumer)?;
        let settings = ConsumerConfig::from_settings(&settings);
        let settings = settings.map_err(|error| KafkaError::ClientCreation(error.to_string()))?;
        let is_on = |name: &str| config.get(name).or(default(name)).is_some_and(|value| matches!(value, "true" | "1"));
        let interval = config.get("auto.commit.interval.ms").and_then(|value| value.parse().ok()).unwrap_or(5_000);
        let host = node::host();
        let commits = is_on("enable.auto.commit") && interval > 0 && settings.group.is_some();
        let reading = Rc::new(Reading {
            kafka: Rc::new(::client::Consumer::new(host.clone(), bootstrap(config)?, settings)),
            subscribed: RefCell::default(),
            ready: RefCell::default(),
            in_hand: RefCell::default(),
            stores: is_on("enable.auto.offset.store"),
            commits,
            stored: RefCell::default(),
            committed: RefCell::default(),
            queue: RefCell::default(),
            queued: Notify::new(),
            settled: RefCell::default(),
            reported: RefCell::default(),
            places: RefCell::default(),
            one_at_a_time: Mutex::new(()),
            closed: Cell::new(false),
            host: host.clone(),
        });
        host.spawn("rdkafka commits", commit_one_after_the_other(Rc::downgrade(&reading), host.clone()));
        if commits {
            let every = Duration::from_millis(interval);
            host.spawn("rdkafka auto-commit", commit_every(Rc::downgrade(&reading), host.clone(), every));
        }
        Ok(reading)
    }

    /// What the consumer is to hear next.
    pub async fn next(&self) -> News {
        let _turn = self.one_at_a_time.lock().await;
        if let Some(done) = self.in_hand.take() {
            self.kafka.processed(&done);
        }
        loop {
            if let Some((result, offsets)) = self.settled.borrow_mut().pop_front() {
                return News::Committed(result, offsets);
            }
            if let Some(record) = { self.ready.borrow_mut().pop_front() } {
                return News::Record(self.hand_out(record));
            }
            self.find_places().await;
            let is_member = !self.subscribed.borrow().is_empty();
            let polled = match is_member {
                true => self.kafka.poll_group(POLL).await,
                false => Ok(Polled::Records(self.kafka.poll(POLL).await)),
            };
            match polled {
                Err(error) => {
                    self.host.sleep(POLL).await;
                    return News::Error(KafkaError::MessageConsumptionFatal(of_group(error)));
                }
                Ok(Polled::Records(records)) if records.is_empty() => {
                    if let Some(error) = self.new_error() {
                        return News::Error(error);
                    }
                }
                Ok(Polled::Records(records)) => self.ready.borrow_mut().extend(records),
                Ok(Polled::Assigned(partitions)) => return News::Gets(list(&partitions)),
                Ok(Polled::Revoking(partitions)) => return News::GivesUp(list(&partitions)),
                Ok(Polled::Lost(partitions)) => {
                    self.stored.borrow_mut().retain(|partition, _| !partitions.contains(partition));
                    return News::GivesUp(list(&partitions));
                }
            }
        }
    }

    fn hand_out(&self, record: PolledRecord) -> PolledRecord {
        let (partition, next) = record.next();
        if self.stores {
            self.stored.borrow_mut().insert(partition, next);
        }
        host::act_on(record.cause);
        self.in_hand.replace(Some(record.clone()));
        record
    }

    /// A partition that cannot be read on, once.
    fn new_error(&self) -> Option<KafkaError> {
        let errors = self.kafka.errors();
        let mut reported = self.reported.borrow_mut();
        reported.retain(|partition| errors.iter().any(|(failing, _)| failing == partition));
        let (_, error) = errors.into_iter().find(|(partition, _)| reported.insert(*partition))?;
        Some(KafkaError::MessageConsumption(of_consumer(error)))
    }

    /// Looks up offsets such as that of a partition's beginning.
    async fn find_places(&self) {
        for (partition, place) in self.places.take() {
            let (spec, before) = match place {
                Offset::Beginning => (OffsetSpec::Earliest, 0),
                Offset::End => (OffsetSpec::Latest, 0),
                Offset::OffsetTail(records) => (OffsetSpec::Latest, records),
                Offset::Offset(offset) => {
                    self.kafka.seek(self.host.started(), partition, offset);
                    continue;
                }
                Offset::Stored | Offset::Invalid => continue,
            };
            match self.kafka.offsets(&[partition], spec, GOODBYE).await {
                Ok(found) => {
                    let offset = found.get(&partition).map_or(0, |offset| (offset - before).max(0));
                    self.kafka.seek(self.host.started(), partition, offset);
                }
                Err(_) => self.places.borrow_mut().push((partition, place)),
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
            self.host.spawn("rdkafka goodbye", async move { kafka.unsubscribe(GOODBYE).await });
        }
        self.ready.take();
    }

    /// See [`Consumer::assign`](super::Consumer::assign).
    pub fn assign(&self, list: &TopicPartitionList) {
        self.unsubscribe();
        self.kafka.assign_partitions(&list.partitions());
        self.seek(list);
    }

    /// Reads partitions from these places on.
    pub fn seek(&self, list: &TopicPartitionList) {
        let partitions = list.partitions();
        self.ready.borrow_mut().retain(|record| !partitions.contains(&record.partition));
        let places = partitions.into_iter().zip(list.elements()).map(|(partition, it)| (partition, it.offset()));
        self.places.borrow_mut().extend(places);
    }

    /// The topics subscribed to.
    pub fn subscription(&self) -> TopicPartitionList {
        let mut list = TopicPartitionList::new();
        for topic in self.subscribed.borrow().iter() {
            list.add_topic_unassigned(topic);
        }
        list
    }

    /// The service is done with this record: what to commit then.
    pub fn done_with(&self, message: &BorrowedMessage<'_>) -> Offsets {
        let Some(record) = &message.polled else { return Offsets::new() };
        let is_in_hand = self.in_hand.borrow().as_ref().is_some_and(|it| it.next() == record.next());
        if is_in_hand {
            self.in_hand.take();
            self.kafka.processed(record);
        }
        Offsets::from([record.next()])
    }

    /// Stores offsets for a later commit.
    pub fn store(&self, offsets: Offsets) {
        self.stored.borrow_mut().extend(offsets);
    }

    /// What is stored.
    pub fn stored(&self) -> Offsets {
        self.stored.borrow().clone()
    }

    /// Commits; waits for that if so asked.
    pub fn commit(&self, offsets: Offsets, mode: CommitMode) -> KafkaResult<()> {
        if offsets.is_empty() {
            return Err(KafkaError::ConsumerCommit(RDKafkaErrorCode::NoOffset));
        }
        match mode {
            CommitMode::Sync => wait(self.commit_now(offsets)),
            CommitMode::Async => {
                self.queue.borrow_mut().push_back(offsets);
                self.queued.notify_one();
                Ok(())
            }
        }
    }

    async fn commit_now(&self, offsets: Offsets) -> KafkaResult<()> {
        let result = self.kafka.commit_sync(Some(offsets.clone()), COMMIT).await;
        if result.is_ok() {
            self.committed.borrow_mut().extend(offsets);
        }
        result.map_err(|error| KafkaError::ConsumerCommit(of_commit(error)))
    }

    /// What is stored and not committed.
    fn uncommitted(&self) -> Offsets {
        let committed = self.committed.borrow();
        let is_new = |(partition, offset): &(&Partition, &CommitOffset)| committed.get(*partition) != Some(*offset);
        self.stored.borrow().iter().filter(is_new).map(|(partition, offset)| (*partition, *offset)).collect()
    }

    /// Commits what is stored of partitions that others get.
    pub async fn commit_before_giving_up(&self, partitions: &TopicPartitionList) {
        let partitions = partitions.partitions();
        let mut left = self.uncommitted();
        left.retain(|partition, _| partitions.contains(partition));
        if self.commits && !left.is_empty() {
            let _ = self.commit_now(left).await;
        }
        self.stored.borrow_mut().retain(|partition, _| !partitions.contains(partition));
        self.committed.borrow_mut().retain(|partition, _| !partitions.contains(partition));
        self.ready.borrow_mut().retain(|record| !partitions.contains(&record.partition));
    }

    /// What the group has committed.
    pub fn committed(&self, of: &TopicPartitionList, timeout: Duration) -> KafkaResult<TopicPartitionList> {
        let partitions = of.partitions();
        let known = wait(self.kafka.committed(&partitions, timeout));
        let known = known.map_err(|error| KafkaError::OffsetFetch(of_client(error)))?;
        let offset = |partition| known.get(partition).map_or(Offset::Invalid, |it| Offset::Offset(it.offset));
        Ok(TopicPartitionList::of(partitions.iter().map(|partition| (*partition, offset(partition)))))
    }

    /// The first record of each partition with the timestamp that stands as its offset, or a later one.
    pub fn offsets_for_times(&self, of: &TopicPartitionList, timeout: Duration) -> KafkaResult<TopicPartitionList> {
        let mut found = Vec::new();
        for (partition, wanted) in of.commits() {
            let asked = wait(self.kafka.offsets(&[partition], OffsetSpec::Timestamp(wanted.offset), timeout));
            let asked = asked.map_err(|error| KafkaError::OffsetFetch(of_client(error)))?;
            let offset = asked.get(&partition).copied().filter(|offset| *offset >= 0);
            found.push((partition, offset.map_or(Offset::End, Offset::Offset)));
        }
        Ok(TopicPartitionList::of(found))
    }

    /// How far the service has read.
    pub fn position(&self) -> TopicPartitionList {
        let ready = self.ready.borrow();
        let position = |partition: Partition| {
            let next = ready.iter().find(|record| record.partition == partition).map(|record| record.offset);
            let next = next.or(self.kafka.position(partition));
            (partition, next.map_or(Offset::Invalid, Offset::Offset))
        };
        TopicPartitionList::of(self.kafka.assignment().into_iter().map(position))
    }

    /// How the group hands partitions over.
    pub fn protocol(&self) -> RebalanceProtocol {
        match self.kafka.group_metadata() {
            Some(_) => RebalanceProtocol::Eager,
            None => RebalanceProtocol::None,
        }
    }

    /// The service has dropped its consumer: what is stored is committed, and the group left.
    pub fn close(self: &Rc<Self>) {
        if self.closed.replace(true) {
            return;
        }
        let reading = self.clone();
        self.host.spawn("rdkafka goodbye", async move {
            let left = reading.uncommitted();
            if reading.commits && !left.is_empty() {
                let _ = reading.host.timeout(GOODBYE, reading.commit_now(left)).await;
            }
            if !reading.subscribed.borrow().is_empty() {
                reading.kafka.unsubscribe(GOODBYE).await;
            }
        });
    }
}

fn list(partitions: &[Partition]) -> TopicPartitionList {
    TopicPartitionList::of(partitions.iter().map(|partition| (*partition, Offset::Invalid)))
}

async fn commit_one_after_the_other(reading: Weak<Reading>, host: Host) {
    const LOOK: Duration = Duration::from_secs(1);
    while let Some(reading) = reading.upgrade() {
        let next = reading.queue.borrow_mut().pop_front();
        match next {
            Some(offsets) => {
                let places = offsets.iter().map(|(partition, it)| (*partition, Offset::Offset(it.offset)));
                let places = TopicPartitionList::of(places);
                let result = reading.commit_now(offsets).await;
                reading.settled.borrow_mut().push_back((result, places));
            }
            None => {
                let _ = host.timeout(LOOK, reading.queued.notified()).await;
            }
        }
    }
}

async fn commit_every(reading: Weak<Reading>, host: Host, interval: Duration) {
    loop {
        host.sleep(interval).await;
        let Some(reading) = reading.upgrade() else { return };
        let left = reading.uncommitted();
        if !left.is_empty() {
            reading.queue.borrow_mut().push_back(left);
            reading.queued.notify_one();
        }
    }
}

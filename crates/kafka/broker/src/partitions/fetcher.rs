//! Followers fetch from their leaders: one loop for each broker that leads partitions this one follows.
//!
//! A partition first finds where its log agrees with the leader's (OffsetForLeaderEpoch, KIP-101 and KIP-279) and cuts
//! what does not; then it fetches. From version 2.7 of the protocol between brokers on it fetches at once, names the epoch
//! of its last record, and is told with the answer where the logs part (KIP-595). Whatever an answer says counts only
//! while the replica still follows this leader in the epoch the request was sent in (KAFKA-7786).

use std::cell::RefCell;
use std::io;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::{Address, Notify, Task};
use sorted::Map;
use trace::{EventId, Partition};
use wire::kafka::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use wire::kafka::messages::fetch_response::PartitionData;
use wire::kafka::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::kafka::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use wire::kafka::messages::{FetchRequest, ListOffsetsRequest, OffsetForLeaderEpochRequest};
use wire::kafka::{BrokerId, ErrorCode, Response, StrBytes, TopicName};

use super::calm::Calm;
use super::fetch_session::{Question, Session};
use super::follower::{Start, keeps_doubtful, start_following, truncation};
use super::following::{Asked, Followed, Following, Stage};
use super::replica::Replica;
use super::replica_state;
use super::retention;
use super::table::Partitions;
use super::throttle::Side;
use crate::Flaw;
use crate::config::milliseconds;
use crate::fatal::FatalError;
use crate::rpc::Rpc;
use crate::util::{EARLIEST, LATEST, topic_name};

struct Fetcher {
    shared: Rc<RefCell<Following>>,
    changed: Rc<Notify>,
    address: Address,
    task: Task,
}

/// All fetch loops of a broker, by the leader's id.
pub struct Fetchers {
    partitions: Rc<Partitions>,
    by_leader: RefCell<Map<i32, Fetcher>>,
}

impl Fetchers {
    /// None yet: they fetch for these replicas.
    pub fn new(partitions: Rc<Partitions>) -> Fetchers {
        Fetchers { partitions, by_leader: RefCell::default() }
    }

    /// Stops fetching a partition.
    pub fn remove(&self, partition: Partition) {
        for fetcher in self.by_leader.borrow().values() {
            fetcher.shared.borrow_mut().remove(partition);
        }
    }

    /// Begins to follow `leader` at `address`, in the epoch the replica has now.
    pub fn add(&self, leader: i32, address: Address, replica: Rc<Replica>, stage: Stage, cause: EventId) {
        let mut by_leader = self.by_leader.borrow_mut();
        if by_leader.get(&leader).is_some_and(|fetcher| fetcher.address != address) {
            let moved = by_leader.remove(&leader).expect("just found");
            moved.task.cancel();
            let fetcher = start(&self.partitions, leader, address);
            fetcher.shared.borrow_mut().partitions = std::mem::take(&mut moved.shared.borrow_mut().partitions);
            by_leader.insert(leader, fetcher);
        }
        let fetcher = by_leader.entry(leader).or_insert_with(|| start(&self.partitions, leader, address));
        fetcher.shared.borrow_mut().add(replica, stage, cause);
        fetcher.changed.notify_one();
    }
}

fn start(partitions: &Rc<Partitions>, leader: i32, address: Address) -> Fetcher {
    let (shared, changed) = (Rc::new(RefCell::new(Following::default())), Rc::new(Notify::new()));
    let rpc = Rpc::new(partitions.local.host.clone(), format!("broker-{}-fetcher", partitions.local.id), address);
    let run = Loop {
        partitions: partitions.clone(),
        leader,
        rpc,
        session: Session::default(),
        truncates: partitions.local.settings.truncates_on_fetch(),
        names_ids: partitions.local.settings.fetches_by_topic_id(),
        asked: Map::new(),
        calm: Rc::default(),
        shared: shared.clone(),
        changed: changed.clone(),
    };
    Fetcher { shared, changed, address, task: partitions.local.host.spawn("fetcher", run.run()) }
}

struct Loop {
    partitions: Rc<Partitions>,
    leader: i32,
    rpc: Rpc,
    session: Session,
    /// What the version of the protocol between brokers allows. Asked once: versions are compared by their text.
    truncates: bool,
    names_ids: bool,
    /// What the session asks for.
    asked: Map<Partition, Asked>,
    /// Partitions of which it asks the same until something changes here.
    calm: Rc<Calm>,
    shared: Rc<RefCell<Following>>,
    changed: Rc<Notify>,
}

impl Loop {
    async fn run(mut self) {
        loop {
            let now = self.partitions.local.host.now();
            self.look_around();
            let truncating = self.shared.borrow().ready(Stage::Truncating, now);
            if !truncating.is_empty() {
                self.truncate(truncating).await;
                continue;
            }
            let mut fetching = self.shared.borrow().ready(Stage::Fetching, now);
            fetching.extract_if(.., |asked| self.must_wait(asked)).for_each(|asked| self.delay(&asked));
            self.ask_for(fetching);
            if !self.asked.is_empty() {
                self.fetch().await;
                continue;
            }
            let earliest = self.shared.borrow().partitions.values().map(|it| it.ready).min();
            match earliest {
                Some(ready) => {
                    let _ = self.partitions.local.host.timeout(ready - now, self.changed.notified()).await;
                }
                None => self.changed.notified().await,
            }
        }
    }

    /// Finds the partitions of which the next request may have to ask something else: all, if it begins a session.
    fn look_around(&mut self) {
        let Following { partitions, awake, .. } = &mut *self.shared.borrow_mut();
        awake.extend(self.calm.take_changed());
        if self.session.epoch == 0 {
            self.asked.clear();
            awake.extend(partitions.keys());
        }
    }

    /// Whether an operator limits how fast this partition is copied, and too much was lately.
    fn must_wait(&self, (replica, _): &Asked) -> bool {
        let in_sync = self.shared.borrow().partitions.get(&replica.partition).is_some_and(|it| it.in_sync);
        !in_sync && self.partitions.must_wait(replica, Side::Follower)
    }

    fn cause(&self) -> EventId {
        self.shared.borrow().cause
    }

    fn backoff(&self) -> Duration {
        milliseconds(self.partitions.local.settings.replica_fetch_backoff_ms)
    }

    fn timeout(&self) -> Duration {
        milliseconds(self.partitions.local.settings.replica_socket_timeout_ms)
    }

    /// Whether an answer still concerns the replica.
    fn current(&self, (replica, epoch): &Asked) -> bool {
        let shared = self.shared.borrow();
        let followed = shared.partitions.get(&replica.partition);
        followed.is_some_and(|it| it.leader_epoch == *epoch) && replica.follows(self.leader, *epoch)
    }

    /// Whether an answer to OffsetForLeaderEpoch still counts.
    fn obeys(&self, asked: &Asked) -> bool {
        // Fetchers are kept from epoch to epoch: the partition may be back, in another one.
        let back = self.partitions.local.flaws.has(Flaw::StaleEpochResponse)
            && self.shared.borrow().partitions.contains_key(&asked.0.partition);
        back || self.current(asked)
    }

    /// The leader epoch that a request in this epoch names.
    fn named(&self, epoch: i32) -> i32 {
        if self.partitions.local.flaws.has(Flaw::UnfencedFetch) { -1 } else { epoch }
    }

    fn update(&self, asked: &Asked, change: impl FnOnce(&mut Followed)) {
        if self.current(asked) {
            let (mut shared, partition) = (self.shared.borrow_mut(), asked.0.partition);
            shared.awake.insert(partition);
            change(shared.partitions.get_mut(&partition).expect("it is current"));
        }
    }

    fn delay(&self, asked: &Asked) {
        let ready = self.partitions.local.host.now() + self.backoff();
        self.update(asked, |it| it.ready = ready);
    }

    /// The partition's leader epoch is over: it waits for the next LeaderAndIsr.
    fn give_up(&self, asked: &Asked) {
        if self.current(asked) {
            self.shared.borrow_mut().remove(asked.0.partition);
        }
    }

    async fn call(&mut self, request: impl Into<wire::kafka::Request>, asked: &[Asked]) -> Option<(Response, EventId)> {
        let (cause, timeout) = (self.cause(), self.timeout());
        match self.rpc.call(cause, &request.into(), timeout).await {
            Ok(answer) => {
                self.shared.borrow_mut().cause = answer.cause;
                Some((answer.response, answer.cause))
            }
            Err(failure) => {
                self.shared.borrow_mut().cause = failure.cause;
                asked.iter().for_each(|asked| self.delay(asked));
                None
            }
        }
    }

    // ---- truncation

    async fn truncate(&mut self, truncating: Vec<Asked>) {
        let mut questions = Vec::new();
        for asked in truncating {
            let replica = &asked.0;
            match start_following(replica.latest_epoch(), replica.high_watermark(), self.partitions.local.flaws) {
                Start::AskEpochEnd(epoch) => questions.push((asked, epoch)),
                Start::TruncateTo(offset) => self.cut(&asked, offset, true, replica.became.get()).await,
            }
        }
        if questions.is_empty() {
            return;
        }
        let all: Vec<Asked> = questions.iter().map(|(asked, _)| asked.clone()).collect();
        let request = epoch_ends_request(self.partitions.local.id, &questions, |epoch| self.named(epoch));
        let Some((Response::OffsetForLeaderEpoch(response), cause)) = self.call(request, &all).await else { return };
        self.partitions.local.host.dawdle("broker/truncates-late", Duration::from_secs(1), cause).await;
        let answers: Map<(&str, i32), _> = response
            .topics
            .iter()
            .flat_map(|topic| topic.partitions.iter().map(|it| ((topic.topic.as_str(), it.partition), it)))
            .collect();
        for asked in &all {
            let Partition { topic, index } = asked.0.partition;
            let Some(answer) = answers.get(&(topic.as_str(), index)) else {
                self.delay(asked);
                continue;
            };
            match ErrorCode::from_code(answer.error_code) {
                ErrorCode::None => self.agree(asked, (answer.leader_epoch, answer.end_offset), cause).await,
                ErrorCode::FencedLeaderEpoch => self.give_up(asked),
                _ => self.delay(asked),
            }
        }
    }

    /// Cuts the log by what the leader said of an epoch.
    async fn agree(&self, asked: &Asked, leaders: (i32, i64), cause: EventId) {
        let replica = &asked.0;
        let own_end = |epoch| {
            let end = replica.epoch_end(epoch);
            (end.epoch, end.end_offset)
        };
        let mut step = truncation(leaders, replica.log_end(), replica.high_watermark(), own_end);
        if self.partitions.local.flaws.has(Flaw::HwTruncationDivergence) {
            step.to = step.to.max(replica.high_watermark());
        }
        if self.partitions.local.flaws.has(Flaw::HaltOnAheadFollower) && step.to < replica.log_end() {
            return FatalError::TruncationNotAllowed(replica.partition).exit(&self.partitions.local.host, cause);
        }
        self.cut(asked, step.to, step.complete, cause).await;
    }

    async fn cut(&self, asked: &Asked, to: i64, complete: bool, cause: EventId) {
        if !self.obeys(asked) {
            return;
        }
        if self.partitions.truncate(&asked.0, to, cause).await.is_err() {
            return self.partitions.disk_failed(&asked.0, cause);
        }
        let fetches = complete || self.truncates;
        let stage = if fetches { Stage::Fetching } else { Stage::Truncating };
        self.update(asked, |it| it.stage = stage);
    }

    // ---- fetching

    async fn fetch(&mut self) {
        let request = self.fetch_request();
        self.shared.borrow_mut().leave_out(&self.asked, &self.calm);
        let is_whole = self.session.epoch == 0;
        let Some((Response::Fetch(response), cause)) = self.call(request, &[]).await else {
            self.delay_all();
            return self.session.lost();
        };
        if !self.session.answered(ErrorCode::from_code(response.error_code), response.session_id) {
            return;
        }
        if response.error_code != 0 {
            return self.delay_all();
        }
        let bytes: usize = response
            .responses
            .iter()
            .flat_map(|topic| &topic.partitions)
            .map(|it| it.records.as_ref().map_or(0, Bytes::len))
            .sum();
        self.partitions.local.host.disk().admit(bytes).await;
        let answers = response.responses.iter();
        let answers = answers.flat_map(|topic| topic.partitions.iter().map(|data| (topic.topic.as_str(), data)));
        let answers = answers
            .filter_map(|(topic, data)| Some((self.partitions.find(topic, data.partition_index)?.partition, data)));
        let answers: Map<Partition, &PartitionData> = answers.collect();
        // Within a session no answer means: nothing new.
        let asked: Vec<Asked> = match is_whole {
            true => self.asked.values().cloned().collect(),
            false => answers.keys().filter_map(|partition| self.asked.get(partition).cloned()).collect(),
        };
        for asked in &asked {
            match answers.get(&asked.0.partition) {
                Some(data) => self.fetched(asked, data, cause).await,
                None => self.delay(asked),
            }
        }
    }

    fn delay_all(&self) {
        self.asked.values().for_each(|asked| self.delay(asked));
    }

    /// Of the partitions that are awake, the next request asks for these alone.
    fn ask_for(&mut self, fetching: Vec<Asked>) {
        self.shared.borrow().awake.iter().for_each(|partition| _ = self.asked.remove(partition));
        self.asked.extend(fetching.into_iter().map(|asked| (asked.0.partition, asked)));
    }

    /// Names those of which the last request of the session asked something else.
    fn fetch_request(&mut self) -> FetchRequest {
        let settings = self.partitions.local.settings.clone();
        let question = |(replica, epoch): &Asked| Question {
            offset: replica.log_end(),
            log_start: replica.state().log.start_offset(),
            leader_epoch: self.named(*epoch),
            last_epoch: replica.latest_epoch().filter(|_| self.truncates).unwrap_or(-1),
            topic_id: self.names_ids.then(|| replica.topic_id.get()),
        };
        let asks = |partition: &Partition| (*partition, self.asked.get(partition).map(question));
        let awake: Vec<_> = self.shared.borrow().awake.iter().map(asks).collect();
        let (changed, forgotten) = self.session.next(awake);
        let bytes = |value: i64| i32::try_from(value).unwrap_or(i32::MAX);
        let mut topics: Vec<FetchTopic> = Vec::new();
        for (partition, question) in changed {
            let asked = FetchPartition::default()
                .with_partition(partition.index)
                .with_current_leader_epoch(question.leader_epoch)
                .with_last_fetched_epoch(question.last_epoch)
                .with_fetch_offset(question.offset)
                .with_log_start_offset(question.log_start)
                .with_partition_max_bytes(bytes(settings.replica_fetch_max_bytes));
            // They are sorted: a topic's partitions come one after the other.
            match topics.last_mut().filter(|topic| topic.topic.as_str() == partition.topic.as_str()) {
                Some(topic) => topic.partitions.push(asked),
                None => topics.push(
                    FetchTopic::default()
                        .with_topic(TopicName(StrBytes::from_static_str(partition.topic.as_str())))
                        .with_partitions(vec![asked])
                        .with_unknown_tagged_fields(replica_state::topic_fields(question.topic_id)),
                ),
            }
        }
        let forget = |partition: Partition| {
            let topic = topic_name(partition.topic.as_str());
            ForgottenTopic::default().with_topic(topic).with_partitions(vec![partition.index])
        };
        FetchRequest::default()
            .with_replica_id(BrokerId(self.partitions.local.id))
            .with_max_wait_ms(bytes(settings.replica_fetch_wait_max_ms))
            .with_min_bytes(bytes(settings.replica_fetch_min_bytes))
            .with_max_bytes(bytes(settings.replica_fetch_response_max_bytes))
            .with_session_id(self.session.id)
            .with_session_epoch(self.session.epoch)
            .with_forgotten_topics_data(forgotten.into_iter().map(forget).collect())
            .with_unknown_tagged_fields(replica_state::fields(
                self.partitions.local.id,
                self.partitions.local.epoch.get(),
            ))
            .with_topics(topics)
    }

    async fn fetched(&mut self, asked: &Asked, data: &PartitionData, cause: EventId) {
        if !self.current(asked) {
            return;
        }
        if self.partitions.is_closing() {
            return self.delay(asked);
        }
        match ErrorCode::from_code(data.error_code) {
            ErrorCode::None if data.diverging_epoch.epoch >= 0 => {
                let diverging = &data.diverging_epoch;
                self.partitions.local.host.dawdle("broker/truncates-late", Duration::from_secs(1), cause).await;
                if self.partitions.local.flaws.has(Flaw::HwBeforeTruncate) {
                    asked.0.learn_high_watermark(&self.partitions.local.host, data.high_watermark, cause);
                }
                self.agree(asked, (diverging.epoch, diverging.end_offset), cause).await;
            }
            ErrorCode::None => self.append(asked, data, cause).await,
            ErrorCode::OffsetOutOfRange => self.find_range(asked).await,
            ErrorCode::FencedLeaderEpoch => self.give_up(asked),
            _ => self.delay(asked),
        }
    }

    async fn append(&self, asked: &Asked, data: &PartitionData, cause: EventId) {
        let (partitions, replica) = (&self.partitions, &asked.0);
        let start = data.log_start_offset;
        if replica.leaders_start.replace(start) < start {
            // What the leader has deleted must not come back if this replica leads. Before anything is appended: the logs part there.
            replica.learn_high_watermark(&partitions.local.host, data.high_watermark, cause);
            retention::enforce(partitions, replica).await;
            if !self.current(asked) {
                return;
            }
        }
        let is_current = replica.latest_epoch() == Some(asked.1);
        if keeps_doubtful(is_current, replica.high_watermark(), replica.log_end(), start) {
            if partitions.restart_at(replica, start, cause).await.is_err() {
                return partitions.disk_failed(replica, cause);
            }
            if !self.current(asked) {
                return;
            }
        }
        if let Some(records) = data.records.clone().filter(|records| !records.is_empty()) {
            partitions.count_copied(replica, Side::Follower, records.len());
            if partitions.write_topic_id(replica).await.is_err() {
                return partitions.disk_failed(replica, cause);
            }
            if !self.current(asked) {
                return;
            }
            let appended = replica.change().log.append_as_follower(records);
            match appended {
                Ok(batches) => {
                    for batch in &batches {
                        replica.emit_appended(&partitions.local.host, batch, false, cause);
                    }
                }
                Err(error) if error.code() == ErrorCode::KafkaStorageError => {
                    return partitions.disk_failed(replica, cause);
                }
                // Damaged on its way, or not what follows: ask again.
                Err(_) => return self.delay(asked),
            }
        }
        self.update(asked, |it| it.in_sync = data.high_watermark <= replica.log_end());
        if partitions.count_appended(replica, cause).await.is_ok() && self.current(asked) {
            let moved = replica.learn_high_watermark(&partitions.local.host, data.high_watermark, cause);
            partitions.start_with_leader(replica, start, cause);
            // Consumers may wait here too (KIP-392).
            if let Some(moved) = moved {
                partitions.consumed.changed(replica.partition, moved);
            }
        }
    }

    /// The leader does not have the offset: go to its end if that is before ours, else to its start.
    async fn find_range(&mut self, asked: &Asked) {
        let Some((end, cause)) = self.leaders_offset(asked, LATEST).await else { return };
        if end < asked.0.log_end() {
            return self.cut(asked, end, true, cause).await;
        }
        let Some((start, cause)) = self.leaders_offset(asked, EARLIEST).await else { return };
        if start <= asked.0.log_end() || !self.current(asked) {
            return self.delay(asked);
        }
        let restarted: io::Result<()> = self.partitions.restart_at(&asked.0, start, cause).await;
        if restarted.is_err() {
            self.partitions.disk_failed(&asked.0, cause);
        }
    }

    async fn leaders_offset(&mut self, asked: &Asked, timestamp: i64) -> Option<(i64, EventId)> {
        let Partition { topic, index } = asked.0.partition;
        let partition = ListOffsetsPartition::default()
            .with_partition_index(index)
            .with_current_leader_epoch(self.named(asked.1))
            .with_timestamp(timestamp);
        let request =
            ListOffsetsRequest::default().with_replica_id(BrokerId(self.partitions.local.id)).with_topics(vec![
                ListOffsetsTopic::default().with_name(topic_name(topic.as_str())).with_partitions(vec![partition]),
            ]);
        let (response, cause) = self.call(request, std::slice::from_ref(asked)).await?;
        let Response::ListOffsets(response) = response else { return None };
        let found = response.topics.first().and_then(|topic| topic.partitions.first());
        match found {
            Some(found) if found.error_code == 0 && self.current(asked) => Some((found.offset, cause)),
            _ => {
                self.delay(asked);
                None
            }
        }
    }
}

fn epoch_ends_request(id: i32, questions: &[(Asked, i32)], named: impl Fn(i32) -> i32) -> OffsetForLeaderEpochRequest {
    let partition = |((replica, current), epoch): &(Asked, i32)| {
        let partition = OffsetForLeaderPartition::default()
            .with_partition(replica.partition.index)
            .with_current_leader_epoch(named(*current))
            .with_leader_epoch(*epoch);
        (replica.partition.topic, partition)
    };
    let mut topics: Map<_, Vec<_>> = Map::new();
    for (topic, partition) in questions.iter().map(partition) {
        topics.entry(topic).or_default().push(partition);
    }
    let topics = topics.into_iter().map(|(topic, partitions)| {
        OffsetForLeaderTopic::default().with_topic(topic_name(topic.as_str())).with_partitions(partitions)
    });
    OffsetForLeaderEpochRequest::default().with_replica_id(BrokerId(id)).with_topics(topics.collect())
}

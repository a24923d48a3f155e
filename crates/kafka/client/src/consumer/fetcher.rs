//! The consumer's one task: finds positions, checks them, fetches ahead.

use std::rc::Rc;

use host::Time;
use sorted::{Map, Set};
use trace::{EventId, Name, Partition};
use wire::kafka::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use wire::kafka::messages::fetch_response::PartitionData;
use wire::kafka::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use wire::kafka::messages::offset_for_leader_epoch_response::EpochEndOffset;
use wire::kafka::messages::{FetchRequest, FetchResponse, OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse};
use wire::kafka::{BrokerId, ErrorCode, Request, Response, StrBytes};

use super::Shared;
use super::completed_fetch::{Aborted, Completed};
use super::position::{PartitionState, Question, Remedy, Want, remedy};
use super::session::{Asking, Coverage};
use crate::config::{Isolation, OffsetReset};
use crate::error::ConsumerError;
use crate::network::{Failure, Reply, topic_name};
use crate::offsets::{OffsetSpec, list_offsets_request, listed};
use crate::race::race;

/// How many retries fail before the flaw `reset-on-transient-error` shows: librdkafka before 1.8.0 had two.
const RETRIES_OF_THE_FLAW: u32 = 2;

/// What came of the questions in one request.
pub(super) struct Notice {
    broker: i32,
    questions: Vec<Question>,
    result: Result<Reply, Failure>,
}

/// The three kinds of request, by what is wanted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Committed,
    Offset,
    EpochEnd,
    Records,
}

fn kind(want: Want) -> Kind {
    match want {
        Want::Committed => Kind::Committed,
        Want::Offset(_) => Kind::Offset,
        Want::EpochEnd(_) => Kind::EpochEnd,
        Want::Records(_) => Kind::Records,
    }
}

impl Shared {
    pub(super) async fn run_fetcher(self: Rc<Self>) {
        loop {
            self.take_notices();
            self.follow_metadata();
            let wake_at = self.ask();
            let notified = self.wake.notified();
            if wake_at == Time::NEVER {
                notified.await;
            } else {
                race(notified, self.host.sleep_until(wake_at)).await;
            }
        }
    }

    /// Takes over new partitions and leaders.
    pub(super) fn follow_metadata(&self) {
        let version = self.network.with_metadata(|metadata| metadata.version());
        if self.seen_metadata.replace(version) != version {
            if self.group.is_some() {
                // A poll looks at the topics of the group.
                self.arrival.notify_waiters();
            }
            let topics = self.topics.borrow();
            for topic in topics.iter() {
                let count = self.network.with_metadata(|metadata| metadata.partition_count(*topic)).unwrap_or(0);
                (0..count).for_each(|index| self.add_partition(Partition { topic: *topic, index }));
            }
        }
        let changes = (version, self.assignments.get());
        if self.followed.replace(changes) == changes {
            return;
        }
        for state in self.partitions.borrow_mut().values_mut() {
            let topic = state.partition.topic;
            state.learn_topic(self.network.with_metadata(|metadata| metadata.topic_id(topic)));
            state.learn(self.network.leadership(state.partition));
        }
    }

    /// Asks the leaders what can be asked now; returns when to look again.
    fn ask(self: &Rc<Self>) -> Time {
        let now = self.host.now();
        let mut wake_at = Time::NEVER;
        let mut leaderless = false;
        let mut requests: Map<(i32, Kind), Vec<Question>> = Map::new();
        for state in self.partitions.borrow_mut().values_mut() {
            self.report_error(self.last_notice.get(), state);
            if state.outruns_metadata() && state.not_before() <= now {
                let (backoff, random) = (self.network.config().retry(), self.network.random());
                state.retry(now, |failures| backoff.after(failures, random));
                self.network.distrust_last();
                self.network.request_refresh(self.last_notice.get());
            }
            leaderless |= state.leader().is_none();
            if state.not_before() > now {
                wake_at = wake_at.min(state.not_before());
            }
            if let Some(question) = state.question(now)
                && let Some(leader) = state.leader()
            {
                let kind = kind(question.want);
                let is_known = |id: &i32| self.network.with_metadata(|metadata| metadata.address(*id)).is_some();
                let nearest = state.nearest(now).filter(|id| kind == Kind::Records && is_known(id));
                requests.entry((nearest.unwrap_or(leader), kind)).or_default().push(question);
            }
        }
        for ((broker, kind), questions) in requests {
            if !self.network.ready(broker, self.last_notice.get()) {
                if self.config.flaws.reset_on_transient_error && self.network.failures(broker) > RETRIES_OF_THE_FLAW {
                    self.reset_without_reason(&questions);
                }
                let retry_at = self.network.retry_at(broker).unwrap_or(Time::NEVER);
                if retry_at != Time::NEVER {
                    wake_at = wake_at.min(self.leave_follower(broker, &questions));
                }
                wake_at = wake_at.min(retry_at);
            } else if kind != Kind::Records || self.fetching.borrow_mut().insert(broker) {
                self.send(broker, kind, questions);
            }
        }
        let is_unknown =
            |topic: &Name| self.network.with_metadata(|metadata| metadata.partition_count(*topic)).is_none();
        if leaderless || self.topics.borrow().iter().any(is_unknown) {
            self.network.request_refresh_once(self.last_notice.get());
        }
        wake_at
    }

    /// The flaw `reset-on-transient-error`.
    fn reset_without_reason(&self, questions: &[Question]) {
        let mut partitions = self.partitions.borrow_mut();
        for question in questions.iter().filter(|question| kind(question.want) == Kind::Records) {
            partitions.get_mut(&question.partition).expect("only assigned partitions ask").reset_without_reason();
        }
    }

    /// A follower that cannot be reached is left; when to ask the leader.
    fn leave_follower(&self, broker: i32, questions: &[Question]) -> Time {
        let mut partitions = self.partitions.borrow_mut();
        let mut ask_at = Time::NEVER;
        for question in questions {
            let state = partitions.get_mut(&question.partition).expect("only assigned partitions ask");
            if state.leader() != Some(broker) {
                self.back_to_leader(state);
                ask_at = ask_at.min(state.not_before());
            }
        }
        ask_at
    }

    /// The leader is asked again, but not at once: it may send us back to the same follower.
    fn back_to_leader(&self, state: &mut PartitionState) {
        let (backoff, random) = (self.network.config().retry(), self.network.random());
        state.read_from(None);
        state.retry(self.host.now(), |failures| backoff.after(failures, random));
    }

    fn send(self: &Rc<Self>, broker: i32, kind: Kind, questions: Vec<Question>) {
        let request = match kind {
            Kind::Offset => self.offset_request(&questions),
            Kind::EpochEnd => epoch_end_request(&questions),
            Kind::Records => self.fetch_request(self.sessions.borrow_mut().entry(broker).or_default().next(&questions)),
            Kind::Committed => unreachable!("the coordinator is asked elsewhere"),
        };
        self.for_each_asked(&questions, |state, _| state.asked());
        let shared = self.clone();
        let done = Box::new(move |result| {
            shared.notices.borrow_mut().push_back(Notice { broker, questions, result });
            shared.wake.notify_one();
        });
        self.network.send(broker, self.last_notice.get(), &request, true, done);
    }

    /// Passes each question to `visit` whose partition is still assigned. Both are sorted, so this takes one walk.
    fn for_each_asked(&self, questions: &[Question], mut visit: impl FnMut(&mut PartitionState, Question)) {
        let mut partitions = self.partitions.borrow_mut();
        let mut states = partitions.iter_mut().peekable();
        for question in questions {
            while states.next_if(|(partition, _)| **partition < question.partition).is_some() {}
            if let Some((_, state)) = states.next_if(|(partition, _)| **partition == question.partition) {
                visit(state, *question);
            }
        }
    }

    fn offset_request(&self, questions: &[Question]) -> Request {
        let spec = match self.config.auto_offset_reset {
            OffsetReset::Earliest => OffsetSpec::Earliest,
            OffsetReset::Latest | OffsetReset::None => OffsetSpec::Latest,
        };
        let asked: Vec<_> =
            questions.iter().map(|question| (question.partition, question.leader_epoch, spec)).collect();
        list_offsets_request(&asked, self.config.isolation)
    }

    fn fetch_request(&self, asking: Asking) -> Request {
        let mut topics: Vec<FetchTopic> = Vec::new();
        for question in asking.named {
            let Want::Records(offset) = question.want else { unreachable!("grouped by kind") };
            let entry = FetchPartition::default()
                .with_partition(question.partition.index)
                .with_current_leader_epoch(question.leader_epoch)
                .with_fetch_offset(offset)
                .with_log_start_offset(-1)
                .with_partition_max_bytes(self.config.max_partition_fetch_bytes);
            let name = question.partition.topic;
            match topics.last_mut().filter(|topic| topic.topic.as_str() == name.as_str()) {
                Some(topic) => topic.partitions.push(entry),
                None => topics.push(FetchTopic::default().with_topic(topic_name(name)).with_partitions(vec![entry])),
            }
        }
        let forgotten = asking.forgotten.chunk_by(|one, next| one.topic == next.topic).map(|partitions| {
            let topic = ForgottenTopic::default().with_topic(topic_name(partitions[0].topic));
            topic.with_partitions(partitions.iter().map(|partition| partition.index).collect())
        });
        let max_wait = i32::try_from(self.config.fetch_max_wait.as_millis()).unwrap_or(i32::MAX);
        let little = self.host.buggify("client/fetches-little", self.last_notice.get());
        FetchRequest::default()
            .with_replica_id(BrokerId(-1))
            .with_max_wait_ms(max_wait)
            .with_min_bytes(self.config.fetch_min_bytes)
            .with_max_bytes(if little { 1 } else { self.config.fetch_max_bytes })
            .with_isolation_level(self.config.isolation.code())
            .with_session_id(asking.id)
            .with_session_epoch(asking.epoch)
            .with_forgotten_topics_data(forgotten.collect())
            .with_rack_id(
                self.config.rack.map_or_else(StrBytes::default, |rack| StrBytes::from_static_str(rack.as_str())),
            )
            .with_topics(topics)
            .into()
    }

    fn take_notices(&self) {
        loop {
            let notice = self.notices.borrow_mut().pop_front();
            let Some(Notice { broker, questions, result }) = notice else { return };
            if questions.first().is_some_and(|question| kind(question.want) == Kind::Records) {
                self.fetching.borrow_mut().remove(&broker);
                if result.is_err() {
                    self.sessions.borrow_mut().entry(broker).or_default().lost();
                }
            }
            self.last_notice.set(match &result {
                Ok(Reply { cause, .. }) | Err(Failure { cause, .. }) => *cause,
            });
            match result {
                Ok(Reply { response: Some(Response::Fetch(response)), cause }) => {
                    self.fetched(broker, questions, response, cause)
                }
                Ok(Reply { response: Some(Response::OffsetForLeaderEpoch(response)), cause }) => {
                    self.epoch_ends(questions, &response, cause);
                }
                Ok(Reply { response: Some(response), cause }) => self.offsets_found(questions, &response, cause),
                Ok(Reply { cause, .. }) | Err(Failure { cause, .. }) => {
                    questions
                        .into_iter()
                        .for_each(|question| self.failed(question, ErrorCode::NetworkException, cause));
                }
            }
        }
    }

    /// The question got no answer, or one that passes or ends it.
    pub(super) fn failed(&self, question: Question, error: ErrorCode, cause: EventId) {
        let mut partitions = self.partitions.borrow_mut();
        let Some(state) = partitions.get_mut(&question.partition) else { return };
        if !state.answered(question) {
            return;
        }
        let asked_follower = matches!(question.want, Want::Records(_)) && state.nearest(self.host.now()).is_some();
        match remedy(error) {
            _ if asked_follower => {
                self.back_to_leader(state);
                self.network.request_refresh(cause);
            }
            Remedy::Stop => state.stop(ConsumerError::Broker(error)),
            remedy => {
                let (backoff, random) = (self.network.config().retry(), self.network.random());
                state.retry(self.host.now(), |failures| backoff.after(failures, random));
                if remedy == Remedy::Refresh {
                    self.network.request_refresh(cause);
                }
            }
        }
    }

    fn offsets_found(&self, questions: Vec<Question>, response: &Response, cause: EventId) {
        let answers = listed(response);
        for question in questions {
            let Some(answer) = answers.get(&question.partition) else {
                self.failed(question, ErrorCode::UnknownServerError, cause);
                continue;
            };
            let error = ErrorCode::from_code(answer.error_code);
            if !error.is_none() {
                self.failed(question, error, cause);
                continue;
            }
            let mut partitions = self.partitions.borrow_mut();
            let Some(state) = partitions.get_mut(&question.partition) else { continue };
            if state.answered(question)
                && let Some(moved) = state.found(answer.offset, answer.leader_epoch)
            {
                self.report_move(cause, question.partition, moved);
            }
        }
    }

    fn epoch_ends(&self, questions: Vec<Question>, response: &OffsetForLeaderEpochResponse, cause: EventId) {
        for question in questions {
            let Some(answer) = epoch_end(response, question.partition) else {
                self.failed(question, ErrorCode::UnknownServerError, cause);
                continue;
            };
            let error = ErrorCode::from_code(answer.error_code);
            if !error.is_none() {
                self.failed(question, error, cause);
                continue;
            }
            let mut partitions = self.partitions.borrow_mut();
            let Some(state) = partitions.get_mut(&question.partition) else { continue };
            if state.answered(question)
                && let Some(moved) = state.validated(answer.leader_epoch, answer.end_offset)
            {
                self.report_move(cause, question.partition, moved);
            }
        }
    }

    fn fetched(&self, broker: i32, mut questions: Vec<Question>, mut response: FetchResponse, cause: EventId) {
        let error = ErrorCode::from_code(response.error_code);
        let coverage = self.sessions.borrow_mut().entry(broker).or_default().answered(error, response.session_id);
        if coverage != Coverage::All {
            // A partition without news is simply asked for again.
            self.for_each_asked(&questions, |state, question| _ = state.answered(question));
            questions = with_news(&questions, &response);
        }
        for question in questions {
            match take_data(&mut response, question.partition) {
                _ if !error.is_none() => self.failed(question, error, cause),
                None => self.failed(question, ErrorCode::UnknownServerError, cause),
                Some(data) => self.fetched_partition(broker, question, data, cause),
            }
        }
        self.arrival.notify_waiters();
    }

    fn fetched_partition(&self, broker: i32, question: Question, data: PartitionData, cause: EventId) {
        let error = ErrorCode::from_code(data.error_code);
        let leader = &data.current_leader;
        if leader.leader_id.0 >= 0 {
            let (id, epoch) = (leader.leader_id.0, leader.leader_epoch);
            self.network.with_metadata(|metadata| metadata.learn_leader(question.partition, id, epoch));
        }
        if !error.is_none() && error != ErrorCode::OffsetOutOfRange {
            return self.failed(question, error, cause);
        }
        let Want::Records(offset) = question.want else { unreachable!("grouped by kind") };
        let mut partitions = self.partitions.borrow_mut();
        let Some(state) = partitions.get_mut(&question.partition) else { return };
        if !state.answered(question) {
            return;
        }
        if error == ErrorCode::OffsetOutOfRange {
            // A follower may lag: only the leader knows.
            let is_followers = state.leader() != Some(broker);
            return if is_followers { self.back_to_leader(state) } else { state.out_of_range(offset) };
        }
        let nearest = data.preferred_read_replica.0;
        if nearest >= 0 {
            if self.network.with_metadata(|metadata| metadata.address(nearest)).is_none() {
                // It has come back since: the leader would name it again and again until our metadata are fresh.
                self.network.request_refresh(cause);
                return self.back_to_leader(state);
            }
            let until = self.host.now() + self.network.config().metadata_max_age;
            return state.read_from(Some((nearest, until)));
        }
        state.end = Some(match self.config.isolation {
            Isolation::ReadUncommitted => data.high_watermark,
            Isolation::ReadCommitted => data.last_stable_offset,
        });
        let bytes = data.records.unwrap_or_default();
        if bytes.is_empty() {
            return;
        }
        let aborted = match self.config.isolation {
            Isolation::ReadUncommitted => Vec::new(),
            Isolation::ReadCommitted => data.aborted_transactions.iter().flatten().map(aborted).collect(),
        };
        let misfilters = self.config.flaws.aborted_list_misfilter && self.config.isolation == Isolation::ReadCommitted;
        let completed = Completed::new(cause, bytes, offset, self.config.check_crcs, aborted);
        state.complete(completed.misfiltering(misfilters));
        self.arrived.borrow_mut().push_back(question.partition);
    }
}

fn aborted(transaction: &wire::kafka::messages::fetch_response::AbortedTransaction) -> Aborted {
    Aborted { first_offset: transaction.first_offset, producer_id: transaction.producer_id.0 }
}

fn epoch_end_request(questions: &[Question]) -> Request {
    let mut topics: Vec<OffsetForLeaderTopic> = Vec::new();
    for question in questions {
        let Want::EpochEnd(epoch) = question.want else { unreachable!("grouped by kind") };
        let entry = OffsetForLeaderPartition::default()
            .with_partition(question.partition.index)
            .with_current_leader_epoch(question.leader_epoch)
            .with_leader_epoch(epoch);
        let name = question.partition.topic;
        match topics.iter_mut().find(|topic| topic.topic.as_str() == name.as_str()) {
            Some(topic) => topic.partitions.push(entry),
            None => {
                topics.push(OffsetForLeaderTopic::default().with_topic(topic_name(name)).with_partitions(vec![entry]))
            }
        }
    }
    OffsetForLeaderEpochRequest::default().with_replica_id(BrokerId(-1)).with_topics(topics).into()
}

fn epoch_end(response: &OffsetForLeaderEpochResponse, partition: Partition) -> Option<&EpochEndOffset> {
    let topic = response.topics.iter().find(|topic| topic.topic.as_str() == partition.topic.as_str())?;
    topic.partitions.iter().find(|answer| answer.partition == partition.index)
}

/// The questions that the response has an answer to.
fn with_news(questions: &[Question], response: &FetchResponse) -> Vec<Question> {
    let answered = response
        .responses
        .iter()
        .flat_map(|topic| topic.partitions.iter().map(|data| (topic.topic.as_str(), data.partition_index)));
    let key = |question: &Question| (question.partition.topic.as_str(), question.partition.index);
    let places: Set<usize> =
        answered.filter_map(|wanted| questions.binary_search_by(|it| key(it).cmp(&wanted)).ok()).collect();
    places.into_iter().map(|place| questions[place]).collect()
}

fn take_data(response: &mut FetchResponse, partition: Partition) -> Option<PartitionData> {
    let topic = response.responses.iter_mut().find(|topic| topic.topic.as_str() == partition.topic.as_str())?;
    let place = topic.partitions.iter().position(|data| data.partition_index == partition.index)?;
    Some(topic.partitions.swap_remove(place))
}

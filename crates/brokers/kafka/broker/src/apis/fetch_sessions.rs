//! The leader's side of fetch sessions (KIP-227). An incremental request lists only the partitions whose position has
//! changed, and its response only those with changes. An abandoned session stays until its slot is needed.
//!
//! A fetcher is caught up on most partitions, so a request reads only those that have changed ([`IdlePartitions`]).

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::Time;
use sorted::{Map, Set};
use trace::{Name, Partition};
use wire::kafka::ErrorCode;
use wire::kafka::messages::FetchRequest;
use wire::kafka::messages::fetch_request::{FetchTopic, ForgottenTopic};

use crate::partitions::idle::IdlePartitions;

/// A session used within this time is not evicted: Kafka's `min.incremental.fetch.session.eviction.ms`, which is a
/// constant there too.
const MIN_EVICTION_AGE: Duration = Duration::from_secs(120);

/// If a consumer's request lists or forgets more partitions than this, its `ActiveSet` is dropped and all partitions
/// are read.
const MAX_INCREMENTAL_CHANGES: usize = 64;

/// The offsets of a partition that were last sent to the fetcher.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SentOffsets {
    pub high_watermark: i64,
    pub log_start: i64,
}

impl SentOffsets {
    /// Nothing or an error was sent, so the next response must include the partition.
    pub const NOTHING: SentOffsets = SentOffsets { high_watermark: -1, log_start: -1 };
}

/// A partition's position in a request: the topic's index, and the partition's index within that topic's list.
pub type Position = (usize, usize);

/// The partitions of a session that a request must read.
#[derive(Debug)]
pub struct ActiveSet {
    /// The partitions that are not skipped as idle.
    active: Set<Position>,
    idle: Rc<IdlePartitions>,
    /// Every partition of the session, sorted.
    all: Rc<[Partition]>,
    /// Each topic's index in the session.
    topics: Map<String, usize>,
    /// The request's tagged fields, which carry the follower's broker epoch.
    tagged_fields: BTreeMap<i32, Bytes>,
    /// The follower's id; negative for a consumer.
    fetcher: i32,
}

impl ActiveSet {
    /// Whether the set survives when partitions are added or removed. True for consumers, which forget each partition
    /// until its records are polled. A follower's set is rebuilt, because its fetches count as progress for every
    /// skipped partition.
    fn supports_partition_changes(&self) -> bool {
        self.fetcher < 0
    }

    /// Adds a partition. Returns `None` if the set must be rebuilt.
    fn with_partition(mut self, topic: &str, index: i32, position: Position) -> Option<ActiveSet> {
        let partition = Partition { topic: Name::known(topic).filter(|_| self.supports_partition_changes())?, index };
        if let Err(at) = self.all.binary_search(&partition) {
            self.all = [&self.all[..at], &[partition], &self.all[at..]].concat().into();
        }
        self.topics.insert(topic.to_owned(), position.0);
        self.active.insert(position);
        Some(self)
    }

    /// Removes partitions from the topic at `topic_index`. `is_retained` has one flag per partition of that topic.
    fn without_partitions(mut self, forgotten: &ForgottenTopic, topic_index: usize, is_retained: &[bool]) -> ActiveSet {
        let is_forgotten =
            |it: &Partition| forgotten.partitions.contains(&it.index) && it.topic.as_str() == forgotten.topic.as_str();
        self.all = self.all.iter().copied().filter(|it| !is_forgotten(it)).collect();
        let new_position = |(topic, entry): Position| match topic == topic_index {
            true => is_retained[entry]
                .then(|| (topic, is_retained[..entry].iter().filter(|is_retained| **is_retained).count())),
            false => Some((topic, entry)),
        };
        self.active = self.active.into_iter().filter_map(new_position).collect();
        self
    }
}

/// A session's partitions in the order in which they were added, and the offsets last sent for each.
#[derive(Default)]
struct SessionPartitions {
    topics: Vec<FetchTopic>,
    last_sent: Vec<Vec<SentOffsets>>,
    /// `None` if all partitions must be read.
    active_set: Option<ActiveSet>,
}

struct Session {
    /// The epoch that the next request must have.
    epoch: i32,
    last_used: Time,
    /// Whether the session identifies topics by id (KIP-516).
    by_id: bool,
    /// `None` while a request uses the session.
    content: Option<SessionPartitions>,
}

/// The session state of one request, like Kafka's `FetchContext`.
#[derive(Debug)]
pub struct FetchContext {
    /// The session that the request continues, or 0.
    id: i32,
    by_id: bool,
    began: Time,
    /// Whether the response includes every partition.
    pub is_full: bool,
    /// The offsets last sent for each partition, by topic; `None` for a sessionless fetch.
    pub last_sent: Option<Vec<Vec<SentOffsets>>>,
    active_set: Option<ActiveSet>,
}

impl FetchContext {
    /// The partitions to read now. Skipped partitions have not changed.
    pub fn positions_to_read(&mut self, topics: &[FetchTopic]) -> Vec<Position> {
        let Some(ActiveSet { active, idle, topics: known, .. }) = &mut self.active_set else {
            let all = topics.iter().enumerate();
            return all.flat_map(|(topic, it)| (0..it.partitions.len()).map(move |entry| (topic, entry))).collect();
        };
        for changed in idle.take_changed() {
            let topic = known[changed.topic.as_str()];
            active.extend(find_partition(&topics[topic], changed.index).map(|entry| (topic, entry)));
        }
        active.iter().copied().collect()
    }

    /// Every partition of the request, sorted, if the session has that list cached.
    pub fn all(&self) -> Option<Rc<[Partition]>> {
        self.active_set.as_ref().map(|active_set| active_set.all.clone())
    }

    /// Records the time of this fetch for the skipped partitions. Call after the first read.
    pub fn record_fetch(&self) {
        if let Some(active_set) = &self.active_set {
            active_set.idle.last_fetch.set(self.began);
        }
    }

    /// Returns the fetcher's idle tracker, creating it if needed. `read` has the partitions just read, or is `None` if
    /// one of them is not available here; then nothing may be skipped.
    pub fn idle_partitions(
        &mut self,
        request: &FetchRequest,
        read: Option<Vec<Partition>>,
    ) -> Option<Rc<IdlePartitions>> {
        let Some(mut read) = read.filter(|_| self.last_sent.is_some() && !self.by_id) else {
            self.active_set = None;
            return None;
        };
        if self.active_set.is_none() {
            read.sort_unstable();
            self.active_set = Some(ActiveSet {
                active: self.positions_to_read(&request.topics).into_iter().collect(),
                idle: Rc::default(),
                all: read.into(),
                topics: request
                    .topics
                    .iter()
                    .enumerate()
                    .map(|(topic_index, it)| (it.topic.to_string(), topic_index))
                    .collect(),
                tagged_fields: request.unknown_tagged_fields.clone(),
                fetcher: request.replica_id.0,
            });
            self.record_fetch();
        }
        self.active_set.as_ref().map(|active_set| active_set.idle.clone())
    }

    /// Skips this partition until it changes.
    pub fn mark_idle(&mut self, position: Position) {
        if let Some(active_set) = &mut self.active_set {
            active_set.active.remove(&position);
        }
    }
}

fn find_partition(topic: &FetchTopic, partition: i32) -> Option<usize> {
    topic.partitions.iter().position(|known| known.partition == partition)
}

/// A broker's fetch sessions by id, like Kafka's `FetchSessionCache`.
#[derive(Default)]
pub struct FetchSessionCache(RefCell<Map<i32, Session>>);

impl FetchSessionCache {
    /// Begins a request, and fills it with all partitions of its session.
    ///
    /// # Errors
    /// If the session is unknown, or its epoch or use of topic ids does not match. The fetcher then starts over with a
    /// full request.
    pub fn begin(&self, request: &mut FetchRequest, by_id: bool, now: Time) -> Result<FetchContext, ErrorCode> {
        let (mut sessions, id) = (self.0.borrow_mut(), request.session_id);
        if request.session_epoch <= 0 {
            sessions.remove(&id);
            let nothing_sent = |topic: &FetchTopic| vec![SentOffsets::NOTHING; topic.partitions.len()];
            let last_sent = (request.session_epoch == 0).then(|| request.topics.iter().map(nothing_sent).collect());
            return Ok(FetchContext { id: 0, by_id, began: now, is_full: true, last_sent, active_set: None });
        }
        let session = sessions.get_mut(&id).ok_or(ErrorCode::FetchSessionIdNotFound)?;
        if session.by_id != by_id {
            return Err(ErrorCode::FetchSessionTopicIdError);
        }
        let content = session.content.take_if(|_| session.epoch == request.session_epoch);
        let mut content = content.ok_or(ErrorCode::InvalidFetchSessionEpoch)?;
        session.epoch = session.epoch.checked_add(1).unwrap_or(1);
        session.last_used = now;
        // Each added or removed partition costs the active set one pass over all partitions.
        let changes = request
            .topics
            .iter()
            .map(|it| it.partitions.len())
            .chain(request.forgotten_topics_data.iter().map(|it| it.partitions.len().max(1)));
        let is_too_many = changes.sum::<usize>() > MAX_INCREMENTAL_CHANGES;
        content.active_set.take_if(|active_set| active_set.supports_partition_changes() && is_too_many);
        std::mem::take(&mut request.topics).into_iter().for_each(|topic| content.update(topic));
        request.forgotten_topics_data.iter().for_each(|topic| content.forget(topic));
        let SessionPartitions { topics, last_sent, active_set } = content;
        request.topics = topics;
        let active_set = active_set.filter(|it| {
            it.tagged_fields == request.unknown_tagged_fields
                && it.fetcher == request.replica_id.0
                && request.rack_id.is_empty()
        });
        Ok(FetchContext { id, by_id, began: now, is_full: false, last_sent: Some(last_sent), active_set })
    }

    /// Ends a request without creating a session. Returns the session id for the next request, or 0.
    pub fn end_without_creating(&self, context: FetchContext, topics: Vec<FetchTopic>) -> i32 {
        let FetchContext { id, last_sent, active_set, .. } = context;
        if let (Some(session), Some(last_sent)) = (self.0.borrow_mut().get_mut(&id), last_sent) {
            session.content = Some(SessionPartitions { topics, last_sent, active_set });
        }
        id
    }

    /// Ends a request, and creates a session if it requested a new one. Returns the session id for the next request, or
    /// 0 if there is none or all `slots` are in use. `draw_session_id` generates ids.
    pub fn end(
        &self,
        context: FetchContext,
        topics: Vec<FetchTopic>,
        slots: usize,
        mut draw_session_id: impl FnMut() -> i32,
    ) -> i32 {
        if context.id != 0 {
            return self.end_without_creating(context, topics);
        }
        let FetchContext { by_id, began: now, last_sent: Some(last_sent), active_set, .. } = context else { return 0 };
        let mut sessions = self.0.borrow_mut();
        if sessions.len() >= slots {
            let oldest = sessions.iter().min_by_key(|(_, session)| session.last_used);
            let Some(oldest) =
                oldest.filter(|(_, session)| now - session.last_used > MIN_EVICTION_AGE).map(|(id, _)| *id)
            else {
                return 0;
            };
            sessions.remove(&oldest);
        }
        let id = std::iter::repeat_with(&mut draw_session_id)
            .find(|id| *id > 0 && !sessions.contains_key(id))
            .expect("an unused session id exists");
        sessions.insert(
            id,
            Session {
                epoch: 1,
                last_used: now,
                by_id,
                content: Some(SessionPartitions { topics, last_sent, active_set }),
            },
        );
        id
    }

    /// Sets the epoch that the next request of a session must have.
    pub fn set_epoch(&self, id: i32, epoch: i32) {
        if let Some(session) = self.0.borrow_mut().get_mut(&id) {
            session.epoch = epoch;
        }
    }
}

impl SessionPartitions {
    fn find_topic(&self, id: uuid::Uuid, name: &str) -> Option<usize> {
        if let Some(active_set) = &self.active_set {
            return active_set.topics.get(name).copied();
        }
        let matches =
            |topic: &FetchTopic| if id.is_nil() { topic.topic.as_str() == name } else { topic.topic_id == id };
        self.topics.iter().position(matches)
    }

    /// Adds or updates the partitions that a request lists for one topic.
    fn update(&mut self, listed: FetchTopic) {
        let Some(topic_index) = self.find_topic(listed.topic_id, listed.topic.as_str()) else {
            let mut added = listed.partitions.iter().enumerate();
            self.active_set = self.active_set.take().filter(|_| !listed.partitions.is_empty()).and_then(|active_set| {
                added.try_fold(active_set, |it, (entry, requested)| {
                    it.with_partition(&listed.topic, requested.partition, (self.topics.len(), entry))
                })
            });
            self.last_sent.push(vec![SentOffsets::NOTHING; listed.partitions.len()]);
            return self.topics.push(listed);
        };
        let (topic, last_sent) = (&mut self.topics[topic_index], &mut self.last_sent[topic_index]);
        topic.unknown_tagged_fields = listed.unknown_tagged_fields;
        for requested in listed.partitions {
            match find_partition(topic, requested.partition) {
                Some(known) => {
                    topic.partitions[known] = requested;
                    if let Some(active_set) = &mut self.active_set {
                        active_set.active.insert((topic_index, known));
                    }
                }
                None => {
                    let at = (topic_index, topic.partitions.len());
                    self.active_set =
                        self.active_set.take().and_then(|it| it.with_partition(&topic.topic, requested.partition, at));
                    topic.partitions.push(requested);
                    last_sent.push(SentOffsets::NOTHING);
                }
            }
        }
    }

    fn forget(&mut self, forgotten: &ForgottenTopic) {
        let Some(topic_index) = self.find_topic(forgotten.topic_id, forgotten.topic.as_str()) else { return };
        let (topic, last_sent) = (&mut self.topics[topic_index], &mut self.last_sent[topic_index]);
        let is_retained: Vec<bool> =
            topic.partitions.iter().map(|it| !forgotten.partitions.contains(&it.partition)).collect();
        self.active_set = self
            .active_set
            .take()
            .filter(ActiveSet::supports_partition_changes)
            .map(|it| it.without_partitions(forgotten, topic_index, &is_retained));
        let (mut partition_stays, mut last_sent_stays) = (is_retained.iter(), is_retained.iter());
        topic.partitions.retain(|_| *partition_stays.next().expect("one flag per partition"));
        last_sent.retain(|_| *last_sent_stays.next().expect("one flag per partition"));
        // The active set refers to topics by index, so an empty topic stays while there is one.
        if topic.partitions.is_empty() && self.active_set.is_none() {
            self.topics.remove(topic_index);
            self.last_sent.remove(topic_index);
        }
    }
}

#[cfg(test)]
mod tests {
    use wire::kafka::messages::fetch_request::FetchPartition;

    use super::*;
    use crate::util::topic_name;

    const NOW: Time = Time::ZERO;

    fn topic(name: &str, partitions: &[(i32, i64)]) -> FetchTopic {
        let requested =
            |(index, offset): &(i32, i64)| FetchPartition::default().with_partition(*index).with_fetch_offset(*offset);
        FetchTopic::default().with_topic(topic_name(name)).with_partitions(partitions.iter().map(requested).collect())
    }

    fn request(id: i32, epoch: i32, topics: Vec<FetchTopic>) -> FetchRequest {
        FetchRequest::default().with_session_id(id).with_session_epoch(epoch).with_topics(topics)
    }

    /// Topic, partition and offset.
    type Requested = (String, i32, i64);

    fn all(request: &FetchRequest) -> Vec<Requested> {
        let partitions_of = |topic: &FetchTopic| {
            let name = topic.topic.to_string();
            topic.partitions.iter().map(|it| (name.clone(), it.partition, it.fetch_offset)).collect::<Vec<_>>()
        };
        request.topics.iter().flat_map(partitions_of).collect()
    }

    /// Runs a request through the cache. Returns the session id and the partitions to read.
    fn fetch(
        sessions: &FetchSessionCache,
        mut request: FetchRequest,
        slots: usize,
    ) -> Result<(i32, Vec<Requested>), ErrorCode> {
        let context = sessions.begin(&mut request, false, NOW)?;
        assert!(
            context.last_sent.iter().flatten().map(Vec::len).eq(request
                .topics
                .iter()
                .filter(|_| context.last_sent.is_some())
                .map(|it| it.partitions.len()))
        );
        let seen = all(&request);
        let mut next = 6;
        let id = sessions.end(context, request.topics, slots, || {
            next += 1;
            next
        });
        Ok((id, seen))
    }

    #[test]
    fn a_session_keeps_partitions_until_they_are_forgotten() {
        let sessions = FetchSessionCache::default();
        let (id, seen) =
            fetch(&sessions, request(0, 0, vec![topic("a", &[(0, 5), (1, 5)]), topic("b", &[(0, 1)])]), 9).unwrap();
        assert_eq!((id, seen.len()), (7, 3));
        let (id, seen) =
            fetch(&sessions, request(7, 1, vec![topic("a", &[(1, 6)]), topic("c", &[(2, 0)])]), 9).unwrap();
        let expected =
            [("a", 0, 5), ("a", 1, 6), ("b", 0, 1), ("c", 2, 0)].map(|(name, index, at)| (name.to_owned(), index, at));
        assert_eq!((id, seen), (7, expected.to_vec()));
        let forgotten = |name: &str, partitions: &[i32]| {
            ForgottenTopic::default().with_topic(topic_name(name)).with_partitions(partitions.to_vec())
        };
        let forgetting_request =
            request(7, 2, Vec::new()).with_forgotten_topics_data(vec![forgotten("a", &[0]), forgotten("b", &[0])]);
        let (_, seen) = fetch(&sessions, forgetting_request, 9).unwrap();
        assert_eq!(seen, [("a".to_owned(), 1, 6), ("c".to_owned(), 2, 0)]);
    }

    #[test]
    fn an_unknown_session_or_a_wrong_epoch_is_rejected() {
        let sessions = FetchSessionCache::default();
        fetch(&sessions, request(0, 0, vec![topic("a", &[(0, 0)])]), 9).unwrap();
        assert_eq!(fetch(&sessions, request(8, 1, Vec::new()), 9), Err(ErrorCode::FetchSessionIdNotFound));
        assert_eq!(fetch(&sessions, request(7, 2, Vec::new()), 9), Err(ErrorCode::InvalidFetchSessionEpoch));
        assert_eq!(fetch(&sessions, request(7, 1, Vec::new()), 9).unwrap().0, 7, "the session is unchanged");
        // A request that opens a new session closes the old one.
        assert_eq!(fetch(&sessions, request(7, 0, vec![topic("a", &[(0, 0)])]), 1).unwrap().0, 7);
        assert_eq!(fetch(&sessions, request(7, -1, vec![topic("a", &[(0, 0)])]), 9).unwrap().0, 0);
        assert_eq!(fetch(&sessions, request(7, 1, Vec::new()), 9), Err(ErrorCode::FetchSessionIdNotFound));
    }

    #[test]
    fn an_incremental_fetch_reads_only_changed_partitions() {
        let sessions = FetchSessionCache::default();
        fetch(&sessions, request(0, 0, vec![topic("a", &[(0, 5), (1, 5)]), topic("b", &[(0, 1)])]), 9).unwrap();
        let all = || Some([("a", 0), ("a", 1), ("b", 0)].map(|(topic, index)| Partition::new(topic, index)).into());
        // Runs one request of a follower that is caught up on everything it reads, so that those partitions become
        // idle.
        let positions = |request: FetchRequest, read: Option<Vec<Partition>>| {
            let mut request = request.with_replica_id(2.into());
            let mut context = sessions.begin(&mut request, false, NOW).unwrap();
            let positions = context.positions_to_read(&request.topics);
            let idle = context.idle_partitions(&request, read);
            positions.iter().for_each(|position| context.mark_idle(*position));
            sessions.end(context, request.topics, 9, || unreachable!("an incremental fetch creates no session"));
            (positions, idle)
        };
        let (first, idle) = positions(request(7, 1, Vec::new()), all());
        assert_eq!(first, [(0, 0), (0, 1), (1, 0)]);
        let known = || Some(Vec::new());
        assert_eq!(positions(request(7, 2, Vec::new()), known()).0, []);
        idle.expect("all are here").mark_changed(Partition::new("a", 1));
        let (woken, _) = positions(request(7, 3, vec![topic("b", &[(0, 2)])]), known());
        assert_eq!(woken, [(0, 1), (1, 0)], "one partition changed, and the other has a new position");
        let (grown, _) = positions(request(7, 4, vec![topic("b", &[(1, 0)])]), None);
        assert_eq!(grown, [(0, 0), (0, 1), (1, 0), (1, 1)], "after a partition is added, all are read");
        assert_eq!(
            positions(request(7, 5, Vec::new()), all()).0.len(),
            4,
            "after an unavailable partition, all are read"
        );
    }

    #[test]
    fn without_a_free_slot_a_fetch_gets_no_session() {
        let sessions = FetchSessionCache::default();
        let full_request = || request(0, 0, vec![topic("a", &[(0, 0)])]);
        assert_eq!(fetch(&sessions, full_request(), 0).unwrap().0, 0);
        assert_eq!(fetch(&sessions, full_request(), 1).unwrap().0, 7);
        assert_eq!(fetch(&sessions, full_request(), 1).unwrap().0, 0);
    }

    #[test]
    fn a_consumers_idle_partitions_stay_skipped_when_others_are_added_or_forgotten() {
        let sessions = FetchSessionCache::default();
        let mut first = request(0, 0, vec![topic("a", &[(0, 0), (1, 0), (2, 0)])]);
        let mut context = sessions.begin(&mut first, false, NOW).unwrap();
        let a = |index| Partition::new("a", index);
        let idle = context.idle_partitions(&first, Some(vec![a(0), a(1), a(2)])).unwrap();
        context.mark_idle((0, 1));
        let id = sessions.end(context, first.topics, 1, || 7);
        // Returns the partitions that are read, and those that are watched.
        let run = |mut request: FetchRequest| {
            let mut context = sessions.begin(&mut request, false, NOW).unwrap();
            let positions = context.positions_to_read(&request.topics).into_iter();
            let read: Vec<i32> =
                positions.map(|(topic, entry)| request.topics[topic].partitions[entry].partition).collect();
            let watched = context.all().unwrap().to_vec();
            sessions.end_without_creating(context, request.topics);
            (read, watched)
        };
        let forgotten = ForgottenTopic::default().with_topic(topic_name("a")).with_partitions(vec![0]);
        assert_eq!(
            run(request(id, 1, Vec::new()).with_forgotten_topics_data(vec![forgotten])),
            (vec![2], vec![a(1), a(2)])
        );
        let watched = vec![a(0), a(1), a(2), Partition::new("b", 9)];
        assert_eq!(run(request(id, 2, vec![topic("a", &[(0, 5)]), topic("b", &[(9, 0)])])), (vec![2, 0, 9], watched));
        idle.mark_changed(a(1));
        assert_eq!(run(request(id, 3, Vec::new())).0, [1, 2, 0, 9]);
    }
}

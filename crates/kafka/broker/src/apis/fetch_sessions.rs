//! Fetch sessions (KIP-227): a request names only the partitions of which it asks something else than the one before, and its answer only
//! those with news. The session of a fetcher that is gone stays until its place is needed.
//!
//! A fetcher has all that is in most partitions, so that a request looks at those alone in which something has changed ([`Calm`]).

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

use crate::partitions::calm::Calm;

/// A session that was used since is not given up for another: Kafka's `min.incremental.fetch.session.eviction.ms`, which is fixed there too.
const KEPT: Duration = Duration::from_secs(120);

/// After a consumer's request that names or forgets more partitions than this, all are looked at.
const ADAPTED: usize = 64;

/// What a fetcher was told last of a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Told {
    /// Its high watermark.
    pub high_watermark: i64,
    /// Where its log starts.
    pub log_start: i64,
}

impl Told {
    /// Nothing yet, or an error: then it is told in any case.
    pub const NOTHING: Told = Told { high_watermark: -1, log_start: -1 };
}

/// Where a partition is among those of a request: its topic's place, and its own there.
pub type Place = (usize, usize);

/// Which partitions of a session to look at.
#[derive(Debug)]
pub struct Attention {
    /// Those that are not left out.
    awake: Set<Place>,
    calm: Rc<Calm>,
    /// Every partition of the session, sorted.
    all: Rc<[Partition]>,
    /// Where each topic is.
    topics: Map<String, usize>,
    /// What the follower said of its broker.
    broker: BTreeMap<i32, Bytes>,
    /// The follower's id; negative for a consumer.
    fetcher: i32,
}

impl Attention {
    /// Whether it is kept when partitions come and go. A consumer forgets each one until its records are polled. A follower's leader
    /// counts on its fetches for all that it left out, so there it begins again.
    fn adapts(&self) -> bool {
        self.fetcher < 0
    }

    /// With one more partition.
    fn with(mut self, topic: &str, index: i32, place: Place) -> Option<Attention> {
        let partition = Partition { topic: Name::known(topic).filter(|_| self.adapts())?, index };
        if let Err(at) = self.all.binary_search(&partition) {
            self.all = [&self.all[..at], &[partition], &self.all[at..]].concat().into();
        }
        self.topics.insert(topic.to_owned(), place.0);
        self.awake.insert(place);
        Some(self)
    }

    /// Without some partitions of the topic at `place`; `stays` says for each of its partitions whether it does.
    fn without(mut self, forgotten: &ForgottenTopic, place: usize, stays: &[bool]) -> Attention {
        let is_gone =
            |it: &Partition| forgotten.partitions.contains(&it.index) && it.topic.as_str() == forgotten.topic.as_str();
        self.all = self.all.iter().copied().filter(|it| !is_gone(it)).collect();
        let moved = |(topic, own): Place| match topic == place {
            true => stays[own].then(|| (topic, stays[..own].iter().filter(|stays| **stays).count())),
            false => Some((topic, own)),
        };
        self.awake = self.awake.into_iter().filter_map(moved).collect();
        self
    }
}

/// A session's partitions in the order in which they were first named, and what was told of each.
#[derive(Default)]
struct Content {
    topics: Vec<FetchTopic>,
    told: Vec<Vec<Told>>,
    /// None: all are looked at.
    attention: Option<Attention>,
}

struct Session {
    /// What the next request must name.
    epoch: i32,
    used: Time,
    /// Whether it names topics by their ids (KIP-516).
    by_id: bool,
    /// None while a request uses it.
    content: Option<Content>,
}

/// How one request is answered.
#[derive(Debug)]
pub struct Turn {
    /// The session that it goes on with, or 0.
    id: i32,
    by_id: bool,
    began: Time,
    /// Whether the answer names every partition.
    pub is_whole: bool,
    /// What was told last of each partition, by topic; none where no session is wanted.
    pub told: Option<Vec<Vec<Told>>>,
    attention: Option<Attention>,
}

impl Turn {
    /// Where to look now. What is left out has nothing new.
    pub fn places(&mut self, topics: &[FetchTopic]) -> Vec<Place> {
        let Some(Attention { awake, calm, topics: known, .. }) = &mut self.attention else {
            let all = topics.iter().enumerate();
            return all.flat_map(|(topic, it)| (0..it.partitions.len()).map(move |place| (topic, place))).collect();
        };
        for changed in calm.take_changed() {
            let topic = known[changed.topic.as_str()];
            awake.extend(place_in(&topics[topic], changed.index).map(|place| (topic, place)));
        }
        awake.iter().copied().collect()
    }

    /// Every partition of the request, sorted, if they are known without a look at each.
    pub fn all(&self) -> Option<Rc<[Partition]>> {
        self.attention.as_ref().map(|attention| attention.all.clone())
    }

    /// The follower has come, and what it asks for was looked at.
    pub fn came(&self) {
        if let Some(attention) = &self.attention {
            attention.calm.came.set(self.began);
        }
    }

    /// What the fetcher may leave out from now on. Nothing as long as one of the partitions `looked` at was not to be had here.
    pub fn calm(&mut self, request: &FetchRequest, looked: Option<Vec<Partition>>) -> Option<Rc<Calm>> {
        let Some(mut looked) = looked.filter(|_| self.told.is_some() && !self.by_id) else {
            self.attention = None;
            return None;
        };
        if self.attention.is_none() {
            looked.sort_unstable();
            self.attention = Some(Attention {
                awake: self.places(&request.topics).into_iter().collect(),
                calm: Rc::default(),
                all: looked.into(),
                topics: request.topics.iter().enumerate().map(|(place, it)| (it.topic.to_string(), place)).collect(),
                broker: request.unknown_tagged_fields.clone(),
                fetcher: request.replica_id.0,
            });
            self.came();
        }
        self.attention.as_ref().map(|attention| attention.calm.clone())
    }

    /// The partition at this place is left out.
    pub fn leave_out(&mut self, place: Place) {
        if let Some(attention) = &mut self.attention {
            attention.awake.remove(&place);
        }
    }
}

fn place_in(topic: &FetchTopic, partition: i32) -> Option<usize> {
    topic.partitions.iter().position(|known| known.partition == partition)
}

/// The sessions of a broker.
#[derive(Default)]
pub struct Sessions(RefCell<Map<i32, Session>>);

impl Sessions {
    /// Begins a request, which has all partitions of its session from here on.
    ///
    /// # Errors
    /// If its session is not known, or it is not the next one there: then the fetcher begins again.
    pub fn begin(&self, request: &mut FetchRequest, by_id: bool, now: Time) -> Result<Turn, ErrorCode> {
        let (mut sessions, id) = (self.0.borrow_mut(), request.session_id);
        if request.session_epoch <= 0 {
            sessions.remove(&id);
            let nothing = |topic: &FetchTopic| vec![Told::NOTHING; topic.partitions.len()];
            let told = (request.session_epoch == 0).then(|| request.topics.iter().map(nothing).collect());
            return Ok(Turn { id: 0, by_id, began: now, is_whole: true, told, attention: None });
        }
        let session = sessions.get_mut(&id).ok_or(ErrorCode::FetchSessionIdNotFound)?;
        if session.by_id != by_id {
            return Err(ErrorCode::FetchSessionTopicIdError);
        }
        let content = session.content.take_if(|_| session.epoch == request.session_epoch);
        let mut content = content.ok_or(ErrorCode::InvalidFetchSessionEpoch)?;
        session.epoch = session.epoch.checked_add(1).unwrap_or(1);
        session.used = now;
        // Each partition that comes or goes costs an attention one pass over all.
        let changes = request
            .topics
            .iter()
            .map(|it| it.partitions.len())
            .chain(request.forgotten_topics_data.iter().map(|it| it.partitions.len().max(1)));
        let is_much = changes.sum::<usize>() > ADAPTED;
        content.attention.take_if(|attention| attention.adapts() && is_much);
        std::mem::take(&mut request.topics).into_iter().for_each(|topic| content.name(topic));
        request.forgotten_topics_data.iter().for_each(|topic| content.forget(topic));
        let Content { topics, told, attention } = content;
        request.topics = topics;
        let attention = attention.filter(|it| {
            it.broker == request.unknown_tagged_fields
                && it.fetcher == request.replica_id.0
                && request.rack_id.is_empty()
        });
        Ok(Turn { id, by_id, began: now, is_whole: false, told: Some(told), attention })
    }

    /// Ends a request, and begins no session. Returns the one that the next request names, or 0.
    pub fn go_on(&self, turn: Turn, topics: Vec<FetchTopic>) -> i32 {
        let Turn { id, told, attention, .. } = turn;
        if let (Some(session), Some(told)) = (self.0.borrow_mut().get_mut(&id), told) {
            session.content = Some(Content { topics, told, attention });
        }
        id
    }

    /// Ends a request, and begins a session if it wants one and has none. Returns the one that the next request names; 0 if there is none,
    /// also because all `slots` are in use. `draw` gives ids.
    pub fn end(&self, turn: Turn, topics: Vec<FetchTopic>, slots: usize, mut draw: impl FnMut() -> i32) -> i32 {
        if turn.id != 0 {
            return self.go_on(turn, topics);
        }
        let Turn { by_id, began: now, told: Some(told), attention, .. } = turn else { return 0 };
        let mut sessions = self.0.borrow_mut();
        if sessions.len() >= slots {
            let oldest = sessions.iter().min_by_key(|(_, session)| session.used);
            let Some(oldest) = oldest.filter(|(_, session)| now - session.used > KEPT).map(|(id, _)| *id) else {
                return 0;
            };
            sessions.remove(&oldest);
        }
        let id =
            std::iter::repeat_with(&mut draw).find(|id| *id > 0 && !sessions.contains_key(id)).expect("ids are left");
        sessions.insert(id, Session { epoch: 1, used: now, by_id, content: Some(Content { topics, told, attention }) });
        id
    }
}

impl Content {
    fn place_of(&self, id: uuid::Uuid, name: &str) -> Option<usize> {
        if let Some(attention) = &self.attention {
            return attention.topics.get(name).copied();
        }
        let is_it = |topic: &FetchTopic| if id.is_nil() { topic.topic.as_str() == name } else { topic.topic_id == id };
        self.topics.iter().position(is_it)
    }

    /// Takes over what is asked of a topic's partitions now.
    fn name(&mut self, named: FetchTopic) {
        let Some(place) = self.place_of(named.topic_id, named.topic.as_str()) else {
            let mut added = named.partitions.iter().enumerate();
            self.attention = self.attention.take().filter(|_| !named.partitions.is_empty()).and_then(|attention| {
                added.try_fold(attention, |it, (own, asked)| {
                    it.with(&named.topic, asked.partition, (self.topics.len(), own))
                })
            });
            self.told.push(vec![Told::NOTHING; named.partitions.len()]);
            return self.topics.push(named);
        };
        let (topic, told) = (&mut self.topics[place], &mut self.told[place]);
        topic.unknown_tagged_fields = named.unknown_tagged_fields;
        for asked in named.partitions {
            match place_in(topic, asked.partition) {
                Some(known) => {
                    topic.partitions[known] = asked;
                    if let Some(attention) = &mut self.attention {
                        attention.awake.insert((place, known));
                    }
                }
                None => {
                    let at = (place, topic.partitions.len());
                    self.attention = self.attention.take().and_then(|it| it.with(&topic.topic, asked.partition, at));
                    topic.partitions.push(asked);
                    told.push(Told::NOTHING);
                }
            }
        }
    }

    fn forget(&mut self, forgotten: &ForgottenTopic) {
        let Some(place) = self.place_of(forgotten.topic_id, forgotten.topic.as_str()) else { return };
        let (topic, told) = (&mut self.topics[place], &mut self.told[place]);
        let stays: Vec<bool> =
            topic.partitions.iter().map(|it| !forgotten.partitions.contains(&it.partition)).collect();
        self.attention = self.attention.take().filter(Attention::adapts).map(|it| it.without(forgotten, place, &stays));
        let (mut of_asked, mut of_told) = (stays.iter(), stays.iter());
        topic.partitions.retain(|_| *of_asked.next().expect("one for each"));
        told.retain(|_| *of_told.next().expect("one for each"));
        // An attention knows the topics by their places.
        if topic.partitions.is_empty() && self.attention.is_none() {
            self.topics.remove(place);
            self.told.remove(place);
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
        let asked =
            |(index, offset): &(i32, i64)| FetchPartition::default().with_partition(*index).with_fetch_offset(*offset);
        FetchTopic::default().with_topic(topic_name(name)).with_partitions(partitions.iter().map(asked).collect())
    }

    fn request(id: i32, epoch: i32, topics: Vec<FetchTopic>) -> FetchRequest {
        FetchRequest::default().with_session_id(id).with_session_epoch(epoch).with_topics(topics)
    }

    /// Topic, partition and offset.
    type Asked = (String, i32, i64);

    fn all(request: &FetchRequest) -> Vec<Asked> {
        let of = |topic: &FetchTopic| {
            let name = topic.topic.to_string();
            topic.partitions.iter().map(|it| (name.clone(), it.partition, it.fetch_offset)).collect::<Vec<_>>()
        };
        request.topics.iter().flat_map(of).collect()
    }

    /// Sends a request through; returns the session and what was looked at.
    fn fetch(sessions: &Sessions, mut request: FetchRequest, slots: usize) -> Result<(i32, Vec<Asked>), ErrorCode> {
        let turn = sessions.begin(&mut request, false, NOW)?;
        assert!(
            turn.told.iter().flatten().map(Vec::len).eq(request
                .topics
                .iter()
                .filter(|_| turn.told.is_some())
                .map(|it| it.partitions.len()))
        );
        let seen = all(&request);
        let mut next = 6;
        let id = sessions.end(turn, request.topics, slots, || {
            next += 1;
            next
        });
        Ok((id, seen))
    }

    #[test]
    fn a_session_remembers_what_its_fetcher_does_not_name_again() {
        let sessions = Sessions::default();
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
        let less =
            request(7, 2, Vec::new()).with_forgotten_topics_data(vec![forgotten("a", &[0]), forgotten("b", &[0])]);
        let (_, seen) = fetch(&sessions, less, 9).unwrap();
        assert_eq!(seen, [("a".to_owned(), 1, 6), ("c".to_owned(), 2, 0)]);
    }

    #[test]
    fn who_does_not_name_the_next_request_of_a_known_session_begins_again() {
        let sessions = Sessions::default();
        fetch(&sessions, request(0, 0, vec![topic("a", &[(0, 0)])]), 9).unwrap();
        assert_eq!(fetch(&sessions, request(8, 1, Vec::new()), 9), Err(ErrorCode::FetchSessionIdNotFound));
        assert_eq!(fetch(&sessions, request(7, 2, Vec::new()), 9), Err(ErrorCode::InvalidFetchSessionEpoch));
        assert_eq!(fetch(&sessions, request(7, 1, Vec::new()), 9).unwrap().0, 7, "the session is as it was");
        // The old one ends with the request that begins another.
        assert_eq!(fetch(&sessions, request(7, 0, vec![topic("a", &[(0, 0)])]), 1).unwrap().0, 7);
        assert_eq!(fetch(&sessions, request(7, -1, vec![topic("a", &[(0, 0)])]), 9).unwrap().0, 0);
        assert_eq!(fetch(&sessions, request(7, 1, Vec::new()), 9), Err(ErrorCode::FetchSessionIdNotFound));
    }

    #[test]
    fn a_request_looks_at_the_partitions_alone_in_which_something_changed() {
        let sessions = Sessions::default();
        fetch(&sessions, request(0, 0, vec![topic("a", &[(0, 5), (1, 5)]), topic("b", &[(0, 1)])]), 9).unwrap();
        let all = || Some([("a", 0), ("a", 1), ("b", 0)].map(|(topic, index)| Partition::new(topic, index)).into());
        // One request of the session. Its follower has all that it looks at, so that all is left out then.
        let places = |request: FetchRequest, looked: Option<Vec<Partition>>| {
            let mut request = request.with_replica_id(2.into());
            let mut turn = sessions.begin(&mut request, false, NOW).unwrap();
            let places = turn.places(&request.topics);
            let calm = turn.calm(&request, looked);
            places.iter().for_each(|place| turn.leave_out(*place));
            sessions.end(turn, request.topics, 9, || unreachable!("it goes on with its session"));
            (places, calm)
        };
        let (first, calm) = places(request(7, 1, Vec::new()), all());
        assert_eq!(first, [(0, 0), (0, 1), (1, 0)]);
        let known = || Some(Vec::new());
        assert_eq!(places(request(7, 2, Vec::new()), known()).0, []);
        calm.expect("all are here").ends_for(Partition::new("a", 1));
        let (woken, _) = places(request(7, 3, vec![topic("b", &[(0, 2)])]), known());
        assert_eq!(woken, [(0, 1), (1, 0)], "one changed, and of the other something else is asked");
        let (grown, _) = places(request(7, 4, vec![topic("b", &[(1, 0)])]), None);
        assert_eq!(grown, [(0, 0), (0, 1), (1, 0), (1, 1)], "another partition: all are looked at");
        assert_eq!(places(request(7, 5, Vec::new()), all()).0.len(), 4, "one was not here");
    }

    #[test]
    fn without_a_free_slot_a_fetch_is_answered_without_a_session() {
        let sessions = Sessions::default();
        let whole = || request(0, 0, vec![topic("a", &[(0, 0)])]);
        assert_eq!(fetch(&sessions, whole(), 0).unwrap().0, 0);
        assert_eq!(fetch(&sessions, whole(), 1).unwrap().0, 7);
        assert_eq!(fetch(&sessions, whole(), 1).unwrap().0, 0);
    }

    #[test]
    fn a_consumers_idle_partitions_stay_left_out_while_others_come_and_go() {
        let sessions = Sessions::default();
        let mut first = request(0, 0, vec![topic("a", &[(0, 0), (1, 0), (2, 0)])]);
        let mut turn = sessions.begin(&mut first, false, NOW).unwrap();
        let a = |index| Partition::new("a", index);
        let calm = turn.calm(&first, Some(vec![a(0), a(1), a(2)])).unwrap();
        turn.leave_out((0, 1));
        let id = sessions.end(turn, first.topics, 1, || 7);
        // The partitions that are looked at, and those that are watched.
        let look = |mut request: FetchRequest| {
            let mut turn = sessions.begin(&mut request, false, NOW).unwrap();
            let places = turn.places(&request.topics).into_iter();
            let looked: Vec<i32> = places.map(|(topic, own)| request.topics[topic].partitions[own].partition).collect();
            let watched = turn.all().unwrap().to_vec();
            sessions.go_on(turn, request.topics);
            (looked, watched)
        };
        let forgotten = ForgottenTopic::default().with_topic(topic_name("a")).with_partitions(vec![0]);
        assert_eq!(
            look(request(id, 1, Vec::new()).with_forgotten_topics_data(vec![forgotten])),
            (vec![2], vec![a(1), a(2)])
        );
        let watched = vec![a(0), a(1), a(2), Partition::new("b", 9)];
        assert_eq!(look(request(id, 2, vec![topic("a", &[(0, 5)]), topic("b", &[(9, 0)])])), (vec![2, 0, 9], watched));
        calm.ends_for(a(1));
        assert_eq!(look(request(id, 3, Vec::new())).0, [1, 2, 0, 9]);
    }
}

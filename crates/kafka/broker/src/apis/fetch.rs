//! Fetch: consumers read below the high watermark, followers to the log's end; who finds too little waits.
//!
//! From version 13 on topics are named by their ids (KIP-516).

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use log::{AppendedBatch, EndedTransaction, EpochEnd};
use trace::{EventId, EventKind, Partition};
use wire::kafka::messages::fetch_request::{FetchPartition, FetchTopic};
use wire::kafka::messages::fetch_response::{
    AbortedTransaction, EpochEndOffset, FetchableTopicResponse, PartitionData,
};
use wire::kafka::messages::{FetchRequest, FetchResponse};
use wire::kafka::{BrokerId, ErrorCode, ProducerId};

use super::allowance::Allowance;
use super::fetch_sessions::{Place, Sessions, Told, Turn};
use crate::Flaw;
use crate::partitions::nearest::preferred_read_replica;
use crate::partitions::purgatory::Found;
use crate::partitions::replica::{Offsets, Replica};
use crate::partitions::replica_state;
use crate::partitions::table::Partitions;
use crate::partitions::throttle::Side;
use crate::request::{Context, Reply};
use crate::util::{throttle_time_ms, topic_name};

/// `isolation.level=read_committed` in a request.
pub(super) const READ_COMMITTED: i8 = 1;

/// What one partition has for the reader.
struct Read {
    replica: Option<Rc<Replica>>,
    error: ErrorCode,
    offsets: Option<Offsets>,
    diverging: Option<(i32, i64)>,
    /// Who should be asked instead.
    preferred: Option<i32>,
    records: Bytes,
    batches: Vec<AppendedBatch>,
    /// The aborted transactions in it; none for a reader that wants to see them.
    aborted: Option<Vec<EndedTransaction>>,
}

/// What was found, by its place in the request.
type Reads = Vec<(Place, Read)>;

/// One look at what a request asks for.
#[derive(Clone, Copy)]
struct Look<'a> {
    request: &'a FetchRequest,
    version: i16,
    /// The most that a quota leaves.
    most: usize,
    /// Whether it is the first: a fetch tells of its follower once.
    first: bool,
    cause: EventId,
}

impl Look<'_> {
    /// Whether a follower may serve the reader: a consumer of a version that can be sent to one.
    fn may_follow(&self) -> bool {
        self.request.replica_id.0 < 0 && self.version >= 11
    }

    /// Whether the reader is a consumer that wants no records of open and aborted transactions (`isolation.level`).
    fn wants_committed(&self) -> bool {
        self.request.replica_id.0 < 0 && self.request.isolation_level == READ_COMMITTED
    }
}

/// Reads; waits up to `max_wait_ms` for `min_bytes`; answers.
pub async fn handle(
    partitions: &Partitions,
    sessions: &Sessions,
    allowance: Option<Allowance>,
    context: Context,
    mut request: FetchRequest,
) -> Reply {
    let began = partitions.local.host.now();
    let mut turn = match sessions.begin(&mut request, context.version >= 13, began) {
        Ok(turn) => turn,
        Err(error) => return (FetchResponse::default().with_error_code(error.code()).into(), context.cause),
    };
    translate(partitions, context.version, &mut request);
    let follower = request.replica_id.0 >= 0;
    // Followers have a throttle of their own.
    let allowance = allowance.filter(|_| !follower);
    let deadline = began + Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or(0));
    let mut cause = context.cause;
    let most = allowance.as_ref().map_or(usize::MAX, Allowance::capacity);
    let enough = request.min_bytes.min(i32::try_from(most).unwrap_or(i32::MAX));
    let look = Look { request: &request, version: context.version, most, first: true, cause };
    let mut reads = read_all(partitions, look, turn.places(&request.topics));
    turn.came();
    // Nothing changes between the first look and this: no one else runs.
    let purgatory = if follower { &partitions.replicated } else { &partitions.consumed };
    let watch = match (found(&reads).suffices(enough), turn.all()) {
        (true, _) => None,
        (false, Some(all)) => Some(purgatory.watch_sorted(all)),
        (false, None) => Some(purgatory.watch(reads.iter().filter_map(|(_, read)| read.partition()).collect())),
    };
    while let Some(watch) = watch.as_ref().filter(|watch| watch.is_for_any())
        && !found(&reads).suffices(enough)
    {
        let left = deadline - partitions.local.host.now();
        if left.is_zero() {
            break;
        }
        let changed = partitions.local.host.timeout(left, watch.changed()).await;
        if let Ok(changed) = changed {
            cause = changed;
        }
        reads = read_all(partitions, Look { first: false, cause, ..look }, turn.places(&request.topics));
        if changed.is_err() {
            cause = context.cause;
            break;
        }
    }
    if follower {
        for (replica, read) in reads.iter().filter_map(|(_, read)| Some((read.replica.as_ref()?, read))) {
            partitions.count_copied(replica, Side::Leader, read.records.len());
        }
    } else if let Some(Err(wait)) = allowance.map(|it| it.take(found(&reads).bytes, partitions.local.host.now())) {
        // It has to ask again, and knows no more than before.
        let id = sessions.go_on(turn, request.topics);
        let response = FetchResponse::default().with_throttle_time_ms(throttle_time_ms(wait)).with_session_id(id);
        return (response.into(), context.cause);
    } else {
        cause = served(partitions, context, &reads, cause);
    }
    leave_out(&request, &reads, &mut turn);
    let response = respond(context, &request, reads, &mut turn);
    let slots = partitions.local.settings.max_incremental_fetch_session_cache_slots;
    let slots = usize::try_from(slots).unwrap_or(0);
    let id = sessions.end(turn, request.topics, slots, || partitions.local.draw_fetch_session());
    (response.with_session_id(id).into(), cause)
}

/// Makes a request of a later version one of version 12: there topics have names, and followers are named elsewhere.
fn translate(partitions: &Partitions, version: i16, request: &mut FetchRequest) {
    if version >= 13 {
        let cache = partitions.view.cache();
        for topic in &mut request.topics {
            let known = cache.topic_by_id(topic.topic_id).map(|known| topic_name(known.name.as_str()));
            topic.topic = known.unwrap_or_default();
        }
    }
    if version >= 15 {
        request.replica_id = request.replica_state.replica_id;
    }
}

fn found(reads: &Reads) -> Found {
    let urgent = |(_, read): &(Place, Read)| read.is_urgent();
    Found { bytes: reads.iter().map(|(_, read)| read.records.len()).sum(), urgent: reads.iter().any(urgent) }
}

/// A consumer, or a follower in sync, that has all of a partition comes for it again when something has changed there.
fn leave_out(request: &FetchRequest, reads: &Reads, turn: &mut Turn) {
    // Which replica is nearest to a rack may change at any time (KIP-392).
    if turn.told.is_none() || !request.rack_id.is_empty() {
        return;
    }
    let follower = request.replica_id.0;
    let Some(calm) = turn.calm(request, reads.iter().map(|(_, read)| read.partition()).collect()) else { return };
    for (place, read) in reads {
        let asked = &request.topics[place.0].partitions[place.1];
        let (Some(replica), Some(offsets)) = (&read.replica, read.offsets) else { continue };
        // This very fetch may have moved the high watermark: the next answer says so.
        let end = if follower >= 0 { offsets.log_end } else { offsets.high_watermark };
        let knows_all = end == asked.fetch_offset && offsets.high_watermark == replica.high_watermark();
        match follower {
            _ if !knows_all || read.is_urgent() => continue,
            0.. if replica.has_in_sync(follower) => replica.leave_out_by(follower, &calm),
            ..0 if replica.leads() => replica.leave_out(&calm),
            _ => continue,
        }
        turn.leave_out(*place);
    }
}

/// The broker's `fetch.max.bytes`, at Kafka's default: no reader gets more at once, whatever it asks for.
const FETCH_MAX_BYTES: usize = 55 << 20;

/// Looks at these partitions in the request's order, until `max_bytes` are found. The first batch comes in any case.
fn read_all(partitions: &Partitions, look: Look, places: Vec<Place>) -> Reads {
    let mut left = usize::try_from(look.request.max_bytes).unwrap_or(0).min(FETCH_MAX_BYTES).min(look.most);
    if partitions.local.host.buggify("broker/fetch-one-batch", look.cause) {
        left = 1;
    }
    let mut empty = true;
    let mut read_at = |place: Place| {
        let topic = &look.request.topics[place.0];
        let partition = &topic.partitions[place.1];
        let limit = usize::try_from(partition.partition_max_bytes).unwrap_or(0).min(left);
        let read = read(partitions, look, topic, partition, (limit, empty));
        left = left.saturating_sub(read.records.len());
        empty &= read.records.is_empty();
        (place, read)
    };
    places.into_iter().map(&mut read_at).collect()
}

fn read(
    partitions: &Partitions,
    look: Look,
    topic: &FetchTopic,
    asked: &FetchPartition,
    (max_bytes, at_least_one): (usize, bool),
) -> Read {
    let mut read = Read {
        replica: None,
        error: ErrorCode::None,
        offsets: None,
        diverging: None,
        preferred: None,
        records: Bytes::new(),
        batches: Vec::new(),
        aborted: None,
    };
    if look.version >= 13 && topic.topic.is_empty() {
        read.error = ErrorCode::UnknownTopicId;
        return read;
    }
    let result = partitions.find_or_error(topic.topic.as_str(), asked.partition).and_then(|replica| {
        let named = Some(topic.topic_id).filter(|id| !id.is_nil());
        let (known, named) = (replica.topic_id.get(), named.or(replica_state::topic_id(&topic.unknown_tagged_fields)));
        if !known.is_nil() && named.is_some_and(|named| named != known) {
            return Err(ErrorCode::UnknownTopicId);
        }
        let epoch = asked.current_leader_epoch;
        let offsets = if look.may_follow() { replica.as_source(epoch)? } else { replica.as_leader(epoch)? };
        read.replica = Some(replica.clone());
        if look.may_follow() {
            read.preferred = preferred_read_replica(partitions, &replica, &look.request.rack_id, asked.fetch_offset);
            if read.preferred.is_some() {
                read.offsets = Some(offsets);
                return Ok(());
            }
        }
        let follower = look.request.replica_id.0;
        if follower >= 0 && !replica.is_asked_by(follower) {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        read.diverging = diverging(&replica, asked)?;
        let bound = match look.wants_committed() {
            true if partitions.local.flaws.has(Flaw::LsoOffByOne) => {
                (offsets.last_stable + 1).min(offsets.high_watermark)
            }
            true => offsets.last_stable,
            false if follower >= 0 => offsets.log_end,
            false => offsets.high_watermark,
        };
        let must_wait =
            || follower >= 0 && !replica.has_in_sync(follower) && partitions.must_wait(&replica, Side::Leader);
        if read.diverging.is_none() && !must_wait() {
            let found = replica.read(asked.fetch_offset, max_bytes, bound, at_least_one)?;
            (read.records, read.batches) = (found.bytes, found.batches);
            if look.wants_committed() {
                let end = read.batches.last().map_or(asked.fetch_offset, |last| last.next_offset());
                read.aborted = Some(replica.aborted_transactions(asked.fetch_offset, end));
            }
        }
        // Only now: a fetch outside of the log, or diverging from it, proves nothing about the follower's log.
        let counts = read.diverging.is_none() || partitions.local.flaws.has(Flaw::DivergingFetchCounts);
        if follower >= 0 && look.first && counts {
            if replica.follower_starts_at(follower, asked.log_start_offset) {
                partitions.trimmed.changed(replica.partition, look.cause);
            }
            replica.follower_registered(follower, replica_state::broker_epoch(&look.request.unknown_tagged_fields));
            partitions.follower_fetched(&replica, follower, asked.fetch_offset, look.cause);
        }
        read.offsets = Some(offsets);
        Ok(())
    });
    read.error = result.err().unwrap_or_default();
    read
}

/// Where the reader's log leaves the leader's, if the epoch of its last record ends earlier here (KIP-595).
///
/// # Errors
/// `OFFSET_OUT_OF_RANGE` if this log knows nothing of the epoch.
fn diverging(replica: &Replica, asked: &FetchPartition) -> Result<Option<(i32, i64)>, ErrorCode> {
    if asked.last_fetched_epoch < 0 {
        return Ok(None);
    }
    let end = replica.epoch_end(asked.last_fetched_epoch);
    if end == EpochEnd::UNDEFINED {
        return Err(ErrorCode::OffsetOutOfRange);
    }
    let diverges = end.epoch < asked.last_fetched_epoch || end.end_offset < asked.fetch_offset;
    Ok(diverges.then_some((end.epoch, end.end_offset)))
}

/// Says in the trace what a consumer is given; returns what the response is caused by.
fn served(partitions: &Partitions, context: Context, reads: &Reads, cause: EventId) -> EventId {
    let mut last = cause;
    for (_, read) in reads {
        let (Some(replica), Some(offsets)) = (&read.replica, &read.offsets) else { continue };
        for batch in &read.batches {
            let served = || EventKind::Served {
                partition: replica.partition,
                base_offset: batch.base_offset,
                high_watermark: offsets.high_watermark,
                records: u32::try_from(batch.last_offset - batch.base_offset + 1).unwrap_or(u32::MAX),
                crc: batch.crc,
                leader_epoch: batch.leader_epoch,
                client: context.peer,
            };
            last = partitions.local.host.emit_with(cause, served);
        }
    }
    last
}

impl Read {
    fn partition(&self) -> Option<Partition> {
        Some(self.replica.as_ref()?.partition)
    }

    /// Whether the reader must know of it at once.
    fn is_urgent(&self) -> bool {
        !self.error.is_none() || self.diverging.is_some() || self.preferred.is_some()
    }

    /// Whether it says something that its fetcher was not `told` in this session, which is noted.
    fn is_news(&self, told: &mut Told) -> bool {
        // A follower that must cut its log takes over nothing else: it expects all that from the next answer.
        let counts = self.error.is_none() && self.diverging.is_none();
        let now = self.offsets.filter(|_| counts).map_or(Told::NOTHING, |offsets| Told {
            high_watermark: offsets.high_watermark,
            log_start: offsets.log_start,
        });
        let before = std::mem::replace(told, now);
        self.is_urgent() || !self.records.is_empty() || now != before
    }
}

/// The answer: of every partition, or within a session of those with news.
fn respond(context: Context, request: &FetchRequest, reads: Reads, turn: &mut Turn) -> FetchResponse {
    let mut topics: Vec<FetchableTopicResponse> = Vec::new();
    let mut last = None;
    for ((topic, place), read) in reads {
        let is_news = turn.told.as_mut().is_none_or(|told| read.is_news(&mut told[topic][place]));
        if !turn.is_whole && !is_news {
            continue;
        }
        let asked = &request.topics[topic];
        if last.replace(topic) != Some(topic) {
            let answered = FetchableTopicResponse::default().with_topic(asked.topic.clone());
            topics.push(answered.with_topic_id(asked.topic_id));
        }
        let data = partition_data(context, asked.partitions[place].partition, read);
        topics.last_mut().expect("just pushed").partitions.push(data);
    }
    FetchResponse::default().with_responses(topics)
}

fn partition_data(context: Context, index: i32, read: Read) -> PartitionData {
    let offsets =
        read.offsets.map_or((-1, -1, -1), |offsets| (offsets.high_watermark, offsets.log_start, offsets.last_stable));
    let aborted = |it: EndedTransaction| {
        let aborted = AbortedTransaction::default().with_producer_id(ProducerId(it.producer_id));
        aborted.with_first_offset(it.first_offset)
    };
    let data = PartitionData::default()
        .with_partition_index(index)
        .with_error_code(read.error.code())
        .with_high_watermark(offsets.0)
        .with_last_stable_offset(offsets.2)
        .with_log_start_offset(offsets.1)
        .with_aborted_transactions(read.aborted.map(|all| all.into_iter().map(aborted).collect()))
        .with_preferred_read_replica(BrokerId(read.preferred.unwrap_or(-1)))
        .with_records(Some(read.records));
    match read.diverging {
        Some((epoch, end_offset)) if context.version >= 12 => {
            data.with_diverging_epoch(EpochEndOffset::default().with_epoch(epoch).with_end_offset(end_offset))
        }
        _ => data,
    }
}

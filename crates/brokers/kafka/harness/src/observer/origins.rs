//! Identifies the records of programs by their content, since they lack the origin header of a built-in producer.
//!
//! Records with equal content and timestamp are interchangeable. Each offset that is read takes one of them, and keeps it.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use plan::Plan;
use sorted::{Map, Set};
use trace::{Name, Partition};
use wire::batch::RecordView;

/// A hash of a record's partition, key, value and headers.
pub(super) type ContentHash = u64;

/// The index of a record in [`Origins`].
pub(super) type RecordIndex = usize;

pub(super) fn content_hash(partition: Partition, record: &RecordView<'_>) -> ContentHash {
    let mut hasher = DefaultHasher::new();
    (partition.topic.as_str(), partition.index, record.borrowed_key(), record.value()).hash(&mut hasher);
    record.headers().iter().for_each(|(name, value)| (name.as_bytes(), value).hash(&mut hasher));
    hasher.finish()
}

/// A record that a program has sent, once or several times.
pub(super) struct SentRecord {
    pub producer: Name,
    /// The record's number at its node, as in events.
    pub number: u64,
    pub content: ContentHash,
    /// The number of attempts without a response.
    pub in_flight: u32,
    /// The acknowledged offset; -1 with `acks=0`.
    pub acked: Option<i64>,
    /// Whether an attempt has ended in a way that may have stored the record.
    pub is_in_doubt: bool,
    /// The number of the batch that last carried the record.
    last_batch: u64,
    is_read: bool,
}

/// The records that the programs of a run have sent.
#[derive(Default)]
pub(crate) struct Origins {
    records: Vec<SentRecord>,
    next_numbers: Map<Name, u64>,
    batches: u64,
    /// By content and timestamp.
    by_content: BTreeMap<(ContentHash, i64), Vec<RecordIndex>>,
    /// The record that was read, by content, offset and leader epoch.
    by_offset: BTreeMap<(ContentHash, i64, i32), RecordIndex>,
    /// The topics in which a leader replaces the timestamps (`LogAppendTime`).
    append_time_topics: Set<Name>,
    /// The topics that built-in services write to. A record with an origin header may be the original there.
    shared_topics: Set<Name>,
}

impl Origins {
    pub fn new(plan: &Plan) -> Origins {
        let produced = plan.producers.iter().map(|it| (&it.name, &it.topic));
        let outputs = plan.consumers.iter().filter_map(|it| Some((&it.name, &it.output.as_ref()?.to)));
        let built_in = produced.chain(outputs).filter(|(service, _)| plan.program(service).is_none());
        Origins { shared_topics: built_in.map(|(_, topic)| Name::new(topic)).collect(), ..Origins::default() }
    }

    pub(super) fn record(&mut self, index: RecordIndex) -> &mut SentRecord {
        &mut self.records[index]
    }

    /// Adds a record that has not been sent before.
    pub(super) fn add(&mut self, producer: Name, content: ContentHash) -> RecordIndex {
        let next = self.next_numbers.entry(producer).or_default();
        let number = std::mem::replace(next, *next + 1);
        let (in_flight, acked, is_in_doubt, last_batch, is_read) = Default::default();
        self.records.push(SentRecord { producer, number, content, in_flight, acked, is_in_doubt, last_batch, is_read });
        self.records.len() - 1
    }

    /// Notes that the following attempts are in a new batch.
    pub(super) fn begin_batch(&mut self) {
        self.batches += 1;
    }

    /// Notes an attempt to send the record. Some libraries give each attempt a new timestamp.
    pub(super) fn on_attempt(&mut self, index: RecordIndex, timestamp: i64) {
        let record = &mut self.records[index];
        (record.in_flight, record.last_batch) = (record.in_flight + 1, self.batches);
        let equal = self.by_content.entry((record.content, timestamp)).or_default();
        if !equal.contains(&index) {
            equal.push(index);
        }
    }

    pub(super) fn on_append_time(&mut self, topic: Name) {
        self.append_time_topics.insert(topic);
    }

    /// The node and number of a record that a consumer reads; `None` if no program has sent it.
    pub fn find(&mut self, partition: Partition, leader_epoch: i32, read: &RecordView<'_>) -> Option<(Name, u64)> {
        let key = (content_hash(partition, read), read.offset, leader_epoch);
        let index = self.by_offset.get(&key).copied().or_else(|| self.choose(partition.topic, key.0, read))?;
        self.by_offset.insert(key, index);
        let record = &mut self.records[index];
        record.is_read = true;
        Some((record.producer, record.number))
    }

    /// Chooses among the records with this content. A consumer may read a record before its acknowledgement arrives.
    fn choose(&self, topic: Name, content: ContentHash, read: &RecordView<'_>) -> Option<RecordIndex> {
        let may_be_built_in = self.shared_topics.contains(&topic) && read.last_header(client::ORIGIN_HEADER).is_some();
        let is_exact =
            self.by_content.contains_key(&(content, read.timestamp)) && !self.append_time_topics.contains(&topic);
        let (first, last) = if is_exact { (read.timestamp, read.timestamp) } else { (i64::MIN, i64::MAX) };
        let equal = self.by_content.range((content, first)..=(content, last)).flat_map(|(_, indexes)| indexes);
        let is_possible = |index: &RecordIndex| {
            let record = &self.records[*index];
            let is_open = record.acked.is_none_or(|offset| offset < 0);
            !may_be_built_in || record.acked == Some(read.offset) || (is_exact && is_open)
        };
        equal.copied().filter(is_possible).min_by_key(|index| (self.rank(*index, read.offset), *index))
    }

    /// Orders the candidates for an offset, the best first.
    fn rank(&self, index: RecordIndex, offset: i64) -> (bool, u8, Reverse<u64>) {
        let record = &self.records[index];
        let is_taken = |at: i64| {
            self.by_offset.range((record.content, at, i32::MIN)..=(record.content, at, i32::MAX)).next().is_some()
        };
        let (class, batch) = match record.acked {
            Some(acked) if acked == offset => (0, 0),
            // An equal record has taken this one's offset, before the acknowledgement came.
            Some(acked) if acked < 0 || is_taken(acked) => (1, 0),
            // An older request is more likely to be lost with its process or its connection.
            None if record.in_flight > 0 => (2, record.last_batch),
            None => (3, 0),
            Some(_) => (4, 0),
        };
        (record.is_read, class, Reverse(batch))
    }
}

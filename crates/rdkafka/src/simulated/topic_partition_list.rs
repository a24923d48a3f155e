//! Lists of topic partitions with offsets, as used to assign, seek and commit.

use std::collections::BTreeMap;
#[allow(clippy::disallowed_types, reason = "part of rdkafka's interface; its iteration order has no effect")]
use std::collections::HashMap;
use std::fmt;
use std::sync::Mutex;
use std::sync::atomic::{AtomicI64, Ordering};

use ::client::CommitOffset;
use trace::Partition;

use super::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use super::simulation::warn_not_modelled;

const BEGINNING: i64 = -2;
const END: i64 = -1;
const STORED: i64 = -1_000;
const INVALID: i64 = -1_001;
const TAIL_BASE: i64 = -2_000;

/// An absolute or logical position in a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Offset {
    /// The earliest available offset.
    Beginning,
    /// The offset after the last record.
    End,
    /// The group's committed offset.
    Stored,
    /// No offset is set or known.
    Invalid,
    /// An absolute offset.
    Offset(i64),
    /// This many records before the end.
    OffsetTail(i64),
}

impl Offset {
    /// Converts from librdkafka's integer representation.
    pub fn from_raw(raw: i64) -> Offset {
        match raw {
            BEGINNING => Offset::Beginning,
            END => Offset::End,
            STORED => Offset::Stored,
            INVALID => Offset::Invalid,
            tail if tail <= TAIL_BASE => Offset::OffsetTail(TAIL_BASE - tail),
            offset => Offset::Offset(offset),
        }
    }

    /// Converts to librdkafka's integer representation. Returns `None` for a negative `Offset`, or an `OffsetTail`
    /// below 1.
    pub fn to_raw(self) -> Option<i64> {
        match self {
            Offset::Beginning => Some(BEGINNING),
            Offset::End => Some(END),
            Offset::Stored => Some(STORED),
            Offset::Invalid => Some(INVALID),
            Offset::Offset(offset) => Some(offset).filter(|offset| *offset >= 0),
            Offset::OffsetTail(tail) => Some(tail).filter(|tail| *tail > 0).map(|tail| TAIL_BASE - tail),
        }
    }
}

/// One partition of a list. The offset, metadata and error have interior mutability, because librdkafka changes them
/// through any handle.
#[derive(Debug)]
struct Entry {
    topic: String,
    partition: i32,
    offset: AtomicI64,
    metadata: Mutex<String>,
    error: Mutex<Option<RDKafkaErrorCode>>,
}

impl Clone for Entry {
    fn clone(&self) -> Entry {
        Entry {
            topic: self.topic.clone(),
            partition: self.partition,
            offset: AtomicI64::new(self.offset.load(Ordering::Relaxed)),
            metadata: Mutex::new(self.metadata.lock().expect("no one panics with it").clone()),
            error: Mutex::new(*self.error.lock().expect("no one panics with it")),
        }
    }
}

/// A handle to one partition in a [`TopicPartitionList`].
pub struct TopicPartitionListElem<'a> {
    entry: &'a Entry,
    metadata: String,
}

impl TopicPartitionListElem<'_> {
    /// Returns the topic's name.
    pub fn topic(&self) -> &str {
        &self.entry.topic
    }

    /// Returns the error for this partition.
    ///
    /// # Errors
    /// If the operation that took or returned this list failed for this partition.
    pub fn error(&self) -> KafkaResult<()> {
        let error = *self.entry.error.lock().expect("no one panics with it");
        error.map_or(Ok(()), |code| Err(KafkaError::OffsetFetch(code)))
    }

    /// Returns the partition's number.
    pub fn partition(&self) -> i32 {
        self.entry.partition
    }

    /// Returns the offset, or [`Offset::Invalid`] if none was set.
    pub fn offset(&self) -> Offset {
        Offset::from_raw(self.entry.offset.load(Ordering::Relaxed))
    }

    /// Sets this partition's offset in the list.
    ///
    /// # Errors
    /// If the offset is out of range for [`Offset::to_raw`].
    pub fn set_offset(&mut self, offset: Offset) -> KafkaResult<()> {
        let raw = offset.to_raw().ok_or(KafkaError::SetPartitionOffset(RDKafkaErrorCode::InvalidArgument))?;
        self.entry.offset.store(raw, Ordering::Relaxed);
        Ok(())
    }

    /// Returns the metadata string attached to the offset.
    pub fn metadata(&self) -> &str {
        &self.metadata
    }

    /// Attaches a metadata string to the offset. The simulated client does not commit it.
    pub fn set_metadata<M: AsRef<str>>(&mut self, metadata: M) {
        warn_not_modelled("TopicPartitionListElem::set_metadata");
        self.metadata = metadata.as_ref().to_owned();
        self.entry.metadata.lock().expect("no one panics with it").clone_from(&self.metadata);
    }
}

impl PartialEq for TopicPartitionListElem<'_> {
    fn eq(&self, other: &Self) -> bool {
        let parts = |it: &Self| (it.topic().to_owned(), it.partition(), it.offset(), it.metadata.clone());
        parts(self) == parts(other)
    }
}

impl fmt::Debug for TopicPartitionListElem<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}: offset={:?} metadata={:?}", self.topic(), self.partition(), self.offset(), self.metadata)
    }
}

/// A list of topic partitions with offsets, in insertion order.
#[derive(Clone, Default)]
pub struct TopicPartitionList {
    entries: Vec<Entry>,
}

impl TopicPartitionList {
    /// Creates an empty list.
    pub fn new() -> TopicPartitionList {
        TopicPartitionList::default()
    }

    /// Creates an empty list with room for `capacity` partitions.
    pub fn with_capacity(capacity: usize) -> TopicPartitionList {
        TopicPartitionList { entries: Vec::with_capacity(capacity) }
    }

    /// Creates a list from a map, sorted by topic and partition.
    ///
    /// # Errors
    /// If an offset is out of range for [`Offset::to_raw`].
    #[allow(clippy::disallowed_types, reason = "rdkafka's interface")]
    pub fn from_topic_map(topics: &HashMap<(String, i32), Offset>) -> KafkaResult<TopicPartitionList> {
        let ordered: BTreeMap<_, _> = topics.iter().collect();
        let mut list = TopicPartitionList::with_capacity(topics.len());
        for ((topic, partition), offset) in ordered {
            list.add_partition_offset(topic, *partition, *offset)?;
        }
        Ok(list)
    }

    /// Returns the number of partitions.
    pub fn count(&self) -> usize {
        self.entries.len()
    }

    /// Returns the number of partitions that fit without reallocating.
    pub fn capacity(&self) -> usize {
        self.entries.capacity()
    }

    /// Adds a topic with the partition -1, which means unassigned.
    pub fn add_topic_unassigned<'a>(&'a mut self, topic: &str) -> TopicPartitionListElem<'a> {
        self.add_partition(topic, -1)
    }

    /// Adds a partition without an offset.
    pub fn add_partition<'a>(&'a mut self, topic: &str, partition: i32) -> TopicPartitionListElem<'a> {
        let (offset, metadata) = (AtomicI64::new(INVALID), Mutex::default());
        self.entries.push(Entry { topic: topic.to_owned(), partition, offset, metadata, error: Mutex::default() });
        element(self.entries.last().expect("just added"))
    }

    /// Adds the partitions from `first` to `last`, inclusive.
    pub fn add_partition_range(&mut self, topic: &str, first: i32, last: i32) {
        for partition in first..=last {
            self.add_partition(topic, partition);
        }
    }

    /// Sets the offset of a partition that is in the list.
    ///
    /// # Errors
    /// If the partition is not in the list, or the offset is out of range for [`Offset::to_raw`].
    pub fn set_partition_offset(&mut self, topic: &str, partition: i32, offset: Offset) -> KafkaResult<()> {
        let found = self.find_partition(topic, partition);
        found.ok_or(KafkaError::SetPartitionOffset(RDKafkaErrorCode::UnknownPartition))?.set_offset(offset)
    }

    /// Adds a partition with an offset.
    ///
    /// # Errors
    /// If the offset is out of range for [`Offset::to_raw`].
    pub fn add_partition_offset(&mut self, topic: &str, partition: i32, offset: Offset) -> KafkaResult<()> {
        self.add_partition(topic, partition).set_offset(offset)
    }

    /// Looks up a partition in the list.
    pub fn find_partition(&self, topic: &str, partition: i32) -> Option<TopicPartitionListElem<'_>> {
        self.entries.iter().find(|it| it.topic == topic && it.partition == partition).map(element)
    }

    /// Sets the same offset on all partitions.
    ///
    /// # Errors
    /// If the offset is out of range for [`Offset::to_raw`].
    pub fn set_all_offsets(&mut self, offset: Offset) -> KafkaResult<()> {
        self.elements().into_iter().try_for_each(|mut element| element.set_offset(offset))
    }

    /// Returns a handle to each partition.
    pub fn elements(&self) -> Vec<TopicPartitionListElem<'_>> {
        self.entries.iter().map(element).collect()
    }

    /// Returns a handle to each partition of `topic`.
    pub fn elements_for_topic<'a>(&'a self, topic: &str) -> Vec<TopicPartitionListElem<'a>> {
        self.entries.iter().filter(|it| it.topic == topic).map(element).collect()
    }

    /// Returns the offsets by topic and partition.
    #[allow(clippy::disallowed_types, reason = "rdkafka's interface")]
    pub fn to_topic_map(&self) -> HashMap<(String, i32), Offset> {
        self.elements().iter().map(|it| ((it.topic().to_owned(), it.partition()), it.offset())).collect()
    }

    pub(super) fn from_offsets(partitions: impl IntoIterator<Item = (Partition, Offset)>) -> TopicPartitionList {
        let mut list = TopicPartitionList::new();
        partitions.into_iter().for_each(|(partition, offset)| list.push_result(partition, Ok(offset)));
        list
    }

    pub(super) fn partitions(&self) -> Vec<Partition> {
        self.entries.iter().map(|it| Partition::new(&it.topic, it.partition)).collect()
    }

    /// Adds a partition with the offset or the error that an operation had for it.
    pub(super) fn push_result(&mut self, partition: Partition, result: Result<Offset, RDKafkaErrorCode>) {
        let offset = AtomicI64::new(result.ok().and_then(Offset::to_raw).unwrap_or(INVALID));
        let (topic, error) = (partition.topic.to_string(), Mutex::new(result.err()));
        self.entries.push(Entry { topic, partition: partition.index, offset, metadata: Mutex::default(), error });
    }

    /// Calls `operation` for each partition, and keeps its error in the list.
    pub(super) fn apply(
        &self,
        operation: impl Fn(Partition, Offset) -> Result<(), RDKafkaErrorCode>,
    ) -> Vec<Result<(), RDKafkaErrorCode>> {
        let apply = |entry: &Entry| {
            let result = operation(Partition::new(&entry.topic, entry.partition), element(entry).offset());
            *entry.error.lock().expect("no one panics with it") = result.err();
            result
        };
        self.entries.iter().map(apply).collect()
    }

    /// The absolute offsets in the list. Logical offsets cannot be committed, and are skipped.
    pub(super) fn commit_offsets(&self) -> BTreeMap<Partition, CommitOffset> {
        let commit = |it: &Entry| match Offset::from_raw(it.offset.load(Ordering::Relaxed)) {
            Offset::Offset(offset) => {
                Some((Partition::new(&it.topic, it.partition), CommitOffset { offset, leader_epoch: -1 }))
            }
            _ => None,
        };
        self.entries.iter().filter_map(commit).collect()
    }
}

fn element(entry: &Entry) -> TopicPartitionListElem<'_> {
    TopicPartitionListElem { entry, metadata: entry.metadata.lock().expect("no one panics with it").clone() }
}

impl FromIterator<(String, i32, Offset)> for TopicPartitionList {
    fn from_iter<I: IntoIterator<Item = (String, i32, Offset)>>(partitions: I) -> TopicPartitionList {
        let to_partition = |(topic, index, offset): (String, _, _)| (Partition::new(&topic, index), offset);
        TopicPartitionList::from_offsets(partitions.into_iter().map(to_partition))
    }
}

impl FromIterator<((String, i32), Offset)> for TopicPartitionList {
    fn from_iter<I: IntoIterator<Item = ((String, i32), Offset)>>(partitions: I) -> TopicPartitionList {
        partitions.into_iter().map(|((topic, index), offset)| (topic, index, offset)).collect()
    }
}

impl PartialEq for TopicPartitionList {
    fn eq(&self, other: &TopicPartitionList) -> bool {
        let contains_element = |one: &TopicPartitionList, it| one.elements().contains(it);
        self.count() == other.count() && self.elements().iter().all(|it| contains_element(other, it))
    }
}

impl fmt::Debug for TopicPartitionList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.elements()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_round_trip_through_their_raw_values() {
        for offset in
            [Offset::Beginning, Offset::End, Offset::Stored, Offset::Invalid, Offset::Offset(7), Offset::OffsetTail(10)]
        {
            assert_eq!(Offset::from_raw(offset.to_raw().expect("no raw value")), offset);
        }
        assert_eq!((Offset::Offset(-5).to_raw(), Offset::OffsetTail(0).to_raw()), (None, None));
    }

    #[test]
    fn setting_an_offset_on_an_element_updates_the_list() {
        let mut list = TopicPartitionList::new();
        list.add_partition_range("orders", 0, 2);
        list.find_partition("orders", 1)
            .expect("partition 1 is missing")
            .set_offset(Offset::Offset(9))
            .expect("invalid offset");
        assert_eq!(list.elements()[1].offset(), Offset::Offset(9));
        assert!(list.set_partition_offset("orders", 3, Offset::End).is_err(), "partition 3 is not in the list");
        assert_eq!(list.commit_offsets().len(), 1, "only partition 1 has an offset to commit");
    }
}

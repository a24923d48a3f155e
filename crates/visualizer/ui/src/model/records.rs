//! Maps records to offsets, by joining the clients' sends with the offsets that brokers report.

use std::collections::BTreeMap;

use trace::{Event, EventKind, Name, Partition, RecordText};

use super::Model;

/// The events of a record in a log. One offset may hold a different record in each leader epoch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Joined {
    /// The index of the `RecordSent` event, if the trace has it.
    pub sent: Option<u32>,
    /// The index of the `RecordAcked` event.
    pub acked: Option<u32>,
}

/// Identifies a record independently of its offset.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RecordId {
    /// The client that sent the record.
    pub producer: Name,
    /// The client's own number for the record, from 0.
    pub sequence: u64,
}

impl RecordId {
    /// The record that a client's event is about, if it is about a single record.
    pub fn of(event: &Event) -> Option<RecordId> {
        match &event.kind {
            EventKind::RecordSent { sequence, .. }
            | EventKind::RecordAcked { sequence, .. }
            | EventKind::RecordFailed { sequence, .. }
            | EventKind::RecordUnknown { sequence, .. } => Some(RecordId { producer: event.node, sequence: *sequence }),
            EventKind::RecordPolled { producer, sequence, .. }
            | EventKind::RecordProcessed { producer, sequence, .. }
            | EventKind::ShareRecordReceived { producer, sequence, .. }
            | EventKind::ShareRecordProcessed { producer, sequence, .. } => {
                Some(RecordId { producer: *producer, sequence: *sequence })
            }
            _ => None,
        }
    }
}

impl std::fmt::Display for RecordId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "record {} of {}", self.sequence, self.producer)
    }
}

/// The index of records by producer and by offset.
#[derive(Default)]
pub struct Records {
    sent: BTreeMap<Name, ProducerRecords>,
    locations: BTreeMap<Partition, BTreeMap<(i64, i32), Joined>>,
}

/// The event indexes of a sent record.
#[derive(Clone, Copy)]
struct SentRecord {
    /// The `RecordSent` event.
    sent: u32,
    /// The event that gives the offset, preferably the acknowledgement. [`NONE`] until there is one.
    offset_event: u32,
}

const NONE: u32 = u32::MAX;

/// A client's records by sequence number. Consecutive numbers go into an array, and any others into a map.
#[derive(Default)]
struct ProducerRecords {
    first: u64,
    dense: Vec<SentRecord>,
    sparse: BTreeMap<u64, SentRecord>,
}

impl ProducerRecords {
    fn insert(&mut self, sequence: u64, index: u32) {
        if self.dense.is_empty() {
            self.first = sequence;
        }
        let sent_record = SentRecord { sent: index, offset_event: NONE };
        if sequence.checked_sub(self.first) == Some(self.dense.len() as u64) {
            self.dense.push(sent_record);
        } else {
            self.sparse.insert(sequence, sent_record);
        }
    }

    fn dense_index(&self, sequence: u64) -> Option<usize> {
        let index = usize::try_from(sequence.checked_sub(self.first)?).ok()?;
        (index < self.dense.len()).then_some(index)
    }

    fn get(&self, sequence: u64) -> Option<SentRecord> {
        let dense = self.dense_index(sequence).map(|index| &self.dense[index]);
        dense.or_else(|| self.sparse.get(&sequence)).copied()
    }

    /// Records that the event at `index` gives the record's offset. An acknowledgement overrides earlier events.
    /// Returns the index of the `RecordSent`.
    fn set_offset_event(&mut self, sequence: u64, index: usize, acked: bool) -> Option<u32> {
        let sent_record = match self.dense_index(sequence) {
            Some(dense) => &mut self.dense[dense],
            None => self.sparse.get_mut(&sequence)?,
        };
        if acked || sent_record.offset_event == NONE {
            sent_record.offset_event = index as u32;
        }
        Some(sent_record.sent)
    }
}

impl Records {
    /// Indexes the event that follows `events`.
    pub fn push(&mut self, events: &[Event], index: usize, event: &Event, cause: Option<usize>) {
        match &event.kind {
            EventKind::RecordSent { sequence, .. } | EventKind::MessagePublished { sequence, attempt: 0, .. } => {
                self.sent.entry(event.node).or_default().insert(*sequence, index as u32);
            }
            EventKind::RecordAcked { partition, offset, sequence } if *offset >= 0 => {
                let sent =
                    self.sent.get_mut(&event.node).and_then(|sent| sent.set_offset_event(*sequence, index, true));
                let epoch = acked_epoch(events, *partition, cause);
                let joined = self.entry(*partition, *offset, epoch.unwrap_or(-1));
                joined.sent = sent.or(joined.sent);
                joined.acked = joined.acked.or(Some(index as u32));
            }
            EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch, .. } => {
                let sent = self.sent.get_mut(producer).and_then(|sent| sent.set_offset_event(*sequence, index, false));
                let joined = self.entry(*partition, *offset, *leader_epoch);
                joined.sent = joined.sent.or(sent);
            }
            // A single-record batch straight from its client identifies the record even if it is never acknowledged.
            EventKind::Appended { partition, base_offset, records: 1, leader_epoch, leading: true, .. } => {
                let sent = ancestors(events, cause).take(4).find(|index| {
                    matches!(&events[*index].kind, EventKind::RecordSent { partition: of, .. } if of == partition)
                });
                if let Some(id) = sent.and_then(|sent| RecordId::of(&events[sent])) {
                    let sent = self
                        .sent
                        .get_mut(&id.producer)
                        .and_then(|sent| sent.set_offset_event(id.sequence, index, false));
                    self.entry(*partition, *base_offset, *leader_epoch).sent = sent;
                }
            }
            _ => {}
        }
    }

    fn entry(&mut self, partition: Partition, offset: i64, epoch: i32) -> &mut Joined {
        let locations = self.locations.entry(partition).or_default();
        locations.entry((offset, epoch)).or_insert(Joined { sent: None, acked: None })
    }

    /// The record at an offset in a leader epoch.
    pub fn get(&self, partition: Partition, offset: i64, epoch: i32) -> Option<Joined> {
        self.locations.get(&partition)?.get(&(offset, epoch)).copied()
    }

    /// The records in `from..to`, in order, each with its offset and leader epoch (-1 if unknown).
    pub fn range(&self, partition: Partition, from: i64, to: i64) -> impl Iterator<Item = (i64, i32, Joined)> + Clone {
        let bounds = (from, i32::MIN)..(to.max(from), i32::MIN);
        let locations =
            self.locations.get(&partition).into_iter().flat_map(move |locations| locations.range(bounds.clone()));
        locations.map(|((offset, epoch), joined)| (*offset, *epoch, *joined))
    }

    /// The index of a record's `RecordSent` event, if the trace has it.
    pub fn sent(&self, record: RecordId) -> Option<usize> {
        self.sent.get(&record.producer)?.get(record.sequence).map(|sent_record| sent_record.sent as usize)
    }

    /// A record's offset according to its acknowledgement, or else to the first event that gives one.
    pub fn offset_of(&self, model: &Model, record: RecordId) -> Option<i64> {
        let sent_record = self.sent.get(&record.producer)?.get(record.sequence)?;
        match &model.events().get(sent_record.offset_event as usize)?.kind {
            EventKind::RecordAcked { offset, .. } | EventKind::RecordPolled { offset, .. } => Some(*offset),
            EventKind::Appended { base_offset, .. } => Some(*base_offset),
            _ => None,
        }
    }

    /// Identifies the record that these events belong to.
    pub fn id(&self, model: &Model, joined: Joined) -> Option<RecordId> {
        RecordId::of(model.events().get(joined.sent.or(joined.acked)? as usize)?)
    }

    /// The record to show at an offset after the event `now`: the last one sent by then, or else the first one.
    pub fn seen_at(&self, model: &Model, partition: Partition, offset: i64, now: usize) -> Option<RecordId> {
        let candidates = self.range(partition, offset, offset.saturating_add(1)).map(|(_, _, joined)| joined);
        let sent = |joined: &Joined| joined.sent.or(joined.acked).map_or(usize::MAX, |index| index as usize);
        let last = candidates.clone().filter(|joined| sent(joined) <= now).max_by_key(sent);
        self.id(model, last.or_else(|| candidates.min_by_key(sent))?)
    }

    /// Each partition, offset and leader epoch (-1 if unknown) at which a record was stored. A retry may store it
    /// twice.
    pub fn locations(&self, model: &Model, record: RecordId) -> Vec<(Partition, i64, i32)> {
        let sent = self.sent(record).map(|sent| sent as u32);
        let is_record = |joined: &Joined| match joined.sent {
            Some(_) => joined.sent == sent,
            None => self.id(model, *joined) == Some(record),
        };
        let record_partition = model.partition_of(record);
        let candidates = self
            .locations
            .iter()
            .filter(|(partition, _)| record_partition.is_none_or(|record_partition| record_partition == **partition));
        let all = candidates.flat_map(|(partition, locations)| locations.iter().map(move |entry| (partition, entry)));
        let found = all.filter(|(_, (_, joined))| is_record(joined));
        found.map(|(partition, ((offset, epoch), _))| (*partition, *offset, *epoch)).collect()
    }
}

/// The event at `cause`, its cause, and so on.
fn ancestors(events: &[Event], cause: Option<usize>) -> impl Iterator<Item = usize> {
    let first = events.first().map_or(0, |event| event.id.0);
    let cause_of = move |index: &usize| {
        let cause_index = usize::try_from(events[*index].cause.0.checked_sub(first)?).ok()?;
        (cause_index < *index).then_some(cause_index)
    };
    std::iter::successors(cause, cause_of)
}

/// The leader epoch of the `ProduceAcked` event that led to a client's acknowledgement.
fn acked_epoch(events: &[Event], partition: Partition, cause: Option<usize>) -> Option<i32> {
    ancestors(events, cause).take(4).find_map(|index| match &events[index].kind {
        EventKind::ProduceAcked { partition: of, leader_epoch, .. } if *of == partition => Some(*leader_epoch),
        _ => None,
    })
}

/// The key and value of a `RecordSent`, or the name and body of a `MessagePublished`. Only full traces have them.
pub fn text_of(event: &Event) -> Option<&RecordText> {
    match &event.kind {
        EventKind::RecordSent { text, .. } | EventKind::MessagePublished { text, .. } => text.0.as_deref(),
        _ => None,
    }
}

//! Maps records to offsets, by joining the clients' sends with the offsets that brokers report.

use std::collections::BTreeMap;

use figures::kafka::life::{Location, locate};
use trace::{Event, EventKind, Name, Partition, RecordText};

use super::{Model, RecordId};

/// The events of a record in a log. One offset may hold a different record in each leader epoch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Joined {
    /// The index of the `RecordSent` event, if the trace has it.
    pub sent: Option<u32>,
    /// The index of the `RecordAcked` event.
    pub acked: Option<u32>,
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
    pub fn push(&mut self, events: &[Event], index: usize, event: &Event) {
        if let EventKind::RecordSent { sequence, .. } | EventKind::MessagePublished { sequence, attempt: 0, .. } =
            event.kind
        {
            self.sent.entry(event.node).or_default().insert(sequence, index as u32);
        }
        let Some((id, Location { partition, offset, epoch })) = locate(events, event) else { return };
        let is_acked = matches!(event.kind, EventKind::RecordAcked { .. });
        let sent = self.sent.get_mut(&id.producer).and_then(|sent| sent.set_offset_event(id.sequence, index, is_acked));
        let joined = self.entry(partition, offset, epoch);
        joined.sent = if matches!(event.kind, EventKind::RecordPolled { .. }) {
            joined.sent.or(sent)
        } else {
            sent.or(joined.sent)
        };
        if is_acked {
            joined.acked.get_or_insert(index as u32);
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
}

/// The key and value of a `RecordSent`, or the name and body of a `MessagePublished`. Only full traces have them.
pub fn text_of(event: &Event) -> Option<&RecordText> {
    match &event.kind {
        EventKind::RecordSent { text, .. } | EventKind::MessagePublished { text, .. } => text.0.as_deref(),
        _ => None,
    }
}

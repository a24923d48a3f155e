//! The events of one batch, kept and judged together. A trace has an event per record; a fold looks client and partition up once per range.

use std::borrow::Cow;

use crate::{Event, EventId, EventKind, Name, Partition};

/// One event of any kind, or several that say the same of neighbouring records: that they were acknowledged, polled or processed.
///
/// Its events have one kind, instant, node, partition and producer. Their ids and offsets rise by one, and the producer's numbers rise.
#[derive(Clone, Copy, Debug)]
pub struct EventRange<'a> {
    first: &'a Event,
    rest: &'a [Member],
}

/// All that a later event of a range adds to the first.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Member {
    pub sequence: u64,
    pub key: u32,
}

impl<'a> EventRange<'a> {
    /// One event alone.
    #[inline]
    pub fn of(event: &'a Event) -> EventRange<'a> {
        EventRange { first: event, rest: &[] }
    }

    /// How many events it has.
    #[inline]
    pub fn count(self) -> usize {
        self.rest.len() + 1
    }

    /// Its first event.
    #[inline]
    pub fn first(self) -> &'a Event {
        self.first
    }

    /// The id of its last event.
    #[inline]
    pub fn last_id(self) -> EventId {
        EventId(self.first.id.0.wrapping_add(self.rest.len() as u64))
    }

    /// The offset behind its last record, where the first is at `first`.
    #[inline]
    pub fn end(self, first: i64) -> i64 {
        first.saturating_add(self.count() as i64)
    }

    /// Each event's id with its record's offset and the producer's number of it. Events of other kinds yield nothing.
    #[inline]
    pub fn records(self) -> impl Iterator<Item = (EventId, i64, u64)> + 'a {
        let mut next = match self.first.kind {
            EventKind::RecordAcked { offset, sequence, .. }
            | EventKind::RecordPolled { offset, sequence, .. }
            | EventKind::RecordProcessed { offset, sequence, .. } => Some((self.first.id, offset, sequence)),
            _ => None,
        };
        let mut rest = self.rest.iter();
        std::iter::from_fn(move || {
            let (id, offset, sequence) = next?;
            next = rest.next().map(|it| (EventId(id.0.wrapping_add(1)), offset.wrapping_add(1), it.sequence));
            Some((id, offset, sequence))
        })
    }

    /// Its events, as they were recorded.
    #[inline]
    pub fn events(self) -> impl Iterator<Item = Cow<'a, Event>> {
        std::iter::once(Cow::Borrowed(self.first)).chain(self.later().map(Cow::Owned))
    }

    fn later(self) -> impl Iterator<Item = Event> + 'a {
        let Event { id, at, node, cause, ref kind } = *self.first;
        self.rest.iter().zip(1..).map(move |(&Member { sequence, key }, place)| {
            let moved = |offset: i64| offset + place as i64;
            let (cause, kind) = match *kind {
                EventKind::RecordAcked { partition, offset, .. } => {
                    (cause, EventKind::RecordAcked { partition, offset: moved(offset), sequence })
                }
                EventKind::RecordPolled { partition, offset, producer, leader_epoch, .. } => {
                    let offset = moved(offset);
                    (cause, EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch, key })
                }
                EventKind::RecordProcessed { partition, offset, producer, .. } => {
                    let kind = EventKind::RecordProcessed { partition, offset: moved(offset), sequence, producer, key };
                    (EventId(cause.0 + place), kind)
                }
                _ => unreachable!("no event continues {kind:?}"),
            };
            Event { id: EventId(id.0 + place), at, node, cause, kind }
        })
    }
}

/// Events that follow each other in a run, as ranges.
#[derive(Default)]
pub struct EventRanges {
    /// The first event of each. The ids that are left out between two are the members of the former.
    pub(crate) firsts: Vec<Event>,
    pub(crate) members: Vec<Member>,
}

/// Each event is a range of its own.
impl From<Vec<Event>> for EventRanges {
    fn from(events: Vec<Event>) -> EventRanges {
        EventRanges { firsts: events, members: Vec::new() }
    }
}

impl EventRanges {
    /// Whether there is none.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.firsts.is_empty()
    }

    /// The time of the last, ns.
    #[inline]
    pub fn last_at(&self) -> Option<u64> {
        self.firsts.last().map(|event| event.at)
    }

    /// All of them, in order.
    #[inline]
    pub fn iter(&self) -> impl Iterator<Item = EventRange<'_>> {
        let (mut firsts, mut members) = (self.firsts.iter(), &self.members[..]);
        std::iter::from_fn(move || {
            let first = firsts.next()?;
            let left_out = |next: &Event| next.id.0.wrapping_sub(first.id.0).wrapping_sub(1) as usize;
            let count = firsts.as_slice().first().map_or(usize::MAX, left_out).min(members.len());
            Some(EventRange { first, rest: members.split_off(..count)? })
        })
    }

    /// Moves the ranges that begin with `last` or before into `into`, which is empty.
    pub(crate) fn move_until(&mut self, last: EventId, into: &mut EventRanges) {
        let taken = self.iter().take_while(|range| range.first.id <= last);
        let (firsts, members) = taken.fold((0, 0), |(firsts, members), it| (firsts + 1, members + it.rest.len()));
        into.firsts.extend(self.firsts.drain(..firsts));
        into.members.extend(self.members.drain(..members));
    }

    /// Makes each event a range of its own.
    pub(crate) fn unpack(&mut self) {
        if !self.members.is_empty() {
            *self = self.iter().flat_map(EventRange::events).map(Cow::into_owned).collect::<Vec<_>>().into();
        }
    }

    /// Adds an event that continues no range.
    #[inline(always)]
    pub(crate) fn push(&mut self, event: impl FnOnce() -> Event) {
        // This way it is made in its place.
        self.firsts.extend(std::iter::once_with(event));
    }

    /// Drops all events.
    pub(crate) fn clear(&mut self) {
        self.firsts.clear();
        self.members.clear();
    }
}

/// Finds the events that continue a range.
#[derive(Default)]
pub(crate) struct RangeFinder {
    /// What the events of the last range have in common.
    common: Option<Common>,
    /// Its last event, and that record's number.
    last: (u64, u64),
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Common {
    /// The offset less the event's id.
    offset: i128,
    /// The cause; less the event's id for processed records, of which each has its own poll as its cause.
    cause: u64,
    at: u64,
    node: Name,
    partition: Partition,
    step: Step,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    Acked,
    Polled { producer: Name, leader_epoch: i32 },
    Processed { producer: Name },
}

impl RangeFinder {
    /// Takes the next event of the run. Returns what it adds, if it continues the range of the event before.
    #[inline(always)]
    pub fn take(&mut self, id: u64, at: u64, node: Name, EventId(cause): EventId, kind: &EventKind) -> Option<Member> {
        let (step, cause, partition, offset, sequence, key) = match *kind {
            EventKind::RecordAcked { partition, offset, sequence } => {
                (Step::Acked, cause, partition, offset, sequence, 0)
            }
            EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch, key } => {
                (Step::Polled { producer, leader_epoch }, cause, partition, offset, sequence, key)
            }
            EventKind::RecordProcessed { partition, offset, sequence, producer, key } => {
                (Step::Processed { producer }, cause.wrapping_sub(id), partition, offset, sequence, key)
            }
            _ => return None,
        };
        let common = Common { offset: i128::from(offset) - i128::from(id), cause, at, node, partition, step };
        let (last, before) = std::mem::replace(&mut self.last, (id, sequence));
        if last.wrapping_add(1) == id && before < sequence && self.common == Some(common) {
            return Some(Member { sequence, key });
        }
        self.common = Some(common);
        None
    }
}

//! The events of one batch, found in a slice of events. A run's judge gets them from the recorder instead, as an [`crate::EventRange`].

use crate::{Event, EventKind};

/// One event of any kind, or several that say the same of neighbouring records: that they were acknowledged, polled or processed.
///
/// Its events have one kind, instant, node, partition and producer. Their ids and offsets rise by one, and the producer's numbers rise.
#[derive(Clone, Copy, Debug)]
pub struct Series<'a>(&'a [Event]);

impl<'a> Series<'a> {
    /// One event alone.
    #[inline]
    pub fn of(event: &'a Event) -> Series<'a> {
        Series(std::slice::from_ref(event))
    }

    /// Splits events into the longest series.
    #[inline]
    pub fn split(events: &'a [Event]) -> impl Iterator<Item = Series<'a>> {
        events.chunk_by(continues).map(Series)
    }

    /// Its events, at least one.
    #[inline]
    pub fn events(self) -> &'a [Event] {
        self.0
    }

    /// How many events it has.
    #[inline]
    pub fn count(self) -> usize {
        self.0.len()
    }

    /// Its first event.
    #[inline]
    pub fn first(self) -> &'a Event {
        &self.0[0]
    }

    /// Its last event.
    #[inline]
    pub fn last(self) -> &'a Event {
        &self.0[self.0.len() - 1]
    }

    /// Each event with its record's offset and the producer's number of it. Events of other kinds yield nothing.
    #[inline]
    pub fn records(self) -> impl DoubleEndedIterator<Item = (&'a Event, i64, u64)> {
        self.0.iter().filter_map(|event| match event.kind {
            EventKind::RecordAcked { offset, sequence, .. }
            | EventKind::RecordPolled { offset, sequence, .. }
            | EventKind::RecordProcessed { offset, sequence, .. } => Some((event, offset, sequence)),
            _ => None,
        })
    }
}

#[inline]
fn continues(one: &Event, next: &Event) -> bool {
    use EventKind::{RecordAcked as Acked, RecordPolled as Polled, RecordProcessed as Processed};
    let is_neighbour = match (&one.kind, &next.kind) {
        (Acked { partition, offset, sequence }, Acked { partition: p, offset: o, sequence: s }) => {
            partition == p && offset.checked_add(1) == Some(*o) && sequence < s
        }
        (
            Polled { partition, offset, sequence, producer, .. },
            Polled { partition: p, offset: o, sequence: s, producer: by, .. },
        )
        | (
            Processed { partition, offset, sequence, producer, .. },
            Processed { partition: p, offset: o, sequence: s, producer: by, .. },
        ) => partition == p && offset.checked_add(1) == Some(*o) && sequence < s && producer == by,
        _ => false,
    };
    is_neighbour && one.at == next.at && one.node == next.node && one.id.0.checked_add(1) == Some(next.id.0)
}

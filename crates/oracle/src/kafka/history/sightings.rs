//! Where one producer's records were polled first in one partition.

use trace::{EventId, EventRange};

use crate::sparse::Table;

/// The offset at which a record was polled, and the event of that.
pub(super) type Sighting = (i64, EventId);

/// See the module. Records nearly always come in the producer's order, and then a range takes one entry.
#[derive(Default)]
pub(super) struct Sightings {
    /// The producer's numbers, ascending.
    sequences: Vec<u64>,
    /// Where in `sequences` each range begins, and the sighting of its first record.
    ranges: Vec<(usize, Sighting)>,
    /// The range that a second reader will probably poll next.
    expected: usize,
    /// Records that were polled first after a later one.
    stragglers: Table<u64, Sighting>,
}

impl Sightings {
    /// Takes a range whose records are all new, or all where they were before. Returns false if it has to come record by record.
    pub fn take(&mut self, range: EventRange<'_>) -> bool {
        let (event, offset, first) = range.records().next().expect("a range of polls");
        let sequences = range.records().map(|(_, _, sequence)| sequence);
        if self.is_newest(first) {
            self.ranges.push((self.sequences.len(), (offset, event)));
            self.sequences.extend(sequences);
            return true;
        }
        let Some((start, (known, _))) = self.ranges.get(self.expected) else { return false };
        self.expected += 1;
        let end = self.ranges.get(self.expected).map_or(self.sequences.len(), |(next, _)| *next);
        *known == offset && self.sequences[*start..end].iter().copied().eq(sequences)
    }

    /// Takes one record; returns its first sighting, which may be this one.
    pub fn first(&mut self, sequence: u64, now: Sighting) -> Sighting {
        if self.is_newest(sequence) {
            self.ranges.push((self.sequences.len(), now));
            self.sequences.push(sequence);
            return now;
        }
        let Ok(place) = self.sequences.binary_search(&sequence) else {
            return *self.stragglers.entry(sequence).or_insert(now);
        };
        self.expected = self.ranges.partition_point(|(start, _)| *start <= place);
        let (start, (offset, event)) = self.ranges[self.expected - 1];
        (offset + (place - start) as i64, EventId(event.0 + (place - start) as u64))
    }

    fn is_newest(&self, sequence: u64) -> bool {
        self.sequences.last().is_none_or(|last| *last < sequence)
    }
}

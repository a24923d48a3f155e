//! The sparse time index of a segment: from a time to an offset before which nothing is as young. Only Kafka's tools read it.

/// An entry: the largest timestamp so far, and the last offset of the first batch that has it, relative to the segment's base offset.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct TimeEntry {
    timestamp: i64,
    offset: u32,
}

/// A segment's time index.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TimeIndex {
    entries: Vec<TimeEntry>,
    youngest: Option<TimeEntry>,
}

impl TimeIndex {
    /// Notes a batch at the segment's end, whose last offset is `offset` behind the base; `indexed` if the offset index has an entry for it.
    pub fn note(&mut self, timestamp: i64, offset: u32, indexed: bool) {
        if self.youngest.is_none_or(|youngest| timestamp > youngest.timestamp) {
            self.youngest = Some(TimeEntry { timestamp, offset });
        }
        if indexed && self.entries.last() != self.youngest.as_ref() {
            self.entries.extend(self.youngest);
        }
    }

    /// The index file's content: timestamp in eight bytes, relative offset in four, as in Kafka. The last entry is the youngest batch's.
    pub fn to_bytes(&self) -> Vec<u8> {
        let rest = self.youngest.filter(|youngest| self.entries.last() != Some(youngest));
        let entries = self.entries.iter().copied().chain(rest);
        entries.flat_map(|entry| entry.timestamp.to_be_bytes().into_iter().chain(entry.offset.to_be_bytes())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_only_grow_and_the_youngest_batch_is_the_last_entry() {
        let mut index = TimeIndex::default();
        assert!(index.to_bytes().is_empty());
        for (timestamp, offset, indexed) in
            [(50, 0, false), (40, 1, true), (45, 2, true), (70, 3, false), (60, 4, false)]
        {
            index.note(timestamp, offset, indexed);
        }
        let bytes = index.to_bytes();
        let entry = |at: usize| {
            let number =
                |from: usize, to: usize| bytes[from..to].iter().fold(0i64, |sum, byte| sum << 8 | i64::from(*byte));
            (number(at, at + 8), number(at + 8, at + 12))
        };
        assert_eq!((bytes.len(), entry(0), entry(12)), (24, (50, 0), (70, 3)));
    }
}

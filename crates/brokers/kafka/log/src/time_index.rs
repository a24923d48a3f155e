//! Builds a segment's sparse time index, which maps a timestamp to the first offset that reaches it. Only Kafka's tools
//! read it.

/// The largest timestamp so far, and the relative last offset of the first batch that has it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct TimeEntry {
    timestamp: i64,
    offset: u32,
}

/// A segment's time index.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TimeIndex {
    entries: Vec<TimeEntry>,
    max_entry: Option<TimeEntry>,
}

impl TimeIndex {
    /// Records a batch appended to the segment. `offset` is its last offset relative to the base offset, and `indexed`
    /// is whether the offset index added an entry for it.
    pub fn on_append(&mut self, timestamp: i64, offset: u32, indexed: bool) {
        if self.max_entry.is_none_or(|max_entry| timestamp > max_entry.timestamp) {
            self.max_entry = Some(TimeEntry { timestamp, offset });
        }
        if indexed && self.entries.last() != self.max_entry.as_ref() {
            self.entries.extend(self.max_entry);
        }
    }

    /// Encodes the `.timeindex` file as Kafka does: timestamp in eight bytes, relative offset in four. The last entry
    /// has the segment's largest timestamp.
    pub fn to_bytes(&self) -> Vec<u8> {
        let final_entry = self.max_entry.filter(|max_entry| self.entries.last() != Some(max_entry));
        let entries = self.entries.iter().copied().chain(final_entry);
        entries.flat_map(|entry| entry.timestamp.to_be_bytes().into_iter().chain(entry.offset.to_be_bytes())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_increase_and_the_last_entry_has_the_largest() {
        let mut index = TimeIndex::default();
        assert!(index.to_bytes().is_empty());
        for (timestamp, offset, indexed) in
            [(50, 0, false), (40, 1, true), (45, 2, true), (70, 3, false), (60, 4, false)]
        {
            index.on_append(timestamp, offset, indexed);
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

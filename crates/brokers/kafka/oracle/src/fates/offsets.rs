//! Looks up the offsets at which the final read found records.

use judge::EndOfRun;
use trace::{Name, Partition};

use crate::sparse::Table;

/// Offsets by producer and sequence number. A partition is indexed on first use; most never are.
#[derive(Default)]
pub(crate) struct Offsets(Table<Partition, Table<(Name, u64), i64>>);

impl Offsets {
    /// The last offset at which the record was read.
    pub fn find(&mut self, end: &EndOfRun, partition: Partition, id: (Name, u64)) -> Option<i64> {
        let index = || {
            let records = end.reads.iter().filter(|read| read.partition == partition).flat_map(|read| &read.records);
            records.map(|(offset, producer, sequence)| ((*producer, *sequence), *offset)).collect()
        };
        self.0.entry(partition).or_insert_with(index).get(&id).copied()
    }
}

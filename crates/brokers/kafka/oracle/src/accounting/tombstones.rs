//! Evidence that compaction removed a key altogether: the key had a tombstone, whose `delete.retention.ms` has passed.

use judge::{Context, Tombstones};
use sorted::Map;
use trace::Name;

use super::removals::Removals;
use crate::records::{Outcome, Record, Records};
use crate::sparse::Table;

/// The tombstones of each node that writes some.
pub(super) fn of_clients(context: &Context) -> Map<Name, Tombstones> {
    context.clients.iter().filter_map(|(node, spec)| Some((*node, spec.tombstones?))).collect()
}

/// The last tombstone of each partition and key that compaction may have removed.
pub(super) struct DeletedKeys(Table<(u32, u32), Record>);

impl DeletedKeys {
    pub fn find(writers: &Map<Name, Tombstones>, records: &Records, removals: &Removals) -> DeletedKeys {
        let mut last: Table<(u32, u32), Record> = Table::default();
        if writers.is_empty() {
            return DeletedKeys(last);
        }
        for (producer, sequence, record) in records.iter() {
            // A processor passes the null value of its input on.
            let (origin, number) = records.lineage.root((producer, sequence));
            let is_removed = writers.get(&origin).is_some_and(|it| it.includes(number))
                && record.copies == 0
                && !matches!(record.outcome, Outcome::Failed | Outcome::Aborted)
                && removals.may_remove_tombstone(records.partition(record.partition), record);
            if is_removed {
                let known = last.entry((record.partition, record.key)).or_insert(*record);
                *known = if precedes(known, record) { *record } else { *known };
            }
        }
        DeletedKeys(last)
    }

    /// Whether the record is such a tombstone, or precedes one with its key.
    pub fn covers(&self, record: &Record) -> bool {
        self.0.get(&(record.partition, record.key)).is_some_and(|tombstone| precedes(record, tombstone))
    }
}

/// Whether `record` is at or before `other` in their log. Without an acknowledged offset, the order of sending decides.
fn precedes(record: &Record, other: &Record) -> bool {
    if record.offset < 0 || other.offset < 0 { record.sent <= other.sent } else { record.offset <= other.offset }
}

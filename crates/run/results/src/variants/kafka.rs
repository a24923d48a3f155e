//! Counts the work of Kafka's groups for the tables of results.

use outcome::{FateRecord, RunRecord};

use super::{Cell, Readers, Row};

/// Each group reads all records of a topic.
pub(super) struct Groups;

impl Readers for Groups {
    fn subject(&self, fates: &FateRecord) -> String {
        format!("{} for {}", fates.topic, fates.reader)
    }

    fn must_process(&self, record: &RunRecord, fates: &FateRecord) -> bool {
        record.groups.contains_key(&fates.reader)
    }

    fn reprocessed(&self, record: &RunRecord) -> u64 {
        record.groups.values().map(|group| group.reprocessed).sum()
    }

    fn duplicates<'a>(&self, row: &'a Row) -> &'a Cell {
        &row.duplicated
    }

    fn knows_duplicates(&self, _: &Row) -> bool {
        true
    }

    fn duplicates_header(&self) -> &'static str {
        "duplicated"
    }
}

//! Counts the work of Kafka's groups for the tables of results.

use super::Readers;

/// Each group reads all records of a topic.
pub(super) static READERS: Readers = Readers {
    system: plan::System::Kafka,
    must_process: |record, fates| record.groups.contains_key(&fates.reader),
    reprocessed: |record| record.groups.values().map(|group| group.reprocessed).sum(),
    routing_table: |_| None,
};

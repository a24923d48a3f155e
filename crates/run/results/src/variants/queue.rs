//! Counts the work of a queue's consumers for the tables of results.

use judge::Fate;
use outcome::{FateRecord, RunRecord};
use state::Columns;

use super::{Cell, Readers, Row};

/// The consumers of a queue share its messages, so a fate belongs to the queue.
pub struct QueueConsumers;

impl Readers for QueueConsumers {
    fn subject(&self, fates: &FateRecord) -> String {
        fates.topic.clone()
    }

    /// A dead letter counts only in the queue that it was published to.
    fn must_process(&self, record: &RunRecord, fates: &FateRecord) -> bool {
        record.blocked_seconds.contains_key(&fates.topic)
    }

    fn reprocessed(&self, record: &RunRecord) -> u64 {
        record.fates.iter().filter_map(|row| row.fates.get(&Fate::ProcessedAgain)).sum()
    }

    /// A queue's redeliveries are not stored twice, so its consumers' repetitions count.
    fn duplicates<'a>(&self, row: &'a Row) -> &'a Cell {
        &row.reprocessed
    }

    fn knows_duplicates(&self, row: &Row) -> bool {
        !row.is_read_by_program
    }

    fn duplicates_header(&self) -> &'static str {
        "done twice"
    }

    /// Renders the number of confirmed messages that were routed to each queue, for a single seed. `None` with one queue.
    fn routing_table(&self, records: &[&RunRecord]) -> Option<String> {
        let queues: sorted::Set<&str> = records.iter().flat_map(|it| &it.fates).map(|row| row.topic.as_str()).collect();
        let labels: Vec<String> = queues.iter().map(|queue| format!("to {queue}")).collect();
        let header: Vec<&str> = ["variant"].into_iter().chain(labels.iter().map(String::as_str)).collect();
        let mut table = Columns::new(&header, 1);
        for record in records {
            let count = |queue: &&str| record.fates.iter().find(|row| row.topic == *queue).map_or(0, |row| row.acked);
            let counts = queues.iter().map(|queue| count(queue).to_string());
            table.add([record.variant.clone().unwrap_or_default()].into_iter().chain(counts));
        }
        (queues.len() > 1).then(|| table.render_to_fit())
    }
}

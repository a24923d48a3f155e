//! Counts the work of a queue's consumers for the tables of results.

use judge::Fate;
use outcome::RunRecord;
use plan::System;
use state::Columns;

use super::Readers;

/// The consumers of a queue share its messages, so a fate belongs to the queue.
pub(super) const fn consumers(system: System) -> Readers {
    Readers {
        system,
        // A dead letter counts only in the queue that it was published to.
        must_process: |record, fates| record.blocked_seconds.contains_key(&fates.topic),
        reprocessed: |record| record.fates.iter().filter_map(|row| row.fates.get(&Fate::ProcessedAgain)).sum(),
        routing_table,
    }
}

/// Renders the number of confirmed messages that were routed to each queue, for a single seed. `None` with one queue.
fn routing_table(records: &[&RunRecord]) -> Option<String> {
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

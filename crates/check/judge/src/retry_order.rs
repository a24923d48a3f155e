//! Finds the records that a retry topic or queue delayed until later ones of their key were processed, on any kind of broker.

use sorted::Map;
use state::Table;
use trace::{EventId, Name};

use crate::finding::{Findings, ViolationDraft};
use crate::{Context, EndOfRun};

/// The first successful attempt on a record or on one of its copies. The fields describe the original.
#[derive(Clone, Copy)]
pub struct Success {
    /// The group, or the service that consumes the queue.
    pub reader: Name,
    /// The topic or queue.
    pub source: Name,
    /// The node that sent the record.
    pub producer: Name,
    /// A hash of the key or routing key.
    pub key: u64,
    /// The record's number at its producer.
    pub sequence: u64,
    /// The retry topic or queue, if the attempt was on a copy.
    pub retried_in: Option<Name>,
    /// The event of the success, and its time in nanoseconds.
    pub event: (EventId, u64),
}

/// The late records of one reader in one topic or queue.
struct Reordered {
    count: u64,
    first: Success,
    retried_in: Name,
    overtaken_by: Success,
}

/// Finds the records that were processed after a later one of their key, because they waited for a retry.
#[derive(Default)]
pub struct RetryOrder {
    /// The processed record with the highest number, by reader, source, producer and key.
    newest: Table<(Name, Name, Name, u64), Success>,
    reordered: Map<(Name, Name), Reordered>,
}

impl RetryOrder {
    /// Takes the successes in the order of their events.
    pub fn observe(&mut self, success: Success) {
        let Success { reader, source, producer, key, .. } = success;
        let newest = self.newest.entry((reader, source, producer, key)).or_insert(success);
        if newest.sequence <= success.sequence {
            *newest = success;
        } else if let Some(retried_in) = success.retried_in {
            let first = Reordered { count: 0, first: success, retried_in, overtaken_by: *newest };
            self.reordered.entry((reader, source)).or_insert(first).count += 1;
        }
    }

    /// One sentence for each reader and source. `nouns` are the broker's words for a record and for its key.
    pub fn describe(&self, (record, key): (&str, &str)) -> Vec<(Name, String)> {
        let describe = |Reordered { count, first, retried_in, overtaken_by }: &Reordered| {
            let Success { reader, source, producer, sequence, .. } = first;
            let more = if *count > 1 { format!(" ({count} {record}s in all)") } else { String::new() };
            format!(
                "{source}: {reader} processed {producer}'s {record} {sequence} after {record} {} of the \
                 same {key}, because it failed and waited in {retried_in}{more}",
                overtaken_by.sequence
            )
        };
        self.reordered.values().map(|it| (it.first.source, describe(it))).collect()
    }

    /// Part of `out-of-order`: raises the reorderings if the scenario names that oracle.
    pub fn check(&self, context: &Context, end: &EndOfRun, nouns: (&str, &str), findings: &mut Findings) {
        if !context.is_requested(plan::OracleId::OutOfOrder.slug()) {
            return;
        }
        for (Reordered { count, first, overtaken_by, .. }, (_, summary)) in
            self.reordered.values().zip(self.describe(nouns))
        {
            let draft = ViolationDraft::at_end(end, None, "retried", summary).caused_by(first.event.0, first.event.1);
            findings.raise(draft.with_evidence([overtaken_by.event.0]).with_count(*count));
        }
    }
}

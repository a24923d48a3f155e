//! `skipped`: reports a record that a reader failed on and then passed over, without a copy in a dead-letter topic.
//!
//! Sources: Spring Kafka's `DefaultErrorHandler`, which only logs a record after its last attempt.
//! Legal: a record that the reader processed in another delivery.
//! Not checked: records that an offset reset passed over (see `never-read`).

use judge::{Fate, Findings, ViolationDraft};
use sorted::Map;
use trace::Name;

use crate::judge::{FinalContext, Oracle};

#[derive(Default)]
pub(crate) struct Skipped;

impl Oracle for Skipped {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let records = ctx.records;
        let may_skip = |reader: Name| {
            ctx.context.clients.iter().any(|(node, spec)| spec.may_skip && spec.group.unwrap_or(*node) == reader)
        };
        for (index, _) in records.readers.iter().enumerate().filter(|(_, reader)| may_skip(reader.name)) {
            findings.count_checks(records.iter().filter(|(.., it)| records.read_state(it, index).polled).count());
        }
        let mut firsts = Map::new();
        for (reader, id) in records.failures.abandonments.originals() {
            let skip = records.resolve_abandoned(reader, id).filter(|it| it.fate == Fate::SkippedAfterFailure);
            let Some((skip, record)) = skip.zip(records.record(id.0, id.1)) else { continue };
            let partition = records.partition(record.partition);
            firsts.entry((reader, partition.topic)).or_insert((0, partition, id, skip.last)).0 += 1;
        }
        for (count, partition, (producer, sequence), skip) in firsts.into_values() {
            let more = if count > 1 { format!(" ({count} records in all)") } else { String::new() };
            let summary = format!(
                "{partition}: {} failed on {producer}'s record {sequence} and skipped it, without a dead-letter topic{more}",
                skip.node
            );
            let draft = ViolationDraft::at_end(ctx.end, Some(partition), "failed", summary);
            findings.raise(draft.caused_by(skip.event, skip.at).with_count(count));
        }
    }
}

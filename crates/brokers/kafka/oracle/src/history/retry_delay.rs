//! Part of `unseen`: reports the records whose copy in a retry topic is not due by the end of the run.

use judge::{Fate, Findings, Hindrance, Unfinished};
use sorted::Map;
use trace::{Name, Partition};

use crate::judge::FinalContext;
use crate::moves::MoveReason;
use crate::records::Records;

impl Records {
    /// Whether the reader has polled a copy in this partition of a retry topic, and went back to it without an attempt.
    pub fn awaits_retry(&self, reader: Name, partition: Partition) -> bool {
        let span = self.spans.last_reaching((reader, partition), i64::MAX);
        let Some(span) = span.filter(|it| it.moved == MoveReason::Seek && it.end.is_none()) else { return false };
        let indexes = self.reader_of(reader).zip(self.partitions.get_index_of(&partition));
        let position = indexes.and_then(|(reader, partition)| self.max_position(reader, partition as u32, None));
        self.failures.retry_topics.contains(&(reader, partition.topic))
            && position == Some(span.offsets.start)
            && self.failures.latest.get(&(reader, partition)).is_none_or(|it| it.offset != span.offsets.start)
    }
}

pub(super) fn check(ctx: &FinalContext, findings: &mut Findings) {
    let (records, mut firsts) = (ctx.records, Map::new());
    for (reader, id) in records.failures.abandonments.originals() {
        let waiting = records.resolve_abandoned(reader, id).filter(|it| it.fate == Fate::Unread);
        let Some((waiting, record)) = waiting.zip(records.record(id.0, id.1)) else { continue };
        let first = (0, records.partition(record.partition), id, waiting.last.event);
        firsts.entry((reader, waiting.last.to)).or_insert(first).0 += 1;
    }
    for ((reader, topic), (count, partition, (producer, sequence), evidence)) in firsts {
        // Otherwise the reader is behind in the retry topic, which `liveness` reports.
        if records.partitions.keys().any(|it| it.topic == topic && records.awaits_retry(reader, *it)) {
            let more = if count > 1 { format!(" ({count} records in all)") } else { String::new() };
            let record = format!("{partition}: {producer}'s record {sequence}");
            let unfinished = Unfinished { hindrance: Hindrance::AwaitsRetry(topic), evidence };
            let mut draft = unfinished.draft(ctx.end, Some(partition), &record).about(topic).with_count(count);
            draft.summary += &more;
            findings.raise(draft);
        }
    }
}

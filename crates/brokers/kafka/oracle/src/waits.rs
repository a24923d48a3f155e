//! Measures how long records wait for a consumer. A wait ends when processing begins, not at the poll of the whole batch.

use judge::{Fate, FateRow};
use trace::{EventRange, Name};

use super::records::Records;
use crate::sparse::HintedTable;

#[derive(Default)]
pub(crate) struct Waits {
    /// The time of each consumer's last poll or finished record, at which its next record begins.
    ready_at: HintedTable<Name, u64>,
    /// By consumer and topic.
    longest: HintedTable<(Name, Name), u64>,
}

impl Waits {
    pub fn on_polled(&mut self, consumer: Name, at: u64) {
        *self.ready_at.slot(consumer, u64::default) = at;
    }

    /// Call before `records` gets the range. Its first record is the oldest, and all were processed at one instant.
    pub fn on_processed(&mut self, range: EventRange<'_>, topic: Name, producer: Name, records: &Records) {
        let event = range.first();
        let began = std::mem::replace(self.ready_at.slot(event.node, u64::default), event.at);
        let longest = self.longest.slot((event.node, topic), u64::default);
        let sent = range.records().filter_map(|(_, _, sequence)| records.record(producer, sequence));
        let mut longer = sent.take_while(|record| began.saturating_sub(record.sent_at) > *longest);
        let is_new = |record| records.reader_of(event.node).is_some_and(|it| !records.read_state(record, it).processed);
        if let Some(record) = longer.find(|record| !records.is_verifying() && is_new(*record)) {
            *longest = began - record.sent_at;
        }
    }

    /// See [`ClusterTally::longest_wait`](judge::ClusterTally::longest_wait).
    pub fn longest(&self, records: &Records, row: &FateRow, is_consumer: &dyn Fn(Name) -> bool) -> u64 {
        let processed = self.longest.iter().filter(|((node, topic), _)| *topic == row.topic && is_consumer(*node));
        let unread = row.causes.iter().filter(|cause| cause.fate == Fate::Unread).filter_map(|cause| {
            let (.., first) = records.iter().find(|(.., record)| record.sent == cause.first)?;
            Some(records.verify_at?.saturating_sub(first.sent_at))
        });
        processed.map(|(_, wait)| *wait).chain(unread).max().unwrap_or(0)
    }
}

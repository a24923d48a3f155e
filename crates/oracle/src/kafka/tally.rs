//! Counts what became of every record, how long partitions were unavailable, and how long things took.

use serde::Serialize;
use sorted::{Map, Set};
use state::Blocked;
use trace::{Event, EventKind, EventRange, Name, Partition};

use crate::kafka::accounting::{AbortReason, Accounting, Disposition};
use crate::kafka::group_tally::{GroupRow, GroupTally};
use crate::kafka::records::{Outcome, Records};
use crate::latency::Latency;
use crate::sparse::{Busy, Table, recent_entry};
use crate::{Context, EndOfRun};

/// What became of records. Every count is of records, not of events.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
pub struct RecordCounts {
    /// Given to a producer by its service.
    pub sent: u64,
    /// Acknowledged (with acks=0: handed to the network).
    pub acked: u64,
    /// Surely not in the log.
    pub failed: u64,
    /// Nobody can tell, also because the producer died before it learned.
    pub unknown: u64,
    /// Polled by at least one consumer.
    pub delivered: u64,
    /// Stored at more than one offset, by the fresh read at the end.
    pub duplicated: u64,
    /// Polled more than once by one reader (a group, or a consumer without one).
    pub redelivered: u64,
    /// Acknowledged, by whatever acks the producer asked for, not readable at the end, and not removed as the scenario ordered.
    pub lost: u64,
    /// Stored behind a record of the same producer and partition that was sent later.
    pub out_of_order: u64,
    /// Acknowledged, and in a partition that the final read could not read so far. These are lost too, except outside a live core.
    pub unreadable: u64,
    /// Acknowledged, in a transaction that was aborted.
    pub aborted: u64,
    /// Acknowledged, and deleted by retention when it was due.
    pub expired: u64,
    /// Acknowledged, and removed by compaction.
    pub compacted: u64,
    /// Acknowledged, in a topic that the scenario deleted.
    pub deleted: u64,
}

impl RecordCounts {
    /// Counts an acknowledged record that is not readable.
    #[cold]
    fn count_missing(&mut self, disposition: Disposition) {
        self.lost += u64::from(disposition.is_lost());
        match disposition {
            Disposition::Unreadable | Disposition::Unavailable => self.unreadable += 1,
            Disposition::Aborted => self.aborted += 1,
            Disposition::Expired => self.expired += 1,
            Disposition::Compacted => self.compacted += 1,
            Disposition::Deleted => self.deleted += 1,
            Disposition::Readable
            | Disposition::Unchecked
            | Disposition::RolledBack
            | Disposition::ExpiredEarly
            | Disposition::Lost => {}
        }
    }

    #[inline(always)]
    fn add(&mut self, other: &RecordCounts) {
        self.sent += other.sent;
        self.acked += other.acked;
        self.failed += other.failed;
        self.unknown += other.unknown;
        self.delivered += other.delivered;
        self.duplicated += other.duplicated;
        self.redelivered += other.redelivered;
        self.lost += other.lost;
        self.out_of_order += other.out_of_order;
        self.unreadable += other.unreadable;
        self.aborted += other.aborted;
        self.expired += other.expired;
        self.compacted += other.compacted;
        self.deleted += other.deleted;
    }
}

/// One topic's row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct TopicRow {
    /// The topic.
    pub topic: Name,
    /// What became of its records.
    pub records: RecordCounts,
    /// How long its worst partition was unavailable in all, in nanoseconds.
    pub unavailable_ns: u64,
    /// The longest that one of its partitions was unavailable at a stretch, in nanoseconds.
    pub longest_ns: u64,
    /// Why records failed or got an unknown outcome, by the error that their producer reports.
    pub failures: Map<Name, u64>,
    /// How often brokers refused a batch, by error; the producer may have sent it again with success.
    pub refusals: Map<Name, u64>,
    /// Acknowledged records of aborted transactions, by reason.
    pub aborts: Vec<(AbortReason, u64)>,
    /// From `RecordSent` to `RecordAcked`.
    pub ack: Latency,
    /// From `RecordSent` to a reader's first poll of the record.
    pub end_to_end: Latency,
}

/// One producing client's row, per topic.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct ClientRow {
    /// The client.
    pub client: Name,
    /// The topic.
    pub topic: Name,
    /// What became of its records.
    pub records: RecordCounts,
    /// From `RecordSent` to `RecordAcked`.
    pub ack: Latency,
    /// From `RecordSent` to a reader's first poll of the record.
    pub end_to_end: Latency,
}

/// One consuming client's row. Counts are of events: a record that is read twice counts twice.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct ReaderRow {
    /// The client.
    pub client: Name,
    /// Records that its polls returned.
    pub polled: u64,
    /// Of them, those that it (or its group) had read before.
    pub redelivered: u64,
    /// Records that it did its work for.
    pub processed: u64,
    /// From `RecordSent` to its first poll of the record.
    pub end_to_end: Latency,
}

/// One partition's row.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub struct PartitionRow {
    /// The partition.
    pub partition: Partition,
    /// How long it was unavailable in all, in nanoseconds, to the producer that felt it most.
    pub unavailable_ns: u64,
    /// The longest of these outages.
    pub longest_ns: u64,
}

/// The whole tally.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Summary {
    /// All records.
    pub total: RecordCounts,
    /// By topic, sorted by name.
    pub topics: Vec<TopicRow>,
    /// By producing client and topic, sorted by name.
    pub clients: Vec<ClientRow>,
    /// By consuming client, sorted by name.
    pub readers: Vec<ReaderRow>,
    /// By partition, sorted.
    pub partitions: Vec<PartitionRow>,
    /// By consumer group, sorted by name.
    pub groups: Vec<GroupRow>,
    /// Transactions that producers began.
    pub transactions_begun: u64,
    /// Transactions whose commit succeeded.
    pub transactions_committed: u64,
}

/// What a client's records in one topic add up to.
#[derive(Default)]
struct Sums<'a> {
    records: RecordCounts,
    ack: Vec<u64>,
    /// By consumer.
    end_to_end: Vec<&'a [u64]>,
}

/// What all clients' records in one topic add up to.
#[derive(Default)]
struct TopicSums<'a> {
    records: RecordCounts,
    ack: Vec<&'a [u64]>,
    end_to_end: Vec<&'a [u64]>,
}

/// What a consuming client did.
#[derive(Default)]
struct Reading {
    polled: u64,
    redelivered: u64,
    processed: u64,
}

/// Counts records, unavailability and latency; fed like a judge.
///
/// A partition is unavailable to a producer as [`Blocked`] defines it: so this measures what producers feel, and an idle partition is never
/// unavailable.
pub struct Tally {
    pub(crate) records: Records,
    /// By producer and partition.
    blocked: Busy<(Name, u32), Blocked>,
    failures: Map<(Name, Name), u64>,
    refusals: Map<(Name, Name), u64>,
    /// The end of the run.
    now: u64,
    /// From sent to first polled, by consumer, producer and topic.
    end_to_end: Busy<(Name, Name, Name), Vec<u64>>,
    /// What each consuming client did.
    readings: Busy<Name, Reading>,
    accounting: Accounting,
    groups: GroupTally,
}

impl Tally {
    /// An empty tally.
    pub fn new(context: &Context) -> Tally {
        Tally {
            records: Records::new(context),
            blocked: Busy::default(),
            failures: Map::new(),
            refusals: Map::new(),
            now: 0,
            end_to_end: Busy::default(),
            readings: Busy::default(),
            accounting: Accounting::new(context),
            groups: GroupTally::new(context),
        }
    }

    /// Counts the next event of the run.
    pub fn observe(&mut self, event: &Event) {
        self.observe_range(EventRange::of(event));
    }

    #[inline(always)]
    pub(crate) fn observe_range(&mut self, range: EventRange<'_>) {
        let event = range.first();
        let EventKind::RecordSent { partition, sequence, key, .. } = event.kind else {
            return self.observe_other(range);
        };
        let place = self.records.place(partition);
        self.records.sent(event, place, sequence, key);
        self.blocked.slot((event.node, place), Blocked::default).sent(event.at);
    }

    fn observe_other(&mut self, range: EventRange<'_>) {
        let (event, count) = (range.first(), range.count() as u64);
        match event.kind {
            EventKind::RecordAcked { partition, .. } => {
                self.records.acked(range);
                self.blocked(event.node, partition).acked_together(event.at, count);
            }
            EventKind::RecordPolled { partition, producer, .. } => self.polled(range, partition, producer),
            EventKind::RecordProcessed { partition, producer, .. } => {
                self.groups.processed(range, partition.topic, producer, &self.records.derived);
                self.records.processed(range, partition, producer);
                self.readings.slot(event.node, Reading::default).processed += count;
            }
            EventKind::Appended { .. }
            | EventKind::HighWatermarkMoved { .. }
            | EventKind::Served { .. }
            | EventKind::ProduceAcked { .. } => {}
            _ => self.observe_rare(event),
        }
    }

    fn observe_rare(&mut self, event: &Event) {
        self.groups.observe(event);
        self.records.observe(event);
        self.accounting.observe(event);
        match &event.kind {
            EventKind::RecordFailed { partition, error, .. } | EventKind::RecordUnknown { partition, error, .. } => {
                self.blocked(event.node, *partition).given_up(event.at);
                *self.failures.entry((partition.topic, *error)).or_default() += 1;
            }
            EventKind::ProducerFull { .. } => self.blocked_at(event.node).for_each(|it| it.filled(event.at)),
            EventKind::ProducerFreed { .. } => self.blocked_at(event.node).for_each(|it| it.freed(event.at)),
            EventKind::ProduceRefused { partition, error } => {
                *self.refusals.entry((partition.topic, *error)).or_default() += 1;
            }
            EventKind::NodeStopped { .. } => self.blocked_at(event.node).for_each(|it| it.stopped(event.at)),
            _ => {}
        }
    }

    fn blocked(&mut self, producer: Name, partition: Partition) -> &mut Blocked {
        let place = self.records.partitions.get_index_of(&partition).unwrap_or(0) as u32;
        self.blocked.slot((producer, place), Blocked::default)
    }

    /// Every partition that this client writes to.
    fn blocked_at(&mut self, client: Name) -> impl Iterator<Item = &mut Blocked> {
        self.blocked.iter_mut().filter(move |((producer, _), _)| *producer == client).map(|(_, blocked)| blocked)
    }

    fn polled(&mut self, range: EventRange<'_>, partition: Partition, producer: Name) {
        let (event, place) = (range.first(), self.records.place(partition));
        let samples = self.end_to_end.slot((event.node, producer, partition.topic), Vec::new);
        let (mut polled, mut redelivered) = (0, 0);
        self.records.polled(range, place, producer, |delivery| {
            polled += 1;
            if delivery.again {
                redelivered += 1;
            } else {
                samples.push(event.at.saturating_sub(delivery.sent_at));
            }
        });
        if polled > 0 {
            let reading = self.readings.slot(event.node, Reading::default);
            reading.polled += polled;
            reading.redelivered += redelivered;
        }
    }

    /// Counts what only shows when the run is over.
    pub fn finish(&mut self, end: &EndOfRun) {
        self.finish_with(end, None);
    }

    /// As [`Tally::finish`]. With a live core, `excused` has the partitions that provably cannot recover.
    pub(crate) fn finish_with(&mut self, end: &EndOfRun, excused: Option<&Set<Partition>>) {
        self.groups.finish(end.now);
        self.now = end.now;
        self.records.find(end);
        self.accounting.settle(&mut self.records, end, excused);
    }

    /// When the first record was sent, in nanoseconds.
    pub fn first_sent_at(&self) -> Option<u64> {
        let first = self.records.senders.values().filter_map(|sender| {
            let mut records = sender.records.iter().map(|(_, record)| record);
            records.find(|record| record.outcome != Outcome::Unsent)
        });
        first.map(|record| record.sent_at).min()
    }

    /// The partitions to which records were sent. The index is -1 where a producer never learned a topic's partitions.
    pub fn written_partitions(&self) -> Set<Partition> {
        let sent = self.blocked.keys().filter_map(|(_, index)| self.records.partitions.get_index(*index as usize));
        let failed = self.failures.keys().map(|(topic, _)| Partition { topic: *topic, index: -1 });
        sent.map(|(partition, ())| *partition).chain(failed).collect()
    }

    /// The longest time from sending a record of the topic to its first poll by one of these consumers, in nanoseconds.
    pub fn longest_delivery(&self, topic: Name, is_consumer: impl Fn(Name) -> bool) -> u64 {
        let samples = self.end_to_end.iter().filter(|((consumer, _, of), _)| *of == topic && is_consumer(*consumer));
        samples.filter_map(|(_, samples)| samples.iter().copied().max()).max().unwrap_or(0)
    }

    /// The rows of the report; call after [`Tally::finish`].
    pub fn summary(&self) -> Summary {
        let mut sums: Table<(Name, Name), Sums> = Table::default();
        let mut aborts: Map<(Name, AbortReason), u64> = Map::new();
        let mut recent = 0;
        for (producer, _, record) in self.records.iter() {
            let topic = self.records.partition(record.partition).topic;
            let sum = recent_entry(&mut sums, &mut recent, (producer, topic), Sums::default);
            let (outcome, acked) = (record.producer_outcome(), record.was_acked());
            sum.records.add(&RecordCounts {
                sent: 1,
                acked: u64::from(acked),
                failed: u64::from(outcome == Outcome::Failed),
                unknown: u64::from(matches!(outcome, Outcome::Unknown | Outcome::Pending | Outcome::AckedLate)),
                delivered: u64::from(record.polled),
                duplicated: u64::from(record.copies > 1),
                redelivered: u64::from(record.redelivered),
                out_of_order: u64::from(record.out_of_order),
                ..RecordCounts::default()
            });
            if acked && record.disposition != Disposition::Readable {
                sum.records.count_missing(record.disposition);
                if record.disposition == Disposition::Aborted {
                    *aborts.entry((topic, self.accounting.abort_reason(producer, record))).or_default() += 1;
                }
            }
            if acked {
                sum.ack.push(record.resolved_at.saturating_sub(record.sent_at));
            }
        }
        for ((_, producer, topic), samples) in self.end_to_end.iter().filter(|(_, samples)| !samples.is_empty()) {
            sums.entry((*producer, *topic)).or_default().end_to_end.push(samples);
        }
        self.rows(&sums.into_iter().collect(), &aborts)
    }

    fn rows(&self, sums: &Map<(Name, Name), Sums>, aborts: &Map<(Name, AbortReason), u64>) -> Summary {
        let (transactions_begun, transactions_committed) = self.accounting.transaction_counts();
        let mut summary =
            Summary { groups: self.groups.rows(), transactions_begun, transactions_committed, ..Summary::default() };
        let mut topics: Map<Name, TopicSums> = Map::new();
        let blank = |partition: &Partition| PartitionRow { partition: *partition, unavailable_ns: 0, longest_ns: 0 };
        summary.partitions = self.records.partitions.keys().map(blank).collect();
        for ((_, place), blocked) in self.blocked.iter() {
            let row = &mut summary.partitions[*place as usize];
            row.unavailable_ns = row.unavailable_ns.max(blocked.total(self.now));
            row.longest_ns = row.longest_ns.max(blocked.longest(self.now));
        }
        summary.partitions.sort_unstable_by_key(|row| row.partition);
        for (&(client, topic), sum) in sums {
            summary.total.add(&sum.records);
            let of_topic = topics.entry(topic).or_default();
            of_topic.records.add(&sum.records);
            of_topic.ack.push(&sum.ack);
            of_topic.end_to_end.extend(&sum.end_to_end);
            let (ack, end_to_end) = (Latency::of(&[&sum.ack]), Latency::of(&sum.end_to_end));
            summary.clients.push(ClientRow { client, topic, records: sum.records, ack, end_to_end });
        }
        for (client, reading) in self.readings.iter() {
            let Reading { polled, redelivered, processed } = *reading;
            let own = self.end_to_end.iter().filter(|((reader, ..), _)| reader == client);
            let end_to_end = Latency::of(&own.map(|(_, samples)| &samples[..]).collect::<Vec<_>>());
            summary.readers.push(ReaderRow { client: *client, polled, redelivered, processed, end_to_end });
        }
        summary.readers.sort_unstable_by_key(|row| row.client);
        for (topic, sum) in topics {
            let own = || summary.partitions.iter().filter(|row| row.partition.topic == topic);
            let unavailable_ns = own().map(|row| row.unavailable_ns).max().unwrap_or(0);
            let longest_ns = own().map(|row| row.longest_ns).max().unwrap_or(0);
            let (ack, end_to_end) = (Latency::of(&sum.ack), Latency::of(&sum.end_to_end));
            let (failures, refusals) = (errors(&self.failures, topic), errors(&self.refusals, topic));
            let (records, aborts) = (sum.records, errors(aborts, topic).into_iter().collect());
            let row =
                TopicRow { topic, records, unavailable_ns, longest_ns, failures, refusals, aborts, ack, end_to_end };
            summary.topics.push(row);
        }
        summary
    }
}

/// The errors of one topic.
fn errors<E: Copy + Ord>(all: &Map<(Name, E), u64>, topic: Name) -> Map<E, u64> {
    let own = all.iter().filter(|((of, _), _)| *of == topic);
    own.map(|((_, error), count)| (*error, *count)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::story::Story;

    #[test]
    fn every_record_is_counted_by_what_became_of_it() {
        let mut story = Story::of("lost-write");
        (0..6).for_each(|n| {
            story.sent_with_key(n, 7);
        });
        story.acked(0, 0).acked(1, 1).acked(2, 2).failed(3).unknown(4);
        story.polled(0, 0).polled(0, 0).polled(1, 1).polled_by("audit-0", 0, 0);
        story.verify().polled_by("auditor-0", 0, 0).polled_by("auditor-0", 2, 2);
        let records = story.read(&[(0, 0), (1, 1), (2, 0)]).summary().total;
        let expected = RecordCounts {
            sent: 6,
            acked: 3,
            failed: 1,
            unknown: 2,
            delivered: 2,
            duplicated: 1,
            redelivered: 1,
            lost: 1,
            ..RecordCounts::default()
        };
        assert_eq!(records, expected);
    }

    #[test]
    fn a_partition_is_unavailable_while_records_wait_over_a_second_for_an_ack() {
        let mut story = Story::of("lost-write");
        story.sent(0).wait(5).sent(1).wait(5).acked(0, 0).acked(1, 1);
        story.wait(60).sent(2).acked(2, 2);
        story.sent(3).wait(3).failed(3).wait(60);
        let summary = story.read(&[]).summary();
        assert_eq!(
            summary.topics[0].unavailable_ns, 13_000_003_000,
            "ten until the first ack, three until nobody waited, none while idle"
        );
        assert_eq!(summary.partitions[0].unavailable_ns, summary.topics[0].unavailable_ns);
        assert_eq!(summary.topics[0].longest_ns / 1_000_000_000, 10, "the longest, not the sum");
        assert_eq!(summary.topics[0].failures, [(Name::new("MESSAGE_TOO_LARGE"), 1)].into());
    }

    #[test]
    fn records_behind_the_last_readable_one_are_unreadable_and_lost() {
        let mut story = Story::of("lost-write");
        (0..3).for_each(|n| {
            story.sent(n).acked(n, n as i64);
        });
        let total = story.read_until(&[(0, 0)], "a batch is damaged").summary().total;
        assert_eq!((total.lost, total.unreadable), (2, 2));
    }

    #[test]
    fn latencies_count_from_the_time_at_which_a_record_was_sent() {
        let mut story = Story::of("lost-write");
        story.sent(0).wait(2).acked(0, 0).wait(3).polled(0, 0);
        let summary = story.read(&[(0, 0)]).summary();
        let reader = &summary.readers[0];
        assert_eq!((reader.polled, reader.redelivered, reader.end_to_end.max / 1_000_000_000), (1, 0, 5));
        let row = &summary.clients[0];
        assert_eq!((row.ack.max / 1_000_000_000, row.end_to_end.max / 1_000_000_000), (2, 5));
    }
}

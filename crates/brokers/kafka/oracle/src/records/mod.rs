//! Tracks the clients' histories: the outcome of every record, and the readers that polled and processed it.

mod sender;

use judge::{Context, EndOfRun};
use trace::{Event, EventId, EventKind, EventRange, Name, Partition, Phase};

pub(crate) use self::sender::{Outcome, Record, Sender};
use crate::expirations::Expirations;
use crate::failures::Failures;
use crate::final_read::ReadStats;
use crate::finished::Finished;
use crate::fold::{TransactionStatus, World};
use crate::late_end_txn::LateEndTxns;
use crate::lineage::Lineage;
use crate::moves::{MoveReason, ReaderHistory, Skip};
use crate::programs::ProgramReads;
use crate::read_spans::ReadSpans;
use crate::readers::{Overflow, ReadState, bit};
use crate::share::ShareLedger;
use crate::sparse::{HintedTable, Table};

/// Kafka's guarantees for a producer's records, as the `duplicate` and `out-of-order` oracles check them.
#[derive(Clone, Copy, Default)]
pub(crate) struct Guarantees {
    pub unique: bool,
    pub ordered: bool,
    /// Whether the producer has `acks=all`.
    pub replicated: bool,
}

/// A consumer's position in one partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Position {
    /// The next offset to consume.
    pub next: i64,
    /// The event that set the position.
    pub event: EventId,
    /// The time of the last poll since the last reset of a record that was new to the reader, in nanoseconds.
    pub advanced_at: Option<u64>,
}

/// A group's last committed offset for a partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Committed {
    /// The next offset to consume, as committed before the verify phase.
    pub offset: i64,
    /// The event of that commit.
    pub event: EventId,
    /// Like `offset`, but including commits during the verify phase.
    pub final_offset: i64,
}

/// A transactional commit that has no `OffsetCommitted` yet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StagedCommit {
    pub producer_id: i64,
    /// Whether a coordinator has loaded its groups since the commit.
    pub is_loaded: bool,
}

/// The first time that a reader processed a record again.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Repeat {
    pub consumer: Name,
    pub partition: Partition,
    /// The offsets at which the reader processed the record the first and the second time.
    pub offsets: (i64, i64),
    pub event: EventId,
    pub at: u64,
}

/// A group, or a consumer without one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Reader {
    pub name: Name,
    /// Whether any of its consumers was running when clients stopped.
    pub alive: bool,
    /// The time at which the reader last processed a record that was new to it, in nanoseconds.
    pub processed_at: Option<u64>,
}

/// The histories of all clients.
#[derive(Default)]
pub(crate) struct Records {
    pub partitions: HintedTable<Partition, ()>,
    pub senders: HintedTable<Name, Sender>,
    pub finished: Finished,
    pub readers: Vec<Reader>,
    overflow: Overflow,
    pub skips: Vec<Skip>,
    /// The first repeat of each record, by reader, producer and sequence number.
    pub repeats: Table<(usize, Name, u64), Repeat>,
    /// The offset at which a reader first processed a record, where that is not [`Record::first_processed`].
    other_first_offsets: Table<(usize, Name, u64), i64>,
    pub spans: ReadSpans,
    pub expirations: Expirations,
    /// By group and partition.
    committed: Table<(Name, u32), Committed>,
    /// By group and partition.
    staged: Table<(Name, Partition), StagedCommit>,
    reader_history: ReaderHistory,
    /// The highest log start offset of any replica, by partition.
    log_starts: Table<u32, i64>,
    /// By consumer and partition.
    pub positions: HintedTable<(Name, u32), Position>,
    /// The positions at the start of the verify phase.
    positions_at_verify: Table<(Name, u32), Position>,
    /// Each consumer's reader index, and whether the consumer is running.
    consumers: HintedTable<Name, (usize, bool)>,
    /// The event that began the verify phase.
    verify_event: Option<EventId>,
    /// The time of that event, in nanoseconds.
    pub verify_at: Option<u64>,
    groups: Table<Name, Name>,
    /// One entry for each client of the scenario.
    guarantees: Table<Name, Guarantees>,
    pub lineage: Lineage,
    pub late_end_txns: LateEndTxns,
    pub failures: Failures,
    pub programs: ProgramReads,
    pub shares: ShareLedger,
    /// One per final read, filled at the end of the run.
    pub read_stats: Vec<ReadStats>,
}

/// Iterates over the sent records. The end-of-run checks do that several times, and nested iterator adapters would cost
/// a call per record.
struct SentRecords<'a, P> {
    pages: P,
    producer: Option<Name>,
    /// The sequence number of the first of `slots`.
    next: u64,
    slots: std::slice::Iter<'a, Record>,
}

impl<'a, P: Iterator<Item = (Name, (u64, &'a [Record]))>> Iterator for SentRecords<'a, P> {
    type Item = (Name, u64, &'a Record);

    #[inline(always)]
    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let Some(record) = self.slots.next() else {
                let (producer, (first, slots)) = self.pages.next()?;
                (self.producer, self.next, self.slots) = (Some(producer), first, slots.iter());
                continue;
            };
            let sequence = self.next;
            self.next = sequence.wrapping_add(1);
            if record.outcome != Outcome::Unsent {
                return Some((self.producer?, sequence, record));
            }
        }
    }
}

/// The delivery of a known record by a poll.
pub(crate) struct Delivery {
    pub sent_at: u64,
    /// Whether the reader had polled the record before.
    pub is_redelivery: bool,
}

impl Records {
    pub fn new(context: &Context) -> Records {
        let guarantees = context.clients.iter().map(|(name, spec)| {
            let (unique, ordered) = (context.forbids_duplicates(*name), context.forbids_reordering(*name));
            (*name, Guarantees { unique, ordered, replicated: spec.acks == -1 })
        });
        Records {
            groups: context.memberships().collect(),
            guarantees: guarantees.collect(),
            lineage: Lineage::new(context),
            programs: ProgramReads::new(context),
            ..Records::default()
        }
    }

    /// Whether the scenario has this client.
    pub fn has_client(&self, client: Name) -> bool {
        self.guarantees.contains_key(&client)
    }

    pub fn guarantees(&self, producer: Name) -> Guarantees {
        self.guarantees.get(&producer).copied().unwrap_or_default()
    }

    /// The partition with this index.
    pub fn partition(&self, index: u32) -> Partition {
        *self.partitions.get_index(index as usize).expect("the partition index is assigned").0
    }

    /// The producer's record with this sequence number, if it was sent.
    pub fn record(&self, producer: Name, sequence: u64) -> Option<&Record> {
        self.senders.get(&producer)?.record(sequence)
    }

    /// A consumer's position in a partition, while the partition is assigned to it.
    pub fn position(&self, consumer: Name, partition: Partition) -> Option<&Position> {
        let index = self.partitions.get_index_of(&partition)?;
        self.positions.get(&(consumer, index as u32))
    }

    /// The highest position of a reader's consumers in a partition at the start of the verify phase. Ignores positions
    /// set before `since`, which belong to a deleted topic.
    pub fn max_position(&self, reader: usize, partition: u32, since: Option<EventId>) -> Option<i64> {
        let reader_consumers = self.consumers.iter().filter(|(_, (index, _))| *index == reader);
        let all = if self.is_verifying() { &self.positions_at_verify } else { &*self.positions };
        let positions = reader_consumers.filter_map(|(name, _)| all.get(&(*name, partition)));
        positions.filter(|position| Some(position.event) > since).map(|position| position.next).max()
    }

    /// The highest log start offset of any replica of the partition.
    pub fn log_start(&self, partition: Partition) -> i64 {
        let index = self.partitions.get_index_of(&partition);
        index.and_then(|index| self.log_starts.get(&(index as u32))).copied().unwrap_or(0)
    }

    /// The group that a consumer belongs to.
    pub fn group_of(&self, consumer: Name) -> Option<Name> {
        self.groups.get(&consumer).copied()
    }

    /// Whether the verify phase has begun: the clients have stopped, and only the final read is running.
    pub fn is_verifying(&self) -> bool {
        self.verify_event.is_some()
    }

    /// Whether an event precedes the verify phase. Only then must the final read reflect it.
    pub fn is_before_verify(&self, event: EventId) -> bool {
        self.verify_event.is_none_or(|verify_start| event < verify_start)
    }

    /// All records sent, by producer and sequence.
    pub fn iter(&self) -> impl Iterator<Item = (Name, u64, &Record)> {
        let pages =
            self.senders.iter().flat_map(|(name, sender)| sender.records.pages().map(move |page| (*name, page)));
        SentRecords { pages, producer: None, next: 0, slots: [].iter() }
    }

    /// The start or reset by which `reader` skipped `offset`. Ignores skips before `since`, which belong to a deleted
    /// topic.
    pub fn skipped(&self, reader: usize, partition: u32, offset: i64, since: Option<EventId>) -> Option<&Skip> {
        let covers = |skip: &&Skip| (skip.from..skip.to).contains(&offset) && Some(skip.event) > since;
        self.skips.iter().filter(|skip| (skip.reader, skip.partition) == (reader, partition)).find(covers)
    }

    /// The group's last transactional commit for a partition, unless it has its `OffsetCommitted`.
    pub fn staged_commit(&self, group: Name, partition: Partition) -> Option<&StagedCommit> {
        self.staged.get(&(group, partition))
    }

    /// The group's last committed offset for a partition.
    pub fn committed(&self, group: Name, partition: Partition) -> Option<&Committed> {
        let index = self.partitions.get_index_of(&partition)?;
        self.committed.get(&(group, index as u32))
    }

    /// Updates each record's history with the result of the final read.
    pub fn apply_final_read(&mut self, end: &EndOfRun) {
        let read_stats = end.reads.iter().map(|read| {
            let index = self.partitions.get_index_of(&read.partition).map(|index| index as u32);
            ReadStats::new(read, index, &mut self.senders, &mut self.finished, &self.guarantees)
        });
        self.read_stats = read_stats.collect();
    }

    /// Marks the records of aborted transactions at the end of the run. `read_committed` consumers must not get them.
    pub fn mark_aborted(&mut self, end: &EndOfRun, world: &World) {
        if world.transactions.is_empty() {
            return;
        }
        for read in &end.reads {
            for (offset, producer, sequence) in &read.records {
                let Some(sender) = self.senders.get_mut(producer) else { continue };
                let is_unmarked = sender.record(*sequence).is_some_and(|record| record.outcome != Outcome::Aborted);
                if is_unmarked && world.transaction_status(read.partition, *offset) == Some(TransactionStatus::Aborted)
                {
                    let record = sender.records.slot(*sequence);
                    (record.outcome_before_abort, record.outcome) = (record.outcome, Outcome::Aborted);
                }
            }
        }
    }

    /// Notes that a service sent a record. `partition` is the partition's index.
    #[inline]
    pub fn on_sent(&mut self, event: &Event, partition: u32, sequence: u64, key: u32) {
        self.lineage.on_sent(event, sequence);
        self.failures.abandonments.on_sent(event, |(reader, _)| (reader, (event.node, sequence)));
        let sender = self.senders.slot(event.node, Sender::default);
        self.finished.is_contradicted |= sender.records.is_forgotten(sequence);
        let record = sender.records.slot(sequence);
        if record.outcome == Outcome::Unsent {
            sender.sent += 1;
            sender.pending += 1;
            (record.partition, record.key, record.offset) = (partition, key, -1);
            (record.sent, record.sent_at, record.outcome) = (event.id, event.at, Outcome::Pending);
        } else if matches!(record.outcome, Outcome::Failed | Outcome::Unknown) {
            // The service resends a record whose send failed or had an unknown outcome.
            sender.pending += 1;
            record.is_resent = true;
            (record.partition, record.sent, record.outcome) = (partition, event.id, Outcome::Pending);
        }
    }

    /// Notes that a range of records was acknowledged.
    pub fn on_acked(&mut self, range: EventRange<'_>) {
        let outcome = if self.is_verifying() { Outcome::AckedLate } else { Outcome::Acked };
        let Some(sender) = self.senders.get_mut(&range.first().node) else { return };
        for (event, offset, sequence) in range.records() {
            if let Some(record) = sender.resolve((event, range.first().at), sequence, outcome) {
                record.offset = offset;
            } else {
                self.finished.is_contradicted |= sender.records.is_forgotten(sequence);
            }
        }
    }

    /// Notes that a consumer polled records of `producer`. Calls `deliver` for each, except in the verify phase.
    pub fn on_polled(
        &mut self,
        range: EventRange<'_>,
        partition: u32,
        producer: Name,
        mut deliver: impl FnMut(Delivery),
    ) {
        let (_, offset, _) = range.records().next().expect("a range has at least one record");
        let (consumer, last) = (range.first().node, range.last_id());
        let reader = self.consumer(consumer).0;
        let initial_position = Position { next: 0, event: last, advanced_at: None };
        let position = self.positions.slot((consumer, partition), || initial_position);
        (position.next, position.event) = (range.end(offset), last);
        // Polls in the verify phase say nothing about the services.
        let Some(sender) = self.senders.get_mut(&producer).filter(|_| self.verify_event.is_none()) else { return };
        for (_, _, sequence) in range.records() {
            self.finished.is_contradicted |= sender.records.is_forgotten(sequence);
            let record = sender.records.slot(sequence);
            let bits = self.overflow.bits_mut(&mut record.readers, &mut record.overflow, reader);
            let is_redelivery = bits.polled & bit(reader) != 0;
            bits.polled |= bit(reader);
            record.polled = true;
            if record.outcome != Outcome::Unsent {
                record.redelivered |= is_redelivery;
                if !is_redelivery {
                    position.advanced_at = Some(range.first().at);
                }
                deliver(Delivery { sent_at: record.sent_at, is_redelivery });
            }
        }
    }

    /// Applies an event that has no dedicated handler.
    pub fn observe(&mut self, event: &Event) {
        self.shares.observe(event);
        self.expirations.observe(event);
        self.late_end_txns.observe(event);
        self.reader_history.observe(event);
        if !self.is_verifying() {
            self.spans.observe(event);
            self.failures.observe(event, self.group_of(event.node).unwrap_or(event.node));
        }
        match &event.kind {
            EventKind::RecordFailed { sequence, .. } => self.on_send_failed(event, *sequence, Outcome::Failed),
            EventKind::RecordUnknown { sequence, .. } => self.on_send_failed(event, *sequence, Outcome::Unknown),
            EventKind::PositionReset { partition, from, to, reason } => {
                let partition = self.partition_index(*partition);
                let reader = self.consumer(event.node).0;
                let name = self.readers[reader].name;
                let is_group = self.groups.contains_key(&event.node);
                let moved =
                    self.reader_history.classify(reason.as_str(), (reader, name, is_group), partition, event.id);
                let committed = self.committed.get(&(name, partition)).map_or(0, |it| it.offset);
                if !self.is_verifying() {
                    self.spans.begin(event, (name, self.partition(partition)), *to, moved, committed);
                }
                let position = Position { next: *to, event: event.id, advanced_at: None };
                self.positions.insert((event.node, partition), position);
                // Resuming at the committed offset is not a skip: the group has read everything below it.
                if *to > *from && !matches!(moved, MoveReason::Committed | MoveReason::OperatorReset) {
                    let log_start = self.log_starts.get(&partition).copied().unwrap_or(0);
                    let (from, to, consumer, event, at) = ((*from).max(0), *to, event.node, event.id, event.at);
                    self.skips.push(Skip {
                        reader,
                        consumer,
                        partition,
                        from,
                        to,
                        log_start,
                        reason: moved,
                        event,
                        at,
                    });
                }
            }
            EventKind::OffsetsStaged { group, producer_id, partitions, .. } => {
                let commit = StagedCommit { producer_id: *producer_id, is_loaded: false };
                self.staged.extend(partitions.iter().map(|partition| ((*group, *partition), commit)));
            }
            EventKind::CoordinatorLoaded { .. } => self.staged.values_mut().for_each(|commit| commit.is_loaded = true),
            EventKind::OffsetCommitted { group, partition, offset, member, .. } => {
                self.staged.swap_remove(&(*group, *partition));
                let partition = self.partition_index(*partition);
                if self.reader_history.on_commit((*group, partition), *offset, *member) {
                    self.on_operator_reset(event, (*group, partition), *offset);
                }
                let new_commit = Committed { offset: *offset, event: event.id, final_offset: *offset };
                let committed =
                    self.committed.entry((*group, partition)).or_insert(Committed { offset: 0, ..new_commit });
                *committed = if self.verify_event.is_some() {
                    Committed { final_offset: *offset, ..*committed }
                } else {
                    new_commit
                };
            }
            EventKind::OffsetForgotten { group, partition, reason, .. } if reason.as_str() == "expired" => {
                let partition = self.partition_index(*partition);
                self.reader_history.expire(*group, partition, event.id);
            }
            EventKind::LogStartMoved { partition, to } => {
                let partition = self.partition_index(*partition);
                let start = self.log_starts.entry(partition).or_default();
                *start = (*to).max(*start);
            }
            EventKind::PartitionCreated { partition, .. } => {
                let partition = self.partition_index(*partition);
                self.log_starts.swap_remove(&partition);
            }
            // A member's positions are valid only within one assignment.
            EventKind::PartitionsAssigned { partitions, .. } | EventKind::PartitionsRevoked { partitions, .. } => {
                let indexes = partitions.iter().filter_map(|partition| self.partitions.get_index_of(partition));
                for index in indexes {
                    self.positions.swap_remove(&(event.node, index as u32));
                }
            }
            EventKind::PhaseBegan { phase: Phase::Verify } => {
                (self.verify_event, self.verify_at) = (Some(event.id), Some(event.at));
                self.positions_at_verify = Table::clone(&self.positions);
            }
            EventKind::NodeStarted { .. } => self.on_started(event.node),
            EventKind::NodeStopped { .. } if !self.is_verifying() => self.on_stopped(event),
            _ => {}
        }
    }

    /// Notes the offsets that an operator's commit makes a group skip.
    fn on_operator_reset(&mut self, event: &Event, (group, partition): (Name, u32), to: i64) {
        let from = self.committed.get(&(group, partition)).map_or(0, |it| it.offset);
        if to > from {
            let reader = self.reader_index(group);
            let log_start = self.log_starts.get(&partition).copied().unwrap_or(0);
            let (consumer, reason, event, at) = (event.node, MoveReason::OperatorReset, event.id, event.at);
            self.skips.push(Skip { reader, consumer, partition, from, to, log_start, reason, event, at });
        }
    }

    /// The operator's reset by which a group skipped an offset, after the event `since`.
    pub fn skipped_by_operator(
        &self,
        group: Name,
        (partition, offset): (Partition, i64),
        since: Option<EventId>,
    ) -> Option<&Skip> {
        let partition = self.partitions.get_index_of(&partition)? as u32;
        let skip = self.skipped(self.reader_of(group)?, partition, offset, since)?;
        (skip.reason == MoveReason::OperatorReset).then_some(skip)
    }

    /// The index of the reader that a consumer belongs to, once that reader has done anything.
    pub fn reader_of(&self, consumer: Name) -> Option<usize> {
        let reader = self.group_of(consumer).unwrap_or(consumer);
        self.readers.iter().position(|known| known.name == reader)
    }

    /// Whether the reader with this index polled and processed a record.
    #[inline]
    pub fn read_state(&self, record: &Record, reader: usize) -> ReadState {
        self.overflow.state(&record.readers, record.overflow, reader)
    }

    /// Notes that a service processed records of `producer`, possibly not for the first time.
    pub fn on_processed(&mut self, range: EventRange<'_>, partition: Partition, producer: Name) {
        self.lineage.on_processed(range, producer);
        let Event { node, at, .. } = *range.first();
        let reader = self.consumer(node).0;
        let (bit, name) = (bit(reader), self.readers[reader].name);
        let (_, offset, _) = range.records().next().expect("a range has at least one record");
        if self.is_verifying() {
            return;
        }
        self.spans.on_processed((name, partition), node, range.end(offset));
        if !self.failures.abandonments.has_no_copies() {
            range
                .records()
                .for_each(|(event, _, n)| self.note_order(name, (producer, n), partition.topic, (event, at)));
        }
        let Some(sender) = self.senders.get_mut(&producer) else { return };
        for (event, offset, sequence) in range.records() {
            self.finished.is_contradicted |= sender.records.is_forgotten(sequence);
            let record = sender.records.slot(sequence);
            let bits = self.overflow.bits_mut(&mut record.readers, &mut record.overflow, reader);
            let (is_first, is_first_repeat) = (bits.processed & bit == 0, bits.processed & bit & !bits.repeated != 0);
            bits.processed |= bit;
            if is_first {
                self.readers[reader].processed_at = Some(at);
            }
            let distance = record.first_processed.get_or_insert(offset as u32).wrapping_sub(offset as u32) as i32;
            let id = (reader, producer, sequence);
            if is_first_repeat {
                bits.repeated |= bit;
                let first =
                    self.other_first_offsets.get(&id).copied().unwrap_or(offset.saturating_add(distance.into()));
                self.repeats.insert(id, Repeat { consumer: node, partition, offsets: (first, offset), event, at });
            } else if is_first && distance != 0 {
                self.other_first_offsets.insert(id, offset);
            }
        }
    }

    /// The partition's index, assigned on first use.
    #[inline]
    pub fn partition_index(&mut self, partition: Partition) -> u32 {
        if let Some(index) = self.partitions.get_index_of(&partition) {
            return index as u32;
        }
        self.partitions.insert_full(partition, ()).0 as u32
    }

    fn on_send_failed(&mut self, event: &Event, sequence: u64, outcome: Outcome) {
        if let Some(sender) = self.senders.get_mut(&event.node) {
            self.finished.is_contradicted |= sender.records.is_forgotten(sequence);
            sender.resolve((event.id, event.at), sequence, outcome);
        }
    }

    fn consumer(&mut self, name: Name) -> &mut (usize, bool) {
        if let Some(index) = self.consumers.get_index_of(&name) {
            return &mut self.consumers[index];
        }
        let reader = self.groups.get(&name).copied().unwrap_or(name);
        let index = self.reader_index(reader);
        self.consumers.entry(name).or_insert((index, true))
    }

    fn reader_index(&mut self, reader: Name) -> usize {
        self.readers.iter().position(|known| known.name == reader).unwrap_or_else(|| {
            self.readers.push(Reader { name: reader, alive: true, processed_at: None });
            self.readers.len() - 1
        })
    }

    fn on_started(&mut self, name: Name) {
        // Positions are kept in memory, so a restart loses them.
        self.positions.retain(|(consumer, _), _| *consumer != name);
        if self.consumers.contains_key(&name) {
            self.consumer(name).1 = true;
            self.update_alive();
        }
    }

    fn on_stopped(&mut self, event: &Event) {
        if let Some(sender) = self.senders.get_mut(&event.node) {
            sender.stops.push(event.id);
        }
        if self.consumers.contains_key(&event.node) {
            self.consumer(event.node).1 = false;
            self.update_alive();
        }
    }

    fn update_alive(&mut self) {
        self.readers.iter_mut().for_each(|reader| reader.alive = false);
        for (reader, alive) in self.consumers.values() {
            self.readers[*reader].alive |= alive;
        }
    }
}

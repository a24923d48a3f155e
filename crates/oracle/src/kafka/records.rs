//! The clients' histories: what became of every record, and who read it.

use trace::{Event, EventId, EventKind, EventRange, Name, Partition, Phase};

use crate::kafka::accounting::Disposition;
use crate::kafka::derived::Derived;
use crate::kafka::fold::{Fate, World};
use crate::kafka::moves::{Move, Past, Skip};
use crate::kafka::stored::Survey;
use crate::readers::{Overflow, ReadState, ReaderBits, bit};
use crate::sparse::{Busy, Sparse, Table};
use crate::{Context, EndOfRun};

/// What a producer knows of a record.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Outcome {
    /// No one sent it: a hole in the numbering.
    #[default]
    Unsent,
    Pending,
    Acked,
    Failed,
    Unknown,
    /// It is in the log, and its transaction is aborted: it never counts. Known at the end only.
    Aborted,
    /// Acknowledged while the end-of-run checks read: they may have read before.
    AckedLate,
}

/// One record, from the service that sent it to those that read it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Record {
    pub sent: EventId,
    pub sent_at: u64,
    pub resolved: EventId,
    pub resolved_at: u64,
    /// Where it was acknowledged to be, or -1.
    pub offset: i64,
    /// Its state for the first 64 readers; [`Records::read_state`] knows all.
    pub readers: ReaderBits,
    /// Its slot in [`Overflow`].
    overflow: u32,
    /// Whether a poll returned it.
    pub polled: bool,
    pub partition: u32,
    pub key: u32,
    /// At how many offsets the fresh read at the end found it.
    pub copies: u32,
    pub outcome: Outcome,
    /// What its producer knew of it, where its transaction was aborted.
    pub told: Outcome,
    /// Whether a service did its work for it at an offset at which it was not acknowledged, or not yet.
    pub early: bool,
    /// Whether a reader polled it that had polled it before.
    pub redelivered: bool,
    /// Its state at the end, if it was acknowledged.
    pub disposition: Disposition,
    /// Whether it is stored behind one of its producer that was sent later.
    pub out_of_order: bool,
}

impl Record {
    /// The outcome that its producer saw, whatever became of its transaction.
    #[inline]
    pub fn producer_outcome(&self) -> Outcome {
        if self.outcome == Outcome::Aborted { self.told } else { self.outcome }
    }

    /// Whether its producer saw it acknowledged before the final read began.
    #[inline]
    pub fn was_acked(&self) -> bool {
        self.producer_outcome() == Outcome::Acked
    }
}

/// What Kafka promises of a producer's records, as the oracles `duplicate` and `out-of-order` judge it.
#[derive(Clone, Copy, Default)]
pub(crate) struct Promises {
    pub unique: bool,
    pub ordered: bool,
    /// Whether the producer has `acks=all`.
    pub replicated: bool,
}

/// A producing client.
#[derive(Default)]
pub(crate) struct Sender {
    pub records: Sparse<Record>,
    /// How many were sent, and how many of those have no outcome while the run goes on.
    pub sent: usize,
    pub pending: usize,
    /// When its processes ended: what was pending then never gets an outcome.
    deaths: Vec<EventId>,
}

impl Sender {
    /// The record that it numbered `sequence`, if it was sent.
    pub fn record(&self, sequence: u64) -> Option<&Record> {
        self.records.get(sequence).filter(|record| record.outcome != Outcome::Unsent)
    }

    /// The same, to change it.
    #[inline]
    pub fn record_mut(&mut self, sequence: u64) -> Option<&mut Record> {
        self.records.get_mut(sequence).filter(|record| record.outcome != Outcome::Unsent)
    }

    /// The first outcome counts: each send resolves once.
    #[inline]
    fn resolve(&mut self, (event, at): (EventId, u64), sequence: u64, outcome: Outcome) -> Option<&mut Record> {
        let record = self.records.get_mut(sequence).filter(|record| record.outcome == Outcome::Pending)?;
        (record.resolved, record.resolved_at, record.outcome) = (event, at, outcome);
        self.pending -= 1;
        Some(record)
    }

    /// The last end of its process.
    pub fn died(&self) -> EventId {
        self.deaths.last().copied().unwrap_or(EventId::ROOT)
    }

    /// Whether the process that sent `record` ended, with the record still on its way, before its successor sent `later`: a broker may
    /// find the dead process's request in its socket after the successor's.
    pub fn left_behind(&self, record: &Record, later: &Record) -> bool {
        record.outcome != Outcome::Acked && self.deaths.iter().any(|death| (record.sent..later.sent).contains(death))
    }
}

/// How far one consumer has read one partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Position {
    /// The offset it wants next.
    pub next: i64,
    /// The event that moved it there.
    pub event: EventId,
    /// Why it moved last without delivery.
    pub moved: Move,
}

/// What a group committed last for a partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Committed {
    /// The offset that it wants next.
    pub offset: i64,
    /// The event that says so.
    pub event: EventId,
    /// The same, with what was committed while the end-of-run checks read.
    pub late: i64,
}

/// A reader did its work for a record again.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Repeat {
    /// Why its position was there again; none if a retry had stored the record twice.
    pub why: Option<Move>,
    pub event: EventId,
    pub at: u64,
}

/// A group, or a consumer without one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Reader {
    pub name: Name,
    /// Whether any of its consumers was running when clients stopped.
    pub alive: bool,
}

/// Everything that clients told.
#[derive(Default)]
pub(crate) struct Records {
    pub partitions: Busy<Partition, ()>,
    pub senders: Busy<Name, Sender>,
    pub readers: Vec<Reader>,
    overflow: Overflow,
    pub skips: Vec<Skip>,
    /// What readers did again first: by reader, producer and the producer's number.
    pub repeats: Table<(usize, Name, u64), Repeat>,
    /// By group and partition.
    committed: Table<(Name, u32), Committed>,
    past: Past,
    /// How far retention went in each partition, at least.
    log_starts: Table<u32, i64>,
    /// By consumer and partition.
    pub positions: Busy<(Name, u32), Position>,
    /// Where they stood when the end-of-run checks began.
    positions_at_checks: Table<(Name, u32), Position>,
    /// Which reader a consumer belongs to, and whether it runs.
    consumers: Busy<Name, (usize, bool)>,
    /// The begin of the end-of-run checks.
    verifying: Option<EventId>,
    groups: Table<Name, Name>,
    /// By client of the scenario.
    promises: Table<Name, Promises>,
    /// What processors made of what.
    pub derived: Derived,
    /// One per fresh read, once the run is over.
    pub surveys: Vec<Survey>,
}

/// Walks through the records that were sent. The checks at the end do that several times, and nested adapters cost a call per record.
struct Sent<'a, P> {
    pages: P,
    producer: Option<Name>,
    /// The producer's number of the first of `slots`.
    next: u64,
    slots: std::slice::Iter<'a, Record>,
}

impl<'a, P: Iterator<Item = (Name, (u64, &'a [Record]))>> Iterator for Sent<'a, P> {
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

/// A poll that returned a known record.
pub(crate) struct Delivery {
    pub sent_at: u64,
    /// Whether the reader had polled it before.
    pub again: bool,
}

impl Records {
    pub fn new(context: &Context) -> Records {
        let grouped = context.clients.iter().filter_map(|(name, facts)| Some((*name, facts.group?)));
        let promises = context.clients.iter().map(|(name, facts)| {
            let (unique, ordered) = (context.forbids_duplicates(*name), context.forbids_reordering(*name));
            (*name, Promises { unique, ordered, replicated: facts.acks == -1 })
        });
        Records {
            groups: grouped.collect(),
            promises: promises.collect(),
            derived: Derived::new(context),
            ..Records::default()
        }
    }

    /// Whether the scenario has this client.
    pub fn knows(&self, client: Name) -> bool {
        self.promises.contains_key(&client)
    }

    /// What is promised of a producer's records.
    pub fn promises(&self, producer: Name) -> Promises {
        self.promises.get(&producer).copied().unwrap_or_default()
    }

    /// The partition at `place`.
    pub fn partition(&self, place: u32) -> Partition {
        *self.partitions.get_index(place as usize).expect("a numbered partition").0
    }

    /// The record that `producer` numbered `sequence`, if it was sent.
    pub fn record(&self, producer: Name, sequence: u64) -> Option<&Record> {
        self.senders.get(&producer)?.record(sequence)
    }

    /// Where a consumer stands in a partition, as long as it has it.
    pub fn position(&self, consumer: Name, partition: Partition) -> Option<&Position> {
        let place = self.partitions.get_index_of(&partition)?;
        self.positions.get(&(consumer, place as u32))
    }

    /// The offset that a reader wanted next in a partition when the end-of-run checks began: the furthest of its consumers'. What came
    /// before `since` was in a former topic.
    pub fn reached(&self, reader: usize, partition: u32, since: Option<EventId>) -> Option<i64> {
        let own = self.consumers.iter().filter(|(_, (place, _))| *place == reader);
        let all = if self.verifying() { &self.positions_at_checks } else { &*self.positions };
        let positions = own.filter_map(|(name, _)| all.get(&(*name, partition)));
        positions.filter(|position| Some(position.event) > since).map(|position| position.next).max()
    }

    /// The group that a consumer belongs to.
    pub fn group_of(&self, consumer: Name) -> Option<Name> {
        self.groups.get(&consumer).copied()
    }

    /// Whether the clients have stopped, and only the end-of-run checks read.
    pub fn verifying(&self) -> bool {
        self.verifying.is_some()
    }

    /// Whether an event came before the end-of-run checks: only then must they find what it says.
    pub fn is_before_checks(&self, event: EventId) -> bool {
        self.verifying.is_none_or(|checks| event < checks)
    }

    /// All records sent, by producer and sequence.
    pub fn iter(&self) -> impl Iterator<Item = (Name, u64, &Record)> {
        let pages =
            self.senders.iter().flat_map(|(name, sender)| sender.records.pages().map(move |page| (*name, page)));
        Sent { pages, producer: None, next: 0, slots: [].iter() }
    }

    /// Where `reader` passed over `offset`: it started, or was reset, behind it. What came before `since` was in a former topic.
    pub fn skipped(&self, reader: usize, partition: u32, offset: i64, since: Option<EventId>) -> Option<&Skip> {
        let covers = |skip: &&Skip| (skip.from..skip.to).contains(&offset) && Some(skip.event) > since;
        self.skips.iter().filter(|skip| (skip.reader, skip.partition) == (reader, partition)).find(covers)
    }

    /// What `group` committed last for a partition.
    pub fn committed(&self, group: Name, partition: Partition) -> Option<&Committed> {
        let place = self.partitions.get_index_of(&partition)?;
        self.committed.get(&(group, place as u32))
    }

    /// The run is over: notes what the fresh read found of each record.
    pub fn find(&mut self, end: &EndOfRun) {
        let surveys = end.reads.iter().map(|read| {
            let place = self.partitions.get_index_of(&read.partition).map(|place| place as u32);
            Survey::take(read, place, &mut self.senders)
        });
        self.surveys = surveys.collect();
    }

    /// The run is over: who reads committed records was never meant to get those of aborted transactions.
    pub fn settle_transactions(&mut self, end: &EndOfRun, world: &World) {
        if world.transactions.is_empty() {
            return;
        }
        for read in &end.reads {
            for (offset, producer, sequence) in &read.records {
                let Some(sender) = self.senders.get_mut(producer) else { continue };
                let is_open = sender.record(*sequence).is_some_and(|record| record.outcome != Outcome::Aborted);
                if is_open && world.fate(read.partition, *offset) == Some(Fate::Aborted) {
                    let record = sender.records.slot(*sequence);
                    (record.told, record.outcome) = (record.outcome, Outcome::Aborted);
                }
            }
        }
    }

    /// A service sent a record to the partition at `partition`.
    #[inline]
    pub fn sent(&mut self, event: &Event, partition: u32, sequence: u64, key: u32) {
        self.derived.sent(event, sequence);
        let sender = self.senders.slot(event.node, Sender::default);
        let record = sender.records.slot(sequence);
        if record.outcome == Outcome::Unsent {
            sender.sent += 1;
            sender.pending += 1;
            (record.partition, record.key, record.offset) = (partition, key, -1);
            (record.sent, record.sent_at, record.outcome) = (event.id, event.at, Outcome::Pending);
        } else if matches!(record.outcome, Outcome::Failed | Outcome::Unknown) {
            // The service sends again what its producer gave up.
            sender.pending += 1;
            (record.partition, record.sent, record.outcome) = (partition, event.id, Outcome::Pending);
        }
    }

    /// Records were acknowledged.
    pub fn acked(&mut self, range: EventRange<'_>) {
        let outcome = if self.verifying() { Outcome::AckedLate } else { Outcome::Acked };
        let Some(sender) = self.senders.get_mut(&range.first().node) else { return };
        for (event, offset, sequence) in range.records() {
            if let Some(record) = sender.resolve((event, range.first().at), sequence, outcome) {
                record.offset = offset;
            }
        }
    }

    /// A consumer polled records of `producer`. `deliver` gets what each meant for its reader, unless only the end-of-run checks read.
    pub fn polled(&mut self, range: EventRange<'_>, partition: u32, producer: Name, mut deliver: impl FnMut(Delivery)) {
        let (_, offset, _) = range.records().next().expect("a range of polls");
        let (consumer, last) = (range.first().node, range.last_id());
        let reader = self.consumer(consumer).0;
        let unmoved = Position { next: 0, event: last, moved: Move::default() };
        let position = self.positions.slot((consumer, partition), || unmoved);
        (position.next, position.event) = (range.end(offset), last);
        // Once the end-of-run checks read, a poll says nothing of the services.
        let Some(sender) = self.senders.get_mut(&producer).filter(|_| self.verifying.is_none()) else { return };
        for (_, _, sequence) in range.records() {
            let record = sender.records.slot(sequence);
            let bits = self.overflow.bits_mut(&mut record.readers, &mut record.overflow, reader);
            let again = bits.polled & bit(reader) != 0;
            bits.polled |= bit(reader);
            record.polled = true;
            if record.outcome != Outcome::Unsent {
                record.redelivered |= again;
                deliver(Delivery { sent_at: record.sent_at, again });
            }
        }
    }

    /// Folds in an event for which there is no function of its own.
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::RecordFailed { sequence, .. } => self.given_up(event, *sequence, Outcome::Failed),
            EventKind::RecordUnknown { sequence, .. } => self.given_up(event, *sequence, Outcome::Unknown),
            EventKind::PositionReset { partition, from, to, reason } => {
                let partition = self.place(*partition);
                let reader = self.consumer(event.node).0;
                let name = self.readers[reader].name;
                let is_group = self.groups.contains_key(&event.node);
                let moved = self.past.classify(reason.as_str(), (reader, name, is_group), partition, event.id);
                self.positions.insert((event.node, partition), Position { next: *to, event: event.id, moved });
                // What its group has committed is not skipped: the group has read it.
                if *to > *from && moved != Move::Committed {
                    let log_start = self.log_starts.get(&partition).copied().unwrap_or(0);
                    let (from, to, event, at) = ((*from).max(0), *to, event.id, event.at);
                    self.skips.push(Skip { reader, partition, from, to, log_start, why: moved, event, at });
                }
            }
            EventKind::OffsetCommitted { group, partition, offset, .. } => {
                let partition = self.place(*partition);
                let now = Committed { offset: *offset, event: event.id, late: *offset };
                let committed = self.committed.entry((*group, partition)).or_insert(Committed { offset: 0, ..now });
                *committed = if self.verifying.is_some() { Committed { late: *offset, ..*committed } } else { now };
            }
            EventKind::OffsetForgotten { group, partition, reason, .. } if reason.as_str() == "expired" => {
                let partition = self.place(*partition);
                self.past.expire(*group, partition, event.id);
            }
            EventKind::LogStartMoved { partition, to } => {
                let partition = self.place(*partition);
                let start = self.log_starts.entry(partition).or_default();
                *start = (*to).max(*start);
            }
            EventKind::PartitionCreated { partition, .. } => {
                let partition = self.place(*partition);
                self.log_starts.swap_remove(&partition);
            }
            // A member's positions last as long as its assignment.
            EventKind::PartitionsAssigned { partitions, .. } | EventKind::PartitionsRevoked { partitions, .. } => {
                let places = partitions.iter().filter_map(|partition| self.partitions.get_index_of(partition));
                for place in places {
                    self.positions.swap_remove(&(event.node, place as u32));
                }
            }
            EventKind::PhaseBegan { phase: Phase::Verify } => {
                self.verifying = Some(event.id);
                self.positions_at_checks = Table::clone(&self.positions);
            }
            EventKind::NodeStarted { .. } => self.started(event.node),
            EventKind::NodeStopped { .. } if !self.verifying() => self.stopped(event),
            _ => {}
        }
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

    /// A service did its work for records of `producer`, perhaps not for the first time.
    pub fn processed(&mut self, range: EventRange<'_>, partition: Partition, producer: Name) {
        self.derived.processed(range, producer);
        let Event { node, at, .. } = *range.first();
        let reader = self.consumer(node).0;
        let bit = bit(reader);
        let Some(sender) = self.senders.get_mut(&producer).filter(|_| self.verifying.is_none()) else { return };
        for (event, offset, sequence) in range.records() {
            let record = sender.records.slot(sequence);
            let bits = self.overflow.bits_mut(&mut record.readers, &mut record.overflow, reader);
            let is_first_repeat = bits.processed & bit & !bits.repeated != 0;
            bits.processed |= bit;
            if is_first_repeat {
                bits.repeated |= bit;
                let place = self.partitions.get_index_of(&partition).unwrap_or(0) as u32;
                let moved = self.positions.get(&(node, place)).map_or(Move::default(), |position| position.moved);
                // The copy that is acknowledged may be the second: then a reader that never went back had the first one before.
                let is_second = moved == Move::First && record.early;
                let stored_twice = is_second || (record.offset >= 0 && record.offset != offset);
                let repeat = Repeat { why: (!stored_twice).then_some(moved), event, at };
                self.repeats.insert((reader, producer, sequence), repeat);
            }
            record.early |= record.offset != offset;
        }
    }

    /// The partition's number, made on first sight.
    #[inline]
    pub fn place(&mut self, partition: Partition) -> u32 {
        if let Some(place) = self.partitions.get_index_of(&partition) {
            return place as u32;
        }
        self.partitions.insert_full(partition, ()).0 as u32
    }

    fn given_up(&mut self, event: &Event, sequence: u64, outcome: Outcome) {
        if let Some(sender) = self.senders.get_mut(&event.node) {
            sender.resolve((event.id, event.at), sequence, outcome);
        }
    }

    fn consumer(&mut self, name: Name) -> &mut (usize, bool) {
        if let Some(place) = self.consumers.get_index_of(&name) {
            return &mut self.consumers[place];
        }
        let reader = self.groups.get(&name).copied().unwrap_or(name);
        let place = self.readers.iter().position(|known| known.name == reader).unwrap_or_else(|| {
            self.readers.push(Reader { name: reader, alive: true });
            self.readers.len() - 1
        });
        self.consumers.entry(name).or_insert((place, true))
    }

    fn started(&mut self, name: Name) {
        // A consumer's positions are its process's memory.
        self.positions.retain(|(consumer, _), _| *consumer != name);
        if self.consumers.contains_key(&name) {
            self.consumer(name).1 = true;
            self.count_alive();
        }
    }

    fn stopped(&mut self, event: &Event) {
        if let Some(sender) = self.senders.get_mut(&event.node) {
            sender.deaths.push(event.id);
        }
        if self.consumers.contains_key(&event.node) {
            self.consumer(event.node).1 = false;
            self.count_alive();
        }
    }

    fn count_alive(&mut self) {
        self.readers.iter_mut().for_each(|reader| reader.alive = false);
        for (reader, alive) in self.consumers.values() {
            self.readers[*reader].alive |= alive;
        }
    }
}

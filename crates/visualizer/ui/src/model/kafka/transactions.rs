//! Indexes transactions over time, with their markers and their open and aborted records.

use std::collections::BTreeMap;

use trace::{Event, EventId, EventKind, FrameInfo, Name, Partition, TransactionState};

use crate::model::AbortReason;

/// A transaction, from the addition of its first partition until all its markers were written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Transaction {
    /// The index of the event at which the period starts.
    pub from: usize,
    /// The index of the event that completed the transaction.
    pub to: Option<usize>,
    /// Whether the transaction commits. `None` until that is decided.
    pub committed: Option<bool>,
}

/// An aborted transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Abort {
    /// The `transactional.id`.
    pub id: Name,
    /// The index of the event that began the transaction.
    began: usize,
    /// The index of the event that decided the abort.
    pub index: usize,
    pub reason: AbortReason,
    /// The number of aborted records outside of internal topics.
    pub records: usize,
    /// The partition and offset of one of these records, and the index of the event that wrote its marker.
    pub first: Option<(Partition, i64, usize)>,
}

/// Consecutive aborted offsets.
#[derive(Clone, Copy)]
struct AbortedRange {
    end: i64,
    /// The index of the event that wrote the marker.
    marker: usize,
    /// The index into [`Transactions::aborts`].
    abort: Option<usize>,
}

/// Offsets `from..to` of a partition.
type OffsetRange = (i64, i64);

/// All transactions, according to the coordinators and the leaders' logs.
#[derive(Default)]
pub struct Transactions {
    /// By `transactional.id`, in order.
    pub all: BTreeMap<Name, Vec<Transaction>>,
    /// The `transactional.id` of each transactional producer id.
    producers: BTreeMap<i64, Name>,
    /// In the order of their decisions.
    pub(crate) aborts: Vec<Abort>,
    /// The event that decided the last abort. The response that it causes shows which request led to it.
    last_decision: Option<EventId>,
    /// The last rejection of an offset commit, with its error. The response that it causes names the client.
    last_rejection: Option<(EventId, Name)>,
    /// The event index and error of each client's last rejected offset commit.
    rejections: BTreeMap<Name, (usize, Name)>,
    /// The event index and `transaction.timeout.ms` of each `transactional.id`'s last timeout.
    timeouts: BTreeMap<Name, (usize, i32)>,
    /// The offsets of transactions without a marker yet, by partition and producer id.
    open: BTreeMap<Partition, BTreeMap<i64, Vec<OffsetRange>>>,
    /// Each change of a partition's first open offset, with the event's index.
    first_open: BTreeMap<Partition, Vec<(usize, Option<i64>)>>,
    /// The aborted ranges by their first offsets.
    aborted: BTreeMap<Partition, BTreeMap<i64, AbortedRange>>,
    /// For each marker's offset, whether it commits and its event's index.
    markers: BTreeMap<Partition, BTreeMap<i64, (bool, usize)>>,
}

impl Transactions {
    /// Indexes the next event.
    pub fn push(&mut self, index: usize, event: &Event) {
        match &event.kind {
            EventKind::TransactionStored { id, producer_id, state, .. } => {
                self.producers.insert(*producer_id, *id);
                if *state == TransactionState::PrepareAbort {
                    self.on_abort_decided(index, event.id, *id);
                }
                self.on_state_stored(index, *id, *state);
            }
            EventKind::TransactionTimedOut { id, timeout_ms } => drop(self.timeouts.insert(*id, (index, *timeout_ms))),
            EventKind::OffsetCommitRefused { error, .. } => self.last_rejection = Some((event.id, *error)),
            EventKind::FrameSent(frame) if frame.response => self.on_response(index, event.cause, frame),
            EventKind::Appended { leading: true, partition, base_offset, records, producer_id, sequence, .. }
                if self.producers.contains_key(producer_id) && *sequence >= 0 =>
            {
                let open = self.open.entry(*partition).or_default();
                // A new leader overwrites what only the previous leader had.
                open.values_mut().for_each(|ranges| ranges.retain(|(from, _)| from < base_offset));
                let end = base_offset.saturating_add(i64::from(*records));
                let ranges = open.entry(*producer_id).or_default();
                match ranges.last_mut() {
                    Some(last) if last.1 == *base_offset => last.1 = end,
                    _ => ranges.push((*base_offset, end)),
                }
                self.update_first_open(index, *partition);
            }
            EventKind::TransactionMarked { partition, offset, producer_id, committed, .. } => {
                self.markers.entry(*partition).or_default().insert(*offset, (*committed, index));
                let ended = self.open.get_mut(partition).and_then(|open| open.remove(producer_id)).unwrap_or_default();
                if !committed {
                    self.on_abort_marked(index, *partition, *producer_id, ended);
                }
                self.update_first_open(index, *partition);
            }
            _ => {}
        }
    }

    fn on_abort_decided(&mut self, index: usize, event: EventId, id: Name) {
        let ongoing = self.all.get(&id).and_then(|all| all.last()).filter(|last| last.to.is_none());
        // A new coordinator may store the decision again.
        if ongoing.is_some_and(|ongoing| ongoing.committed.is_some()) {
            return;
        }
        let began = ongoing.map_or(index, |ongoing| ongoing.from);
        let timeout = self.timeouts.get(&id).filter(|(at, _)| *at > began);
        let reason = timeout.map_or(AbortReason::Unknown, |(_, ms)| AbortReason::TimedOut(*ms));
        self.aborts.push(Abort { id, began, index, reason, records: 0, first: None });
        self.last_decision = Some(event);
    }

    fn on_response(&mut self, index: usize, cause: EventId, frame: &FrameInfo) {
        if let Some((_, error)) = self.last_rejection.filter(|(event, _)| *event == cause) {
            self.rejections.insert(frame.peer, (index, error));
        }
        let Some(abort) = self.aborts.last_mut().filter(|_| self.last_decision == Some(cause)) else { return };
        let rejection = self.rejections.get(&frame.peer).filter(|(at, _)| *at > abort.began);
        abort.reason = match (frame.api.as_str(), rejection) {
            _ if abort.reason != AbortReason::Unknown => abort.reason,
            ("EndTxn", Some((_, error))) => AbortReason::CommitRejected(frame.peer, *error),
            ("EndTxn", None) => AbortReason::Requested(frame.peer),
            ("InitProducerId", _) => AbortReason::Fenced(frame.peer),
            _ => AbortReason::Unknown,
        };
    }

    fn on_abort_marked(&mut self, marker: usize, partition: Partition, producer_id: i64, ranges: Vec<OffsetRange>) {
        let id = self.producers.get(&producer_id);
        let abort = self.aborts.iter().rposition(|abort| Some(&abort.id) == id);
        for (from, end) in ranges {
            self.aborted.entry(partition).or_default().insert(from, AbortedRange { end, marker, abort });
            if let Some(abort) = abort.filter(|_| !state::is_internal(partition.topic)) {
                self.aborts[abort].records += (end - from) as usize;
                self.aborts[abort].first.get_or_insert((partition, from, marker));
            }
        }
    }

    fn on_state_stored(&mut self, index: usize, id: Name, state: TransactionState) {
        use TransactionState as S;
        let all = self.all.entry(id).or_default();
        let ongoing = all.last_mut().filter(|last| last.to.is_none());
        match (state, ongoing) {
            (S::Ongoing, None) => all.push(Transaction { from: index, to: None, committed: None }),
            (S::PrepareCommit | S::PrepareAbort, Some(ongoing)) => ongoing.committed = Some(state == S::PrepareCommit),
            (S::CompleteCommit | S::CompleteAbort, Some(ongoing)) => {
                (ongoing.to, ongoing.committed) = (Some(index), Some(state == S::CompleteCommit));
            }
            (S::Empty, Some(ongoing)) => ongoing.to = Some(index),
            _ => {}
        }
    }

    fn update_first_open(&mut self, index: usize, partition: Partition) {
        let open = self.open.get(&partition).into_iter().flat_map(|open| open.values().flatten());
        let first = open.map(|(from, _)| *from).min();
        let changes = self.first_open.entry(partition).or_default();
        if changes.last().map_or(first.is_some(), |(_, last)| *last != first) {
            changes.push((index, first));
        }
    }

    /// The first offset of the oldest open transaction after the event `index`. `read_committed` consumers cannot read
    /// from there on.
    pub fn first_open(&self, partition: Partition, index: usize) -> Option<i64> {
        let changes = self.first_open.get(&partition)?;
        let last = changes.partition_point(|(event, _)| *event <= index).checked_sub(1)?;
        changes[last].1
    }

    /// Whether the record at `offset` had been aborted as of the event `index`.
    pub fn is_aborted(&self, partition: Partition, offset: i64, index: usize) -> bool {
        self.aborted_range(partition, offset).is_some_and(|range| range.marker <= index)
    }

    /// For an aborted record, the index of the event that wrote its marker, and the reason.
    pub(crate) fn abort_of(&self, partition: Partition, offset: i64) -> Option<(usize, AbortReason)> {
        let range = self.aborted_range(partition, offset)?;
        Some((range.marker, range.abort.map_or(AbortReason::Unknown, |abort| self.aborts[abort].reason)))
    }

    fn aborted_range(&self, partition: Partition, offset: i64) -> Option<AbortedRange> {
        let (_, range) = self.aborted.get(&partition)?.range(..=offset).next_back()?;
        (offset < range.end).then_some(*range)
    }

    /// Whether any transaction ends in a partition.
    pub(crate) fn has_markers(&self, partition: Partition) -> bool {
        self.markers.contains_key(&partition)
    }

    /// Whether there is a marker at `offset`, and if so whether it commits.
    pub fn marker(&self, partition: Partition, offset: i64) -> Option<bool> {
        self.markers.get(&partition)?.get(&offset).map(|(committed, _)| *committed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{TraceBuilder, orders};
    use crate::model::{LifeEvent, LifeStep, RecordId};

    fn store_state(builder: &mut TraceBuilder, state: TransactionState) {
        let (id, partitions) = (Name::new("shop"), vec![orders()].into_boxed_slice());
        let stored = EventKind::TransactionStored { id, producer_id: 7, producer_epoch: 0, state, partitions };
        builder.emit("broker-1", 0, stored);
    }

    fn append(builder: &mut TraceBuilder, base_offset: i64, records: u32) {
        let appended = EventKind::Appended {
            partition: orders(),
            base_offset,
            producer_id: 7,
            records,
            leader_epoch: 0,
            crc: 0,
            sequence: 0,
            producer_epoch: 0,
            leading: true,
        };
        builder.emit("broker-1", 0, appended);
    }

    fn respond(builder: &mut TraceBuilder, cause: u64, api: &str) {
        let (peer, api, protocol) = (Name::new("shop-0"), Name::new(api), trace::Protocol::Kafka);
        let frame = FrameInfo { connection: 1, peer, api, correlation: 1, bytes: 9, protocol, response: true };
        builder.emit("broker-1", cause, EventKind::FrameSent(frame));
    }

    #[test]
    fn an_aborted_record_has_a_step_with_the_reason_of_the_abort() {
        let (shop, partition, error) = (Name::new("shop-0"), orders(), Name::new("UNKNOWN_MEMBER_ID"));
        let rejected = EventKind::OffsetCommitRefused { group: shop, partition, member: shop, generation: 1, error };
        let timed_out = EventKind::TransactionTimedOut { id: Name::new("shop"), timeout_ms: 500 };
        for (earlier, request, reason) in [
            (None, "EndTxn", AbortReason::Requested(shop)),
            (None, "InitProducerId", AbortReason::Fenced(shop)),
            (None, "Fetch", AbortReason::Unknown),
            (Some(rejected), "EndTxn", AbortReason::CommitRejected(shop, error)),
            (Some(timed_out), "Fetch", AbortReason::TimedOut(500)),
        ] {
            let mut builder = TraceBuilder::new();
            store_state(&mut builder, TransactionState::Ongoing);
            builder.emit(
                "shop-0",
                0,
                EventKind::RecordSent { partition, sequence: 0, key: 0, text: trace::Text(None) },
            );
            append(&mut builder, 5, 2);
            builder.emit("shop-0", 0, EventKind::RecordAcked { partition, offset: 5, sequence: 0 });
            if let Some(kind) = earlier {
                let id = builder.emit("broker-1", 0, kind);
                respond(&mut builder, id, "TxnOffsetCommit");
            }
            store_state(&mut builder, TransactionState::PrepareAbort);
            let marked = EventKind::TransactionMarked {
                partition,
                offset: 7,
                producer_id: 7,
                producer_epoch: 0,
                committed: false,
            };
            let marker = builder.emit("broker-1", 0, marked);
            respond(&mut builder, marker - 1, request);
            let (model, marker) = (builder.model(), marker as usize - 1);
            let abort = model.transactions().aborts[0];
            assert_eq!((abort.reason, abort.records, abort.first), (reason, 2, Some((partition, 5, marker))));
            let life = model.life(RecordId { producer: shop, sequence: 0 });
            assert_eq!(life.steps.last(), Some(&LifeStep { index: marker, what: LifeEvent::Aborted(reason) }));
        }
    }

    #[test]
    fn a_transaction_is_open_until_its_marker_aborts_its_records() {
        let mut builder = TraceBuilder::new();
        store_state(&mut builder, TransactionState::Ongoing);
        append(&mut builder, 5, 2);
        store_state(&mut builder, TransactionState::PrepareAbort);
        let (partition, offset) = (orders(), 7);
        let marked =
            EventKind::TransactionMarked { partition, offset, producer_id: 7, producer_epoch: 0, committed: false };
        builder.emit("broker-1", 0, marked);
        store_state(&mut builder, TransactionState::CompleteAbort);
        let model = builder.model();
        let transactions = model.transactions();
        assert_eq!([0, 1, 2, 3].map(|index| transactions.first_open(orders(), index)), [None, Some(5), Some(5), None]);
        assert!(!transactions.is_aborted(orders(), 6, 2) && transactions.is_aborted(orders(), 6, 3));
        assert_eq!((transactions.marker(orders(), 7), transactions.marker(orders(), 6)), (Some(false), None));
        let shop = &transactions.all[&Name::new("shop")];
        assert_eq!(shop[..], [Transaction { from: 0, to: Some(4), committed: Some(false) }]);
    }
}

//! Indexes transactions over time, with their markers and their open and aborted records.

use std::collections::{BTreeMap, BTreeSet};

use trace::{Event, EventKind, Name, Partition, TransactionState};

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

/// Offsets `from..to` of a partition.
type OffsetRange = (i64, i64);

/// All transactions, according to the coordinators and the leaders' logs.
#[derive(Default)]
pub struct Transactions {
    /// By `transactional.id`, in order.
    pub all: BTreeMap<Name, Vec<Transaction>>,
    /// The ids of transactional producers.
    producers: BTreeSet<i64>,
    /// The offsets of transactions without a marker yet, by partition and producer id.
    open: BTreeMap<Partition, BTreeMap<i64, Vec<OffsetRange>>>,
    /// Each change of a partition's first open offset, with the event's index.
    first_open: BTreeMap<Partition, Vec<(usize, Option<i64>)>>,
    /// Aborted ranges, each with the index of its marker's event.
    aborted: BTreeMap<Partition, Vec<(OffsetRange, usize)>>,
    /// For each marker's offset, whether it commits and its event's index.
    markers: BTreeMap<Partition, BTreeMap<i64, (bool, usize)>>,
}

impl Transactions {
    /// Indexes the next event.
    pub fn push(&mut self, index: usize, event: &Event) {
        match &event.kind {
            EventKind::TransactionStored { id, producer_id, state, .. } => {
                self.producers.insert(*producer_id);
                self.on_state_stored(index, *id, *state);
            }
            EventKind::Appended { leading: true, partition, base_offset, records, producer_id, sequence, .. }
                if self.producers.contains(producer_id) && *sequence >= 0 =>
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
                    let aborted = self.aborted.entry(*partition).or_default();
                    aborted.extend(ended.into_iter().map(|range| (range, index)));
                }
                self.update_first_open(index, *partition);
            }
            _ => {}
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
        let aborted = self.aborted.get(&partition).map_or(&[][..], Vec::as_slice);
        let past = &aborted[..aborted.partition_point(|(_, event)| *event <= index)];
        past.iter().any(|((from, to), _)| (*from..*to).contains(&offset))
    }

    /// The first offset at or after `from` that holds neither a marker nor a record known to be aborted.
    pub fn next_record(&self, partition: Partition, from: i64) -> i64 {
        let aborted = self.aborted.get(&partition).map_or(&[][..], Vec::as_slice);
        let skip_hidden = |offset: i64| match self.marker(partition, offset) {
            Some(_) => Some(offset + 1),
            None => aborted.iter().map(|(range, _)| *range).find(|it| (it.0..it.1).contains(&offset)).map(|it| it.1),
        };
        std::iter::successors(Some(from), |offset| skip_hidden(*offset)).last().unwrap_or(from)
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

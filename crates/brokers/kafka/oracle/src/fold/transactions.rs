//! Folds transaction states from coordinators' events, and their outcomes from the markers in the logs.

use judge::ClientSpec;
use sorted::Map;
use trace::{Event, EventId, EventKind, Name, Partition, TransactionState};

use super::World;
use super::log::{Batch, BatchLookup};

/// The status of the transaction that a record belongs to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TransactionStatus {
    /// No marker has ended the transaction yet.
    Open,
    Committed,
    Aborted,
}

/// The last state that a coordinator stored for a producer's transaction.
#[derive(Clone, Debug)]
pub(crate) struct TransactionMetadata {
    /// The `transactional.id`.
    pub id: Name,
    pub state: TransactionState,
    pub partitions: Box<[Partition]>,
    pub event: EventId,
}

/// Transactions by producer id, and the markers of every partition.
#[derive(Default)]
pub(crate) struct Transactions {
    stored: Map<i64, TransactionMetadata>,
    /// By partition index and marker offset: true for a commit marker.
    markers: Map<(usize, i64), bool>,
    /// The same for deposed leaders, whose log survives if they are elected again.
    deposed_markers: Map<(usize, i64), bool>,
}

impl Transactions {
    /// Whether no coordinator has stored a transaction.
    pub fn is_empty(&self) -> bool {
        self.stored.is_empty()
    }

    /// The stored state of a producer's transaction; `None` if the producer is not transactional.
    pub fn get(&self, producer_id: i64) -> Option<&TransactionMetadata> {
        self.stored.get(&producer_id)
    }

    pub(super) fn observe(&mut self, event: &Event, index: Option<usize>, is_deposed: bool) {
        match (&event.kind, index) {
            (EventKind::TransactionStored { id, producer_id, state, partitions, .. }, _) => {
                let (state, event) = (*state, event.id);
                // Keep the partitions of a completed transaction, since a marker may still be in flight.
                let partitions = match self.stored.remove(producer_id) {
                    Some(known) if partitions.is_empty() => known.partitions,
                    _ => partitions.clone(),
                };
                self.stored.insert(*producer_id, TransactionMetadata { id: *id, state, partitions, event });
            }
            (EventKind::TransactionMarked { offset, committed, .. }, Some(index)) => {
                let markers = if is_deposed { &mut self.deposed_markers } else { &mut self.markers };
                markers.insert((index, *offset), *committed);
            }
            _ => {}
        }
    }
}

impl World {
    /// Whether a consumer receives the batch's records. No consumer gets markers, and `read_committed` hides aborted
    /// transactions.
    pub fn is_delivered_to(&self, partition: Partition, batch: &Batch, reader: Option<&ClientSpec>) -> bool {
        let reads_all = !reader.is_some_and(|spec| spec.read_committed);
        !batch.is_control()
            && (reads_all || self.transaction_status(partition, batch.base) != Some(TransactionStatus::Aborted))
    }

    /// The offset of the marker that ends the record at `offset`, in the leader's log.
    pub fn marker_of(&self, partition: Partition, offset: i64) -> Option<i64> {
        let log = &self.partition(partition)?.leader()?.log;
        let BatchLookup::Batch(batch) = log.at(offset) else { return None };
        first_marker_after(log, batch).map(|marker| marker.base)
    }

    /// The status of the transaction of the record at `offset`; `None` if the record is not transactional or no log has
    /// it.
    pub fn transaction_status(&self, partition: Partition, offset: i64) -> Option<TransactionStatus> {
        if self.transactions.is_empty() {
            return None;
        }
        let index = *self.partition_indexes.get(&partition)?;
        let fold = &self.partitions[index];
        let log = &fold.leader().or_else(|| fold.replicas.iter().max_by_key(|replica| replica.log.end))?.log;
        let BatchLookup::Batch(batch) = log.at(offset) else { return None };
        if batch.is_control() || self.transactions.get(batch.producer_id).is_none() {
            return None;
        }
        let Some(marker) = first_marker_after(log, batch) else { return Some(TransactionStatus::Open) };
        let (markers, key) = (&self.transactions, (index, marker.base));
        let committed = markers.markers.get(&key).or(markers.deposed_markers.get(&key))?;
        Some(if *committed { TransactionStatus::Committed } else { TransactionStatus::Aborted })
    }
}

fn first_marker_after<'a>(log: &'a super::log::ReplicaLog, batch: &Batch) -> Option<&'a Batch> {
    log.range(batch.end(), log.end).iter().find(|later| later.is_control() && later.producer_id == batch.producer_id)
}

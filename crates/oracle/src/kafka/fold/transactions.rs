//! How transactions end, as markers in the logs say.

use sorted::Map;
use trace::{Event, EventId, EventKind, Partition, TransactionState};

use super::World;
use super::log::{Batch, Held};
use crate::ClientFacts;

/// How the transaction stands that a record belongs to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Fate {
    /// No marker has ended it yet.
    Open,
    Committed,
    Aborted,
}

/// What a coordinator stored last of a producer's transaction.
#[derive(Clone, Debug)]
pub(crate) struct Stored {
    pub state: TransactionState,
    pub partitions: Box<[Partition]>,
    pub event: EventId,
}

/// Transactions by producer id, and the markers of every partition.
#[derive(Default)]
pub(crate) struct Transactions {
    stored: Map<i64, Stored>,
    /// By the partition's place and the marker's offset: whether it commits.
    markers: Map<(usize, i64), bool>,
}

impl Transactions {
    /// Whether no one has worked in transactions.
    pub fn is_empty(&self) -> bool {
        self.stored.is_empty()
    }

    /// What is known of a producer's transaction; none if it works in none.
    pub fn of(&self, producer_id: i64) -> Option<&Stored> {
        self.stored.get(&producer_id)
    }

    pub(super) fn observe(&mut self, event: &Event, place: Option<usize>) {
        match (&event.kind, place) {
            (EventKind::TransactionStored { producer_id, state, partitions, .. }, _) => {
                let (state, event) = (*state, event.id);
                // The partitions of one that is complete are still of interest: its marker may be on its way.
                let partitions = match self.stored.remove(producer_id) {
                    Some(known) if partitions.is_empty() => known.partitions,
                    _ => partitions.clone(),
                };
                self.stored.insert(*producer_id, Stored { state, partitions, event });
            }
            (EventKind::TransactionMarked { offset, committed, .. }, Some(place)) => {
                self.markers.insert((place, *offset), *committed);
            }
            _ => {}
        }
    }
}

impl World {
    /// Whether a consumer gets the records of a batch: not of a marker, and who reads committed records not those of an aborted transaction.
    pub fn is_for(&self, partition: Partition, batch: &Batch, reader: Option<&ClientFacts>) -> bool {
        let reads_all = !reader.is_some_and(|facts| facts.read_committed);
        !batch.is_control() && (reads_all || self.fate(partition, batch.base) != Some(Fate::Aborted))
    }

    /// How the transaction stands that the record at `offset` belongs to; none if it is in none, or no log tells.
    pub fn fate(&self, partition: Partition, offset: i64) -> Option<Fate> {
        if self.transactions.is_empty() {
            return None;
        }
        let place = *self.places.get(&partition)?;
        let fold = &self.partitions[place];
        let log = &fold.leader().or_else(|| fold.replicas.iter().max_by_key(|replica| replica.log.end))?.log;
        let Held::Batch(batch) = log.at(offset) else { return None };
        if batch.is_control() || self.transactions.of(batch.producer_id).is_none() {
            return None;
        }
        let mut later = log.range(batch.end(), log.end).iter();
        let marker = later.find(|later| later.is_control() && later.producer_id == batch.producer_id);
        let Some(marker) = marker else { return Some(Fate::Open) };
        let committed = self.transactions.markers.get(&(place, marker.base))?;
        Some(if *committed { Fate::Committed } else { Fate::Aborted })
    }
}

//! Gives the journal's states to [`host::History`].

use host::{History, StateIndex, StoreState};

use super::Record;
use super::index::Index;

pub struct JournalHistory {
    history: History,
    /// The index after the batch that is being written. The journal's own index changes only once the write has succeeded.
    index: Index,
    /// The state of `index`. A former primary may record later ones.
    latest: StateIndex,
}

/// The producer audit, and of each queue the number of its entries and the first and last of them.
fn state_of(index: &Index) -> StoreState {
    let queues = index.queues.iter().map(|(id, (_, entries))| {
        (id, entries.len(), entries.first_key_value().map(|it| it.0), entries.last_key_value().map(|it| it.0))
    });
    let producers = index.audit.latest.iter().map(|latest| (&latest.producer, latest.sequence));
    StoreState::of((StoreState::hash_all(queues), StoreState::hash_all(producers)))
}

impl JournalHistory {
    /// Checks the index that a recovery has rebuilt.
    pub fn check_recovery(history: History, index: &Index) -> JournalHistory {
        history.check_recovery(state_of(index));
        JournalHistory { latest: history.latest(), history, index: index.clone() }
    }

    /// Records the state after a batch, before it is written to the file with the number `file`.
    pub fn before_write(&mut self, records: &[Record], file: u64) {
        records.iter().for_each(|record| self.index.apply(record, file));
        self.record();
    }

    /// Returns to the journal's index, because the store had no space for the batch.
    pub fn on_refused(&mut self, index: &Index) {
        self.index = index.clone();
        self.record();
    }

    fn record(&mut self) {
        self.history.record(state_of(&self.index));
        self.latest = self.history.latest();
    }

    /// Declares that the last batch is synced.
    pub fn on_synced(&self) {
        self.history.mark_durable(self.latest);
    }
}

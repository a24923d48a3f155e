//! Gives the states of a classic queue's file to [`host::History`]. A state is the set of persistent messages.

use std::collections::BTreeMap;

use host::{Disk, History, StoreState};
use rabbitmq_queue::Record;

pub(super) struct StoreHistory {
    pub history: History,
    /// The hash of each entry that the records so far leave.
    entries: BTreeMap<u64, u64>,
    /// The sum of those hashes.
    sum: u64,
}

impl StoreHistory {
    /// `None` unless the run checks the rules of storage.
    pub fn open(disk: &Disk, path: &str) -> Option<StoreHistory> {
        Some(StoreHistory { history: disk.history(path)?, entries: BTreeMap::new(), sum: 0 })
    }

    /// Records the state after a record that is appended to the file.
    pub fn append(&mut self, record: &Record) {
        self.apply(record);
        self.history.record(StoreState::of(self.sum));
    }

    /// Records the state of a file that has only these records.
    pub fn replace(&mut self, records: &[Record]) {
        let state = self.replay(records);
        self.history.record(state);
    }

    /// Checks the records that describe a recovered queue.
    pub fn check_recovery(&mut self, records: &[Record]) {
        let state = self.replay(records);
        self.history.check_recovery(state);
    }

    fn replay(&mut self, records: &[Record]) -> StoreState {
        (self.entries, self.sum) = (BTreeMap::new(), 0);
        records.iter().for_each(|record| self.apply(record));
        StoreState::of(self.sum)
    }

    fn apply(&mut self, record: &Record) {
        let replaced = match record {
            Record::Published { entry, expires_at, message } if message.is_persistent() => {
                let hash = StoreState::hash((entry, expires_at, message.id()));
                self.sum = self.sum.wrapping_add(hash);
                self.entries.insert(*entry, hash)
            }
            Record::Removed { entry } => self.entries.remove(entry),
            _ => None,
        };
        self.sum = self.sum.wrapping_sub(replaced.unwrap_or(0));
    }
}

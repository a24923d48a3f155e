//! Gives the coordinators' states to [`host::History`]. A coordinator that loads a partition must get the state that its
//! predecessor had in memory at that offset.

use std::hash::Hash;

use host::{History, StoreState};
use trace::Partition;

use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;

/// The history of one partition of an internal topic, at the log end of its leader.
pub(crate) struct ShardHistory {
    history: History,
    /// The log end offset, and the epoch of the last record.
    end: (i64, i32),
}

impl ShardHistory {
    /// `None` unless the run checks the rules of storage, and this broker leads the partition.
    pub fn at_log_end(partitions: &Partitions, partition: Partition) -> Option<ShardHistory> {
        let host = &partitions.local.host;
        if !host.traces_preconditions() {
            return None;
        }
        let replica = partitions.get(partition).filter(|replica| Replica::is_leader(replica))?;
        let history = host.disk().shared_history(&format!("the coordinator of {partition}"))?;
        Some(ShardHistory { history, end: (replica.log_end(), replica.epoch_of(replica.log_end() - 1)) })
    }

    /// Records a state that includes every record of the log. It is compared only with states that have the same `scope`.
    pub fn record(&self, scope: impl Hash, content: impl Hash) {
        self.history.record(StoreState::at((self.end, scope), content));
    }

    /// Checks a state that was just loaded.
    pub fn check_load(&self, scope: impl Hash, content: impl Hash) {
        self.history.check_recovery(StoreState::at((self.end, scope), content));
    }
}

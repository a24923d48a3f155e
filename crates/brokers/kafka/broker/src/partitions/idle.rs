//! Lets fetchers skip idle partitions, which are most partitions of a large cluster. A fetcher skips a partition until
//! its replica reports a change.

use std::cell::{Cell, RefCell};

use host::Time;
use trace::Partition;

/// Tracks the partitions that one fetcher skips. A replica that changes adds itself to `changed`.
#[derive(Debug, Default)]
pub struct IdlePartitions {
    changed: RefCell<Vec<Partition>>,
    /// The time of the fetcher's last request, at which it was caught up on every skipped partition.
    pub last_fetch: Cell<Time>,
}

impl IdlePartitions {
    /// Reports a change in a skipped partition, which is then no longer skipped.
    pub(crate) fn mark_changed(&self, partition: Partition) {
        self.changed.borrow_mut().push(partition);
    }

    /// The partitions that have changed since the last call.
    pub fn take_changed(&self) -> Vec<Partition> {
        self.changed.take()
    }
}

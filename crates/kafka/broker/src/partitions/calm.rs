//! Most partitions of a large cluster are idle. Who comes for all of them again and again, as followers do, leaves the idle ones out, and is
//! named those in which something changes.

use std::cell::{Cell, RefCell};

use host::Time;
use trace::Partition;

/// What one reader leaves out.
#[derive(Debug, Default)]
pub struct Calm {
    changed: RefCell<Vec<Partition>>,
    /// When the reader came last: it had all there was of every partition that it leaves out.
    pub came: Cell<Time>,
}

impl Calm {
    /// Something changes in a partition that was left out. It is not any more.
    pub(crate) fn ends_for(&self, partition: Partition) {
        self.changed.borrow_mut().push(partition);
    }

    /// The partitions in which something has changed since the last call.
    pub fn take_changed(&self) -> Vec<Partition> {
        self.changed.take()
    }
}

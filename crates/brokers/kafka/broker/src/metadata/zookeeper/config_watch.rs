//! Decides when the brokers of a cluster begin to watch `/config/changes`.

use std::cell::Cell;
use std::rc::Rc;

use host::Notify;

/// Whether brokers with ZooKeeper watch for changed settings and quotas. By default they always do, like Kafka's.
#[derive(Clone, Default)]
pub struct ConfigWatch {
    is_deferred: Rc<Cell<bool>>,
    has_started: Rc<Notify>,
}

impl ConfigWatch {
    /// The brokers that share this value begin to watch when one of them first changes a setting or quota. The cluster
    /// must be new, so that the watch has nothing to report until then.
    ///
    /// The watch's requests alter the timing of a simulation, on which stored plans and snapshots depend.
    pub fn deferred() -> ConfigWatch {
        ConfigWatch { is_deferred: Rc::new(Cell::new(true)), has_started: Rc::default() }
    }

    pub(super) fn start(&self) {
        self.is_deferred.set(false);
        self.has_started.notify_waiters();
    }

    pub(super) fn is_started(&self) -> bool {
        !self.is_deferred.get()
    }

    pub(super) async fn await_start(&self) {
        if !self.is_started() {
            self.has_started.notified().await;
        }
    }
}

//! Publishes a run's progress to other threads.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The simulated time that a run has reached. Other threads may read it. The run only writes it, so watching does not
/// change the run.
#[derive(Clone, Debug, Default)]
pub struct Progress(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    reached_ns: AtomicU64,
    starting: Mutex<Option<String>>,
}

impl Progress {
    /// Simulated time since the start of the run.
    pub fn reached(&self) -> Duration {
        Duration::from_nanos(self.0.reached_ns.load(Ordering::Relaxed))
    }

    /// The node whose program is starting, which may take many seconds of real time and almost no simulated time.
    pub fn starting(&self) -> Option<String> {
        self.lock_starting().clone()
    }

    pub(crate) fn set_starting(&self, node: Option<&str>) {
        let mut starting = self.lock_starting();
        if starting.as_deref() != node {
            *starting = node.map(str::to_owned);
        }
    }

    fn lock_starting(&self) -> MutexGuard<'_, Option<String>> {
        self.0.starting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Never moves backwards, not even when the run is repeated.
    pub(crate) fn advance_to(&self, ns: u64) {
        self.0.reached_ns.fetch_max(ns, Ordering::Relaxed);
    }
}

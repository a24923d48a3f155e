//! Publishes a run's progress to other threads.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The simulated time that a run has reached. Other threads may read it. The run only writes it, so watching does not
/// change the run.
#[derive(Clone, Debug, Default)]
pub struct Progress(Arc<AtomicU64>);

impl Progress {
    /// Simulated time since the start of the run.
    pub fn reached(&self) -> Duration {
        Duration::from_nanos(self.0.load(Ordering::Relaxed))
    }

    /// Never moves backwards, not even when the run is repeated.
    pub(crate) fn advance_to(&self, ns: u64) {
        self.0.fetch_max(ns, Ordering::Relaxed);
    }
}

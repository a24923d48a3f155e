//! Publishes a run's progress to other threads.

// Only other threads read the real time that is stored here.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

/// The simulated time that a run has reached. Other threads may read it. The run only writes it, so watching does not
/// change the run.
#[derive(Clone, Debug, Default)]
pub struct Progress(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    reached_ns: AtomicU64,
    starting: Mutex<Option<String>>,
    warmup_ended: OnceLock<Instant>,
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

    /// The real time at which a run with programs first reached the end of its warm-up.
    pub fn warmup_ended(&self) -> Option<Instant> {
        self.0.warmup_ended.get().copied()
    }

    pub(crate) fn end_warmup(&self) {
        self.0.warmup_ended.get_or_init(Instant::now);
    }

    /// Notes the node whose program is starting, if any.
    pub fn set_starting(&self, node: Option<&str>) {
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

//! Records the events of all nodes in this operating system process as one stream.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use super::local::LocalConnections;
use trace::{Event, EventId, EventKind, Mode, Name, Recorder};

/// A recorder that nodes on several threads share. Times count from its creation.
#[derive(Clone)]
pub struct SharedRecorder {
    recorder: Arc<Mutex<Recorder>>,
    keeps_text: bool,
    start: Instant,
    /// The connections between the nodes that share this recorder.
    local_connections: LocalConnections,
}

impl SharedRecorder {
    /// Creates an empty recorder. It keeps no history in any mode, because a real cluster runs indefinitely.
    /// [`Mode::Full`] only enables the texts of records.
    pub fn new(mode: Mode) -> SharedRecorder {
        let recorder = Arc::new(Mutex::new(Recorder::new(Mode::None)));
        SharedRecorder {
            recorder,
            keeps_text: mode == Mode::Full,
            start: Instant::now(),
            local_connections: LocalConnections::default(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Recorder> {
        self.recorder.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records an event on `node` at the current time, and returns its id.
    pub fn record(&self, node: Name, cause: EventId, kind: EventKind) -> EventId {
        let mut recorder = self.lock();
        let at = crate::clock::nanos(self.start.elapsed());
        recorder.record(at, node, cause, kind)
    }

    /// Moves the events recorded since the last call into `into`, which is cleared first. Events accumulate in memory
    /// until this is called.
    pub fn take_events(&self, into: &mut Vec<Event>) {
        self.lock().take_fresh(into);
    }

    /// Returns the id of the most recent event.
    pub(super) fn last(&self) -> EventId {
        EventId(self.lock().count())
    }

    pub(super) fn local_connections(&self) -> &LocalConnections {
        &self.local_connections
    }

    pub(super) fn wants_text(&self) -> bool {
        self.keeps_text
    }
}

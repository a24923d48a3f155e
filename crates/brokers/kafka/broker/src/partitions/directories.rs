//! Tracks a broker's log directories (`log.dirs`) and which of them have failed.
//!
//! A broker keeps running after a directory fails, as long as another is online (KIP-112). The directory's replicas
//! return when the broker restarts with a working disk.

use std::cell::RefCell;
use std::io;

use host::{Host, Notify};
use sorted::Map;
use trace::EventId;

use crate::fatal::FatalError;

/// The log directories of a broker.
pub struct Directories {
    host: Host,
    paths: Vec<String>,
    /// The event of each failure, by directory index.
    failed: RefCell<Map<usize, EventId>>,
    /// Notified when a directory fails, or when there is more about the directories to report to the controller.
    pub changed: Notify,
}

/// The paths of a broker's log directories, relative to its node's root: `data`, `data-2`, and so on.
pub fn paths(first: &str, count: usize) -> Vec<String> {
    let path = |number| if number == 1 { first.to_owned() } else { format!("{first}-{number}") };
    (1..=count.max(1)).map(path).collect()
}

impl Directories {
    /// All directories begin online.
    pub fn new(host: Host, paths: Vec<String>) -> Directories {
        assert!(!paths.is_empty(), "a broker has a log directory");
        Directories { host, paths, failed: RefCell::default(), changed: Notify::new() }
    }

    pub fn has_multiple(&self) -> bool {
        self.paths.len() > 1
    }

    pub fn path(&self, index: usize) -> &str {
        &self.paths[index]
    }

    /// The indexes of the directories that have not failed.
    pub fn online(&self) -> Vec<usize> {
        let failed = self.failed.borrow();
        (0..self.paths.len()).filter(|index| !failed.contains_key(index)).collect()
    }

    /// The event of each failure, by directory index.
    pub fn failed(&self) -> Map<usize, EventId> {
        self.failed.borrow().clone()
    }

    /// Takes a failed directory offline, or exits if no other is online.
    pub fn fail(&self, index: usize, cause: EventId) {
        if !self.take_offline_unless_last(index, cause) {
            FatalError::LogDirsFailed.exit(&self.host, cause);
        }
    }

    /// Takes a directory offline after an I/O error, if another is online.
    ///
    /// # Errors
    /// Returns `error` if no other directory is online.
    pub fn try_take_offline(&self, index: usize, error: io::Error, cause: EventId) -> io::Result<()> {
        if self.take_offline_unless_last(index, cause) { Ok(()) } else { Err(error) }
    }

    fn take_offline_unless_last(&self, index: usize, cause: EventId) -> bool {
        let has_other = self.online().into_iter().any(|online| online != index);
        if has_other && !self.failed.borrow().contains_key(&index) {
            self.failed.borrow_mut().insert(index, cause);
            self.changed.notify_one();
        }
        has_other
    }
}

//! The log directories of a broker (`log.dirs`), and which of them have failed.
//!
//! A broker goes on without a directory that fails, as long as it has another one (KIP-112). What was in there comes back when the broker
//! starts again with a disk that works.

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
    /// Directories that failed, with the events that came upon that.
    failed: RefCell<Map<usize, EventId>>,
    /// Notified when another one has failed, or the controller is to know more about them.
    pub changed: Notify,
}

/// Where a broker's log directories are, relative to its node's root: `data`, `data-2`, and so on.
pub fn paths(first: &str, count: usize) -> Vec<String> {
    let path = |number| if number == 1 { first.to_owned() } else { format!("{first}-{number}") };
    (1..=count.max(1)).map(path).collect()
}

impl Directories {
    /// Directories that all work.
    pub fn new(host: Host, paths: Vec<String>) -> Directories {
        assert!(!paths.is_empty(), "a broker has a log directory");
        Directories { host, paths, failed: RefCell::default(), changed: Notify::new() }
    }

    /// Whether there is more than one.
    pub fn are_several(&self) -> bool {
        self.paths.len() > 1
    }

    /// Where a directory is.
    pub fn path(&self, place: usize) -> &str {
        &self.paths[place]
    }

    /// Those that work, by their places.
    pub fn working(&self) -> Vec<usize> {
        let failed = self.failed.borrow();
        (0..self.paths.len()).filter(|place| !failed.contains_key(place)).collect()
    }

    /// Those that have failed, each with its event.
    pub fn failed(&self) -> Map<usize, EventId> {
        self.failed.borrow().clone()
    }

    /// The disk under a directory failed. The broker does without it, or ends if it has no other one.
    pub fn fail(&self, place: usize, cause: EventId) {
        if !self.give_up(place, cause) {
            FatalError::LogDirsFailed.exit(&self.host, cause);
        }
    }

    /// Goes on after an error in a directory, if there is another one.
    ///
    /// # Errors
    /// The same error if there is none.
    pub fn survive(&self, place: usize, error: io::Error, cause: EventId) -> io::Result<()> {
        if self.give_up(place, cause) { Ok(()) } else { Err(error) }
    }

    fn give_up(&self, place: usize, cause: EventId) -> bool {
        let has_other = self.working().into_iter().any(|working| working != place);
        if has_other && !self.failed.borrow().contains_key(&place) {
            self.failed.borrow_mut().insert(place, cause);
            self.changed.notify_one();
        }
        has_other
    }
}

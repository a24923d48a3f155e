//! Lists the changes to folders that are not committed. All their paths are canonical.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::Number;
use crate::linux::clock::SECOND;

/// The greatest age of a transaction.
const COMMIT_INTERVAL_NS: i64 = 5 * SECOND;

/// A file that has lost a name, and that a hard link keeps until the commit.
#[derive(Clone, Serialize, Deserialize)]
pub struct Retained {
    pub number: Number,
    /// The real path of that link.
    pub link: PathBuf,
}

#[derive(Clone, Serialize, Deserialize)]
pub enum Change {
    Created(PathBuf),
    Removed(PathBuf, Retained),
    Renamed { from: PathBuf, to: PathBuf, replaced: Option<Retained> },
}

impl Change {
    pub fn into_retained(self) -> Option<Retained> {
        match self {
            Change::Created(_) => None,
            Change::Removed(_, file) => Some(file),
            Change::Renamed { replaced, .. } => replaced,
        }
    }
}

/// The running transaction.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Journal {
    changes: Vec<Change>,
    /// The monotonic time of the first change.
    since: i64,
    /// The number of changes in earlier transactions.
    committed: u64,
}

impl Journal {
    /// The number of changes so far.
    pub fn position(&self) -> u64 {
        self.committed + self.changes.len() as u64
    }

    pub fn uncommitted(&self) -> u64 {
        self.changes.len() as u64
    }

    pub fn is_due(&self, now: i64) -> bool {
        !self.changes.is_empty() && now >= self.since + COMMIT_INTERVAL_NS
    }

    pub fn push(&mut self, change: Change, now: i64) {
        if self.changes.is_empty() {
            self.since = now;
        }
        self.changes.push(change);
    }

    /// Removes the latest change, unless it is committed or precedes `position`.
    pub fn pop_after(&mut self, position: u64) -> Option<Change> {
        if self.position() > position { self.changes.pop() } else { None }
    }

    /// The real paths of the links that keep removed files.
    pub fn links(&mut self) -> impl Iterator<Item = &mut PathBuf> {
        self.changes.iter_mut().filter_map(|change| match change {
            Change::Removed(_, file) | Change::Renamed { replaced: Some(file), .. } => Some(&mut file.link),
            Change::Created(_) | Change::Renamed { .. } => None,
        })
    }

    /// Ends the transaction, and returns its changes.
    pub fn take(&mut self) -> Vec<Change> {
        self.committed = self.position();
        std::mem::take(&mut self.changes)
    }
}

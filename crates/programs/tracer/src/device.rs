//! Defines the caller's part in the disk that holds an [`Overlay`](crate::Overlay)'s copies.

use std::path::PathBuf;

/// The device below the page cache. Each method is called only when its result affects a call of the program.
pub trait Device {
    /// The time in nanoseconds that a sync of this many bytes takes.
    fn sync_time(&self, bytes: u64) -> u64;
    /// Whether syncs wait.
    fn is_stalled(&self) -> bool;
    /// Whether calls that need space fail with `ENOSPC`.
    fn is_full(&self) -> bool;
    /// Whether changes and syncs fail with `EIO`.
    fn has_failed(&self) -> bool;
    /// The same for one file or folder. `path` looks up its path relative to the working directory, if it has one.
    fn has_failed_at(&self, _path: &dyn Fn() -> Option<PathBuf>) -> bool {
        false
    }
}

/// The changes that survive a power loss although they were not durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Keep {
    /// No change survives.
    None,
    /// Every change survives.
    All,
    /// This seed selects overwritten pages, a prefix of each file's appended pages, and a prefix of the journal.
    Random(u64),
}

/// The effect of a power loss.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Losses {
    /// The dirty pages that survived.
    pub pages_kept: u32,
    /// The dirty pages that were lost.
    pub pages_lost: u32,
    /// The creations, renames and removals that were undone.
    pub entries_lost: u32,
}

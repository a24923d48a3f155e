//! Checks the free space of the real disk, because a program would take its `ENOSPC` for a fault of the scenario.

use std::io;
use std::path::Path;

/// The space that must remain free after a file has grown.
const RESERVE_BYTES: u64 = 16 << 20;

/// Fails unless the folder's file system has room for this many more bytes. The error has no number, and so ends the run.
pub(super) fn check(folder: &Path, bytes: u64) -> io::Result<()> {
    let needed = bytes.saturating_add(RESERVE_BYTES);
    match rustix::fs::statvfs(folder) {
        // A file system without a size, such as ramfs, reports no blocks.
        Ok(disk) if disk.f_blocks > 0 && disk.f_bavail.saturating_mul(disk.f_frsize) < needed => {
            Err(io::Error::other(format!(
                "this machine has less than {} MiB free for the program's files; free some space, or set TMPDIR to another folder",
                needed.div_ceil(1 << 20)
            )))
        }
        _ => Ok(()),
    }
}

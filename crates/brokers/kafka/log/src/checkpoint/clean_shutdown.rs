//! Manages the clean-shutdown marker, which shows that a broker flushed all its logs before it stopped.

use std::io;

use host::Disk;

/// The marker's name in the data directory.
pub const CLEAN_SHUTDOWN: &str = ".kafka_cleanshutdown";

/// Durably deletes the marker from `directory`, and returns whether it existed.
///
/// Call this before loading any log. Otherwise a crash during loading would leave the marker, and the next start would
/// skip recovery (KAFKA-10471).
///
/// # Errors
/// If the disk fails.
pub async fn take_clean_shutdown(disk: &Disk, directory: &str) -> io::Result<bool> {
    let clean = is_clean_shutdown(disk, directory);
    if clean {
        disk.delete(&format!("{directory}/{CLEAN_SHUTDOWN}"))?;
        disk.sync_dir(directory).await?;
    }
    Ok(clean)
}

/// Whether the marker is in `directory`.
pub fn is_clean_shutdown(disk: &Disk, directory: &str) -> bool {
    disk.exists(&format!("{directory}/{CLEAN_SHUTDOWN}"))
}

/// Writes the marker to `directory`. Call this after all logs are flushed and all checkpoints are written.
///
/// # Errors
/// If the disk fails.
pub async fn write_clean_shutdown(disk: &Disk, directory: &str) -> io::Result<()> {
    disk.write_atomically(&format!("{directory}/{CLEAN_SHUTDOWN}"), b"0\n").await
}

//! The clean-shutdown marker (KIP-966): the broker epoch in which a broker stopped with complete logs.
//!
//! A broker sends that epoch when it registers. As in Kafka, the marker stays until the broker first applies metadata,
//! which may change its logs: waiting for a controller, or a restart during that wait, does not make a clean stop
//! unclean.

use std::io;

use host::Disk;

const PATH: &str = "metadata/clean-stop";

/// Writes the marker. A broker that never registered has no epoch, and leaves the marker of its predecessor as it is.
pub async fn write(disk: &Disk, broker_epoch: i64) -> io::Result<()> {
    if broker_epoch < 0 {
        return Ok(());
    }
    disk.write_atomically(PATH, broker_epoch.to_string().as_bytes()).await
}

/// The epoch in the marker; -1 without one.
pub(super) fn read(disk: &Disk) -> i64 {
    disk.read(PATH).ok().and_then(|text| String::from_utf8(text).ok()?.trim().parse().ok()).unwrap_or(-1)
}

/// Deletes the marker, so that a later unclean stop does not find it.
pub(super) async fn delete(disk: &Disk) -> io::Result<()> {
    match disk.delete(PATH) {
        Ok(()) => disk.sync_dir("metadata").await,
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

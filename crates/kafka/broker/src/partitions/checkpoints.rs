//! High watermarks and recovery points on disk, and the end of a broker that ends well.

use std::io;
use std::rc::Rc;

use log::checkpoint::{self, Offsets};
use trace::{EventId, EventKind, Partition};

use super::table::Partitions;
use crate::config::milliseconds;

impl Partitions {
    /// Writes a checkpoint of this name into each log directory that works, for the logs in it.
    ///
    /// # Errors
    /// Of the only disk that was left.
    pub(super) async fn write_checkpoints(&self, file: &str, offsets: &Offsets) -> io::Result<()> {
        for place in self.directories.working() {
            let is_here = |partition: &Partition| self.get(*partition).is_none_or(|it| it.directory == place);
            let here = offsets.iter().filter(|(partition, _)| is_here(partition));
            let here = here.map(|(partition, offset)| (*partition, *offset)).collect();
            let path = format!("{}/{file}", self.directories.path(place));
            let written = checkpoint::write_offsets(&self.local.host.disk(), &path, &here).await;
            if let Err(error) = written {
                self.directories.survive(place, error, self.local.started)?;
            }
        }
        Ok(())
    }

    pub(super) fn offsets(&self, of: impl Fn(&log::Log) -> i64) -> Offsets {
        self.table.borrow().iter().map(|(partition, it)| (*partition, of(&it.state().log))).collect()
    }

    /// Writes all high watermarks.
    ///
    /// # Errors
    /// Of the only disk that was left.
    pub async fn checkpoint_high_watermarks(&self) -> io::Result<()> {
        let _one_at_a_time = self.high_watermarks.lock().await;
        self.write_checkpoints(checkpoint::REPLICATION_OFFSET_CHECKPOINT, &self.offsets(log::Log::high_watermark)).await
    }

    /// Writes all recovery points: below them nothing has to be looked at again after a crash.
    ///
    /// # Errors
    /// Of the only disk that was left.
    pub async fn checkpoint_recovery_points(&self) -> io::Result<()> {
        let _one_at_a_time = self.recovery_points.lock().await;
        self.write_checkpoints(checkpoint::RECOVERY_POINT_CHECKPOINT, &self.offsets(log::Log::recovery_point)).await
    }

    /// Writes where logs start of which a request has deleted records, unless the file has that already.
    ///
    /// # Errors
    /// Of the only disk that was left.
    pub async fn checkpoint_log_starts(&self) -> io::Result<()> {
        let mut written = self.log_starts.lock().await;
        let mut starts = self.offsets(|log| log.start_within_segment().unwrap_or(0));
        starts.retain(|_, start| *start > 0);
        if *written != starts {
            self.write_checkpoints(checkpoint::LOG_START_OFFSET_CHECKPOINT, &starts).await?;
            *written = starts;
        }
        Ok(())
    }

    /// Writes them again if the file names this partition, whose log may start further back now.
    pub(super) async fn correct_log_start(&self, partition: Partition) -> io::Result<()> {
        let is_named = self.log_starts.lock().await.contains_key(&partition);
        if is_named { self.checkpoint_log_starts().await } else { Ok(()) }
    }

    /// Writes the index files that are out of date, where others may read them.
    fn refresh_indexes(&self) {
        if self.local.host.disk().has_other_readers() {
            for replica in self.all() {
                // The log does without them: a disk that fails shows when something is appended.
                let _ = replica.work().log.refresh_index();
            }
        }
    }

    /// Appends nothing more, flushes and closes all logs, writes the checkpoints, and last the marker that makes the next start skip recovery.
    ///
    /// # Errors
    /// Of the only disk that was left; then there is no marker.
    pub async fn close(&self, cause: EventId) -> io::Result<()> {
        self.closing.set(true);
        for replica in self.all() {
            let closed = replica.change().log.close().map_err(io::Error::other);
            let closed = match closed {
                Ok(()) => self.write_topic_id(&replica).await,
                Err(error) => Err(error),
            };
            let flushed = match closed {
                Ok(()) => self.flush(&replica, cause).await.map_err(|error| io::Error::other(error.name())),
                Err(error) => Err(error),
            };
            if let Err(error) = flushed {
                self.directories.survive(replica.directory, error, cause)?;
            }
        }
        self.checkpoint_recovery_points().await?;
        self.checkpoint_log_starts().await?;
        self.checkpoint_high_watermarks().await?;
        // Before the marker: a process killed while that is synced leaves it, and rightly.
        self.local.host.emit(cause, EventKind::LogsClosed);
        for place in self.directories.working() {
            let written = checkpoint::write_clean_shutdown(&self.local.host.disk(), self.directories.path(place)).await;
            if let Err(error) = written {
                self.directories.survive(place, error, cause)?;
            }
        }
        Ok(())
    }
}

/// Writes high watermarks every `replica.high.watermark.checkpoint.interval.ms`.
pub async fn run_high_watermark_checkpoints(partitions: Rc<Partitions>) {
    let interval = milliseconds(partitions.local.settings.replica_high_watermark_checkpoint_interval_ms);
    loop {
        partitions.local.host.sleep(interval).await;
        if partitions.local.host.buggify("broker/checkpoint-skipped", partitions.local.started) {
            continue;
        }
        if partitions.checkpoint_high_watermarks().await.is_err() {
            partitions.halt(partitions.local.started);
        }
        partitions.refresh_indexes();
    }
}

/// Writes recovery points and log starts every `log.flush.offset.checkpoint.interval.ms`.
pub async fn run_recovery_point_checkpoints(partitions: Rc<Partitions>) {
    let interval = milliseconds(partitions.local.settings.log_flush_offset_checkpoint_interval_ms);
    loop {
        partitions.local.host.sleep(interval).await;
        if partitions.checkpoint_recovery_points().await.is_err() || partitions.checkpoint_log_starts().await.is_err() {
            partitions.halt(partitions.local.started);
        }
    }
}

//! Logs that are cut or emptied, so that they agree with their leaders'.

use std::io;

use trace::{EventId, EventKind};

use super::replica::Replica;
use super::table::Partitions;

impl Partitions {
    /// Cuts a replica's log at `to`, if it is longer. Should the recovery point or the cleaner's checkpoint on disk be beyond
    /// that, it is rewritten before anything can be appended there: else a later crash would take new records for checked
    /// ones, or for cleaned ones (KAFKA-3330).
    ///
    /// # Errors
    /// Of the disk.
    pub async fn truncate(&self, replica: &Replica, to: i64, cause: EventId) -> io::Result<()> {
        let (stale_recovery_point, stale_cleaned) = {
            let mut state = replica.change();
            let (from, recovery_point) = (state.log.end_offset(), state.log.recovery_point());
            let cleaned = state.log.first_dirty_offset();
            state.log.truncate_to(to).map_err(io::Error::other)?;
            let end = state.log.end_offset();
            state.counted_end = state.counted_end.min(end);
            if end < from {
                self.local.host.emit(cause, EventKind::Truncated { partition: replica.partition, to: end, from });
            }
            (end < recovery_point, end < cleaned)
        };
        if stale_recovery_point {
            self.checkpoint_recovery_points().await?;
        }
        if stale_cleaned {
            self.checkpoint_cleaned().await?;
        }
        self.correct_log_start(replica.partition).await
    }

    /// Empties a replica's log: the leader's begins beyond its end.
    ///
    /// # Errors
    /// Of the disk.
    pub async fn restart_at(&self, replica: &Replica, offset: i64, cause: EventId) -> io::Result<()> {
        let stale_cleaned = {
            let mut state = replica.change();
            let (from, cleaned) = (state.log.end_offset(), state.log.first_dirty_offset());
            state.log.truncate_fully_and_start_at(offset).map_err(io::Error::other)?;
            state.counted_end = offset;
            let partition = replica.partition;
            let event = self.local.host.emit(cause, EventKind::Truncated { partition, to: offset, from });
            self.local.host.emit(event, EventKind::LogStartMoved { partition, to: offset });
            offset < cleaned
        };
        if stale_cleaned {
            self.checkpoint_cleaned().await?;
        }
        self.correct_log_start(replica.partition).await?;
        self.checkpoint_recovery_points().await
    }
}

//! Truncates a follower's log so that it agrees with the leader's.

use std::io;

use trace::{EventId, EventKind};

use super::replica::Replica;
use super::table::Partitions;
use crate::file_deletion::remove_segments_later;

impl Partitions {
    /// Truncates a replica's log to `to`, if it is longer. A recovery point or cleaner checkpoint beyond the new end is
    /// rewritten before anything is appended. Otherwise new records would count as validated or cleaned after a crash
    /// (KAFKA-3330).
    ///
    /// # Errors
    /// If the disk fails.
    pub async fn truncate(&self, replica: &Replica, to: i64, cause: EventId) -> io::Result<()> {
        let (stale_recovery_point, stale_cleaner_checkpoint) = {
            let mut state = replica.state_mut();
            let (from, recovery_point) = (state.log.end_offset(), state.log.recovery_point());
            let cleaned = state.log.first_dirty_offset();
            state.log.truncate_to(to).map_err(io::Error::other)?;
            remove_segments_later(&self.local.host, &mut state.log, replica.settings.borrow().file_delete_delay_ms);
            let end = state.log.end_offset();
            state.visible_end = state.visible_end.min(end);
            if end < from {
                self.local.host.emit(cause, EventKind::Truncated { partition: replica.partition, to: end, from });
                replica.list_producers(&self.local.host, &state.log);
            }
            (end < recovery_point, end < cleaned)
        };
        if stale_recovery_point {
            self.checkpoint_recovery_points().await?;
        }
        if stale_cleaner_checkpoint {
            self.checkpoint_cleaned().await?;
        }
        self.correct_log_start(replica.partition).await
    }

    /// Empties a replica's log and restarts it at `offset`, the leader's log start.
    ///
    /// # Errors
    /// If the disk fails.
    pub async fn truncate_fully_and_start_at(&self, replica: &Replica, offset: i64, cause: EventId) -> io::Result<()> {
        let stale_cleaner_checkpoint = {
            let mut state = replica.state_mut();
            let (from, cleaned) = (state.log.end_offset(), state.log.first_dirty_offset());
            state.log.truncate_fully_and_start_at(offset).map_err(io::Error::other)?;
            remove_segments_later(&self.local.host, &mut state.log, replica.settings.borrow().file_delete_delay_ms);
            state.visible_end = offset;
            let partition = replica.partition;
            let event = self.local.host.emit(cause, EventKind::Truncated { partition, to: offset, from });
            self.local.host.emit(event, EventKind::LogStartMoved { partition, to: offset });
            offset < cleaned
        };
        if stale_cleaner_checkpoint {
            self.checkpoint_cleaned().await?;
        }
        self.correct_log_start(replica.partition).await?;
        self.checkpoint_recovery_points().await
    }
}

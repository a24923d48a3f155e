//! Truncates the log to an offset, or empties it.

use std::io;

use crate::batch_reader::Replay;
use crate::history::state_at;
use crate::segment::{self, Segment};
use crate::{Log, LogError, ProducerStates, ReadError};

impl Log {
    /// Removes all records from `offset` on, including the whole batch that contains it. Also updates the epoch cache,
    /// producer state, high watermark and recovery point. At or above the log end, removes only epochs without records
    /// (KAFKA-10706).
    ///
    /// The caller must write the recovery-point checkpoint before the next append. With a stale checkpoint, recovery
    /// would trust unflushed bytes.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn truncate_to(&mut self, offset: i64) -> Result<(), LogError> {
        self.check_online()?;
        if offset < self.start_offset() {
            return self.truncate_fully_and_start_at(offset);
        }
        if offset < self.end_offset() {
            let truncated = self.truncate_segments(offset);
            self.offline_on_error(truncated)?;
        }
        if self.epochs.truncate_from_end(offset.min(self.end_offset())) {
            self.write_epochs()?;
        }
        Ok(())
    }

    fn truncate_segments(&mut self, offset: i64) -> Result<(), LogError> {
        let keep = self.segment_of(offset);
        let old = &self.segments[keep];
        let path = segment::path(&self.directory, old.base, "log");
        let position = old.locate(offset).map_err(|error| LogError::at(&path)(into_io(error)))?;
        let position = position.map_or(old.size, |(position, _)| position);
        self.abort_swap()?;
        for later in self.segments.drain(keep + 1..).rev() {
            self.deleted_files.delete_segment(&self.disk, &self.directory, later.base)?;
            self.directory_changes += 1;
        }
        let old = &self.segments[keep];
        old.file.set_len(position).map_err(LogError::at(&path))?;
        let mut kept = Segment::empty(old.file.clone(), old.base, &self.config, old.producers_before.clone());
        (kept.snapshot, kept.created) = (old.snapshot.clone(), old.created);
        let mut replay = Replay::new(kept.base, kept.producers_before.clone());
        if let Some(reason) = kept.load(position, false, &mut replay).map_err(LogError::at(&path))? {
            return Err(LogError::at(&path)(io::Error::other(reason)));
        }
        self.segments[keep] = kept;
        self.producers = replay.producers;
        if let Some(history) = &self.history {
            history.check_truncation(state_at(self.end_offset(), &self.epochs, &self.producers));
        }
        self.on_truncation();
        Ok(())
    }

    /// Empties the log and restarts it at `offset`. A follower does this when the leader's log starts beyond its own
    /// end.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn truncate_fully_and_start_at(&mut self, offset: i64) -> Result<(), LogError> {
        self.check_online()?;
        let emptied = self.reset_segments(offset.max(0));
        self.offline_on_error(emptied)?;
        self.epochs.clear();
        self.producers.clear();
        self.on_truncation();
        self.write_epochs()
    }

    fn reset_segments(&mut self, offset: i64) -> Result<(), LogError> {
        self.abort_swap()?;
        for segment in self.segments.iter().rev() {
            self.deleted_files.delete_segment(&self.disk, &self.directory, segment.base)?;
        }
        self.directory_changes += 1;
        self.start.delete_obsolete_files(&self.disk, &self.directory, &mut self.deleted_files)?;
        self.start.reset(&self.disk, &self.directory, offset, self.directory_changes)?;
        let no_producers = ProducerStates::default();
        let mut empty = Segment::create(&self.disk, &self.directory, offset, &self.config, no_producers)?;
        // Overwrite any snapshot that a power loss restored for an earlier segment with this base offset.
        empty.write_snapshot(&self.disk, &self.directory)?;
        self.segments = vec![empty];
        self.deleted_before = 0;
        Ok(())
    }

    fn on_truncation(&mut self) {
        self.truncations += 1;
        // Records appended from here on have not been cleaned (KAFKA-3330).
        self.first_dirty = self.first_dirty.min(self.end_offset());
        self.recovery_point = self.recovery_point.min(self.end_offset());
        // Clamp to both bounds: a log that restarts above its old end must raise its high watermark (KAFKA-9491).
        self.set_high_watermark(self.high_watermark);
    }
}

fn into_io(error: ReadError) -> io::Error {
    match error {
        ReadError::Io(error) => error,
        error => io::Error::other(error),
    }
}

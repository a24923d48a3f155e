//! Records that a request deletes (KIP-107): the log then starts inside a segment, perhaps inside a batch.
//!
//! Retention takes the files, a segment at a time. The offset itself is in memory and in the broker's checkpoint, so a broker
//! that is killed may return with records that were deleted since the last one, as Kafka's does.

use bytes::Bytes;
use wire::batch::BatchHeader;

use crate::{AppendError, AppendedBatch, Log, LogError};

impl Log {
    /// Deletes all records below `offset`, as far as they are committed; returns the log start offset.
    ///
    /// # Errors
    /// Of the disk.
    pub fn delete_records_before(&mut self, offset: i64) -> Result<i64, LogError> {
        self.check_online()?;
        self.begin_at(offset.min(self.high_watermark))?;
        Ok(self.start_offset())
    }

    /// Where the log starts, if that is after its first segment's beginning: what the broker's checkpoint holds.
    pub fn start_within_segment(&self) -> Option<i64> {
        (self.start_offset() > self.segments[0].base).then_some(self.start_offset())
    }

    /// Takes over the checkpoint after [`Log::open`]. A log of which a power loss has left nothing from there on begins there again.
    ///
    /// # Errors
    /// Of the disk.
    pub fn restore_start(&mut self, offset: i64) -> Result<(), LogError> {
        if offset > self.end_offset() { self.truncate_fully_and_start_at(offset) } else { self.begin_at(offset) }
    }

    fn begin_at(&mut self, offset: i64) -> Result<(), LogError> {
        if offset <= self.start_offset() {
            return Ok(());
        }
        self.deleted_before = offset;
        self.set_high_watermark(self.high_watermark);
        if self.epochs.truncate_from_start(offset) { self.write_epochs() } else { Ok(()) }
    }

    /// Appends a leader's batches to a follower's empty log that starts inside the first of them: the log takes that one whole, and
    /// starts where it did. None if that is not so.
    pub(crate) fn append_around_start(&mut self, bytes: &Bytes) -> Result<Option<Vec<AppendedBatch>>, AppendError> {
        let start = self.end_offset();
        if self.start_offset() < start {
            return Ok(None);
        }
        let Ok(header) = BatchHeader::parse(bytes) else { return Ok(None) };
        let Ok(first) = AppendedBatch::from_header(&header) else { return Ok(None) };
        if !(first.base_offset + 1..first.next_offset()).contains(&start) {
            return Ok(None);
        }
        self.truncate_fully_and_start_at(first.base_offset)?;
        let appended = self.append_as_follower(bytes.clone());
        if appended.is_err() && !self.is_offline() {
            self.truncate_fully_and_start_at(start)?;
        }
        let batches = appended?;
        self.begin_at(start)?;
        Ok(Some(batches))
    }
}

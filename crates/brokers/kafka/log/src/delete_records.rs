//! Implements DeleteRecords (KIP-107), which can move the log start offset into a segment or even into a batch.
//!
//! Retention later deletes the files, one segment at a time. The offset is kept only in memory and in the broker's
//! checkpoint. As in Kafka, records deleted since the last checkpoint can reappear after a crash.

use bytes::Bytes;
use wire::batch::BatchHeader;

use crate::{AppendError, AppendedBatch, Log, LogError};

impl Log {
    /// Deletes the records below `offset`, up to the high watermark. Returns the log start offset.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn delete_records_before(&mut self, offset: i64) -> Result<i64, LogError> {
        self.check_online()?;
        self.advance_start_offset(offset.min(self.high_watermark))?;
        Ok(self.start_offset())
    }

    /// The log start offset, if it is above the first segment's base offset. The broker checkpoints this value.
    pub fn start_within_segment(&self) -> Option<i64> {
        (self.start_offset() > self.segments[0].base).then_some(self.start_offset())
    }

    /// Restores the checkpointed log start offset after [`Log::open`]. If a power loss left the log ending below
    /// `offset`, the log is emptied and starts there.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn restore_start(&mut self, offset: i64) -> Result<(), LogError> {
        if offset > self.end_offset() {
            self.truncate_fully_and_start_at(offset)
        } else {
            self.advance_start_offset(offset)
        }
    }

    fn advance_start_offset(&mut self, offset: i64) -> Result<(), LogError> {
        if offset <= self.start_offset() {
            return Ok(());
        }
        self.deleted_before = offset;
        self.set_high_watermark(self.high_watermark);
        if self.epochs.truncate_from_start(offset) { self.write_epochs() } else { Ok(()) }
    }

    /// Appends to an empty follower log whose start offset is inside the first fetched batch. Stores that batch whole
    /// and keeps the start offset. Returns `None` in all other cases.
    pub(crate) fn append_across_start_offset(
        &mut self,
        bytes: &Bytes,
    ) -> Result<Option<Vec<AppendedBatch>>, AppendError> {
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
        self.advance_start_offset(start)?;
        Ok(Some(batches))
    }
}

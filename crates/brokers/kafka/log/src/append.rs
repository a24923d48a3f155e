//! Appends batches as leader, coordinator or follower. An append takes one pass over the headers, one CRC check and one
//! write. Records are decoded only for compacted topics and for recompression.

use bytes::{Buf, Bytes};
use wire::batch::{self, BatchHeader};

use crate::batch_reader::check_continues;
use crate::history::state_at;
use crate::producers::SequenceCheck;
use crate::{AppendError, AppendedBatch, Discontinuity, Log, ProducerError, TimestampType};

/// The outcome of appending a produced batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AppendOutcome {
    /// The batch was appended.
    New(AppendedBatch),
    /// The batch is a retry and was not appended again. The producer receives the offsets of the original.
    Duplicate {
        /// Offset of the original batch's first record.
        base_offset: i64,
        /// Offset of the original batch's last record.
        last_offset: i64,
        /// The original batch's largest timestamp, in ms.
        timestamp: i64,
        /// Id of the idempotent producer.
        producer_id: i64,
        /// The producer's epoch.
        producer_epoch: i16,
        /// Sequence number of the batch's first record.
        sequence: i32,
    },
}

/// Checks that every record has a key and that the offsets are consecutive. Compaction relies on both.
fn check_compactable(bytes: &Bytes, first: i64) -> Result<(), AppendError> {
    for (index, record) in (0..).zip(batch::record_iterator(bytes)?) {
        let record = record?;
        if record.key.is_none() {
            return Err(AppendError::Invalid("a compacted topic cannot accept a record without a key"));
        }
        // The subtraction wraps because a client may send any base offset; the leader overwrites it.
        if record.offset.wrapping_sub(first) != index {
            return Err(AppendError::Invalid("record offsets are not consecutive"));
        }
    }
    Ok(())
}

impl AppendOutcome {
    /// Offset of the batch's first record, or of the original's for a duplicate.
    pub const fn base_offset(&self) -> i64 {
        match self {
            AppendOutcome::New(batch) => batch.base_offset,
            AppendOutcome::Duplicate { base_offset, .. } => *base_offset,
        }
    }

    /// Offset of the batch's last record, or of the original's for a duplicate.
    pub const fn last_offset(&self) -> i64 {
        match self {
            AppendOutcome::New(batch) => batch.last_offset,
            AppendOutcome::Duplicate { last_offset, .. } => *last_offset,
        }
    }
}

impl Log {
    /// Appends one batch from a client: assigns its offsets, stamps the leader epoch, and detects an idempotent
    /// producer's retry. `now_ms` is the wall clock, for topics with `LogAppendTime`.
    ///
    /// # Errors
    /// See [`AppendError`]. The log is unchanged.
    pub fn append_as_leader(
        &mut self,
        bytes: Bytes,
        leader_epoch: i32,
        now_ms: i64,
    ) -> Result<AppendOutcome, AppendError> {
        let header = self.validate_leader_batch(&bytes, leader_epoch)?;
        if header.is_control() {
            return Err(AppendError::Invalid("clients may not send control records"));
        }
        if header.record_count < 1 || header.last_offset_delta != header.record_count - 1 {
            return Err(AppendError::Invalid("the record count must be positive and match the offset range"));
        }
        if self.config.compact {
            check_compactable(&bytes, header.base_offset)?;
        }
        if header.has_producer_id() && (header.base_sequence < 0 || header.producer_epoch < 0) {
            return Err(AppendError::Invalid("a batch with a producer id needs an epoch and a sequence number"));
        }
        let batch = self.assign_offsets(&header, leader_epoch)?;
        if let SequenceCheck::Duplicate(old) = self.producers.check(&batch)? {
            if self.config.flaws.no_dedup {
                let (producer_id, last, found) = (batch.producer_id, old.last_sequence, batch.sequence);
                return Err(ProducerError::OutOfOrderSequence { producer_id, last, found }.into());
            }
            return Ok(AppendOutcome::Duplicate {
                base_offset: old.base_offset,
                last_offset: old.last_offset,
                timestamp: old.timestamp,
                producer_id: batch.producer_id,
                producer_epoch: batch.producer_epoch,
                sequence: batch.sequence,
            });
        }
        let Some(compression) = self.config.compression.filter(|wanted| header.compression() != Ok(*wanted)) else {
            return self.append_assigned(&bytes, batch, now_ms).map(AppendOutcome::New);
        };
        // Recompression changes the size, so validate the batch again.
        let bytes = batch::recompressed(&bytes, compression)?;
        let batch = self.assign_offsets(&self.validate_leader_batch(&bytes, leader_epoch)?, leader_epoch)?;
        self.append_assigned(&bytes, batch, now_ms).map(AppendOutcome::New)
    }

    /// Appends one batch from a coordinator on this broker: coordinator state, transactional offset commits, or a
    /// transaction marker.
    ///
    /// # Errors
    /// See [`AppendError`]. The log is unchanged.
    pub fn append_as_coordinator(
        &mut self,
        bytes: Bytes,
        leader_epoch: i32,
        now_ms: i64,
    ) -> Result<AppendedBatch, AppendError> {
        let header = self.validate_leader_batch(&bytes, leader_epoch)?;
        let batch = self.assign_offsets(&header, leader_epoch)?.with_marker(&bytes);
        let AppendedBatch { producer_id, producer_epoch: found, .. } = batch;
        if let Some(current) = self.producers.get(producer_id).map(|state| state.epoch).filter(|epoch| found < *epoch) {
            return Err(ProducerError::InvalidProducerEpoch { producer_id, current, found }.into());
        }
        self.append_assigned(&bytes, batch, now_ms)
    }

    /// Appends batches fetched from the leader, unmodified. All batches are validated before the first is written.
    ///
    /// # Errors
    /// See [`AppendError`]. The log is unchanged, unless the disk failed.
    pub fn append_as_follower(&mut self, bytes: Bytes) -> Result<Vec<AppendedBatch>, AppendError> {
        self.check_online()?;
        if let Some(batches) = self.append_across_start_offset(&bytes)? {
            return Ok(batches);
        }
        let batches = self.validate_follower_batches(&bytes)?;
        let (mut rest, mut unwritten) = (batches.as_slice(), &bytes[..]);
        while let Some(first) = rest.first() {
            if self.active().must_roll_before(first, self.active().size, &self.config) {
                self.roll()?;
            }
            let (chunk, length) = self.batches_that_fit(rest);
            self.write_batches(&unwritten[..length], chunk)?;
            (rest, unwritten) = (&rest[chunk.len()..], &unwritten[length..]);
        }
        Ok(batches)
    }

    /// Checks that `bytes` are exactly one valid batch that a leader of this epoch may append.
    fn validate_leader_batch(&self, bytes: &[u8], leader_epoch: i32) -> Result<BatchHeader, AppendError> {
        self.check_online()?;
        let size = bytes.len() as u64;
        if size > u64::from(self.config.max_message_bytes) {
            return Err(AppendError::TooLarge { size, maximum: self.config.max_message_bytes });
        }
        if size > u64::from(self.config.segment_bytes) {
            return Err(AppendError::TooLargeForSegment { size, maximum: self.config.segment_bytes });
        }
        let header = batch::verify_crc(bytes)?;
        if header.total_length() != bytes.len() {
            return Err(AppendError::Invalid("expected exactly one batch"));
        }
        let latest = self.latest_epoch().unwrap_or(0);
        if leader_epoch < latest {
            return Err(Discontinuity::Epoch { latest, found: leader_epoch }.into());
        }
        Ok(header)
    }

    /// Describes the batch as it will be stored at the log end.
    fn assign_offsets(&self, header: &BatchHeader, leader_epoch: i32) -> Result<AppendedBatch, AppendError> {
        let assigned = BatchHeader { base_offset: self.end_offset(), partition_leader_epoch: leader_epoch, ..*header };
        AppendedBatch::from_header(&assigned).map_err(AppendError::Invalid)
    }

    fn append_assigned(
        &mut self,
        bytes: &[u8],
        mut assigned: AppendedBatch,
        now_ms: i64,
    ) -> Result<AppendedBatch, AppendError> {
        let mut scratch = std::mem::take(&mut self.scratch);
        scratch.clear();
        scratch.extend_from_slice(bytes);
        batch::set_base_offset(&mut scratch, assigned.base_offset);
        batch::set_leader_epoch(&mut scratch, assigned.leader_epoch);
        if self.config.timestamp_type == TimestampType::LogAppendTime {
            batch::set_append_time(&mut scratch, now_ms)?;
            let header = BatchHeader::parse(&scratch)?;
            let stamped = AppendedBatch::from_header(&header).map_err(AppendError::Invalid)?;
            assigned = AppendedBatch { marker: assigned.marker, ..stamped };
        }
        if self.active().must_roll_before(&assigned, self.active().size, &self.config) {
            self.roll()?;
        }
        let appended = self.write_batches(&scratch, &[assigned]);
        self.scratch = scratch;
        appended.map(|()| assigned)
    }

    /// Writes batches to the active segment. In-memory state changes only after the write succeeds (KAFKA-10778).
    fn write_batches(&mut self, bytes: &[u8], batches: &[AppendedBatch]) -> Result<(), AppendError> {
        let written = self.active_mut().append(bytes, batches);
        self.offline_on_error(written)?;
        let mut new_epoch = false;
        for batch in batches {
            new_epoch |= self.epochs.assign(batch.leader_epoch, batch.base_offset);
            self.producers.apply(batch);
            if let Some(history) = &self.history {
                history.record(state_at(batch.next_offset(), &self.epochs, &self.producers));
            }
        }
        if new_epoch {
            self.write_epochs()?;
        }
        Ok(())
    }

    /// Parses the batches in `bytes`, and checks that they are complete, have valid CRCs and continue the log.
    fn validate_follower_batches(&self, bytes: &Bytes) -> Result<Vec<AppendedBatch>, AppendError> {
        let mut batches = Vec::new();
        let mut end = self.end_offset();
        // Use the last record's epoch. The cache's latest epoch may be one that this replica led without appending.
        let mut epoch = self.epochs.epoch_of(end - 1).unwrap_or(0);
        let mut rest = bytes.clone();
        while !rest.is_empty() {
            let header = batch::verify_crc(&rest)?;
            let batch = AppendedBatch::from_header(&header).map_err(AppendError::Invalid)?.with_marker(&rest);
            check_continues(end, epoch, &batch)?;
            (end, epoch) = (batch.next_offset(), batch.leader_epoch);
            rest.advance(header.total_length());
            batches.push(batch);
        }
        Ok(batches)
    }

    /// Returns the leading batches that fit the active segment (at least one), and their length in bytes.
    fn batches_that_fit<'a>(&self, batches: &'a [AppendedBatch]) -> (&'a [AppendedBatch], usize) {
        let active = self.active();
        let mut length = 0;
        let count = batches.iter().take_while(|batch| {
            let fits = length == 0 || !active.must_roll_before(batch, active.size + length, &self.config);
            length += if fits { u64::from(batch.bytes) } else { 0 };
            fits
        });
        (&batches[..count.count()], length as usize)
    }
}

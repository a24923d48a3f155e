//! Describes a stored batch by its header fields, without its records.

use wire::batch::{BatchHeader, EndTransactionMarker, increment_sequence};

/// The metadata of a batch in a log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AppendedBatch {
    /// Offset of the first record.
    pub base_offset: i64,
    /// Offset of the last record.
    pub last_offset: i64,
    /// Number of records. After compaction it can be lower than the number of offsets.
    pub records: u32,
    /// Epoch of the leader that appended the batch.
    pub leader_epoch: i32,
    /// The batch's CRC, which covers neither the base offset nor the leader epoch.
    pub crc: u32,
    /// Id of the idempotent producer, or -1.
    pub producer_id: i64,
    /// The producer's epoch, or -1.
    pub producer_epoch: i16,
    /// Sequence number of the first record, or -1.
    pub sequence: i32,
    /// The largest timestamp, in ms.
    pub max_timestamp: i64,
    /// Size in bytes, header included.
    pub bytes: u32,
    /// Whether the batch is part of a transaction.
    pub transactional: bool,
    /// Whether the batch holds control records, such as a transaction marker.
    pub control: bool,
    /// The transaction marker. `None` for other batches, and if only the header was read.
    pub marker: Option<EndTransactionMarker>,
}

impl AppendedBatch {
    /// Takes the metadata from a header, including its offsets.
    ///
    /// # Errors
    /// If the offsets are negative, overflow, form an empty range or are fewer than the records. A batch without
    /// records is valid, because the cleaner writes them.
    #[inline]
    pub fn from_header(header: &BatchHeader) -> Result<AppendedBatch, &'static str> {
        let records = u32::try_from(header.record_count).map_err(|_| "negative record count")?;
        if header.last_offset_delta < 0 {
            return Err("negative last offset delta");
        }
        if i64::from(header.last_offset_delta) + 1 < i64::from(records) {
            return Err("more records than offsets");
        }
        if header.base_offset < 0 || header.next_offset() == i64::MAX {
            return Err("offset out of range");
        }
        Ok(AppendedBatch {
            base_offset: header.base_offset,
            last_offset: header.last_offset(),
            records,
            leader_epoch: header.partition_leader_epoch,
            crc: header.crc,
            producer_id: header.producer_id,
            producer_epoch: header.producer_epoch,
            sequence: header.base_sequence,
            max_timestamp: header.max_timestamp,
            bytes: header.total_length() as u32,
            transactional: header.is_transactional(),
            control: header.is_control(),
            marker: None,
        })
    }

    /// The offset after the last record.
    pub const fn next_offset(&self) -> i64 {
        self.last_offset + 1
    }

    /// Whether the batch carries an idempotent producer's sequence numbers.
    pub const fn is_sequenced(&self) -> bool {
        self.producer_id >= 0 && !self.control
    }

    /// Sequence number of the last record. Wraps from 2^31 - 1 to 0.
    pub const fn last_sequence(&self) -> i32 {
        increment_sequence(self.sequence, (self.last_offset - self.base_offset) as i32)
    }
}

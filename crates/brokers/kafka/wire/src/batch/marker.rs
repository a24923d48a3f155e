//! Encodes and decodes transaction markers: control batches of one record that end a transaction in a partition
//! (KIP-98).

use bytes::Bytes;

use super::{BatchBuilder, BatchError, Record};
use crate::codec::Reader;

/// The outcome of a transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum MarkerKind {
    /// The transaction's records must not be delivered to `read_committed` consumers.
    Abort,
    /// The transaction's records may be delivered.
    Commit,
}

/// The content of a transaction marker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EndTransactionMarker {
    /// Commit or abort.
    pub kind: MarkerKind,
    /// Epoch of the transaction coordinator that wrote the marker: the leader epoch of its partition.
    pub coordinator_epoch: i32,
}

impl EndTransactionMarker {
    /// Builds a control batch with this marker. `timestamp` is in ms.
    pub fn to_batch(
        self,
        base_offset: i64,
        leader_epoch: i32,
        producer_id: i64,
        producer_epoch: i16,
        timestamp: i64,
    ) -> Bytes {
        let kind = match self.kind {
            MarkerKind::Abort => 0,
            MarkerKind::Commit => 1,
        };
        let key = [0, 0, 0, kind];
        let mut value = [0; 6];
        value[2..].copy_from_slice(&self.coordinator_epoch.to_be_bytes());
        let mut builder = BatchBuilder::with_capacity(96);
        builder.producer(producer_id, producer_epoch, super::NO_SEQUENCE).transactional().control();
        builder.append(timestamp, Some(&key), Some(&value), &[]);
        builder.build(base_offset, leader_epoch)
    }

    /// Decodes the marker in a control batch's record. Returns `None` for other types of control record.
    ///
    /// # Errors
    /// If the key or the value is missing or too short.
    pub fn from_record(record: &Record) -> Result<Option<Self>, BatchError> {
        let missing = BatchError::Records("control record without key or value");
        let mut key = Reader::new(record.key.clone().ok_or(missing.clone())?);
        key.i16()?;
        let kind = match key.i16()? {
            0 => MarkerKind::Abort,
            1 => MarkerKind::Commit,
            _ => return Ok(None),
        };
        let mut value = Reader::new(record.value.clone().ok_or(missing)?);
        value.i16()?;
        Ok(Some(Self { kind, coordinator_epoch: value.i32()? }))
    }
}

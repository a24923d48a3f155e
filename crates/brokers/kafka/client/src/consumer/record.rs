//! The record types that a poll returns.

use bytes::Bytes;
use trace::{EventId, Name, Partition};
use wire::batch::RecordView;

use super::CommitOffset;
use crate::hash::key_hash;

/// A record returned by a poll, like Java's `ConsumerRecord`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PolledRecord {
    /// The partition that the record was read from.
    pub partition: Partition,
    /// The record's offset in the partition.
    pub offset: i64,
    /// The leader epoch of the record's batch.
    pub leader_epoch: i32,
    /// The record's timestamp in ms.
    pub timestamp: i64,
    /// The key; `None` for a null key.
    pub key: Option<Bytes>,
    /// The value; `None` for a null value or with [`Consumer::without_values`](crate::Consumer::without_values).
    pub value: Option<Bytes>,
    /// The headers, in order.
    pub headers: Vec<wire::batch::Header>,
    /// The sending client, from the origin header; `unknown` without that header.
    pub producer: Name,
    /// The sending client's number for the record, from the origin header; 0 without that header.
    pub sequence: u64,
    /// The record's `RecordPolled` event; the cause of any work done for it.
    pub cause: EventId,
}

impl PolledRecord {
    /// The record's offset, producer and sequence number.
    pub fn identity(&self) -> (i64, Name, u64) {
        (self.offset, self.producer, self.sequence)
    }

    /// The fields of the record that appear in events.
    pub fn receipt(&self) -> Receipt {
        let PolledRecord { partition, offset, producer, sequence, cause, .. } = *self;
        Receipt { partition, offset, producer, sequence, key: self.key.as_deref().map_or(0, key_hash), cause }
    }

    /// The offset to commit once this record and all before it are processed.
    pub fn next(&self) -> (Partition, CommitOffset) {
        (self.partition, CommitOffset { offset: self.offset + 1, leader_epoch: self.leader_epoch })
    }
}

/// Identifies a polled record without holding its bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Receipt {
    /// The partition that the record was read from.
    pub partition: Partition,
    /// The record's offset in the partition.
    pub offset: i64,
    /// The sending client, as in [`PolledRecord::producer`].
    pub producer: Name,
    /// The sending client's number for the record, as in [`PolledRecord::sequence`].
    pub sequence: u64,
    /// The key's hash; 0 without a key.
    pub key: u32,
    /// The record's `RecordPolled` event.
    pub cause: EventId,
}

/// A polled record that still borrows from its batch.
pub(crate) struct BorrowedRecord<'a> {
    pub(crate) receipt: Receipt,
    pub(super) view: RecordView<'a>,
    pub(super) leader_epoch: i32,
    /// See [`super::Consumer::without_values`].
    pub(super) has_values: bool,
}

impl BorrowedRecord<'_> {
    pub(crate) fn to_record(&self) -> PolledRecord {
        let BorrowedRecord { receipt, ref view, leader_epoch, has_values } = *self;
        let Receipt { partition, offset, producer, sequence, cause, .. } = receipt;
        let (timestamp, key) = (view.timestamp, view.key());
        let (value, headers) = if has_values { (view.value(), view.headers()) } else { (None, Vec::new()) };
        PolledRecord { partition, offset, leader_epoch, timestamp, key, value, headers, producer, sequence, cause }
    }
}

//! What a poll returns of a record.

use bytes::Bytes;
use trace::{EventId, Name, Partition};
use wire::batch::RecordView;

use super::CommitOffset;
use crate::hash::key_hash;

/// A record that a poll returned.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PolledRecord {
    /// Its partition.
    pub partition: Partition,
    /// Its offset.
    pub offset: i64,
    /// The leader epoch of its batch.
    pub leader_epoch: i32,
    /// Its timestamp in ms.
    pub timestamp: i64,
    /// Its key.
    pub key: Option<Bytes>,
    /// Its value.
    pub value: Option<Bytes>,
    /// Its headers, in order.
    pub headers: Vec<wire::batch::Header>,
    /// The client that sent it; `unknown` if the record does not say.
    pub producer: Name,
    /// Its number at that client; 0 if the record does not say.
    pub sequence: u64,
    /// Its `RecordPolled` event: the cause of what is done with it.
    pub cause: EventId,
}

impl PolledRecord {
    /// Its offset, its producer and the producer's number of it.
    pub fn identity(&self) -> (i64, Name, u64) {
        (self.offset, self.producer, self.sequence)
    }

    /// All that events say of it.
    pub fn receipt(&self) -> Receipt {
        let PolledRecord { partition, offset, producer, sequence, cause, .. } = *self;
        Receipt { partition, offset, producer, sequence, key: self.key.as_deref().map_or(0, key_hash), cause }
    }

    /// What to commit when this record and all before it are done with.
    pub fn next(&self) -> (Partition, CommitOffset) {
        (self.partition, CommitOffset { offset: self.offset + 1, leader_epoch: self.leader_epoch })
    }
}

/// Which record a poll returned, without its bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Receipt {
    /// Its partition.
    pub partition: Partition,
    /// Its offset.
    pub offset: i64,
    /// See [`PolledRecord::producer`].
    pub producer: Name,
    /// See [`PolledRecord::sequence`].
    pub sequence: u64,
    /// Its key's hash; 0 without a key.
    pub key: u32,
    /// Its `RecordPolled` event.
    pub cause: EventId,
}

/// A record that is polled, and still in its batch.
pub(crate) struct Delivered<'a> {
    pub(crate) receipt: Receipt,
    pub(super) view: RecordView<'a>,
    pub(super) leader_epoch: i32,
    /// See [`super::Consumer::without_values`].
    pub(super) has_values: bool,
}

impl Delivered<'_> {
    pub(crate) fn to_record(&self) -> PolledRecord {
        let Delivered { receipt, ref view, leader_epoch, has_values } = *self;
        let Receipt { partition, offset, producer, sequence, cause, .. } = receipt;
        let (timestamp, key) = (view.timestamp, view.key());
        let (value, headers) = if has_values { (view.value(), view.headers()) } else { (None, Vec::new()) };
        PolledRecord { partition, offset, leader_epoch, timestamp, key, value, headers, producer, sequence, cause }
    }
}

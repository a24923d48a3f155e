//! A record to send, and its delivery report.

use bytes::Bytes;
use trace::{EventId, Name, Partition};

/// A record to send, like Java's `ProducerRecord`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Record {
    /// The destination topic.
    pub topic: Name,
    /// An explicit partition. With `None` the key's hash decides or, without a key, the sticky partitioner.
    pub partition: Option<i32>,
    /// The key; `None` for a null key.
    pub key: Option<Bytes>,
    /// The value; `None` for a null value.
    pub value: Option<Bytes>,
    /// The headers. The producer appends the origin header, replacing any header of that name.
    pub headers: Vec<(String, Option<Bytes>)>,
    /// The timestamp in ms since the Unix epoch; `None` for the time of sending.
    pub timestamp: Option<i64>,
    /// The client's own number for the record, from 0. Not Kafka's idempotence sequence number.
    pub sequence: u64,
    /// The event that made the client send the record.
    pub cause: EventId,
}

impl Record {
    /// Creates a record without a key, value or headers.
    pub fn new(topic: impl Into<Name>, sequence: u64) -> Record {
        let topic = topic.into();
        Record {
            topic,
            partition: None,
            key: None,
            value: None,
            headers: Vec::new(),
            timestamp: None,
            sequence,
            cause: EventId::ROOT,
        }
    }

    pub(super) fn body(&self) -> RecordBody<'_> {
        RecordBody { key: self.key.as_deref(), value: self.value.as_deref(), headers: &self.headers }
    }

    /// Sets the key.
    #[must_use]
    pub fn key(mut self, key: impl Into<Bytes>) -> Record {
        self.key = Some(key.into());
        self
    }

    /// Sets the value.
    #[must_use]
    pub fn value(mut self, value: impl Into<Bytes>) -> Record {
        self.value = Some(value.into());
        self
    }

    /// Sets an explicit partition.
    #[must_use]
    pub fn partition(mut self, partition: i32) -> Record {
        self.partition = Some(partition);
        self
    }

    /// Sets the event that caused the send.
    #[must_use]
    pub fn cause(mut self, cause: EventId) -> Record {
        self.cause = cause;
        self
    }
}

/// The borrowed contents of a record being appended to a batch.
pub(crate) struct RecordBody<'a> {
    pub(crate) key: Option<&'a [u8]>,
    pub(crate) value: Option<&'a [u8]>,
    pub(crate) headers: &'a [(String, Option<Bytes>)],
}

/// The final result of sending a record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// The record was acknowledged.
    Acked {
        /// The record's offset; -1 with acks=0, or if the broker recognized a duplicate but no longer knows its offset.
        offset: i64,
    },
    /// The record is certainly not in the log.
    Failed {
        /// The error's name.
        error: Name,
    },
    /// The record may or may not be in the log.
    Unknown {
        /// The error's name.
        error: Name,
    },
}

/// The delivery report for one record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Delivery {
    /// The partition that the record was sent to.
    pub partition: Partition,
    /// The record's [`Record::sequence`].
    pub sequence: u64,
    /// Whether the record was written.
    pub outcome: Outcome,
    /// The `RecordAcked`, `RecordFailed` or `RecordUnknown` event.
    pub cause: EventId,
}

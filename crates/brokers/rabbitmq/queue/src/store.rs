//! The file of a durable classic queue: a header, then records, each with its length and CRC-32C.
//!
//! The broker creates the file from [`crate::Queue::compacted`] and appends the record of each [`crate::Effect::Write`].

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::Message;
use crate::codec::{Codec, read_all};

/// The first bytes of the file. The last of them is the version of the format.
pub(crate) const HEADER: &[u8] = b"ODCQ\x01";

/// A change of a classic queue's messages.
#[derive(Clone, Debug, PartialEq)]
pub enum Record {
    /// The queue started. Always the first record.
    Started {
        /// The number of earlier starts, which keeps entry ids from repeating.
        generation: u32,
    },
    /// A message was added.
    Published {
        /// The message's id in the queue.
        entry: u64,
        /// The end of the message's time to live.
        expires_at: Option<u64>,
        /// The message.
        message: Message,
    },
    /// A message was delivered for the first time.
    Delivered {
        /// The message's id in the queue.
        entry: u64,
    },
    /// A message was acknowledged, dropped or dead-lettered.
    Removed {
        /// The message's id in the queue.
        entry: u64,
    },
    /// The broker appends this at a clean shutdown. Without it, all recovered messages count as redelivered.
    Stopped,
}

enum_codec!(Record {
    0 Started { generation },
    1 Published { entry, expires_at, message },
    2 Delivered { entry },
    3 Removed { entry },
    4 Stopped,
});
public_codec!(Record, "record");

impl Record {
    /// Appends the record to `file`, with its length and checksum.
    pub fn append_to(&self, file: &mut Vec<u8>) {
        let payload = self.encode();
        payload.write(file);
        crc32c::crc32c(&payload).write(file);
    }

    fn read_checked(file: &mut Bytes) -> Option<Record> {
        let payload = Bytes::read(file)?;
        if u32::read(file)? == crc32c::crc32c(&payload) { read_all(payload) } else { None }
    }
}

/// A file that is not a queue's store in the known format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the queue's file has an unknown header: it is damaged or from another version; remove it to start with an empty queue"
)]
pub struct StoreError;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct StoredMessage {
    pub message: Message,
    pub expires_at: Option<u64>,
    pub delivered: bool,
}

/// The messages that a sequence of records leaves: the input of [`crate::Queue::recover`], and the state of a mirror.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StoredQueue {
    pub(crate) generation: u32,
    pub(crate) messages: BTreeMap<u64, StoredMessage>,
    pub(crate) stopped_cleanly: bool,
    discarded_bytes: usize,
}

impl StoredQueue {
    /// Reads the persistent messages of a file, up to its first incomplete or damaged record. A missing file is empty.
    pub fn read(mut file: Bytes) -> Result<StoredQueue, StoreError> {
        let header = file.split_to(HEADER.len().min(file.len()));
        if !HEADER.starts_with(&header) {
            return Err(StoreError);
        }
        let mut stored = StoredQueue::default();
        while !file.is_empty() {
            let remaining = file.len();
            let Some(record) = Record::read_checked(&mut file) else {
                (stored.discarded_bytes, stored.stopped_cleanly) = (remaining, false);
                break;
            };
            stored.apply(record);
        }
        stored.messages.retain(|_, stored| stored.message.is_persistent());
        Ok(stored)
    }

    /// Applies the next record.
    pub fn apply(&mut self, record: Record) {
        self.stopped_cleanly = matches!(record, Record::Stopped);
        match record {
            Record::Started { generation } => self.generation = generation,
            Record::Published { entry, expires_at, message } => {
                self.messages.insert(entry, StoredMessage { message, expires_at, delivered: false });
            }
            Record::Delivered { entry } => {
                if let Some(stored) = self.messages.get_mut(&entry) {
                    stored.delivered = true;
                }
            }
            Record::Removed { entry } => {
                self.messages.remove(&entry);
            }
            Record::Stopped => {}
        }
    }

    /// The size of the file's unreadable end, in bytes.
    pub fn discarded_bytes(&self) -> usize {
        self.discarded_bytes
    }
}
